/**
 * The `ha prefer` command, which is `ha group set` if the group exists, and `ha group create` otherwise. For example,
 * after `ha prefer web pve1:2 pve2:1 guests:100`, HA runs VM 100 on pve1 while that node is online, and else on pve2.
 */
import { parseRuleName } from '../../src/cluster/guests/ha-state.ts'
import { newGroupArguments } from '../../src/cluster/ha/group-arguments.ts'
import { HaGroups, parseGroupNodes } from '../../src/cluster/ha/group-plans.ts'
import { defineCommand } from '../../src/core/command.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { anyNode } from '../../src/core/work/subjects.ts'
import haConfig from '../../workers/ha/ha-config.ts'
import { examples, text } from './prefer.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  subjects: { changes: ['group:{name}', 'ha'], uses: [anyNode] },
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  workers: [haConfig],
  args: newGroupArguments,
  positionals: ['name', 'nodes'],
  mainArguments: ['guests'],
  text,
  examples,
  checkValues({ args }) {
    parseRuleName(args.name)
    parseGroupNodes(args.nodes)
  },
  async plan(context) {
    const name = parseRuleName(context.args.name)
    const groups = await HaGroups.readForSaving(context)
    return groups.planSave(haConfig, groups.find(name) ?? groups.createEmpty(name), context.args)
  },
})
