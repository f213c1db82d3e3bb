/**
 * Decides which of a node's disks can become Ceph OSDs. An OSD takes over the whole disk.
 *
 * A wrong choice destroys data, so a disk is only `empty` if it shows no sign of use. A disk with old partitions is
 * `has-data` and must be wiped first. A disk that is mounted or belongs to LVM or ZFS is never offered.
 *
 * After a reboot or a swap, a name such as /dev/sdb can refer to a different disk. So we identify a confirmed disk by
 * its name, serial number and size together, and `rereadDisk` checks all three before a job touches it.
 */

import { z } from 'zod'
import { UserError } from '../../../core/errors.ts'
import { requestEach } from '../../../core/parallel.ts'
import { formatSize } from '../../../core/values/args.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import { classifySmartHealth } from '../../hosts/smart.ts'

/** A disk as it was when the user confirmed it. */
export const ChosenDisk = z.object({
  node: z.string(),
  devpath: z.string(),
  serial: z.string(),
  sizeBytes: z.number(),
  hasData: z.boolean(),
})
export type ChosenDisk = z.output<typeof ChosenDisk>

/**
 * Only `empty` and `has-data` disks can become OSDs. `odd-smart` means that the SMART health value is implausible, and
 * `shared` that the disk is a LUN visible on several nodes or paths.
 */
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
/**
 * Matches the uses for which we never wipe a disk. Proxmox's disk list doesn't distinguish an active LVM volume group
 * or ZFS pool from an abandoned one, so both count as in use.
 */
const activeUsePattern = /mounted|LVM|ZFS|Device Mapper|BIOS boot|raid|mpath/i

/** Reads and classifies a node's whole disks (not its partitions), sorted by device path. */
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

/**
 * Returns whether the serial number identifies the disk. Virtual disks report the name of their slot (`drive-scsi1`) or
 * a counter that restarts in each VM (`QM00001`).
 */
export const hasUniqueSerial = ({ serial }: ChosenDisk): boolean => !/^(?:unknown$|drive-|QM0)/.test(serial)

/**
 * Returns whether two entries are the same LUN of a SAS or Fibre Channel array. Such a LUN looks like a local disk, but
 * its serial number appears on several nodes, or once per path. Proxmox already omits iSCSI LUNs from its list.
 */
function isOtherPathTo(disk: HostDisk, other: HostDisk): boolean {
  if (!hasUniqueSerial(disk) || other.serial !== disk.serial) return false
  if (other.node !== disk.node) return true

  // Exclude NVMe, where a drive's namespaces are separate disks with the same serial number.
  return other.devpath !== disk.devpath && other.sizeBytes === disk.sizeBytes && disk.type !== 'nvme'
}

/** Reads these nodes' disks and marks the `shared` ones. Pass all online nodes, or shared disks may be missed. */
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

/** Returns `sdb` for `/dev/sdb`. */
export const deviceName = ({ devpath }: ChosenDisk): string => devpath.replace('/dev/', '')
const diskName = (disk: ChosenDisk): string => `${disk.node}:${deviceName(disk)}`

export const describeDisk = ({ devpath, sizeBytes, serial }: ChosenDisk): string =>
  `${devpath} (${formatSize(sizeBytes)}, S/N ${serial === 'unknown' ? '?' : serial})`

export const isSameDisk = (a: ChosenDisk, b: ChosenDisk): boolean =>
  diskName(a) === diskName(b) && a.serial === b.serial && a.sizeBytes === b.sizeBytes

/**
 * Finds the disks that the user named. `pve1:sdb` is a single disk, while `sdb` is that disk on every node that has it.
 * Both forms may include `/dev/`.
 * @throws UserError `ceph-unknown-disk`
 */
export function findDisks(disks: HostDisk[], typedName: string): HostDisk[] {
  const name = typedName.toLowerCase().replace('/dev/', '')
  const matches = disks.filter((disk) => [diskName(disk).toLowerCase(), deviceName(disk)].includes(name))
  if (matches.length === 0) throw new UserError('ceph-unknown-disk', { given: typedName })
  return matches
}

/** Throws a `UserError` that explains the problem unless the disk is empty and suitable for an OSD. */
export function requireEmpty(disk: HostDisk): void {
  if (disk.state === 'empty') return

  const values = { node: disk.node, disk: describeDisk(disk) }
  if (disk.state === 'has-data') throw new UserError('ceph-disk-has-data', values)
  if (disk.state === 'osd') throw new UserError('ceph-disk-is-osd', values)
  if (disk.state === 'in-use') throw new UserError('ceph-disk-in-use', values)
  throw new UserError('ceph-disk-unsuited', values)
}

/**
 * Throws a `UserError` unless the disk is empty or may be wiped. Wiping requires a serial number, so that we can tell
 * the disk from another one that gets its name later.
 */
export function requireWipeable(disk: HostDisk): void {
  if (disk.state !== 'has-data') requireEmpty(disk)
  else if (disk.serial === 'unknown')
    throw new UserError('ceph-disk-no-serial', { node: disk.node, disk: describeDisk(disk) })
}

/**
 * Reads a disk's current state and checks that its name hasn't passed to another disk in a reboot or a swap.
 * @throws UserError `ceph-disk-changed`
 */
export async function rereadDisk(proxmox: Proxmox, chosen: ChosenDisk): Promise<HostDisk> {
  const currentDisks = await readDisks(proxmox, chosen.node)
  const disk = currentDisks.find((current) => isSameDisk(current, chosen))
  if (!disk) throw new UserError('ceph-disk-changed', { node: chosen.node, disk: describeDisk(chosen) })
  return disk
}
