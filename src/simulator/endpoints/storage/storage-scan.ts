/**
 * Simulates the `/nodes/{node}/scan` and `disks/lvm` endpoints, which a client uses to find out what it could add as a
 * storage: a server's NFS exports, SMB shares, iSCSI targets or backup datastores, and a node's own volume groups and
 * pools.
 *
 * Nothing is sent over the network. The simulated servers are the entries of `sim.shared`, with keys such as
 * `nfs:SERVER:EXPORT`. Scanning an unknown server fails after a delay, just like scanning an unreachable one.
 */
import { fail } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { MIB } from '../../base/sizes.ts'
import { type ClusterConfig, getVisibleConfig, type SimCluster, type SimNode } from '../../model/model.ts'
import { type Backing, findBacking, getUsedBytes } from '../../model/storages.ts'
import type { Context, Routes } from '../../requests/router.ts'
import { routes as diskPools } from './disk-pools.ts'

/** The size of an LVM extent, the unit in which a volume group allocates space. */
const EXTENT_BYTES = 4 * MIB

/**
 * Returns what the server offers to this node, each item with its name. For example, the key `nfs:nas:/backups` yields
 * the name `/backups`. Items that the node can't reach are omitted.
 */
function findOnServer({ sim, node }: Context, kind: string, server: string): [rest: string, backing: Backing][] {
  const keyPrefix = `${kind}:${server}:`
  return [...sim.shared].flatMap(([key, backing]): [string, Backing][] => {
    if (!key.startsWith(keyPrefix) || backing.unreachable || backing.lostBy?.has(node.name)) return []
    return [[key.slice(keyPrefix.length), backing]]
  })
}

async function scanNfs(ctx: Context): Promise<Json> {
  const server = ctx.str('server')
  const exports = findOnServer(ctx, 'nfs', server)
  if (exports.length === 0) {
    await ctx.sim.clock.pause(8)
    throw fail(`command '/sbin/showmount --no-headers --exports ${server}' failed: exit code 1`)
  }
  return exports.map(([path, { allowedNetwork = '*' }]) => ({ path, options: allowedNetwork }))
}

async function scanIscsi(ctx: Context): Promise<Json> {
  const portal = ctx.str('portal').replace(/:3260$/, '')
  const targets = findOnServer(ctx, 'iscsi', portal)
  if (targets.length === 0) {
    await ctx.sim.clock.pause(2)
    throw fail(`iSCSI: unable to discover targets on portal ${portal}: portal is not reachable`)
  }
  return targets.map(([target]) => ({ target, portal: `${portal}:3260` }))
}

interface VolumeGroup {
  name: string
  device: string
  size: number
}

/** Returns a node's volume groups: `pve` on its first disk, and those on the LUNs of its iSCSI storages. */
function listVolumeGroups(sim: SimCluster, node: SimNode, config: ClusterConfig): VolumeGroup[] {
  const disk = node.hardware.disks[0]
  const systemGroups = disk ? [{ name: 'pve', device: `${disk.devpath}3`, size: disk.size - 1024 * MIB }] : []
  const arrays = [...config.storages.values()].filter(({ type }) => type === 'iscsi')
  const luns = arrays.flatMap((array) => findBacking(sim, node, array)?.volumes ?? [])
  // LUNs get the device letters after the node's own disks. With two disks, the first LUN is `/dev/sdc`.
  const deviceOfLun = (i: number) => `/dev/sd${String.fromCharCode('a'.charCodeAt(0) + node.hardware.disks.length + i)}`
  const lunGroups = luns.flatMap(({ holds, size }, i) =>
    holds?.vg === undefined ? [] : [{ name: holds.vg, device: deviceOfLun(i), size }],
  )
  // A group's usable size is that of its device minus 1 MiB for LVM's metadata, rounded down to whole extents.
  return [...systemGroups, ...lunGroups].map((group) => ({
    ...group,
    size: Math.floor((group.size - MIB) / EXTENT_BYTES) * EXTENT_BYTES,
  }))
}

/** Returns the node's volume groups as a tree, in which each group has its device as a child. */
function listLvmTree(ctx: Context): Json {
  const groups = listVolumeGroups(ctx.sim, ctx.node, getVisibleConfig(ctx.node))
  return {
    leaf: 0,
    children: groups.map(({ name, device, size }) => {
      const backing = ctx.sim.shared.get(`lvm:${name}`)
      const free = Math.max(0, size - (backing ? getUsedBytes(backing) : 0))
      const lvcount = backing?.volumes.length ?? 0
      return { name, size, free, lvcount, leaf: 0, children: [{ name: device, size, free, leaf: 1 }] }
    }),
  }
}

const scanLvm = (ctx: Context): Json =>
  listVolumeGroups(ctx.sim, ctx.node, getVisibleConfig(ctx.node)).map(({ name }) => ({ vg: name }))

const scanZfs = ({ node: { pools = [] } }: Context): Json =>
  pools.flatMap(({ kind, name, total, datasets = [] }) =>
    kind === 'zfspool' ? [name, ...datasets].map((pool) => ({ pool, size: total, free: total })) : [],
  )

function scanThin(ctx: Context): Json {
  const vg = ctx.str('vg')
  const names = ['pve/data', ...(ctx.node.pools ?? []).filter(({ kind }) => kind === 'lvmthin').map(({ name }) => name)]
  return names.filter((name) => name.startsWith(`${vg}/`)).map((name) => ({ lv: name.slice(vg.length + 1) }))
}

async function scanCifs(ctx: Context): Promise<Json> {
  const server = ctx.str('server')
  const shares = findOnServer(ctx, 'cifs', server)
  if (shares.length === 0) {
    await ctx.sim.clock.pause(8)
    throw fail('failed to get share list: NT_STATUS_HOST_UNREACHABLE')
  }
  return shares.map(([share]) => ({ share, description: '' }))
}

async function scanPbs(ctx: Context): Promise<Json> {
  const server = ctx.str('server')
  const stores = findOnServer(ctx, 'pbs', server)
  if (stores.length === 0) {
    await ctx.sim.clock.pause(8)
    throw fail(`error fetching datastores - 500 Can't connect to ${server}:8007 (No route to host)`)
  }
  const isAuthorized = stores.every(
    ([, { login }]) => !login || (login.username === ctx.str('username') && login.password === ctx.str('password')),
  )
  if (!isAuthorized) throw fail('error fetching datastores - 401 Unauthorized')
  return stores.map(([store]) => ({ store }))
}

export const routes: Routes = {
  ...diskPools,
  'GET /nodes/{node}/scan/nfs': scanNfs,
  'GET /nodes/{node}/scan/iscsi': scanIscsi,
  'GET /nodes/{node}/scan/lvm': scanLvm,
  'GET /nodes/{node}/scan/zfs': scanZfs,
  'GET /nodes/{node}/scan/lvmthin': scanThin,
  'GET /nodes/{node}/scan/cifs': scanCifs,
  'GET /nodes/{node}/scan/pbs': scanPbs,
  'GET /nodes/{node}/disks/lvm': listLvmTree,
}
