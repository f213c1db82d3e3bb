/**
 * Decides which disks of a node can become OSDs. An OSD is Ceph's daemon for one disk, and takes over the whole disk.
 *
 * Choosing wrongly destroys data, so only a disk without any sign of use is `empty`. One with old partitions `has-data`
 * and must be wiped first; one that is mounted, or belongs to LVM or ZFS, is never offered.
 *
 * A name such as /dev/sdb can belong to another disk after a reboot or a swap. So a confirmed disk is identified by its
 * name, serial number and size together, and `rereadDisk` checks all three before a job touches it.
 */

import { z } from 'zod'
import { UserError } from '../../../core/errors.ts'
import { requestEach } from '../../../core/parallel.ts'
import { formatSize } from '../../../core/values/args.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import { classifySmartHealth } from '../../hosts/smart.ts'

/** A disk as a person has confirmed it. */
export const ChosenDisk = z.object({
  node: z.string(),
  devpath: z.string(),
  serial: z.string(),
  sizeBytes: z.number(),
  hasData: z.boolean(),
})
export type ChosenDisk = z.output<typeof ChosenDisk>

type DiskState = 'empty' | 'has-data' | 'osd' | 'in-use' | 'failing' | 'odd-smart' | 'usb' | 'small' | 'shared'

export interface HostDisk extends ChosenDisk {
  state: DiskState
  /** `hdd`, `ssd`, `nvme`, `usb` or `unknown`. */
  type: string
  osdIds: number[]
}

type DiskRow = Awaited<ReturnType<Proxmox['hostDisks']>>[number]

const minDiskBytes = 5 * 1024 ** 3
const minLifeLeftPercent = 10
/** Proxmox's disk list does not tell an active volume group or ZFS pool from an abandoned one, so neither is ever wiped. */
const activeUsePattern = /mounted|LVM|ZFS|Device Mapper|BIOS boot|raid|mpath/i

/** The whole disks of a node, in the order of their names. */
export async function readDisks(proxmox: Proxmox, node: string, options?: CallOptions): Promise<HostDisk[]> {
  const includesSmartHealth = true
  const rows = await proxmox.hostDisks(node, includesSmartHealth, options)

  return rows
    .filter(({ parent }) => parent === undefined)
    .sort((a, b) => a.devpath.localeCompare(b.devpath))
    .map((row) => {
      const { devpath, type, size } = row
      const partitions = rows.filter(({ parent }) => parent === devpath)
      const state = classifyDisk(row, partitions)
      const osdIds = [row, ...partitions].flatMap((part) => part.osdIds)
      return {
        node,
        devpath,
        type,
        state,
        osdIds,
        serial: row.serial || 'unknown',
        sizeBytes: size,
        hasData: state === 'has-data',
      }
    })
}

function classifyDisk(disk: DiskRow, partitions: DiskRow[]): DiskState {
  const parts = [disk, ...partitions]
  if (parts.some(({ osdIds }) => osdIds.length > 0)) return 'osd'
  if (parts.some(({ used = '', isMounted }) => isMounted || activeUsePattern.test(used))) return 'in-use'

  const isWornOut = (disk.lifeLeft ?? 100) < minLifeLeftPercent
  if (isWornOut || classifySmartHealth(disk.health) === 'failing') return 'failing'
  if (classifySmartHealth(disk.health) === 'implausible') return 'odd-smart'
  if (disk.type === 'usb') return 'usb'
  if (disk.size < minDiskBytes) return 'small'
  return disk.used || partitions.length > 0 ? 'has-data' : 'empty'
}

/** Virtual disks have the name of their slot as a serial number, or a counter that starts again in each VM. */
export const hasUniqueSerial = ({ serial }: ChosenDisk): boolean => !/^(?:unknown$|drive-|QM0)/.test(serial)

/**
 * A LUN of a SAS or Fibre Channel array looks like a local disk, but its serial number appears on several nodes, or
 * once for each path to it. Proxmox itself leaves the LUNs of iSCSI out of the list.
 */
function isOtherPathTo(disk: HostDisk, other: HostDisk): boolean {
  if (!hasUniqueSerial(disk) || other.serial !== disk.serial) return false
  if (other.node !== disk.node) return true

  // The namespaces of an NVMe drive are separate disks with one serial number.
  return other.devpath !== disk.devpath && other.sizeBytes === disk.sizeBytes && disk.type !== 'nvme'
}

/** The disks of these nodes. Only a comparison of all nodes that are online shows which disks are `shared`. */
export async function readClusterDisks(
  proxmox: Proxmox,
  onlineNodes: readonly string[],
  options: CallOptions = {},
): Promise<HostDisk[]> {
  const disks = (await requestEach(onlineNodes, (node) => readDisks(proxmox, node, options))).flat()
  return disks.map((disk) => {
    const isCandidate = disk.state === 'empty' || disk.state === 'has-data'
    const isShared = disks.some((other) => isOtherPathTo(disk, other))
    return isCandidate && isShared ? { ...disk, state: 'shared' } : disk
  })
}

/** `sdb` for `/dev/sdb`. */
export const deviceName = ({ devpath }: ChosenDisk): string => devpath.replace('/dev/', '')
const diskName = (disk: ChosenDisk): string => `${disk.node}:${deviceName(disk)}`

export const describeDisk = ({ devpath, sizeBytes, serial }: ChosenDisk): string =>
  `${devpath} (${formatSize(sizeBytes)}, S/N ${serial === 'unknown' ? '?' : serial})`

export const isSameDisk = (a: ChosenDisk, b: ChosenDisk): boolean =>
  diskName(a) === diskName(b) && a.serial === b.serial && a.sizeBytes === b.sizeBytes

/**
 * `pve1:sdb` is one disk; `sdb` is that disk on every node that has it. Both may be written with `/dev/`.
 * @throws UserError `ceph-unknown-disk`
 */
export function findDisks(disks: HostDisk[], typedName: string): HostDisk[] {
  const name = typedName.toLowerCase().replace('/dev/', '')
  const matches = disks.filter((disk) => [diskName(disk).toLowerCase(), deviceName(disk)].includes(name))
  if (matches.length === 0) throw new UserError('ceph-unknown-disk', { given: typedName })
  return matches
}

/** @throws UserError unless the disk is empty and suited */
export function requireEmpty(disk: HostDisk): void {
  if (disk.state === 'empty') return

  const values = { node: disk.node, disk: describeDisk(disk) }
  if (disk.state === 'has-data') throw new UserError('ceph-disk-has-data', values)
  if (disk.state === 'osd') throw new UserError('ceph-disk-is-osd', values).withCode('ceph-disk-in-use')
  if (disk.state === 'in-use') throw new UserError('ceph-disk-in-use', values)
  throw new UserError('ceph-disk-unsuited', values)
}

/** @throws UserError unless the disk is empty, or has data and can be told from one that takes its name later */
export function requireWipeable(disk: HostDisk): void {
  if (disk.state !== 'has-data') requireEmpty(disk)
  else if (disk.serial === 'unknown')
    throw new UserError('ceph-disk-no-serial', { node: disk.node, disk: describeDisk(disk) })
}

/**
 * Reads a disk again, because a reboot or a swap can give its name to another one.
 * @throws UserError `ceph-disk-changed`
 */
export async function rereadDisk(proxmox: Proxmox, chosen: ChosenDisk): Promise<HostDisk> {
  const currentDisks = await readDisks(proxmox, chosen.node)
  const disk = currentDisks.find((current) => isSameDisk(current, chosen))
  if (!disk) throw new UserError('ceph-disk-changed', { node: chosen.node, disk: describeDisk(chosen) })
  return disk
}
