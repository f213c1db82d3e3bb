/**
 * The `ha group create` command, which creates an HA group: a set of nodes on which HA prefers to run certain guests.
 * It checks that the name is free, then applies the arguments to an empty group. The `ha-config` worker writes the
 * result.
 *
 * Proxmox VE 9 replaced groups with node affinity rules, so on that version the group is saved as a rule. A rule must
 * have at least one guest, so Quorum stores a group without guests as a draft in Redis and replies immediately, without
 * a job.
 */
import { parseRuleName } from '../../../src/cluster/guests/ha-state.ts'
import { newGroupArguments } from '../../../src/cluster/ha/group-arguments.ts'
import { HaGroups, parseGroupNodes } from '../../../src/cluster/ha/group-plans.ts'
import { defineCommand } from '../../../src/core/command.ts'
import { readPermissions } from '../../../src/core/permissions.ts'
import { anyNode } from '../../../src/core/work/subjects.ts'
import haConfig from '../../../workers/ha/ha-config.ts'
import { examples, phrases, text } from './create.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  // Wait for earlier work on this group, on HA or on any node's guests. For example, one of the group's nodes may still
  // be joining the cluster.
  subjects: { changes: ['group:{name}'], uses: ['ha', anyNode] },
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  workers: [haConfig],

  args: newGroupArguments,
  positionals: ['name', 'nodes'],
  // The optional argument that the form shows right away. The rest are behind its "More" button.
  mainArguments: ['guests'],
  text,
  phrases,
  examples,

  /** Validates the syntax of the name and the node list. Both parsers throw on invalid input. */
  checkValues({ args }) {
    parseRuleName(args.name)
    parseGroupNodes(args.nodes)
  },

  async plan(context) {
    const name = parseRuleName(context.args.name)
    const groups = await HaGroups.readForSaving(context)

    // Reject a name that an existing group or draft has, because `planSave` would silently overwrite that group.
    const existing = groups.find(name)
    if (existing) {
      const differsIn = groups.listDifferences(existing, context.args)
      // `withAlreadyDone` lets a pasted block of commands treat this one as done if the existing group matches the
      // arguments.
      throw context.userError('ha-group-exists', { group: name }).withAlreadyDone({ differsIn })
    }
    return groups.planSave(haConfig, groups.createEmpty(name), context.args)
  },
})
