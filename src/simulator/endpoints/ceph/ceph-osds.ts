/**
 * Simulates the `/nodes/{node}/ceph/osd` endpoints. An OSD is Ceph's storage daemon for one disk. It is "up" while it
 * runs and "in" while Ceph assigns data to it, and Proxmox only destroys an OSD that is neither. Here, each OSD uses
 * one whole disk. Separate devices for its database and log aren't simulated.
 *
 * We deliberately imitate two pitfalls of Proxmox: the task that creates an OSD finishes seconds before the OSD is up,
 * and the task that destroys an OSD succeeds even if wiping the disk fails.
 */

import { badParams, fail, PveFault } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { GIB, KIB } from '../../base/sizes.ts'
import { addOsd, removeOsd } from '../../ceph/create.ts'
import { type BucketTree, bucketsOf, listRoots } from '../../ceph/crush.ts'
import { diskOf, isIn } from '../../ceph/daemons.ts'
import { flagNames } from '../../ceph/health.ts'
import { sum } from '../../ceph/placement.ts'
import { updateCeph } from '../../ceph/run.ts'
import { groupCountOn, usedBytesOf } from '../../ceph/usage.ts'
import type { Ceph, Osd } from '../../model/ceph.ts'
import type { DiskDevice } from '../../model/hardware.ts'
import { bit, type Context, type Routes } from '../../requests/router.ts'
import { deviceName, eraseDisk, requireDisk } from '../storage/disks.ts'
import { addressesIn, configuredCeph, connect, connectToManager, versionKeys } from './ceph-access.ts'

export const routes: Routes = {
  'GET /nodes/{node}/ceph/osd': showTree,
  'POST /nodes/{node}/ceph/osd': createOsd,
  'DELETE /nodes/{node}/ceph/osd/{osdid}': destroyOsd,
  'GET /nodes/{node}/ceph/osd/{osdid}/metadata': showMetadata,
  'POST /nodes/{node}/ceph/osd/{osdid}/in': (ctx) => markOsd(ctx, 'in'),
  'POST /nodes/{node}/ceph/osd/{osdid}/out': (ctx) => markOsd(ctx, 'out'),
}

const findOsd = (ctx: Context, { osds }: Ceph): Osd | undefined => osds.find(({ id }) => id === ctx.optNum('osdid'))

/** Returns Ceph's CRUSH tree, whose inner nodes ("buckets") are roots, hosts and the like, with the OSDs as leaves. */
async function showTree(ctx: Context): Promise<Json> {
  const ceph = await connectToManager(ctx)

  function showBucket({ id, type, name, buckets, osds }: BucketTree): Json {
    const children = buckets.map(showBucket)
    for (const osd of osds) {
      const row = showOsd(ctx, ceph, osd)
      // Proxmox reports the bucket's name as the host, even if the machine has a different name.
      if (type === 'host') row.host = name
      children.push(row)
    }

    const bucket = { id: String(id), type, name, leaf: 0, reweight: -1, pgs: 0 }
    return children.length > 0 ? { ...bucket, children } : bucket
  }

  return {
    flags: [...flagNames(ceph), 'sortbitwise,recovery_deletes,purged_snapdirs,pglog_hardlimit'].join(),
    root: { leaf: 0, children: listRoots(ceph).map(showBucket) },
  }
}

const showOsd = ({ sim }: Context, ceph: Ceph, osd: Osd): Record<string, Json> => ({
  id: String(osd.id),
  name: `osd.${osd.id}`,
  type: 'osd',
  leaf: 1,
  status: osd.isUp ? 'up' : 'down',
  in: bit(isIn(osd)),
  reweight: bit(isIn(osd)),
  // A CRUSH weight is the disk's size in TiB.
  crush_weight: osd.sizeBytes / (1024 * GIB),
  device_class: osd.deviceClass,
  osdtype: 'bluestore',
  pgs: osd.isUp ? sum(ceph.pools.map((pool) => groupCountOn(pool, osd))) : 0,
  ...versionKeys(sim, osd),
  ...showStatistics(ceph, osd),
})

/**
 * Returns an OSD's usage and latency, or nothing if it is both down and out. If it is only one of the two, it reports
 * no size, and Proxmox shows 1 KiB to avoid dividing by zero.
 */
function showStatistics(ceph: Ceph, osd: Osd): Record<string, number> {
  if (!osd.isUp && !isIn(osd)) return {}
  if (!osd.isUp || !isIn(osd))
    return { total_space: KIB, bytes_used: 0, percent_used: 0, commit_latency_ms: 0, apply_latency_ms: 0 }

  const usedBytes = usedBytesOf(ceph, osd)

  return {
    total_space: osd.sizeBytes,
    bytes_used: usedBytes,
    percent_used: (100 * usedBytes) / osd.sizeBytes,
    commit_latency_ms: osd.latencyMs,
    apply_latency_ms: osd.latencyMs,
  }
}

async function showMetadata(ctx: Context): Promise<Json> {
  const osd = findOsd(ctx, await connect(ctx))
  if (!osd) throw fail(`error with 'osd metadata': mon_cmd failed - osd.${ctx.str('osdid')} does not exist`)
  if (osd.node !== ctx.node.name) throw fail(`OSD '${osd.id}' does not exists on host '${ctx.node.name}'`)

  return {
    osd: {
      id: osd.id,
      hostname: osd.node,
      osd_data: `/var/lib/ceph/osd/ceph-${osd.id}`,
      osd_objectstore: 'bluestore',
      encrypted: 0,
    },
    devices: [
      {
        device: 'block',
        dev_node: osd.devpath,
        physical_device: deviceName(osd),
        type: osd.deviceClass,
        size: osd.sizeBytes,
      },
    ],
  }
}

async function createOsd(ctx: Context): Promise<string> {
  const { clusterNetwork } = configuredCeph(ctx)
  checkOneDevice(ctx)
  if (addressesIn(ctx.node, clusterNetwork).length === 0) {
    throw fail(
      `No address from ceph cluster network (${clusterNetwork}) found on node '${ctx.node.name}'. Check your network config.`,
    )
  }

  const disk = requireUnusedDisk(ctx)
  const ceph = await connect(ctx)

  return ctx.task('cephcreateosd', deviceName(disk), async (task) => {
    task.log(`create OSD on ${disk.devpath} (bluestore)`)
    task.log(`wiping block device ${disk.devpath}`)
    await task.sleep(8)

    // Check again, because another task may have claimed the disk in the meantime.
    eraseDisk(requireUnusedDisk(ctx))
    const osd = addOsd(ctx, ceph, disk)
    osd.deviceClass = ctx.optStr('crush-device-class') ?? osd.deviceClass

    task.log(`--> ceph-volume lvm activate successful for osd ID: ${osd.id}`)
    task.log(`--> ceph-volume lvm create successful for: ${disk.devpath}`)
  })
}

/** Throws if the request asks for a separate database or log device, or sets `osds-per-device`. */
function checkOneDevice({ params }: Context): void {
  const unsupported = ['db_dev', 'wal_dev', 'osds-per-device'].find((name) => name in params)
  if (unsupported === undefined) return

  // Proxmox itself rejects this combination. Any other use is valid, but gets a 501 because we don't simulate it.
  if (unsupported !== 'osds-per-device' && 'osds-per-device' in params)
    throw badParams({ [unsupported]: `cannot use 'osds-per-device' parameter with '${unsupported}'` })
  throw new PveFault(501, `'${unsupported}' is not simulated`)
}

function requireUnusedDisk(ctx: Context): DiskDevice {
  const disk = requireDisk(ctx.node, ctx.str('dev'))
  if (disk.used !== '') throw fail(`device '${disk.devpath}' is already in use`)
  return disk
}

async function markOsd(ctx: Context, placement: 'in' | 'out'): Promise<void> {
  const ceph = await connect(ctx)
  const osd = findOsd(ctx, ceph)
  if (!osd) throw fail(`no such OSD '${ctx.str('osdid')}'`)

  osd.placement = placement
  updateCeph(ctx.sim, ceph)
}

/** Starts a task that removes an OSD. Like Proxmox, this destroys the last copy of some data without a warning. */
async function destroyOsd(ctx: Context): Promise<string> {
  const ceph = await connect(ctx)
  const osd = findOsd(ctx, ceph)
  const name = `osd.${ctx.str('osdid')}`

  // Proxmox decides which node owns the OSD from the CRUSH tree, not from the machine that it runs on.
  const parent = osd && bucketsOf(osd).at(-1)
  if (!osd || parent?.type !== 'host' || parent.name !== ctx.node.name) {
    throw fail(
      `OSD ${name} does not belong to node ${ctx.node.name}! at /usr/share/perl5/PVE/API2/Ceph/OSD.pm line 1008.`,
    )
  }
  if (isIn(osd)) throw fail('osd is in use (in == 1)')
  if (osd.isUp) throw fail('osd is still running (up == 1)')

  return ctx.task('cephdestroyosd', name, async (task) => {
    task.log(`destroy OSD ${name}`)
    await task.sleep(3)

    task.log(`Remove ${name} from the CRUSH map`)
    removeOsd(ceph, osd)
    updateCeph(ctx.sim, ceph)

    if (!ctx.flag('cleanup')) return
    const disk = diskOf(ctx.sim, osd)
    if (disk && !disk.failsWipe) eraseDisk(disk)
    else task.log(`command '/usr/sbin/ceph-volume lvm zap --osd-id ${osd.id} --destroy' failed: exit code 1`)
  })
}
