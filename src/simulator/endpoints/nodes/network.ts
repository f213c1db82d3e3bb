/**
 * Simulates the endpoints for a node's network interfaces.
 *
 * As in Proxmox, edits don't take effect immediately. They are collected in `interfaces.new` (here `pendingInterfaces`)
 * until `PUT /nodes/{node}/network` applies them all in one task, or `DELETE` discards them. The list shows the
 * interfaces with their pending edits, and includes a diff as `changes`.
 *
 * The only mistake that makes that task fail is a bridge with a missing port. A wrong address doesn't disconnect the
 * simulated node. To do that, use `cutNetwork` in `node-power.ts`.
 */
import { badParams } from '../../base/fault.ts'
import { splitList } from '../../base/properties.ts'
import { Reply } from '../../base/reply.ts'
import type { NetworkInterface } from '../../model/hardware.ts'
import type { Context, Routes } from '../../requests/router.ts'
import { lineDiff, renderInterfaces } from '../../system/interfaces-file.ts'

export const routes: Routes = {
  'GET /nodes/{node}/network': listInterfaces,
  'POST /nodes/{node}/network': createInterface,
  'PUT /nodes/{node}/network': applyChanges,
  'DELETE /nodes/{node}/network': ({ node }) => void delete node.pendingInterfaces,
  'GET /nodes/{node}/network/{iface}': showInterface,
  'PUT /nodes/{node}/network/{iface}': updateInterface,
  'DELETE /nodes/{node}/network/{iface}': deleteInterface,
}

const isBridge = ({ type }: NetworkInterface) => type === 'bridge' || type === 'OVSBridge'

function listInterfaces(ctx: Context) {
  const type = ctx.optStr('type')
  const { interfaces, pendingInterfaces: pending } = ctx.node
  const listed = (pending ?? interfaces)
    .filter((iface) => type === undefined || matchesType(iface, type))
    .filter((iface) => !isBridge(iface) || maySeeBridge(ctx, iface.iface))
    .map((iface) => (iface.type === 'vlan' ? { exists: null, ...iface } : { ...iface }))
  if (type === 'any_bridge' || type === 'include_sdn' || type === 'vnet') listed.push(...listVnets(ctx))
  return pending ? new Reply(listed, { changes: renderChanges(interfaces, pending) }) : listed
}

/** Lists the node's SDN virtual networks that the caller may see, like `get_local_vnets` in pve-network. */
const listVnets = (ctx: Context): NetworkInterface[] =>
  (ctx.node.vnets ?? [])
    .filter(({ name, zone }) => maySeeBridge(ctx, name, zone))
    .map(({ name, isVlanAware }) => ({
      iface: name,
      type: 'vnet',
      active: '1',
      ipam: 0,
      vlanaware: Number(isVlanAware),
    }))

const renderChanges = (current: NetworkInterface[], next: NetworkInterface[]) =>
  [
    '--- /etc/network/interfaces',
    '+++ /etc/network/interfaces.new',
    lineDiff(renderInterfaces(current), renderInterfaces(next)),
  ].join('\n')

function matchesType(iface: NetworkInterface, type: string) {
  if (type === 'any_bridge' || type === 'any_local_bridge') return isBridge(iface)
  return type === 'include_sdn' || iface.type === type
}

/** Returns whether the caller may see a bridge, which takes `SDN.Use` or `SDN.Audit` on it or on one of its VLANs. */
function maySeeBridge(ctx: Context, bridge: string, zone = 'localnetwork') {
  const path = `/sdn/zones/${zone}/${bridge}`
  const vlanPaths = ctx.config.access.acl.map((entry) => entry.path).filter((other) => other.startsWith(`${path}/`))
  return [path, ...vlanPaths].some((candidate) => ctx.can(candidate, 'SDN.Audit') || ctx.can(candidate, 'SDN.Use'))
}

const allInterfaces = ({ node }: Context) => node.pendingInterfaces ?? node.interfaces

function requireInterface(ctx: Context): NetworkInterface {
  const found = allInterfaces(ctx).find(({ iface }) => iface === ctx.str('iface'))
  if (!found) throw badParams({ iface: 'interface does not exist' })
  return found
}

function showInterface(ctx: Context) {
  const { iface: _, ...rest } = requireInterface(ctx)
  return rest
}

function createInterface(ctx: Context) {
  const interfaces = allInterfaces(ctx)
  if (interfaces.some(({ iface }) => iface === ctx.str('iface'))) throw badParams({ iface: 'interface already exists' })
  checkConflicts(ctx)

  // `priority` is the interface's position in the file, so a new one goes last.
  const priority = 1 + Math.max(2, ...interfaces.map((other) => Number(other.priority)))
  const defaults = ctx.str('type') === 'bridge' ? { bridge_ports: '', bridge_stp: 'off', bridge_fd: '0' } : {}
  ctx.node.pendingInterfaces = [...interfaces, withImpliedOptions({ ...defaults, ...readInterface(ctx), priority })]
}

/** Adds the defaults that Proxmox writes to the file, and a VLAN's device and ID from a name such as `vmbr1.30`. */
function withImpliedOptions(iface: NetworkInterface): NetworkInterface {
  if (iface.type === 'bond') return { bond_miimon: '100', ...iface }
  if (iface.type === 'bridge') {
    const vids = iface.bridge_vlan_aware ? (iface.bridge_vids ?? '2-4094') : undefined
    return withoutUndefined({ ...iface, bridge_vids: vids })
  }

  const [, device, id] = /^(.+)\.(\d+)$/.exec(iface.iface) ?? []
  return iface.type === 'vlan' ? withoutUndefined({ 'vlan-id': id, 'vlan-raw-device': device, ...iface }) : iface
}

const listPorts = (iface: Record<string, unknown>): string[] =>
  [iface.bridge_ports, iface.slaves].flatMap((ports) => splitList(String(ports ?? '')))

/** Throws if the request would add a second default gateway, or use a port of another bridge or bond. */
function checkConflicts(ctx: Context): void {
  const others = allInterfaces(ctx).filter(({ iface }) => iface !== ctx.str('iface'))
  const gatewayInterface = others.find(({ gateway }) => gateway !== undefined)
  if (gatewayInterface && ctx.params.gateway) {
    throw badParams({ gateway: `Default gateway already exists on interface '${gatewayInterface.iface}'.` })
  }

  const parameter = ctx.params.bridge_ports ? 'bridge_ports' : 'slaves'
  for (const port of listPorts(ctx.params)) {
    const owner = others.find((other) => listPorts(other).includes(port))
    if (owner) throw badParams({ [parameter]: `${port} is already used on interface '${owner.iface}'.` })
  }
}

/** Updates an interface. Settings that the request doesn't mention keep their values. */
function updateInterface(ctx: Context) {
  const before = requireInterface(ctx)
  checkConflicts(ctx)

  const kept = Object.fromEntries(Object.entries(before).filter(([key]) => !ctx.list('delete').includes(key)))
  // `address` and `netmask` are derived from `cidr`, so drop them here and recompute them below.
  const { address: _, netmask: __, ...rest } = kept
  const cidr = ctx.optStr('cidr') ?? kept.cidr?.toString()

  const { active, priority } = before
  const changed = withoutUndefined({ ...rest, ...readInterface(ctx), ...splitCidr(cidr), active, priority })
  for (const flag of ['autostart', 'bridge_vlan_aware']) if (ctx.optNum(flag) === 0) delete changed[flag]

  ctx.node.pendingInterfaces = allInterfaces(ctx).map((iface) =>
    iface === before ? withImpliedOptions(changed) : iface,
  )
}

const withoutUndefined = (fields: Record<string, unknown>) =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as NetworkInterface

function deleteInterface(ctx: Context) {
  const removed = requireInterface(ctx)
  ctx.node.pendingInterfaces = allInterfaces(ctx).filter((iface) => iface !== removed)
}

const COPIED_PARAMS = [
  'bond-primary',
  'bond_mode',
  'bond_xmit_hash_policy',
  'bridge_ports',
  'bridge_vids',
  'gateway',
  'mtu',
  'slaves',
  'vlan-id',
  'vlan-raw-device',
  'ovs_ports',
  'ovs_bridge',
  'ovs_options',
  'ovs_tag',
  'ovs_bonds',
]

/** Converts the request's parameters to an interface in the form that the list returns. */
function readInterface(ctx: Context): NetworkInterface {
  const type = ctx.str('type')
  const cidr = ctx.optStr('cidr')
  const comments = ctx.optStr('comments')
  return withoutUndefined({
    iface: ctx.str('iface'),
    type,
    method: cidr === undefined ? 'manual' : 'static',
    method6: 'manual',
    families: ['inet'],
    autostart: ctx.flag('autostart') ? 1 : undefined,
    ...splitCidr(cidr),
    bridge_vlan_aware: ctx.flag('bridge_vlan_aware') ? 1 : undefined,
    comments: comments && `${comments}\n`,
    ...Object.fromEntries(COPIED_PARAMS.map((key) => [key, ctx.optStr(key)])),
  })
}

function splitCidr(cidr: string | undefined) {
  if (cidr === undefined) return {}
  const [address, netmask] = cidr.split('/') as [string, string]
  return { cidr, address, netmask }
}

/**
 * Starts the task that applies the pending changes. Proxmox replaces the real file before it runs `ifreload`, so
 * nothing stays pending even if the reload fails.
 */
function applyChanges(ctx: Context) {
  return ctx.task('srvreload', 'networking', async (task) => {
    await task.sleep(2)
    const { node } = ctx
    if (!node.pendingInterfaces) return

    const ports = node.pendingInterfaces.flatMap(listPorts)
    const isUnusedCard = ({ type, iface, autostart }: NetworkInterface): boolean =>
      type === 'eth' && !autostart && !ports.includes(iface)
    // Bring up every interface, except network cards that neither start automatically nor serve as a port.
    node.interfaces = node.pendingInterfaces.map((iface) => (isUnusedCard(iface) ? iface : { ...iface, active: 1 }))
    delete node.pendingInterfaces

    const errors = listMissingPorts(node.interfaces)
    for (const error of errors) task.log(error)
    if (errors.length > 0) throw new Error("command 'ifreload -a' failed: exit code 1")
  })
}

function listMissingPorts(interfaces: NetworkInterface[]): string[] {
  // A VLAN port such as `eno1.20` only needs its underlying device to exist.
  const exists = (port: string) => interfaces.some(({ iface }) => iface === port || port.startsWith(`${iface}.`))
  return interfaces.filter(isBridge).flatMap((bridge) =>
    listPorts(bridge)
      .filter((port) => port !== 'none' && !exists(port))
      .map((port) => `${bridge.iface} : error: ${bridge.iface}: bridge port ${port} does not exist `),
  )
}
