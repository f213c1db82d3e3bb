/**
 * The part of the guard for erasing that covers a node's physical disks, which Ceph wipes or takes over.
 *
 * A disk that is passed through to a guest isn't mounted on its node, so Proxmox lists it as unused or as having old
 * partitions. Only the guests' configurations show that it is in use.
 */
import type { CommonPlanContext } from '../../../core/command.ts'
import { UserError } from '../../../core/errors.ts'
import { readResources } from '../../../core/guests/find.ts'
import type { Guest, GuestConfig, Proxmox, Resources } from '../../../proxmox/port.ts'
import { efforts, type GuestWithConfig, readGuestConfigs } from '../config/config-cache.ts'
import { parseConfig } from '../config/parse.ts'
import { readConfigs } from '../storage-users.ts'
import { toGuardContext } from './dangers.ts'

interface PhysicalDisk {
  node: string
  /** The device, such as `/dev/sdb`. */
  devpath: string
  serial: string
}

/**
 * Checks the disks for a plan, among the guests that it has time for.
 * @throws UserError `disk-used-elsewhere`
 */
export async function previewHostDisks(context: CommonPlanContext, disks: readonly PhysicalDisk[]): Promise<void> {
  const resources = await readResources(context.proxmox, context.signal)
  const guests = listGuestsNear(resources, disks)
  const isSuspect = (config: GuestConfig): boolean => parseConfig(config).hostPaths.length > 0
  const request = { resources, guests, effort: efforts.plan, isSuspect }
  refuseUsers((await readGuestConfigs(toGuardContext(context), request)).configs, disks)
}

/**
 * Checks a disk for a job, among all guests of its node. A job may ask the user to paste the command instead of sending
 * a request, so guarded-client.ts can't do this for it.
 * @throws UserError `disk-used-elsewhere`
 */
export async function guardHostDisk(proxmox: Proxmox, disk: PhysicalDisk): Promise<void> {
  const guests = listGuestsNear(await proxmox.resources(), [disk])
  refuseUsers(await readConfigs(proxmox, guests), [disk])
}

const listGuestsNear = ({ guests }: Resources, disks: readonly PhysicalDisk[]): Guest[] =>
  guests.filter((guest) => disks.some(({ node }) => node === guest.node))

function refuseUsers(configs: readonly GuestWithConfig[], disks: readonly PhysicalDisk[]): void {
  for (const { guest, config } of configs) {
    const localDisks = disks.filter(({ node }) => node === guest.node)
    const used = parseConfig(config).hostPaths.find(({ path }) => localDisks.some((disk) => leadsTo(path, disk)))
    if (used) throw new UserError('disk-used-elsewhere', { volid: used.path, other: guest.vmid, disk: used.key })
  }
}

/**
 * Returns whether a path is the disk or one of its partitions, such as `/dev/sdb1`, `/dev/nvme0n1p2` or
 * `/dev/disk/by-id/ata-MODEL_SERIAL-part1`.
 */
function leadsTo(path: string, { devpath, serial }: PhysicalDisk): boolean {
  if (path.startsWith('/dev/disk/by-id/')) return path.includes(serial)

  // A device whose name ends in a digit has a `p` before the partition's number.
  const partitionSuffix = /\d$/.test(devpath) ? /^(?:p\d+)?$/ : /^\d*$/
  return path.startsWith(devpath) && partitionSuffix.test(path.slice(devpath.length))
}
