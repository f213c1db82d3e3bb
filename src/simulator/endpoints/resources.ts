/**
 * Simulates `GET /cluster/resources` and `GET /nodes`, which list the nodes, guests, storages, pools and SDN zones with
 * their latest statistics.
 *
 * Proxmox doesn't query the nodes for this list. It combines the configuration with the last update from each node's
 * status daemon, `pvestatd`, which reports every ten seconds. We imitate the resulting delays: a new guest has the
 * status `unknown` and no name at first, while a dead storage and the guests of a dead node keep their last state for
 * five minutes.
 *
 * Resources that the caller may not audit are silently left out. Nodes are always listed, but without their statistics.
 */

import type { Json } from '../base/reply.ts'
import { formatSid, type GuestConfig } from '../model/guests.ts'
import { clusterNodes, isPve9, nodeByName, type SimNode, seesOnline } from '../model/model.ts'
import {
  findStaleStorageFigures,
  findStall,
  guestFigures,
  hasFigures,
  hasStatistics,
  hasStorageFigures,
  nodeFigures,
  reportedName,
} from '../model/stats.ts'
import { findBacking, getUsedBytes, isStorageOnNode, type StorageEntry } from '../model/storages.ts'
import { bit, type Context, type Routes } from '../requests/router.ts'
import { isShared } from './storage/storage-types.ts'

export const routes: Routes = {
  'GET /cluster/resources': listResources,
  'GET /nodes': (ctx) =>
    clusterNodes(ctx.sim, ctx.node).map((node) =>
      showNode(ctx, node, { ssl_fingerprint: node.certificate.fingerprint }),
    ),
}

function listResources(ctx: Context): Json {
  const type = ctx.optStr('type')
  const isRequested = (kind: string) => type === undefined || type === kind
  const members = clusterNodes(ctx.sim, ctx.node)

  const sections: Json[][] = []
  if (type === undefined) sections.push(listPools(ctx))
  if (isRequested('vm')) sections.push(listGuests(ctx))
  if (isRequested('node')) sections.push(members.map((node) => nodeResource(ctx, node)))
  if (isRequested('storage')) sections.push(listStorages(ctx, members))
  if (isRequested(isPve9(ctx.sim) ? 'network' : 'sdn')) sections.push(listZones(ctx, members))
  return sections.flat()
}

const nodeResource = (ctx: Context, node: SimNode) => ({
  ...showNode(ctx, node),
  'cgroup-mode': node.reporting ? 2 : undefined,
  hastate: ctx.config.ha.manager.node_status[node.name],
})

/**
 * Formats a node. Its statistics are omitted if the caller lacks `Sys.Audit`. Until `pvestatd` has reported, an online
 * node has no statistics either, and its status is `unknown`.
 */
function showNode(ctx: Context, node: SimNode, extraFields: Record<string, Json> = {}) {
  const base = { id: `node/${node.name}`, node: node.name, type: 'node', ...extraFields }
  const isOnline = seesOnline(ctx.node, node)
  if (!hasStatistics(ctx.node, node, ctx.sim.clock)) return { ...base, status: isOnline ? 'unknown' : 'offline' }

  const summary = { ...base, level: '', status: isOnline ? 'online' : 'offline' }
  if (!ctx.can(`/nodes/${node.name}`, 'Sys.Audit')) return summary

  // While `pvestatd` is hung, keep returning the values that it sent last.
  const { maxcpu, maxmem, maxdisk, ...usage } = findStall(node, ctx.now)?.node ?? nodeFigures(ctx.sim, node)
  const withCapacity = { ...summary, maxcpu, maxmem, maxdisk }
  return isOnline ? { ...withCapacity, ...usage } : withCapacity
}

const listPools = (ctx: Context) =>
  [...ctx.config.access.pools.values()]
    .filter(({ poolid }) => ctx.can(`/pool/${poolid}`, 'Pool.Audit'))
    .map(({ poolid }) => ({ id: `/pool/${poolid}`, pool: poolid, type: 'pool' }))

/** Lists the guests that the caller may audit. A guest's pool is hidden unless the caller has `Pool.Audit` on it. */
const listGuests = (ctx: Context) =>
  [...ctx.config.guests.values()]
    .filter((guest) => ctx.can(`/vms/${guest.vmid}`, 'VM.Audit'))
    .sort((a, b) => a.vmid - b.vmid)
    .map((guest) => guestEntry(ctx, guest))
    .map((entry) =>
      entry.pool && !ctx.can(`/pool/${entry.pool}`, 'Pool.Audit') ? { ...entry, pool: undefined } : entry,
    )

/**
 * Formats a guest for the resource list or a pool's member list. The name and statistics come from `pvestatd`, so they
 * are missing until it has reported the guest.
 */
export function guestEntry(ctx: Context, guest: GuestConfig) {
  const { vmid, type, node, template, lock, keys } = guest
  const pool = [...ctx.config.access.pools.values()].find(({ vmids }) => vmids.has(vmid))
  const base = { id: `${type}/${vmid}`, type, vmid, node, lock, tags: keys.tags, pool: pool?.poolid }
  const hastate = getHaState(ctx, guest)

  const host = nodeByName(ctx.sim, node)
  const isReported =
    host !== undefined && hasStatistics(ctx.node, host, ctx.sim.clock) && hasFigures(guest, ctx.sim.clock)
  if (!isReported) return { ...base, hastate, status: 'unknown' }

  // If the node's `pvestatd` is hung, use the statistics that it sent last.
  const figures = findStall(host, ctx.now)?.guests.get(vmid) ?? guestFigures(ctx.sim, ctx.node, guest)
  // Use `Object.assign`, because a spread takes several times as long for 10,000 guests.
  return Object.assign(base, figures, {
    hastate,
    template: bit(template),
    name: reportedName(guest, ctx.sim.clock),
  })
}

/**
 * Returns the guest's state according to the HA manager, or its requested state if the manager hasn't picked it up yet.
 * Returns `undefined` for a guest that isn't under HA.
 */
function getHaState({ config }: Context, guest: GuestConfig) {
  const sid = formatSid(guest)
  const resource = config.ha.resources.get(sid)
  return config.ha.manager.service_status?.[sid]?.state ?? (resource && String(resource.keys.state ?? 'started'))
}

const listStorages = (ctx: Context, members: SimNode[]) =>
  [...ctx.config.storages.values()]
    .filter(({ storage }) => ctx.can(`/storage/${storage}`, 'Datastore.Audit'))
    .flatMap((entry) =>
      members.filter(({ name }) => isStorageOnNode(entry, name)).map((node) => storageEntry(ctx, entry, node)),
    )

/** Formats a storage, as seen on one node, for the resource list or a pool's member list. */
export function storageEntry(ctx: Context, entry: StorageEntry, node: SimNode) {
  const { storage, type, content } = entry
  const isReported = hasStatistics(ctx.node, node, ctx.sim.clock) && hasStorageFigures(node, storage, ctx.sim.clock)
  // `backing` is the disk space behind the storage, and is undefined if the node can't reach it.
  const backing = findBacking(ctx.sim, node, entry)
  const lastFigures = backing
    ? { used: getUsedBytes(backing), total: backing.total }
    : findStaleStorageFigures(node, storage, ctx.now)
  const figures = isReported ? lastFigures : undefined

  return {
    id: `storage/${node.name}/${storage}`,
    type: 'storage',
    storage,
    node: node.name,
    plugintype: type,
    content: content.join(','),
    shared: bit(isShared(entry)),
    status: figures ? 'available' : 'unknown',
    // Proxmox can't tell how full an iSCSI LUN is, and reports 0.
    disk: figures && (type === 'iscsi' ? 0 : figures.used),
    maxdisk: figures && (type === 'iscsi' ? 0 : figures.total),
  }
}

/** Lists the SDN zone `localnetwork`, which every installation has, once per node. */
function listZones(ctx: Context, members: SimNode[]): Json[] {
  const zone = 'localnetwork'
  if (!ctx.can(`/sdn/zones/${zone}`, 'SDN.Audit')) return []

  return members.map(({ name: node }) => {
    if (!isPve9(ctx.sim)) return { id: `sdn/${node}/${zone}`, type: 'sdn', node, status: 'ok', sdn: zone }
    const id = `network/${node}/zone/${zone}`
    return { id, type: 'network', node, status: 'ok', network: zone, 'network-type': 'zone' }
  })
}
