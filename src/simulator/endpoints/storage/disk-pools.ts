/**
 * Simulates the endpoints that report the ZFS pools and LVM thin pools on a node's disks. Proxmox builds these
 * responses from the output of `zpool` and LVM.
 *
 * A ZFS pool consists of "vdevs", each a single disk or a group such as a mirror. Their states and error counts are
 * whatever a scenario or test has set. The space usage of a ZFS pool isn't simulated.
 */
import { fail } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { getVisibleConfig, type SimNode } from '../../model/model.ts'
import { type DiskPool, getUsedBytes, type ZfsDevice } from '../../model/storages.ts'
import type { Context, Routes } from '../../requests/router.ts'

export const routes: Routes = {
  'GET /nodes/{node}/disks/zfs': listZfsPools,
  'GET /nodes/{node}/disks/zfs/{name}': showZfsPool,
  'GET /nodes/{node}/disks/lvmthin': listThinPools,
}

const poolsOfKind = ({ pools = [] }: SimNode, kind: DiskPool['kind']): DiskPool[] =>
  pools.filter((pool) => pool.kind === kind)

/** Derives a pool's state from its vdevs alone. Error counts, spares and cache disks don't affect it. */
const zfsState = ({ vdevs = [] }: DiskPool): string =>
  vdevs.every(({ state }) => state === 'ONLINE') ? 'ONLINE' : 'DEGRADED'

function listZfsPools({ node }: Context): Json {
  return poolsOfKind(node, 'zfspool').map((pool) => ({
    name: pool.name,
    size: pool.total,
    alloc: 0,
    free: pool.total,
    frag: 0,
    dedup: 1,
    health: zfsState(pool),
  }))
}

/** Returns the tree that `zpool status` shows: the pool with its vdevs, followed by sections for caches and spares. */
function showZfsPool(ctx: Context): Json {
  const name = ctx.str('name')
  const pool = poolsOfKind(ctx.node, 'zfspool').find((candidate) => candidate.name === name)
  if (!pool) throw fail(`cannot open '${name}': no such pool`)

  const { vdevs = [], cache = [], spares = [], status, dataErrorCount, checksumErrorsByDisk = {} } = pool
  const state = zfsState(pool)
  const showDisk = (disk: ZfsDevice): Json => {
    const cksum = checksumErrorsByDisk[disk.name] ?? 0
    return { ...disk, read: 0, write: 0, cksum, msg: '', leaf: 1 }
  }
  const showGroup = (group: ZfsDevice, children: Json[]): Json => {
    return { name: group.name, state: group.state, read: 0, write: 0, cksum: 0, msg: '', leaf: 0, children }
  }
  const dataRows = vdevs.flatMap((vdev) => {
    const disks = vdev.disks.map((disk) => showDisk({ name: disk, state: vdev.state }))
    // A vdev without a name stands for plain disks, which are listed without a group.
    return vdev.name === '' ? disks : [showGroup(vdev, disks)]
  })

  const children = [showGroup({ name, state }, dataRows)]
  if (cache.length > 0) children.push({ name: 'cache', msg: '', leaf: 0, children: cache.map(showDisk) })
  if (spares.length > 0) children.push({ name: 'spares', msg: '', leaf: 0, children: spares.map(showSpare) })

  const errors = dataErrorCount ? `${dataErrorCount} data errors, use '-v' for a list` : 'No known data errors'
  return { name, state, status, scan: 'none requested', errors, children, leaf: 0 }
}

/**
 * Formats a spare. One in use gets error counters, because Proxmox mistakes the three words "currently in use" in the
 * `zpool` output for them.
 */
function showSpare(spare: ZfsDevice): Json {
  const row = { ...spare, msg: '', leaf: 1 }
  return spare.state === 'INUSE' ? { ...row, read: 0, write: 0, cksum: 0 } : row
}

/** The creation time of every thin pool: a Unix timestamp, as a string like in LVM's output. */
const THIN_POOL_CREATED_AT = '1700000000'

/** Lists the thin pool that the installer creates (`pve/data`) and any that were added later. */
function listThinPools({ node }: Context): Json {
  const pools = poolsOfKind(node, 'lvmthin')
  const installed = node.local.get('local-lvm')
  if (installed && !pools.some(({ name }) => name === 'pve/data'))
    pools.unshift({ kind: 'lvmthin', name: 'pve/data', total: installed.total })

  return pools.map(({ name, total, metadataUsedShare = 0.02 }) => {
    const [vg, lv] = name.split('/')
    const storage = [...getVisibleConfig(node).storages.values()].find(
      ({ options }) => options.vgname === vg && options.thinpool === lv,
    )
    const backing = storage && node.local.get(storage.storage)
    // Proxmox reserves 1% of the size for metadata.
    const metadataBytes = Math.floor(total / 100)
    return {
      vg,
      lv,
      lv_type: 't',
      lv_state: 'a',
      ctime: THIN_POOL_CREATED_AT,
      lv_size: total,
      used: backing ? getUsedBytes(backing) : 0,
      metadata_size: metadataBytes,
      metadata_used: Math.floor(metadataBytes * metadataUsedShare),
    }
  })
}
