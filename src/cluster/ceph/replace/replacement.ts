/**
 * Plans the replacement of the disk behind an OSD, the Ceph daemon that serves one disk. It only reads the cluster.
 *
 * The plan names the old disk, the method (see safety.ts) and the new disk. That is the one that the person named, or
 * the smallest suitable empty disk in the node, or else `to-be-inserted`: the job then waits for a new disk to appear.
 *
 * The result is the job's payload. It records what cannot be read once the OSD is destroyed, such as its size, its
 * device class and its place in the CRUSH tree, by which Ceph distributes data.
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
  /** It was up and in, so a job that stops early puts it back into service. */
  wasWorking: z.boolean(),
  oldDisk: z.union([ChosenDisk, z.literal('not-detected')]),
  newDisk: z.union([ChosenDisk, z.literal('to-be-inserted')]),
  minSizeBytes: z.number(),
  /** None of these counts as newly inserted. The old disk, too, looks empty once its OSD is destroyed. */
  knownDisks: z.array(ChosenDisk),
  /** Set if a CRUSH rule chooses by device class: the new OSD gets the class of the old one, and needs a disk of its kind. */
  deviceClass: z.object({ name: z.string(), diskKind: z.enum(['hdd', 'flash', 'any']) }).optional(),
  /** Set unless the OSD is directly below the host bucket that is named like its node, the only place that Proxmox handles. */
  customBucket: z.object({ type: z.string(), name: z.string() }).optional(),
})
export type Replacement = z.output<typeof Replacement>

/** Disks of one class differ a little, such as 960 GB and 1 TB. */
const minSizeRatio = 0.9
const pausingFlags = ['nobackfill', 'norecover', 'norebalance', 'noin', 'noup', 'nodown', 'pause']

export async function planReplacement(
  proxmox: Proxmox,
  request: { osd: string; disk?: string | undefined },
  language: Language,
  options: CallOptions,
): Promise<Replacement> {
  const [reading, { members }] = await Promise.all([readCeph(proxmox, options), proxmox.clusterStatus(options)])
  if (reading.state === 'absent') throw new UserError('ceph-no-osds')
  const facts =
    reading.state === 'running' && (await readOsdFacts(proxmox, chooseCephNode(reading.status, members), options))
  if (!facts) throw new UserError('ceph-not-answering')

  const osd = findOsd(facts.osds, request.osd)
  const placements = requirePoolsOn(facts, osd, language)
  const onlineNodes = listUpNodes(members)
  if (!onlineNodes.includes(osd.node)) throw new UserError('node-offline', { node: osd.node })
  const flag = (await proxmox.cephFlags(options)).find((name) => pausingFlags.includes(name))
  if (flag) throw new UserError('ceph-recovery-paused', { flag })

  const allDisks = await readClusterDisks(proxmox, onlineNodes, options)
  const disks = allDisks.filter(({ node }) => node === osd.node)
  const oldDisk = disks.find(({ osdIds }) => osdIds.includes(osd.id))
  if (oldDisk && oldDisk.osdIds.length > 1)
    throw new UserError('ceph-disk-has-osds', { disk: describeDisk(oldDisk), node: osd.node })

  const wanted: WantedDisk = { minSizeBytes: Math.floor(osdSizeBytes(osd) * minSizeRatio) }
  if (placements.some(({ isBoundToClass }) => isBoundToClass))
    wanted.deviceClass = { name: osd.deviceClass, diskKind: chooseDiskKind(osd, oldDisk) }
  const newDisk =
    request.disk === undefined ? findSpareDisk(disks, wanted) : findNamedDisk(disks, osd, wanted, request.disk)

  const replacement: Replacement = {
    ...wanted,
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

type WantedDisk = Pick<Replacement, 'minSizeBytes' | 'deviceClass'>
type DiskKind = NonNullable<Replacement['deviceClass']>['diskKind']

/** By the type of a disk in Proxmox, or by a device class that Ceph assigns itself. */
const diskKinds: Readonly<Record<string, DiskKind>> = { hdd: 'hdd', ssd: 'flash', nvme: 'flash' }

const chooseDiskKind = ({ deviceClass }: CephOsd, oldDisk: HostDisk | undefined): DiskKind =>
  diskKinds[deviceClass] ?? diskKinds[oldDisk?.type ?? 'unknown'] ?? 'any'

/** Behind a RAID controller Proxmox does not know the type of a disk, which then suits every class. */
function suitsClass({ type }: HostDisk, { deviceClass }: WantedDisk): boolean {
  const wantedKind = deviceClass?.diskKind ?? 'any'
  return wantedKind === 'any' || (diskKinds[type] ?? wantedKind) === wantedKind
}

export const isSuitedSpare = (disk: HostDisk, wanted: WantedDisk): boolean =>
  disk.state === 'empty' && disk.sizeBytes >= wanted.minSizeBytes && suitsClass(disk, wanted)

function findOsd(osds: readonly CephOsd[], typedOsd: string): LocatedOsd {
  if (osds.length === 0) throw new UserError('ceph-no-osds')
  const osd = osds.find(({ id }) => String(id) === typedOsd.replace(/^osd\.?/i, ''))
  if (!osd) throw new UserError('ceph-unknown-osd', { given: typedOsd, osds: osds.map(({ id }) => id).join(', ') })
  if (!isLocated(osd)) throw new UserError('ceph-osd-unlocated', { osd: `osd.${osd.id}` })
  return osd
}

function findSpareDisk(disks: HostDisk[], wanted: WantedDisk): Replacement['newDisk'] {
  const spares = disks.filter((disk) => isSuitedSpare(disk, wanted))
  return spares.sort((a, b) => a.sizeBytes - b.sizeBytes)[0] ?? 'to-be-inserted'
}

/** Naming the old disk means that the new one will take its slot. */
function findNamedDisk(disks: HostDisk[], osd: CephOsd, wanted: WantedDisk, name: string): Replacement['newDisk'] {
  const disk = findDisks(disks, name)[0]!
  if (disk.osdIds.includes(osd.id)) return 'to-be-inserted'
  requireEmpty(disk)

  const values = { disk: describeDisk(disk), osd: `osd.${osd.id}` }
  if (disk.sizeBytes < wanted.minSizeBytes)
    throw new UserError('ceph-disk-too-small', { ...values, size: formatSize(osdSizeBytes(osd)) })
  if (!suitsClass(disk, wanted))
    throw new UserError('ceph-disk-other-class', { ...values, type: disk.type, deviceClass: osd.deviceClass })
  return disk
}

/** Ends the key of the card that asks for the new disk. A practice cluster replaces that card's first sentence. */
export const swapCardName = 'swap'
