/**
 * The ZFS pools and thin pools on the disks of a node.
 *
 * Proxmox builds these answers from the output of `zpool` and LVM. A ZFS pool consists of "vdevs", which are single
 * disks or groups such as a mirror. The states and error counts are those that a scenario or test has set; the usage of
 * a ZFS pool is not simulated.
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

/** Errors, spares and cache disks do not change the state of a pool. */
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

/** As `zpool status` shows it: the pool with its disks or groups of disks, then the sections for caches and spares. */
function showZfsPool(ctx: Context): Json {
  const name = ctx.str('name')
  const pool = poolsOfKind(ctx.node, 'zfspool').find((one) => one.name === name)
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
    return vdev.name === '' ? disks : [showGroup(vdev, disks)]
  })

  const children = [showGroup({ name, state }, dataRows)]
  if (cache.length > 0) children.push({ name: 'cache', msg: '', leaf: 0, children: cache.map(showDisk) })
  if (spares.length > 0) children.push({ name: 'spares', msg: '', leaf: 0, children: spares.map(showSpare) })

  const errors = dataErrorCount ? `${dataErrorCount} data errors, use '-v' for a list` : 'No known data errors'
  return { name, state, status, scan: 'none requested', errors, children, leaf: 0 }
}

/** Proxmox takes the three words of "currently in use" for the three error counters. */
function showSpare(spare: ZfsDevice): Json {
  const row = { ...spare, msg: '', leaf: 1 }
  return spare.state === 'INUSE' ? { ...row, read: 0, write: 0, cksum: 0 } : row
}

/** Seconds since the epoch, as the text that LVM prints. */
const THIN_POOL_CREATED_AT = '1700000000'

/** The pool that the installer makes, and those that were added. */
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
    // Proxmox gives 1 % of the size to the metadata.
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
