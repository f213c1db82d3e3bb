/**
 * The `ha apart` command, which keeps guests on different nodes so that a single failure can't stop them all.
 *
 * It creates a negative resource affinity rule, which needs Proxmox VE 9. `haRuleCommand` does the planning, and
 * workers/ha/ha-config.ts saves the rule.
 */
import { haRuleCommand } from '../../src/cluster/ha/ha-rule-command.ts'
import haConfig from '../../workers/ha/ha-config.ts'
import { examples, phrases, text } from './apart.text.ts'

export default haRuleCommand(haConfig, {
  kind: 'apart',
  text,
  phrases,
  examples,
})
