/**
 * Finds the linked clones that depend on a template's disks, by the names of their volumes. Clones on thin LVM don't
 * have such names, but they keep their data without the template anyway.
 */
import { observe } from '../../../core/observed.ts'
import type { GuestRef, Proxmox } from '../../../proxmox/port.ts'
import type { Disk } from '../config/drives.ts'

export interface LinkedClones {
  /** The clones' VMIDs, in ascending order. */
  vmids: number[]
  unreadStorages: string[]
}

export async function readLinkedClones(
  proxmox: Pick<Proxmox, 'storageContents'>,
  template: GuestRef,
  disks: readonly Disk[],
  signal: AbortSignal,
): Promise<LinkedClones> {
  const storages = [...new Set(disks.map(({ storage }) => storage))]
  const content = template.kind === 'qemu' ? 'images' : 'rootdir'
  const readings = await Promise.all(
    storages.map((storage) => observe(proxmox.storageContents(template.node, storage, content, { signal }))),
  )

  // Matches `local:100/base-100-disk-0.qcow2/120/vm-120-disk-0.qcow2` or `zfs:base-100-disk-0/vm-120-disk-0` for
  // template 100, and captures the clone's VMID.
  const clonePattern = new RegExp(`base(?:vol)?-${template.vmid}-[^/]{1,99}/(?:\\d+/)?(?:vm|subvol)-(\\d+)-`)
  const volumes = readings.flatMap((reading) => (reading.isKnown ? reading.value : []))
  const vmids = new Set(volumes.flatMap(({ volid }) => clonePattern.exec(volid)?.[1] ?? []).map(Number))
  return {
    vmids: [...vmids].sort((a, b) => a - b),
    unreadStorages: storages.filter((_, index) => !readings[index]!.isKnown),
  }
}
