/**
 * `/nodes/{node}/scan` and `disks/lvm`: what can become a storage.
 *
 * Before a storage is added, Proxmox can list a server's NFS exports, SMB shares, iSCSI targets or backup datastores,
 * and a node's own volume groups and pools. Nothing is sent over a network here. The servers are entries of
 * `sim.shared`, with keys such as `nfs:SERVER:EXPORT`, and an unknown one fails after a delay like an unreachable one.
 */
import { fail } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { MIB } from '../../base/sizes.ts'
import { type ClusterConfig, getVisibleConfig, type SimCluster, type SimNode } from '../../model/model.ts'
import { type Backing, findBacking, getUsedBytes } from '../../model/storages.ts'
import type { Context, Routes } from '../../requests/router.ts'
import { routes as diskPools } from './disk-pools.ts'

const EXTENT = 4 * MIB

/** The shared storages of a server that the node can reach, with the rest of their key. */
function findOnServer({ sim, node }: Context, kind: string, at: string): [rest: string, backing: Backing][] {
  const start = `${kind}:${at}:`
  return [...sim.shared].flatMap(([key, backing]): [string, Backing][] => {
    if (!key.startsWith(start) || backing.unreachable || backing.lostBy?.has(node.name)) return []
    return [[key.slice(start.length), backing]]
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

interface Group {
  name: string
  device: string
  size: number
}

/** The volume groups of a node: on its own disk, and on the LUNs of its iSCSI storages. */
function groupsOn(sim: SimCluster, node: SimNode, config: ClusterConfig): Group[] {
  const disk = node.hardware.disks[0]
  const own = disk ? [{ name: 'pve', device: `${disk.devpath}3`, size: disk.size - 1024 * MIB }] : []
  const arrays = [...config.storages.values()].filter(({ type }) => type === 'iscsi')
  const luns = arrays.flatMap((array) => findBacking(sim, node, array)?.volumes ?? [])
  const deviceOfLun = (i: number) => `/dev/sd${String.fromCharCode('a'.charCodeAt(0) + node.hardware.disks.length + i)}`
  const held = luns.flatMap(({ holds, size }, i) =>
    holds?.vg === undefined ? [] : [{ name: holds.vg, device: deviceOfLun(i), size }],
  )
  return [...own, ...held].map((group) => ({ ...group, size: Math.floor((group.size - MIB) / EXTENT) * EXTENT }))
}

function lvm(ctx: Context): Json {
  const groups = groupsOn(ctx.sim, ctx.node, getVisibleConfig(ctx.node))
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
  groupsOn(ctx.sim, ctx.node, getVisibleConfig(ctx.node)).map(({ name }) => ({ vg: name }))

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
  const known = stores.every(
    ([, { login }]) => !login || (login.username === ctx.str('username') && login.password === ctx.str('password')),
  )
  if (!known) throw fail('error fetching datastores - 401 Unauthorized')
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
  'GET /nodes/{node}/disks/lvm': lvm,
}
