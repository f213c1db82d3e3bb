/**
 * GET `/cluster/resources` and `/nodes`: all nodes, guests, storages, pools and SDN zones with their last figures.
 *
 * Proxmox asks no node for this list. It combines the configuration with what each node's status daemon, pvestatd, sent
 * in its last update, every ten seconds. The delays are imitated: a new guest is `unknown` and has no name at first,
 * and a dead storage and the guests of a dead node keep their last state for five minutes.
 *
 * What the caller may not audit is left out without an error. For nodes, only the figures are left out.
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

/** Without Sys.Audit there are no figures; before pvestatd has run there is no status either. */
function showNode(ctx: Context, node: SimNode, extraFields: Record<string, Json> = {}) {
  const base = { id: `node/${node.name}`, node: node.name, type: 'node', ...extraFields }
  const isOnline = seesOnline(ctx.node, node)
  if (!hasStatistics(ctx.node, node, ctx.sim.clock)) return { ...base, status: isOnline ? 'unknown' : 'offline' }

  const summary = { ...base, level: '', status: isOnline ? 'online' : 'offline' }
  if (!ctx.can(`/nodes/${node.name}`, 'Sys.Audit')) return summary

  const { maxcpu, maxmem, maxdisk, ...usage } = findStall(node, ctx.now)?.node ?? nodeFigures(ctx.sim, node)
  const withCapacity = { ...summary, maxcpu, maxmem, maxdisk }
  return isOnline ? { ...withCapacity, ...usage } : withCapacity
}

const listPools = (ctx: Context) =>
  [...ctx.config.access.pools.values()]
    .filter(({ poolid }) => ctx.can(`/pool/${poolid}`, 'Pool.Audit'))
    .map(({ poolid }) => ({ id: `/pool/${poolid}`, pool: poolid, type: 'pool' }))

/** Without Pool.Audit, a guest seems to be in no pool. */
const listGuests = (ctx: Context) =>
  [...ctx.config.guests.values()]
    .filter((guest) => ctx.can(`/vms/${guest.vmid}`, 'VM.Audit'))
    .sort((a, b) => a.vmid - b.vmid)
    .map((guest) => guestEntry(ctx, guest))
    .map((entry) =>
      entry.pool && !ctx.can(`/pool/${entry.pool}`, 'Pool.Audit') ? { ...entry, pool: undefined } : entry,
    )

/** Also used for the members of a pool. The name and the figures come from pvestatd. */
export function guestEntry(ctx: Context, guest: GuestConfig) {
  const { vmid, type, node, template, lock, keys } = guest
  const pool = [...ctx.config.access.pools.values()].find(({ vmids }) => vmids.has(vmid))
  const base = { id: `${type}/${vmid}`, type, vmid, node, lock, tags: keys.tags, pool: pool?.poolid }
  const hastate = haState(ctx, guest)

  const host = nodeByName(ctx.sim, node)
  const isReported =
    host !== undefined && hasStatistics(ctx.node, host, ctx.sim.clock) && hasFigures(guest, ctx.sim.clock)
  if (!isReported) return { ...base, hastate, status: 'unknown' }

  const figures = findStall(host, ctx.now)?.guests.get(vmid) ?? guestFigures(ctx.sim, ctx.node, guest)
  // A spread instead of Object.assign takes several times as long for 10,000 guests.
  return Object.assign(base, figures, {
    hastate,
    template: bit(template),
    name: reportedName(guest, ctx.sim.clock),
  })
}

/** The state in the CRM's status, or the requested one until the CRM has added the guest. */
function haState({ config }: Context, guest: GuestConfig) {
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

/** Also used for the members of a pool. */
export function storageEntry(ctx: Context, entry: StorageEntry, node: SimNode) {
  const { storage, type, content } = entry
  const isReported = hasStatistics(ctx.node, node, ctx.sim.clock) && hasStorageFigures(node, storage, ctx.sim.clock)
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
    // Proxmox cannot tell how full a LUN is.
    disk: figures && (type === 'iscsi' ? 0 : figures.used),
    maxdisk: figures && (type === 'iscsi' ? 0 : figures.total),
  }
}

/** Every installation has the zone `localnetwork`. */
function listZones(ctx: Context, members: SimNode[]): Json[] {
  const zone = 'localnetwork'
  if (!ctx.can(`/sdn/zones/${zone}`, 'SDN.Audit')) return []

  return members.map(({ name: node }) => {
    if (!isPve9(ctx.sim)) return { id: `sdn/${node}/${zone}`, type: 'sdn', node, status: 'ok', sdn: zone }
    const id = `network/${node}/zone/${zone}`
    return { id, type: 'network', node, status: 'ok', network: zone, 'network-type': 'zone' }
  })
}
