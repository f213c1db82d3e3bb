/**
 * The `ha unrule` command, which is `ha group delete` for a group, and also deletes a rule that keeps guests together
 * or apart. The guests stay in HA.
 */

import { z } from 'zod'
import { parseRuleName } from '../../src/cluster/guests/ha-state.ts'
import { HaGroups } from '../../src/cluster/ha/group-plans.ts'
import { defineCommand } from '../../src/core/command.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import { withOtherNames } from '../../src/core/values/other-names.ts'
import haConfig from '../../workers/ha/ha-config.ts'
import { examples, text } from './unrule.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  subjects: { changes: ['ha'] },
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes],
  workers: [haConfig],
  args: z.object({ rule: withOtherNames(arg.text(), { name: 'same' }) }),
  positionals: ['rule'],
  text,
  examples,
  async plan(context) {
    const name = parseRuleName(context.args.rule)
    const groups = await HaGroups.read(context)
    const group = groups.find(name)
    return group ? groups.planDelete(haConfig, group) : groups.planDeletingRule(haConfig, name)
  },
})
