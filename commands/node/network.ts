/**
 * The `node network` command, which shows the nodes' network interfaces, or changes one interface on one or more nodes.
 * workers/nodes/node-network.ts changes one node at a time, and only continues when that node is back in the cluster.
 *
 * Proxmox can't undo a network change once it is applied, so a mistake can cut a node off. A node with HA guests then
 * resets itself after 60 seconds. To limit the damage, we:
 * - reject nodes that are running HA guests
 * - require `console:true` to change an interface that has the node's management or cluster address
 * - refuse to remove a bridge that guests use, and list the guests that any other change could cut off
 */

import { z } from 'zod'
import { type HaSnapshot, readHa, refuseWithoutQuorum } from '../../src/cluster/guests/ha-state.ts'
import {
  describeAffectedGuests,
  readGuestBridges,
  refuseUsedBridge,
} from '../../src/cluster/nodes/network/bridge-users.ts'
import { describeInterface } from '../../src/cluster/nodes/network/network.ts'
import {
  type InterfaceRequest,
  type NodeNetwork,
  planInterface,
  readAddresses,
  splitList,
} from '../../src/cluster/nodes/network/network-plan.ts'
import { type Answer, answer, defineCommand, type PlanContext, planJob } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { describeHiddenEntries, requireWholeLists } from '../../src/core/evidence/hidden-lists.ts'
import { isUp, listUpNodes } from '../../src/core/evidence/node-liveness.ts'
import { findNode } from '../../src/core/guests/find.ts'
import type { Field } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { Strings } from '../../src/core/ports.ts'
import { arg, onlyReadsWithout } from '../../src/core/values/args.ts'
import type { Guest } from '../../src/proxmox/port.ts'
import nodeNetwork from '../../workers/nodes/node-network.ts'
import { examples, phrases, text } from './network.text.ts'

const bondModes = [
  'balance-rr',
  'active-backup',
  'balance-xor',
  'broadcast',
  '802.3ad',
  'balance-tlb',
  'balance-alb',
] as const

type Context = PlanContext<unknown, typeof text.en>

export default defineCommand({
  role: 'admin',
  risk: 'endangers',
  subjects: { changes: ['node:{nodes}', 'guests-on:{nodes}', 'bridge:{iface?}'], uses: ['member:*'] },
  permissions: [readPermissions.cluster, readPermissions.nodes, readPermissions.guests],
  workers: [nodeNetwork],
  args: z.object({
    nodes: arg.text().optional(),
    // Without `iface` the command only lists interfaces, so it doesn't wait for other work.
    iface: onlyReadsWithout(arg.text().optional()),
    type: arg.choice(['bridge', 'bond', 'vlan']).optional(),
    ports: arg.text().optional(),
    mode: arg.choice(bondModes).optional(),
    vlan: arg.integer({ min: 1, max: 4094 }).optional(),
    on: arg.text().optional(),
    address: arg.text().optional(),
    gateway: arg.text().optional(),
    mtu: arg.integer({ min: 1280, max: 65520 }).optional(),
    aware: arg.boolean().optional(),
    comment: arg.text().optional(),
    remove: arg.boolean().prefault('false'),
    console: arg.boolean().prefault('false'),
  }),
  positionals: ['nodes', 'iface'],
  mainArguments: ['nodes', 'iface', 'type', 'ports', 'address'],
  text,
  phrases,
  examples,
  async plan({ args, proxmox, cluster, translate, caller, strings, signal, userError }) {
    const { iface, remove } = args
    const ha = await readHa(proxmox, signal)
    const nodes =
      args.nodes === undefined
        ? listUpNodes(ha.nodes)
        : splitList(args.nodes).map((name) => findNode(ha.nodes, name, cluster).name)
    const networks = await Promise.all(
      nodes.map(async (node) => ({ node, ...(await proxmox.hostNetwork(node, { signal })) })),
    )
    // Without an interface name, only list the interfaces. Warn if our API token can't see all bridges.
    if (iface === undefined) {
      const card = listNetworks(networks, translate, strings)
      const [hiddenField] = await describeHiddenEntries({ proxmox, caller, signal }, ['bridges'])
      return answer(hiddenField ? { ...card, fields: [...(card.fields ?? []), hiddenField] } : card)
    }

    // The checks below aren't reliable unless our API token can see all bridges.
    await requireWholeLists(proxmox, ['bridges'], signal)
    refuseWithoutQuorum(ha, cluster)
    if (args.nodes === undefined) throw new UserError('network-which')
    if (args.address !== undefined && nodes.length > 1) {
      throw new UserError('network-one-address', { node: nodes[0]!, iface, address: args.address })
    }

    const settings = {
      iface,
      ports: args.ports === undefined ? undefined : splitList(args.ports),
      bondMode: args.mode,
      vlanId: args.vlan,
      rawDevice: args.on,
      vlanAware: args.aware,
      cidr: args.address,
      gateway: args.gateway,
      mtu: args.mtu,
      comments: args.comment,
    }
    const request: InterfaceRequest = { settings, type: args.type, remove, isAtConsole: args.console }

    // Plan the change on each node, taking into account the management and corosync addresses that it must not lose.
    const addressesByNode = await readAddresses(proxmox, signal)
    const nodePlans = networks.map((network) => {
      const nodePlan = planInterface(network, request, addressesByNode.get(network.node) ?? [])
      if (args.gateway !== undefined) refuseSecondGateway(network, iface, userError)
      refuseIfHaGuestsRun(ha, network.node)
      return nodePlan
    })

    const changes = nodePlans.filter(({ isDone }) => !isDone)
    const [first] = changes
    if (!first) throw new UserError('network-so-already', { iface, nodes: nodes.join(',') }).withAlreadyDone()

    // The job applies the same change to all nodes, so the interface must have the same type on each.
    const mismatch = changes.find(({ change }) => change.type !== first.change.type)
    if (mismatch) throw new UserError('network-other-type', { node: mismatch.node, iface, type: mismatch.change.type })

    const affectedNodes = changes.filter(({ canCutOffGuests }) => canCutOffGuests).map(({ node }) => node)
    const guestWarnings = await checkGuests(
      { proxmox, caller, signal },
      networks.filter(({ node }) => affectedNodes.includes(node)),
      { iface, isBridgeRemoval: remove && first.change.type === 'bridge' },
    )

    const warnings = [...guestWarnings, translate('one')]
    for (const { node, isCritical } of changes) {
      if (isCritical) warnings.push(translate('carries', { node, iface }))
    }
    for (const { node } of changes) {
      // An active HA agent (LRM) can reset its node even though no HA guest is running there any more.
      if (ha.manager?.lrms[node]?.state === 'active') warnings.push(translate('watched', { node }))
    }

    const clicks = changes.map(({ node, isNew, after }) => {
      if (remove) return translate('clickRemove', { node, iface })
      return translate(isNew ? 'clickCreate' : 'clickEdit', { node, iface, after })
    })

    const statesBefore = changes.map(({ node, before }) => ({ node, was: before }))
    return planJob(nodeNetwork.job({ nodes: statesBefore, remove, change: first.change }), {
      title: translate(remove ? 'titleRemove' : 'title', { iface, nodes: changes.map(({ node }) => node).join(', ') }),
      node: first.node,
      fields: changes.map(({ node, before, after }) => ({ name: node, value: `${before} → ${after}` })),
      warnings,
      explain: {
        shell: changes.flatMap(({ node, shell }) => [shell, `pvesh set /nodes/${node}/network`]),
        clicks,
      },
      state: statesBefore,
    })
  },
})

/**
 * Returns warnings that list the guests which the change may cut off.
 * @throws UserError if a bridge that is being removed is in use, or if we can't confirm that it isn't
 */
async function checkGuests(
  { proxmox, caller: { language }, signal }: Pick<Context, 'proxmox' | 'caller' | 'signal'>,
  networks: readonly NodeNetwork[],
  { iface, isBridgeRemoval }: { iface: string; isBridgeRemoval: boolean },
): Promise<string[]> {
  if (networks.length === 0) return []

  // When removing a bridge, also check the HA guests of other nodes. HA may move any of them here, and will bring back
  // those that were drained for this change.
  const nodes = networks.map(({ node }) => node)
  const mayBeAffected = ({ node, haState }: Guest): boolean =>
    nodes.includes(node) || (isBridgeRemoval && haState !== undefined)
  const guestBridges = await readGuestBridges(proxmox, mayBeAffected, { signal })

  if (isBridgeRemoval) {
    for (const node of nodes) refuseUsedBridge(guestBridges, { node, iface }, language)
  }
  return describeAffectedGuests(guestBridges, networks, { iface, isBridgeRemoval, language })
}

function listNetworks(networks: readonly NodeNetwork[], translate: Context['translate'], strings: Strings): Answer {
  const fields: Field[] = []
  const rows: string[][] = []

  for (const { node, interfaces, changes } of networks) {
    if (changes !== undefined) fields.push({ name: translate('pending', { node }), value: changes })
    for (const entry of interfaces) {
      rows.push([node, entry.iface, describeInterface(entry), entry.active ? strings.common.yes : strings.common.no])
    }
  }

  return {
    title: translate('list', { nodes: networks.map(({ node }) => node).join(', ') }),
    fields,
    table: { columns: [strings.labels.node, translate('iface'), translate('is'), translate('up')], rows },
  }
}

function refuseSecondGateway({ node, interfaces }: NodeNetwork, iface: string, userError: Context['userError']): void {
  const owner = interfaces.find((other) => other.iface !== iface && other.gateway !== undefined)
  if (owner?.gateway !== undefined)
    throw userError('network-gateway-taken', { node, owner: owner.iface, gateway: owner.gateway })
}

/** The states in which HA doesn't run a guest, so that its node can safely lose the network. */
const idleHaStates = ['stopped', 'disabled', 'ignored']

function refuseIfHaGuestsRun({ entries, nodes }: HaSnapshot, node: string): void {
  const haGuests = entries.filter((entry) => entry.type === 'service' && entry.node === node)
  const sids = haGuests.filter(({ state = '' }) => !idleHaStates.includes(state)).map(({ sid }) => sid)
  if (sids.length === 0) return

  const canDrain = nodes.some((other) => other.name !== node && isUp(other))
  // If there is no other node to drain to, `textCode` selects a different message for the same error code.
  const textCode = canDrain ? undefined : 'network-last-node'
  throw new UserError('network-drain-first', { node, sids: sids.join(', '), textCode })
}
