/**
 * The `ha together` command, which keeps guests on the same node: if one of them migrates, they all do.
 *
 * It creates a positive resource affinity rule, which needs Proxmox VE 9. `haRuleCommand` does the planning, and
 * workers/ha/ha-config.ts saves the rule.
 */
import { haRuleCommand } from '../../src/cluster/ha/ha-rule-command.ts'
import haConfig from '../../workers/ha/ha-config.ts'
import { examples, phrases, text } from './together.text.ts'

export default haRuleCommand(haConfig, {
  kind: 'together',
  text,
  phrases,
  examples,
})
