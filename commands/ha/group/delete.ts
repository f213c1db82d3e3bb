/**
 * The `ha group delete` command, which deletes an HA group. It asks for a confirmation if the group has guests.
 *
 * A group lists the nodes on which HA prefers to run its guests. On Proxmox VE 9 it is a node affinity rule.
 * workers/ha/ha-config.ts deletes it.
 */
import { z } from 'zod'
import { planDeletingGroup, readGroupFacts } from '../../../src/cluster/ha/group-plans.ts'
import { requireGroup } from '../../../src/cluster/ha/groups.ts'
import { defineCommand } from '../../../src/core/command.ts'
import { readPermissions } from '../../../src/core/permissions.ts'
import { arg } from '../../../src/core/values/args.ts'
import haConfig from '../../../workers/ha/ha-config.ts'
import { examples, phrases, text } from './delete.text.ts'

export default defineCommand({
  aliases: { en: ['remove'], es: ['eliminar'] },
  role: 'operator',
  risk: 'changes',
  // In a pasted block of commands, a group that is already gone counts as deleted.
  absentErrors: ['ha-no-group'],
  subjects: { changes: ['group:{name}', 'ha'] },
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes],
  args: z.object({ name: arg.text({ names: 'group' }) }),
  positionals: ['name'],
  text,
  phrases,
  examples,
  async plan(context) {
    const facts = await readGroupFacts(context)
    return planDeletingGroup(haConfig, facts, requireGroup(facts.groups, context.args.name))
  },
})
