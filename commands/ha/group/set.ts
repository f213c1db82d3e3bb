/**
 * Plans `ha group set`: finds the group and applies the given arguments. `nodes` replaces its nodes, `guests` adds to its
 * guests, and what is left out stays as it is, so no argument may have a default. The worker ha-config writes the result.
 *
 * A group is the nodes on which high availability (HA) prefers to run its guests, so a change can make HA migrate them.
 * On Proxmox VE 9 it is a node affinity rule, and `nofailback` is stored with each guest.
 */
import { z } from 'zod'
import { readPlacementAhead } from '../../../src/cluster/guests/prediction.ts'
import { withFailoverCheck } from '../../../src/cluster/ha/failover/check-change.ts'
import { parseGroupNodes, planSavingGroup, readGroupFacts } from '../../../src/cluster/ha/group-plans.ts'
import { requireGroup } from '../../../src/cluster/ha/groups.ts'
import { settleNodes } from '../../../src/cluster/ha/settle-request.ts'
import { defineCommand } from '../../../src/core/command.ts'
import { readPermissions } from '../../../src/core/permissions.ts'
import { arg } from '../../../src/core/values/args.ts'
import { anyNode } from '../../../src/core/work/subjects.ts'
import haConfig from '../../../workers/ha/ha-config.ts'

export default defineCommand({
  aliases: { es: ['ajustar'] },
  role: 'operator',
  risk: 'changes',
  // Guests that the line does not name may move, so every later command that depends on HA waits for this one.
  subjects: { changes: ['group:{name}', 'ha'], uses: [anyNode] },
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  args: z.object({
    name: arg.text({ names: 'group' }),
    // With `lists`, the form offers the cluster's nodes or guests to be ticked.
    nodes: arg.text({ lists: 'rankedNodes' }).optional(),
    guests: arg.text({ lists: 'guests' }).optional(),
    restricted: arg.boolean().optional(),
    nofailback: arg.boolean().optional(),
  }),
  positionals: ['name', 'nodes'],
  // The form shows these optional arguments at once, and the others behind "More".
  mainArguments: ['nodes', 'guests'],
  text: {
    en: {
      summary: 'Change an HA group, or add guests to it',
      args: {
        name: 'Name of the group',
        nodes: 'Nodes, with a priority if you like; the highest wins: pve1:2,pve2:1',
        guests: 'Guests to add: 100,101. Those without HA are added to HA',
        restricted: 'true: its guests never run on other nodes',
        nofailback: 'true: guests do not migrate back when a preferred node returns',
      },
    },
    es: {
      summary: 'Cambiar un grupo de HA, o agregarle guests',
      args: {
        name: 'Nombre del grupo',
        nodes: 'Nodos, con prioridad si quieres; gana la más alta: pve1:2,pve2:1',
        guests: 'Guests que se agregan: 100,101. Los que no tienen HA se agregan a HA',
        restricted: 'true: sus guests nunca se ejecutan en otros nodos',
        nofailback: 'true: los guests no regresan cuando vuelve un nodo preferido',
      },
    },
  },
  phrases: {
    en: [
      '(add|put|join|give|remove|exclude|replace|swap|extend|allow) {node} in {group}',
      '(|change|make|limit) {group} to {node}',
      '(add|remove|exclude) {node} from a group',
      '(add|remove) a node from an ha group',
      ['(|make) {group} prefer {node}', 'first:{node}'],
      ['make {group} (restricted|strict)', 'restricted:true'],
      '(change|edit) ({group}|an ha group)',
    ],
    es: ['(agregar|quitar|sacar) {node} del grupo {group}'],
    fillers: {
      en: 'use, run, nodes, span, cover, contain, part, update, out, able',
      es: 'tenga, quede, quedar, parte, sea',
    },
    // "Add pve3 to web" names a difference. This makes it the whole new list, or the group would lose its other nodes.
    settle: settleNodes,
  },
  examples: [
    { input: 'ha group set ha-rule nodes:pve2:2,pve3:1 restricted:true', plans: 'ha-config' },
    { input: 'ha group set ha-rule nofailback:true', plans: 'ha-config' },
    { input: 'ha group set nothing pve1', refuses: 'ha-no-group' },
  ],
  checkValues({ args }) {
    if (args.nodes !== undefined) parseGroupNodes(args.nodes)
  },
  async plan(context) {
    readPlacementAhead(context.proxmox, context.signal)
    const facts = await readGroupFacts(context)
    // An unknown name is refused, so a typo creates no group. So is a line that changes nothing in a group with guests.
    const group = requireGroup(facts.groups, context.args.name)
    return withFailoverCheck(context, await planSavingGroup(haConfig, facts, group, context.args))
  },
})
