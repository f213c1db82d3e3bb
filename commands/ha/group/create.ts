/**
 * Plans `ha group create`. A group is the nodes on which high availability (HA) prefers to run a set of guests. The plan
 * checks that the name is free, then applies the arguments to an empty group. The worker ha-config writes the result.
 *
 * Proxmox VE 9 has replaced groups with node affinity rules, so there the group is saved as a rule. A rule needs a guest,
 * so Quorum keeps a group without guests as a draft in Redis, and answers at once without a job.
 */
import { z } from 'zod'
import { parseRuleName } from '../../../src/cluster/guests/ha-state.ts'
import { readPlacementAhead } from '../../../src/cluster/guests/prediction.ts'
import { withFailoverCheck } from '../../../src/cluster/ha/failover/check-change.ts'
import {
  listGroupDifferences,
  parseGroupNodes,
  planSavingGroup,
  readGroupFacts,
} from '../../../src/cluster/ha/group-plans.ts'
import { findGroup } from '../../../src/cluster/ha/groups.ts'
import { defineCommand } from '../../../src/core/command.ts'
import { UserError } from '../../../src/core/errors.ts'
import { readPermissions } from '../../../src/core/permissions.ts'
import { arg } from '../../../src/core/values/args.ts'
import { anyNode } from '../../../src/core/work/subjects.ts'
import haConfig from '../../../workers/ha/ha-config.ts'

export default defineCommand({
  aliases: { en: ['add'], es: ['crear'] },
  role: 'operator',
  risk: 'changes',
  // Waits for earlier work on this group, on HA or on any node's guests, such as the join of a node that it names.
  subjects: { changes: ['group:{name}'], uses: ['ha', anyNode] },
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  args: z.object({
    name: arg.text(),
    // With `lists`, the form offers the cluster's nodes or guests to be ticked.
    nodes: arg.text({ lists: 'rankedNodes' }),
    guests: arg.text({ lists: 'guests' }).optional(),
    restricted: arg.boolean().optional(),
    nofailback: arg.boolean().optional(),
  }),
  positionals: ['name', 'nodes'],
  // The form shows this optional argument at once, and the others behind "More".
  mainArguments: ['guests'],
  text: {
    en: {
      summary: 'Create an HA group: the nodes that its guests prefer',
      args: {
        name: 'Name of the group',
        nodes: 'Nodes, with a priority if you like; the highest wins: pve1:2,pve2:1',
        guests: 'Guests to add: 100,101. Those without HA are added to HA',
        restricted: 'true: its guests never run on other nodes',
        nofailback: 'true: guests do not migrate back when a preferred node returns',
      },
      errors: {
        'ha-group-exists': {
          says: 'HA group {group} already exists.',
          hint: 'See `ha groups`. To change it: `help ha group set`',
        },
        'ha-group-reserved': {
          says: 'A group cannot be called "none": group:none removes a guest from its group.',
          hint: 'help ha group create',
        },
      },
    },
    es: {
      summary: 'Crear un grupo de HA: los nodos que prefieren sus guests',
      args: {
        name: 'Nombre del grupo',
        nodes: 'Nodos, con prioridad si quieres; gana la más alta: pve1:2,pve2:1',
        guests: 'Guests que se agregan: 100,101. Los que no tienen HA se agregan a HA',
        restricted: 'true: sus guests nunca se ejecutan en otros nodos',
        nofailback: 'true: los guests no regresan cuando vuelve un nodo preferido',
      },
      errors: {
        'ha-group-exists': {
          says: 'El grupo de HA {group} ya existe.',
          hint: 'Mira `ha groups`. Para cambiarlo: `help ha group set`',
        },
        'ha-group-reserved': {
          says: 'Un grupo no puede llamarse «none»: group:none quita un guest de su grupo.',
          hint: 'help ha group create',
        },
      },
    },
  },
  phrases: {
    en: [
      '(create|make a|new|add a|set up a|I need a) (ha group|ha rule|failover group)',
      '(create|make a|new|set up a|I need a) group',
    ],
    es: ['crear un grupo de ha'],
    fillers: { en: 'use, put, nodes, across, spanning, covering, containing, include', es: 'tenga, formado' },
  },
  examples: [
    { input: 'ha group create web nodes:pve1:2,pve2:1 guests:ha1 nofailback:true', plans: 'ha-config' },
    { input: 'ha group create databases pve2 pve3 restricted:true', answers: true },
    { input: 'ha group create ha-rule pve1', refuses: 'ha-group-exists' },
    { input: 'ha group create web pve9', refuses: 'unknown-node' },
  ],
  checkValues({ args }) {
    parseRuleName(args.name)
    parseGroupNodes(args.nodes)
  },
  async plan(context) {
    const name = parseRuleName(context.args.name)
    if (name.toLowerCase() === 'none') throw context.userError('ha-group-reserved')

    readPlacementAhead(context.proxmox, context.signal)
    const facts = await readGroupFacts(context)
    // `planSavingGroup` also serves `ha group set`, so it would overwrite an existing group or draft without complaint.
    const existing = findGroup(facts.groups, name)
    if (existing) {
      const differsIn = listGroupDifferences(facts, existing, context.args)
      throw context.userError('ha-group-exists', { group: name }).withMetGoal({ differsIn })
    }
    // Only Proxmox VE 9 has `rules`. Those that are no groups, such as "keep these guests apart", share the same names.
    if (facts.snapshot.rules?.some(({ rule }) => rule === name)) throw new UserError('ha-name-taken', { rule: name })

    const emptyGroup = { name, nodes: [], strict: false, nofailback: false, sids: [] }
    return withFailoverCheck(context, await planSavingGroup(haConfig, facts, emptyGroup, context.args))
  },
})
