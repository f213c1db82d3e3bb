/**
 * The `ha group delete` command, which deletes an HA group. It asks for a confirmation if the group has guests.
 *
 * A group lists the nodes on which HA prefers to run its guests. On Proxmox VE 9 it is a node affinity rule.
 * workers/ha/ha-config.ts deletes it.
 */
import { z } from 'zod'
import { HaGroups } from '../../../src/cluster/ha/group-plans.ts'
import { defineCommand, findItemToDelete } from '../../../src/core/command.ts'
import { readPermissions } from '../../../src/core/permissions.ts'
import { arg } from '../../../src/core/values/args.ts'
import { withOtherNames } from '../../../src/core/values/other-names.ts'
import haConfig from '../../../workers/ha/ha-config.ts'
import { examples, phrases, text } from './delete.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  subjects: { changes: ['group:{name}', 'ha'] },
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes],
  workers: [haConfig],
  args: z.object({ name: withOtherNames(arg.text({ names: 'group' }), { rule: 'same' }) }),
  positionals: ['name'],
  text,
  phrases,
  examples,
  async plan(context) {
    const groups = await HaGroups.read(context)
    const group = await findItemToDelete(context, ['ha-no-group'], () => groups.require(context.args.name))
    return groups.planDelete(haConfig, group)
  },
})
