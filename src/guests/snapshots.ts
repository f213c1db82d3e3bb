import { Refused } from '../core/errors.ts'
import type { GuestRef, GuestSnapshot, Proxmox } from '../proxmox/port.ts'
import { snapshotSupport } from '../storage/storage-features.ts'
import { diskContent } from './choose-storage.ts'
import { disksOf } from './disks.ts'
import type { GuestFacts } from './guest.ts'

/** The snapshot with this name, or without one the snapshot that the guest is based on now, else its newest. @throws Refused `unknown-snapshot` */
export function findSnapshot(
  snapshots: readonly GuestSnapshot[],
  given: string | undefined,
  vmid: number,
): GuestSnapshot {
  const found = snapshots.find(({ name, isCurrent }) => (given === undefined ? isCurrent : name === given))
  if (found) return found
  if (given === undefined && snapshots.length > 0) return snapshots.at(-1)!
  throw new Refused(snapshots.length === 0 ? 'no-snapshots' : 'unknown-snapshot', { snapshot: given ?? '', vmid })
}

/** Undefined if the guest has no snapshot of this name. */
export const readGuestSnapshot = async (
  proxmox: Proxmox,
  guest: GuestRef,
  name: string,
): Promise<GuestSnapshot | undefined> => (await proxmox.snapshots(guest)).find((snapshot) => snapshot.name === name)

/** Why Proxmox cannot take a snapshot of this guest, and to which storage its disk could be moved. */
export function whyNoSnapshots({ guest, config, storages }: GuestFacts): Refused {
  const here = storages.filter(({ node }) => node === guest.node)
  const supportOf = (name: string | undefined) =>
    snapshotSupport(here.find(({ storage }) => storage === name)?.type ?? '')
  const disk = disksOf(config).find(
    ({ storage, volid }) => supportOf(storage) !== 'always' && !volid?.endsWith('.qcow2'),
  )
  const able = here
    .filter(({ content, status }) => status === 'available' && content.includes(diskContent(guest.kind)))
    .map(({ storage }) => storage)
    .filter((storage) => supportOf(storage) === 'always' || (supportOf(storage) === 'qcow2' && guest.kind === 'qemu'))
  const [target] = able
  if (!disk?.storage || target === undefined) return new Refused('snapshots-unsupported', { vmid: guest.vmid })
  const to = supportOf(target) === 'qcow2' ? `${target} format:qcow2` : target
  return new Refused('disk-without-snapshots', {
    vmid: guest.vmid,
    disk: disk.key,
    storage: disk.storage,
    able: able.join(', '),
    to,
  })
}
