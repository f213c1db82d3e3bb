/** Plans the replacement of an OSD. */
import { z } from 'zod'
import { formatSize } from '../../core/args.ts'
import { Refused } from '../../core/errors.ts'
import { requestEach } from '../../core/parallel.ts'
import type { CallOptions, Proxmox } from '../../proxmox/port.ts'
import type { CephOsd } from '../../proxmox/replies/ceph.ts'
import { chooseCephNode, readCeph } from '../read.ts'
import {
  ChosenDisk,
  type Disk,
  describeDisk,
  findDisks,
  markSharedDisks,
  readDisks,
  requireEmpty,
} from '../setup/disks.ts'
import { sizeOf } from '../setup/sizing.ts'
import { chooseMethod, methods, readOsdFacts } from './safety.ts'

export const Replacement = z.object({
  osdId: z.int(),
  node: z.string(),
  method: z.enum(methods),
  /** It was up and in, so a job that stops early puts it back into service. */
  wasWorking: z.boolean(),
  oldDisk: z.union([ChosenDisk, z.literal('not-detected')]),
  newDisk: z.union([ChosenDisk, z.literal('to-be-inserted')]),
  minSizeBytes: z.number(),
  /** None of these counts as newly inserted. The old disk, too, looks empty once its OSD is destroyed. */
  knownDisks: z.array(ChosenDisk),
})
export type Replacement = z.output<typeof Replacement>

/** Disks of one class differ a little, such as 960 GB and 1 TB. */
const minSizeShare = 0.9
const pausingFlags = ['nobackfill', 'norecover', 'norebalance', 'noin', 'noup', 'nodown', 'pause']

export async function planReplacement(
  proxmox: Proxmox,
  given: { osd: string; disk?: string | undefined },
  options: CallOptions,
): Promise<Replacement> {
  const [reading, { members }] = await Promise.all([readCeph(proxmox, options), proxmox.clusterStatus(options)])
  if (reading.state === 'absent') throw new Refused('ceph-no-osds')
  const facts =
    reading.state === 'running' && (await readOsdFacts(proxmox, chooseCephNode(reading.status, members), options))
  if (!facts) throw new Refused('ceph-not-answering')
  const osd = findOsd(facts.osds, given.osd)
  const onlineNodes = members.filter(({ online }) => online).map(({ name }) => name)
  if (!onlineNodes.includes(osd.node)) throw new Refused('node-offline', { node: osd.node })
  const flag = (await proxmox.cephFlags(options)).find((name) => pausingFlags.includes(name))
  if (flag) throw new Refused('ceph-recovery-paused', { flag })

  const allDisks = await requestEach(onlineNodes, (node) => readDisks(proxmox, node, options))
  const disks = markSharedDisks(allDisks.flat()).filter(({ node }) => node === osd.node)
  const oldDisk = disks.find(({ osdIds }) => osdIds.includes(osd.id))
  if (oldDisk && oldDisk.osdIds.length > 1)
    throw new Refused('ceph-disk-has-osds', { disk: describeDisk(oldDisk), node: osd.node })
  const newDisk = given.disk === undefined ? findSpareDisk(disks, osd) : findNamedDisk(disks, osd, given.disk)
  return {
    osdId: osd.id,
    node: osd.node,
    method: chooseMethod(facts, osd, newDisk !== 'to-be-inserted'),
    wasWorking: osd.isUp && osd.isIn,
    oldDisk: oldDisk ?? 'not-detected',
    newDisk,
    minSizeBytes: minSizeOf(osd),
    knownDisks: disks,
  }
}

const minSizeOf = (osd: CephOsd): number => Math.floor(sizeOf(osd) * minSizeShare)

function findOsd(osds: CephOsd[], given: string): CephOsd {
  if (osds.length === 0) throw new Refused('ceph-no-osds')
  const osd = osds.find(({ id }) => String(id) === given.replace(/^osd\.?/i, ''))
  if (!osd) throw new Refused('ceph-unknown-osd', { given, osds: osds.map(({ id }) => id).join(', ') })
  return osd
}

function findSpareDisk(disks: Disk[], osd: CephOsd): Replacement['newDisk'] {
  const spares = disks.filter(({ state, sizeBytes }) => state === 'empty' && sizeBytes >= minSizeOf(osd))
  return spares.sort((a, b) => a.sizeBytes - b.sizeBytes)[0] ?? 'to-be-inserted'
}

/** Naming the old disk means that the new one will take its slot. */
function findNamedDisk(disks: Disk[], osd: CephOsd, name: string): Replacement['newDisk'] {
  const disk = findDisks(disks, name)[0]!
  if (disk.osdIds.includes(osd.id)) return 'to-be-inserted'
  requireEmpty(disk)
  if (disk.sizeBytes >= minSizeOf(osd)) return disk
  throw new Refused('ceph-disk-too-small', {
    disk: describeDisk(disk),
    osd: `osd.${osd.id}`,
    size: formatSize(sizeOf(osd)),
  })
}
