/**
 * Plans `ceph osd replace`, which replaces the disk behind an OSD. Nothing here changes the cluster.
 *
 * The plan specifies the old disk, the method (see safety.ts) and the new disk. The new disk is the one that the user
 * named, or else the smallest suitable empty disk in the node. If there is none, it is `to-be-inserted` and the job
 * waits for a new disk to appear.
 *
 * The plan becomes the job's payload. It records the facts that can't be read once the OSD is destroyed, such as its
 * size, its device class and its position in the CRUSH tree (the hierarchy that Ceph uses to distribute data).
 */
import { z } from 'zod'
import { UserError } from '../../../core/errors.ts'
import { listUpNodes } from '../../../core/evidence/node-liveness.ts'
import type { Language } from '../../../core/language.ts'
import { formatSize } from '../../../core/values/args.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import { type CephOsd, isLocated, type LocatedOsd } from '../../../proxmox/replies/ceph.ts'
import { chooseCephNode, readCeph } from '../read.ts'
import { ChosenDisk, describeDisk, findDisks, type HostDisk, readClusterDisks, requireEmpty } from '../setup/disks.ts'
import { osdSizeBytes } from '../setup/sizing.ts'
import { chooseMethod, methods, readOsdFacts, requirePoolsOn } from './safety.ts'

export const Replacement = z.object({
  osdId: z.int(),
  node: z.string(),
  method: z.enum(methods),
  /** Whether the OSD was up and in. If so, a job that fails or is cancelled early puts it back into service. */
  wasWorking: z.boolean(),
  oldDisk: z.union([ChosenDisk, z.literal('not-detected')]),
  newDisk: z.union([ChosenDisk, z.literal('to-be-inserted')]),
  minSizeBytes: z.number(),
  /**
   * The node's disks at planning time. None may be mistaken for a newly inserted disk, especially not the old one,
   * which looks empty once its OSD is destroyed.
   */
  knownDisks: z.array(ChosenDisk),
  /**
   * Set if a CRUSH rule selects by device class. The new OSD then gets the old one's class and needs a matching disk.
   */
  deviceClass: z.object({ name: z.string(), diskKind: z.enum(['hdd', 'flash', 'any']) }).optional(),
  /**
   * The OSD's CRUSH bucket, unless that is the host bucket named after its node, the only one that Proxmox supports.
   */
  customBucket: z.object({ type: z.string(), name: z.string() }).optional(),
})
export type Replacement = z.output<typeof Replacement>

/** The new disk must be at least this fraction of the old size. Equivalent disks vary, such as 960 GB and 1 TB. */
const minSizeRatio = 0.9
/** Ceph flags that would stall the replacement, so we refuse to start while any is set. */
const pausingFlags = ['nobackfill', 'norecover', 'norebalance', 'noin', 'noup', 'nodown', 'pause']

/** Builds the job's payload for replacing an OSD. Throws a `UserError` if that isn't possible or safe right now. */
export async function planReplacement(
  proxmox: Proxmox,
  request: { osd: string; disk?: string | undefined },
  language: Language,
  options: CallOptions,
): Promise<Replacement> {
  // Read Ceph's state, and find the OSD and the pools that use it.
  const [reading, { members }] = await Promise.all([readCeph(proxmox, options), proxmox.clusterStatus(options)])
  if (reading.state === 'absent') throw new UserError('ceph-no-osds')
  const facts =
    reading.state === 'running' && (await readOsdFacts(proxmox, chooseCephNode(reading.status, members), options))
  if (!facts) throw new UserError('ceph-not-answering')

  const osd = findOsd(facts.osds, request.osd)
  const placements = requirePoolsOn(facts, osd, language)
  // Check that nothing would stall the job.
  const onlineNodes = listUpNodes(members)
  if (!onlineNodes.includes(osd.node)) throw new UserError('node-offline', { node: osd.node })
  const flag = (await proxmox.cephFlags(options)).find((name) => pausingFlags.includes(name))
  if (flag) throw new UserError('ceph-recovery-paused', { flag })

  // Find the old disk and choose the new one. Reading all nodes' disks reveals those that are shared between nodes.
  const allDisks = await readClusterDisks(proxmox, onlineNodes, options)
  const disks = allDisks.filter(({ node }) => node === osd.node)
  const oldDisk = disks.find(({ osdIds }) => osdIds.includes(osd.id))
  if (oldDisk && oldDisk.osdIds.length > 1)
    throw new UserError('ceph-disk-has-osds', { disk: describeDisk(oldDisk), node: osd.node })

  const requirements: DiskRequirements = { minSizeBytes: Math.floor(osdSizeBytes(osd) * minSizeRatio) }
  if (placements.some(({ isBoundToClass }) => isBoundToClass))
    requirements.deviceClass = { name: osd.deviceClass, diskKind: chooseDiskKind(osd, oldDisk) }
  const newDisk =
    request.disk === undefined
      ? findSpareDisk(disks, requirements)
      : findNamedDisk(disks, osd, requirements, request.disk)

  const replacement: Replacement = {
    ...requirements,
    osdId: osd.id,
    node: osd.node,
    method: chooseMethod(facts, osd, { placements, hasNewDisk: newDisk !== 'to-be-inserted' }),
    wasWorking: osd.isUp && osd.isIn,
    oldDisk: oldDisk ?? 'not-detected',
    newDisk,
    knownDisks: disks,
  }
  const isWhereProxmoxExpects = osd.bucket.type === 'host' && osd.bucket.name === osd.node
  if (!isWhereProxmoxExpects) replacement.customBucket = osd.bucket
  return replacement
}

type DiskRequirements = Pick<Replacement, 'minSizeBytes' | 'deviceClass'>
type DiskKind = NonNullable<Replacement['deviceClass']>['diskKind']

/** Maps Proxmox's disk types, and the device classes that Ceph assigns automatically, to a kind of disk. */
const diskKinds: Readonly<Record<string, DiskKind>> = { hdd: 'hdd', ssd: 'flash', nvme: 'flash' }

const chooseDiskKind = ({ deviceClass }: CephOsd, oldDisk: HostDisk | undefined): DiskKind =>
  diskKinds[deviceClass] ?? diskKinds[oldDisk?.type ?? 'unknown'] ?? 'any'

/** Returns whether the disk fits the device class. A disk of unknown type, as behind a RAID controller, fits any. */
function matchesDeviceClass({ type }: HostDisk, { deviceClass }: DiskRequirements): boolean {
  const wantedKind = deviceClass?.diskKind ?? 'any'
  return wantedKind === 'any' || (diskKinds[type] ?? wantedKind) === wantedKind
}

export const isSuitedSpare = (disk: HostDisk, wanted: DiskRequirements): boolean =>
  disk.state === 'empty' && disk.sizeBytes >= wanted.minSizeBytes && matchesDeviceClass(disk, wanted)

/** Finds the OSD that the user typed as `3`, `osd3` or `osd.3`. */
function findOsd(osds: readonly CephOsd[], typedOsd: string): LocatedOsd {
  if (osds.length === 0) throw new UserError('ceph-no-osds')
  const osd = osds.find(({ id }) => String(id) === typedOsd.replace(/^osd\.?/i, ''))
  if (!osd) throw new UserError('ceph-unknown-osd', { given: typedOsd, osds: osds.map(({ id }) => id).join(', ') })
  if (!isLocated(osd)) throw new UserError('ceph-osd-unlocated', { osd: `osd.${osd.id}` })
  return osd
}

function findSpareDisk(disks: HostDisk[], wanted: DiskRequirements): Replacement['newDisk'] {
  const spares = disks.filter((disk) => isSuitedSpare(disk, wanted))
  return spares.sort((a, b) => a.sizeBytes - b.sizeBytes)[0] ?? 'to-be-inserted'
}

/** Finds and validates the disk that the user named. Naming the old disk means that the new one will go in its slot. */
function findNamedDisk(
  disks: HostDisk[],
  osd: CephOsd,
  wanted: DiskRequirements,
  name: string,
): Replacement['newDisk'] {
  const disk = findDisks(disks, name)[0]!
  if (disk.osdIds.includes(osd.id)) return 'to-be-inserted'
  requireEmpty(disk)

  const values = { disk: describeDisk(disk), osd: `osd.${osd.id}` }
  if (disk.sizeBytes < wanted.minSizeBytes)
    throw new UserError('ceph-disk-too-small', { ...values, size: formatSize(osdSizeBytes(osd)) })
  if (!matchesDeviceClass(disk, wanted))
    throw new UserError('ceph-disk-other-class', { ...values, type: disk.type, deviceClass: osd.deviceClass })
  return disk
}

/**
 * The last part of the key of the chat message that asks the user to insert the new disk. On a practice cluster,
 * student-wording.ts uses it to recognize that message and replace its first sentence.
 */
export const swapCardName = 'swap'
