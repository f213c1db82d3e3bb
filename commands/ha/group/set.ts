/**
 * The `ha group set` command, which changes an existing HA group: a set of nodes on which HA prefers to run certain
 * guests. A change can therefore make HA migrate them. The `ha-config` worker writes the result.
 *
 * `nodes` replaces the group's nodes, while `guests` adds to its guests. An omitted argument leaves that setting
 * unchanged, so none of the arguments may have a default.
 *
 * On Proxmox VE 9, a group is stored as a node affinity rule, and `failback` is stored on each guest.
 */
import { toCompleteNodeList } from '../../../src/cluster/ha/exact-arguments.ts'
import { existingGroupArguments } from '../../../src/cluster/ha/group-arguments.ts'
import { HaGroups, parseGroupNodes } from '../../../src/cluster/ha/group-plans.ts'
import { defineCommand } from '../../../src/core/command.ts'
import { readPermissions } from '../../../src/core/permissions.ts'
import { anyNode } from '../../../src/core/work/subjects.ts'
import haConfig from '../../../workers/ha/ha-config.ts'
import { examples, phrases, text } from './set.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  // This can also move guests that the command doesn't mention, so make every later command that depends on HA wait.
  subjects: { changes: ['group:{name}', 'ha'], uses: [anyNode] },
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  workers: [haConfig],

  args: existingGroupArguments,
  positionals: ['name', 'nodes'],
  // The optional arguments that the form shows right away. The rest are behind its "More" button.
  mainArguments: ['nodes', 'guests'],
  text,
  phrases,
  examples,

  // Expand free text such as "add pve3 to web" into the group's complete new node list. Otherwise the group would
  // lose its other nodes.
  toExactArguments: toCompleteNodeList,
  checkValues({ args }) {
    if (args.nodes !== undefined) parseGroupNodes(args.nodes)
  },

  async plan(context) {
    const groups = await HaGroups.readForSaving(context)
    // Throw if the group doesn't exist, so that a typo can't create a new one.
    const group = groups.require(context.args.name)
    // This throws if the group has guests and the command wouldn't change anything.
    return groups.planSave(haConfig, group, context.args)
  },
})
