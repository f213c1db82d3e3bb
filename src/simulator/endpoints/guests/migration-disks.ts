/**
 * Simulates moving a guest's local disks to the target node of a migration. Disks on shared storage stay where they
 * are.
 *
 * The VM and container migrations call these steps in order:
 *
 * 1. Create and fill the copies: `copyOffline`, or `createMirrors` and `mirrorOnline` for a running VM's attached
 *    disks.
 * 2. Point the configuration at the copies: `useCopies`.
 * 3. Delete the originals: `deleteSources`. After an error, they call `deleteCopies` instead.
 *
 * No data is moved. A copy just takes as long as it would over a gigabit link, and writes Proxmox's log lines.
 */

import { MIB, renderBytes } from '../../base/sizes.ts'
import { isDriveKey, parseDrive, printDrive } from '../../model/drives.ts'
import { canReach, type NodeContext } from '../../model/model.ts'
import { logMirrorEnd, mirrorProgress, supportedFormat } from '../qemu/qemu-copy.ts'
import { type FoundVolume, findVolume, requireEnabledStorage, requireVolume } from '../storage/storage-access.ts'
import { waitInSteps } from '../storage/storage-copy.ts'
import { baseName, volumePath } from '../storage/storage-types.ts'
import { createVolume, discardVolumes, imageName } from '../storage/storage-volumes.ts'
import { editGuest } from './guest-configs.ts'
import type { Migration } from './migration.ts'
import { checkTransfer } from './migration-checks.ts'

/** The throughput of a gigabit link. */
export const BYTES_PER_SECOND = 112 * MIB

export interface LocalDisk {
  key: string
  volid: string
  /** Whether QEMU copies the disk while the VM runs. */
  isMirrored?: boolean
  /** The volume on the target node, once it has been created. */
  copy?: FoundVolume
}

const onTarget = ({ place, target }: Migration): NodeContext => ({ sim: place.sim, node: target })

/** Creates the volume on the target node and stores it in `disk.copy`. Keeps the name if it is free there. */
async function createCopy(migration: Migration, disk: LocalDisk, log = migration.log): Promise<FoundVolume> {
  const targetContext = onTarget(migration)
  const { volume, entry: sourceStorage } = requireVolume(migration.place, disk.volid)
  const entry = requireEnabledStorage(targetContext, migration.mapping(sourceStorage.storage))
  const { size, used = size, content } = volume
  const format = supportedFormat(entry, volume.format) ?? 'raw'

  const name = imageName(entry, migration.vmid, baseName(volume.name).replace(/\.\w+$/, ''), format)
  const isFree = !findVolume(targetContext, `${entry.storage}:${name}`)
  if (!isFree) log(`file '${volumePath(entry, name)}' already exists - importing with a different name`)

  const request = { entry, vmid: migration.vmid, size, format, content, name: isFree ? name : undefined }
  disk.copy = await createVolume(targetContext, { log, sleep: migration.sleep }, request)

  // If the target storage tracks how much of a volume is used, carry that amount over.
  if (disk.copy.volume.used !== undefined) disk.copy.volume.used = used
  return disk.copy
}

const logTarget = ({ log }: Migration, { volid, copy }: LocalDisk) =>
  log(`volume '${volid}' is '${copy?.volid}' on the target`)

export async function copyOffline(migration: Migration, disks: LocalDisk[]) {
  for (const disk of disks) {
    await migration.sleep(1)
    const from = requireVolume(migration.place, disk.volid).entry
    checkTransfer(from, requireEnabledStorage(onTarget(migration), migration.mapping(from.storage)), disk.volid)

    const { volid, volume } = await createCopy(migration, disk)
    // A `subvol` is a container's directory tree rather than a disk image, so there is no `dd` copy to imitate.
    if (volume.format !== 'subvol') await copyWithDd(migration, volume.size)
    migration.log(`successfully imported '${volid}'`)
    logTarget(migration, disk)
  }
}

async function copyWithDd(migration: Migration, size: number) {
  const seconds = size / BYTES_PER_SECOND
  const logProgress = (share: number, elapsedSeconds: number) => {
    if (share < 1) migration.log(ddProgress(Math.floor(size * share), elapsedSeconds))
  }
  await waitInSteps(migration, seconds, logProgress, 3)

  const blocks = Math.floor(size / 65_536)
  migration.log(`${blocks}+0 records in`)
  migration.log(`${blocks}+0 records out`)
  migration.log(ddProgress(size, seconds))
}

const ddProgress = (bytes: number, seconds: number) =>
  `${bytes} bytes (${inDecimalUnits(bytes)}, ${renderBytes(bytes, 0)}) copied, ${seconds.toFixed(0)} s, ` +
  `${(bytes / Math.max(seconds, 0.01) / 1e6).toFixed(1)} MB/s`

const inDecimalUnits = (bytes: number) =>
  bytes < 1e9 ? `${Math.round(bytes / 1e6)} MB` : `${(bytes / 1e9).toFixed(1)} GB`

/** Creates the target volumes for a live migration. Proxmox does this when it starts QEMU on the target node. */
export async function createMirrors(migration: Migration, disks: LocalDisk[]) {
  for (const disk of disks) {
    await createCopy(migration, disk, () => {})
    logTarget(migration, disk)
  }
}

export async function mirrorOnline(migration: Migration, disks: LocalDisk[]) {
  const { vmid, log, task } = migration
  log('starting storage migration')
  for (const { key, copy } of disks) {
    const { size } = copy!.volume
    log(`${key}: start migration to nbd:unix:/run/qemu-server/${vmid}_nbd.migrate:exportname=drive-${key}`)
    task.log(`drive mirror is starting for drive-${key}`)
    await waitInSteps(migration, Math.max(1, size / BYTES_PER_SECOND), (done, elapsed) =>
      task.log(mirrorProgress(key, size * done, size, elapsed)),
    )
  }
  task.log(`all 'mirror' jobs are ready`)
}

/** Logs the end of the mirror jobs that `mirrorOnline` started. */
export function endMirrors({ log, task }: Migration, disks: LocalDisk[]) {
  task.log(`all 'mirror' jobs are ready`)
  for (const { key } of disks) logMirrorEnd(task, key)
  log('stopping NBD storage migration server on target.')
}

/** Replaces the volumes with their copies throughout the configuration, including pending changes and snapshots. */
export function useCopies({ place, vmid, running }: Migration, disks: LocalDisk[]) {
  const copies = new Map(disks.map(({ volid, copy }) => [volid, copy!]))
  editGuest(place, vmid, ({ keys, pending, snapshots }) => {
    for (const values of [keys, pending, ...snapshots.map((snapshot) => snapshot.keys)]) {
      for (const [key, value] of Object.entries(values)) {
        const { file, options } = parseDrive(String(value))
        const copy = copies.get(file)
        if (copy === undefined) continue
        // After a live migration, a drive's setting also states the format of its copy.
        const format = running && isDriveKey(key) ? { format: copy.volume.format } : {}
        values[key] = printDrive({ file: copy.volid, options: { ...options, ...format } })
      }
    }
  })
}

/**
 * Deletes the copies from the target node after an error. The partial copies stay there if the target is unreachable,
 * or if the source node's shutdown has interrupted the migration.
 */
export function deleteCopies(migration: Migration, disks: LocalDisk[]) {
  const { node } = migration.place
  if (node.power === 'stopping' || !canReach(node, migration.target)) return

  const copies = disks.flatMap(({ copy }) => copy?.volid ?? [])
  discardVolumes(onTarget(migration), copies, migration.log)
}

/** Deletes the originals from the source node after the migration. */
export function deleteSources({ place, log }: Migration, disks: LocalDisk[]) {
  const volids = disks.map(({ volid }) => volid)
  discardVolumes(place, volids, log)
}
