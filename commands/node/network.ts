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
import { defineTexts } from '../../src/core/language.ts'
import type { Field } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { Strings } from '../../src/core/ports.ts'
import { arg } from '../../src/core/values/args.ts'
import type { Guest } from '../../src/proxmox/port.ts'
import nodeNetwork from '../../workers/nodes/node-network.ts'

const bondModes = [
  'balance-rr',
  'active-backup',
  'balance-xor',
  'broadcast',
  '802.3ad',
  'balance-tlb',
  'balance-alb',
] as const

const text = defineTexts({
  en: {
    summary: 'Show or change the network interfaces of nodes: bridges, bonds and VLANs',
    act: 'Network of [the nodes]',
    args: {
      nodes: 'Nodes, separated by commas. Default: all, only to show them',
      iface: 'Interface, such as vmbr1',
      type: 'Type of a new interface',
      ports: 'Ports of a bridge or bond, separated by commas',
      mode: 'Bond mode',
      vlan: 'VLAN tag',
      on: 'Interface that carries the VLAN',
      address: 'IP address with prefix: 172.16.3.103/24',
      gateway: 'Gateway',
      mtu: 'MTU',
      aware: 'Make a bridge VLAN aware',
      comment: 'Comment',
      remove: 'Remove the interface',
      console: 'Somebody is at the console of the node and can revert the change',
    },
    strings: {
      list: 'Network of {nodes}',
      iface: 'Interface',
      is: 'Settings',
      up: 'Active',
      pending: 'Pending changes on {node}, not applied',
      title: 'Change {iface} on {nodes}',
      titleRemove: 'Remove {iface} from {nodes}',
      one: 'Proxmox cannot revert a network change by itself. Nodes are changed one after another; the job stops at the first that does not come back.',
      carries:
        '{iface} carries the management or corosync address of {node}. If the change fails, only the console can restore the connection.',
      watched: 'The HA agent of {node} is active: after 60 s without network the node fences itself (reset).',
      clickCreate: 'On {node}: System → Network → "Create", name {iface}: {after}; then "Apply Configuration"',
      clickEdit: 'On {node}: System → Network, select {iface}, "Edit": {after}; then "Apply Configuration"',
      clickRemove: 'On {node}: System → Network, select {iface}, "Remove"; then "Apply Configuration"',
    },
    errors: {
      'network-gateway-taken': {
        says: '{node} already has the default gateway {gateway} on {owner}, and a node can have only one.',
        hint: 'Leave out gateway:.',
      },
    },
  },
  es: {
    summary: 'Mostrar o cambiar las interfaces de red de los nodos: bridges, bonds y VLAN',
    act: 'Red de [los nodos]',
    args: {
      nodes: 'Nodos, separados por comas. Por defecto: todos, solo para mostrarlos',
      iface: 'Interfaz, por ejemplo vmbr1',
      type: 'Tipo de una interfaz nueva',
      ports: 'Puertos de un bridge o bond, separados por comas',
      mode: 'Modo del bond',
      vlan: 'Etiqueta de la VLAN',
      on: 'Interfaz que lleva la VLAN',
      address: 'Dirección IP con prefijo: 172.16.3.103/24',
      gateway: 'Puerta de enlace',
      mtu: 'MTU',
      aware: 'Hacer que un bridge reconozca VLAN (VLAN aware)',
      comment: 'Comentario',
      remove: 'Eliminar la interfaz',
      console: 'Hay alguien en la consola del nodo que puede revertir el cambio',
    },
    strings: {
      list: 'Red de {nodes}',
      iface: 'Interfaz',
      is: 'Ajustes',
      up: 'Activa',
      pending: 'Cambios pendientes en {node}, sin aplicar',
      title: 'Cambiar {iface} en {nodes}',
      titleRemove: 'Eliminar {iface} de {nodes}',
      one: 'Proxmox no puede revertir por sí solo un cambio de red. Los nodos se cambian uno tras otro; el trabajo se detiene en el primero que no vuelve.',
      carries:
        '{iface} lleva la dirección de administración o de corosync de {node}. Si el cambio falla, solo desde la consola se puede restaurar la conexión.',
      watched:
        'El agente de HA de {node} está activo: tras 60 s sin red, el nodo se aísla solo (fencing) y se reinicia.',
      clickCreate: 'En {node}: System → Network → «Create», nombre {iface}: {after}; luego «Apply Configuration»',
      clickEdit: 'En {node}: System → Network, selecciona {iface}, «Edit»: {after}; luego «Apply Configuration»',
      clickRemove: 'En {node}: System → Network, selecciona {iface}, «Remove»; luego «Apply Configuration»',
    },
    errors: {
      'network-gateway-taken': {
        says: '{node} ya tiene la puerta de enlace predeterminada {gateway} en {owner}, y un nodo solo puede tener una.',
        hint: 'Omite gateway:.',
      },
    },
  },
})

type Context = PlanContext<unknown, typeof text.en>

export default defineCommand({
  aliases: { es: ['red'] },
  role: 'admin',
  risk: 'endangers',
  subjects: { changes: ['node:{nodes}', 'guests-on:{nodes}', 'bridge:{iface?}'], uses: ['member:*'] },
  // Without `iface` the command only lists interfaces, so it doesn't wait for other work.
  readsWithout: 'iface',
  permissions: [readPermissions.cluster, readPermissions.nodes, readPermissions.guests],
  args: z.object({
    nodes: arg.text().optional(),
    iface: arg.text().optional(),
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
  phrases: {
    en: ['show the network (|of {node})?', 'show {node} (vlans|nics)?', 'create a (bridge|vlan)'],
    es: ['red de {node}?'],
  },
  examples: [
    { input: 'node network', answers: true },
    { input: 'node network pve3 vmbr1 type:bridge ports:eno2', plans: 'node-network' },
    {
      input: 'node network pve3 vmbr1 type:bridge address:10.6.0.3/24 gateway:10.6.0.1',
      refuses: 'network-gateway-taken',
    },
    { input: 'node network pve3 vmbr0 mtu:9000', refuses: 'network-carries' },
    { input: 'node network pve3 vmbr7', refuses: 'network-type' },
  ],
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
    if (!first) throw new UserError('network-so-already', { iface, nodes: nodes.join(',') }).withMetGoal()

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
