/** The types that describe a planned migration and what prevents it. `find-obstacles.ts` has the rules. */

/** Something that prevents a migration. */
export interface Obstacle {
  why: // A local disk needs the user's consent to be copied.
    | 'local-disk'
    // The target can't read the inserted disc, or doesn't have the storage of a disk.
    | 'cdrom'
    | 'storage'
    // The guest's own node doesn't have the storage, as after HA has recovered the guest on the wrong node.
    | 'stranded'
    // The storage isn't set up for this kind of volume.
    | 'content'
    // A storage is down on the target (`storage-lost`), or on the guest's own node (`disk-lost`).
    | 'storage-lost'
    | 'disk-lost'
    // A local disk has snapshots that can't be copied, or a snapshot holds a volume that can't follow the guest.
    | 'snapshots'
    | 'snapshot-volume'
    // A local disk depends on its template's disk, has another VMID in its name, or doesn't fit the target storage.
    | 'linked-clone'
    | 'foreign-disk'
    | 'format'
    // A replicated VM only migrates live to a target of its replication, and not while that job is being removed.
    | 'replication'
    | 'replication-removal'
    | 'host-file'
    | 'passthrough'
    | 'shared-memory'
    | 'bridge'
    | 'mapping'
    // The target has too few threads, or its QEMU is too old.
    | 'threads'
    | 'machine'
    // The target's CPU lacks a feature that the running VM uses.
    | 'cpu'
    // A mapped device, or another setting, doesn't allow live migration.
    | 'mapped-live'
    | 'offline-only'
    | 'unknown'
  /** The configuration key of the drive or device, such as `scsi0`. For `snapshot-volume`, the snapshot's name. */
  key: string
  /** What `key` refers to, such as a storage, a bridge or a machine type. */
  storage: string
  /** Set on `unknown` if the cause is that Proxmox didn't respond in time. */
  isLate?: true
}

/** One guest's migration to one node. */
export interface Route {
  vmid: number
  isVm: boolean
  source: string
  target: string
  /** Whether the VM keeps running during the migration. */
  isLive: boolean
  /** Whether local disks may be copied, and to which storage (by default, the one with the same name). */
  copy: { isAllowed: boolean; storage?: string | undefined }
}
