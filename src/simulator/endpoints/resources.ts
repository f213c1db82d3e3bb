/** GET `/cluster/resources` and `/nodes`: all nodes, guests, storages, pools and SDN zones with their last figures. */
import { type GuestConfig, sidOf } from '../model/guests.ts'
import { backingOf, type StorageEntry, storageOnNode, usedOn } from '../model/storages.ts'
import { clusterNodes, isPve9, nodeByName, type SimNode, seesOnline } from '../model.ts'
import { bit, type Context, type Json, type Routes } from '../router.ts'
import { guestFigures, hasFigures, hasStatistics, hasStorageFigures, nodeFigures, reportedName } from '../stats.ts'
import { isShared } from './storage/storage-types.ts'

export const routes: Routes = {
  'GET /cluster/resources': resources,
  'GET /nodes': (ctx) =>
    clusterNodes(ctx.sim, ctx.node).map((node) =>
      showNode(ctx, node, { ssl_fingerprint: node.certificate.fingerprint }),
    ),
}

function resources(ctx: Context): Json {
  const type = ctx.optStr('type')
  const wants = (kind: string) => type === undefined || type === kind
  const members = clusterNodes(ctx.sim, ctx.node)
  return [
    ...(type === undefined ? pools(ctx) : []),
    ...(wants('vm') ? guests(ctx) : []),
    ...(wants('node') ? members.map((node) => nodeResource(ctx, node)) : []),
    ...(wants('storage') ? storages(ctx, members) : []),
    ...(wants(isPve9(ctx.sim) ? 'network' : 'sdn') ? zones(ctx, members) : []),
  ]
}

const nodeResource = (ctx: Context, node: SimNode) => ({
  ...showNode(ctx, node),
  'cgroup-mode': node.reporting ? 2 : undefined,
  hastate: ctx.config.ha.manager.node_status[node.name],
})

/** Without Sys.Audit there are no figures; before pvestatd has run there is no status either. */
function showNode(ctx: Context, node: SimNode, more: Record<string, Json> = {}) {
  const base = { id: `node/${node.name}`, node: node.name, type: 'node', ...more }
  const isOnline = seesOnline(ctx.node, node)
  if (!hasStatistics(ctx.node, node, ctx.now)) return { ...base, status: isOnline ? 'unknown' : 'offline' }
  const { maxcpu, maxmem, maxdisk, ...live } = nodeFigures(ctx.sim, node)
  return {
    ...base,
    level: '',
    status: isOnline ? 'online' : 'offline',
    ...(ctx.can(`/nodes/${node.name}`, 'Sys.Audit') && { maxcpu, maxmem, maxdisk, ...(isOnline && live) }),
  }
}

const pools = (ctx: Context) =>
  [...ctx.config.access.pools.values()]
    .filter(({ poolid }) => ctx.can(`/pool/${poolid}`, 'Pool.Audit'))
    .map(({ poolid }) => ({ id: `/pool/${poolid}`, pool: poolid, type: 'pool' }))

const guests = (ctx: Context) =>
  [...ctx.config.guests.values()]
    .filter((guest) => ctx.can(`/vms/${guest.vmid}`, 'VM.Audit'))
    .sort((a, b) => a.vmid - b.vmid)
    .map((guest) => guestEntry(ctx, guest))

/** Also used for the members of a pool. The name and the figures come from pvestatd. */
export function guestEntry(ctx: Context, guest: GuestConfig) {
  const { vmid, type, node, template, lock, keys } = guest
  const pool = [...ctx.config.access.pools.values()].find(({ vmids }) => vmids.has(vmid))
  const base = { id: `${type}/${vmid}`, type, vmid, node, lock, tags: keys.tags, pool: pool?.poolid }
  const hastate = haState(ctx, guest)
  const host = nodeByName(ctx.sim, node)
  if (!host || !hasStatistics(ctx.node, host, ctx.now) || !hasFigures(guest, ctx.now))
    return { ...base, hastate, status: 'unknown' }
  // Not spread: for 10,000 guests that takes several times as long.
  return Object.assign(base, guestFigures(ctx.sim, ctx.node, guest), {
    hastate,
    template: bit(template),
    name: reportedName(guest, ctx.now),
  })
}

/** The state in the CRM's status, or the requested one until the CRM has added the guest. */
function haState({ config }: Context, guest: GuestConfig) {
  const sid = sidOf(guest)
  const resource = config.ha.resources.get(sid)
  return config.ha.manager.service_status?.[sid]?.state ?? (resource && String(resource.keys.state ?? 'started'))
}

const storages = (ctx: Context, members: SimNode[]) =>
  [...ctx.config.storages.values()]
    .filter(({ storage }) => ctx.can(`/storage/${storage}`, 'Datastore.Audit'))
    .flatMap((entry) =>
      members.filter(({ name }) => storageOnNode(entry, name)).map((node) => storageEntry(ctx, entry, node)),
    )

/** Also used for the members of a pool. */
export function storageEntry(ctx: Context, entry: StorageEntry, node: SimNode) {
  const { storage, type, content } = entry
  const isReported = hasStatistics(ctx.node, node, ctx.now) && hasStorageFigures(node, storage, ctx.now)
  const backing = isReported ? backingOf(ctx.sim, node, entry) : undefined
  return {
    ...{ id: `storage/${node.name}/${storage}`, type: 'storage', storage, node: node.name, plugintype: type },
    content: content.join(','),
    shared: bit(isShared(entry)),
    status: backing ? 'available' : 'unknown',
    // Proxmox cannot tell how full a LUN is.
    disk: backing && (type === 'iscsi' ? 0 : usedOn(backing)),
    maxdisk: backing && (type === 'iscsi' ? 0 : backing.total),
  }
}

/** Every installation has the zone `localnetwork`. */
function zones(ctx: Context, members: SimNode[]): Json[] {
  const zone = 'localnetwork'
  if (!ctx.can(`/sdn/zones/${zone}`, 'SDN.Audit')) return []
  return members.map(({ name: node }) =>
    isPve9(ctx.sim)
      ? {
          id: `network/${node}/zone/${zone}`,
          type: 'network',
          node,
          status: 'ok',
          network: zone,
          'network-type': 'zone',
        }
      : { id: `sdn/${node}/${zone}`, type: 'sdn', node, status: 'ok', sdn: zone },
  )
}
