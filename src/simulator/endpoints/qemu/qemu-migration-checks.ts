/**
 * Simulates the checks that make Proxmox refuse to migrate a VM, in the order of `QemuMigrate.pm`. The endpoint runs
 * some of them before it creates a task. The task runs `checkVm` and then `findLocalDisks`.
 */
import { fail } from '../../base/fault.ts'
import { parseProperties } from '../../base/properties.ts'
import { isCdrom, isCloudinit, isMarkedShared, isPath, isVolume } from '../../model/drives.ts'
import type { GuestConfig } from '../../model/guests.ts'
import { listMappedDevices, unmappedDevicesOn } from '../../model/mappings.ts'
import { type ClusterConfig, isPve9 } from '../../model/model.ts'
import { jobsOf, replicatedVolumes } from '../../model/replication.ts'
import type { Migration } from '../guests/migration.ts'
import {
  checkStorages,
  exportsSnapshots,
  findBaseName,
  findOwner,
  listReferences,
  type Reference,
} from '../guests/migration-checks.ts'
import type { LocalDisk } from '../guests/migration-disks.ts'
import { findStorage, findVolume, splitVolid } from '../storage/storage-access.ts'
import { isShared } from '../storage/storage-types.ts'
import { isOlderMachine } from './qemu-machine.ts'

/** Throws if the VM is replicated, but not to `target`. Only applies to a running VM. */
export function checkReplicationTarget(config: ClusterConfig, guest: GuestConfig, target: string): void {
  const jobs = jobsOf(config, guest)
  if (jobs.length === 0 || jobs.some((job) => job.target === target)) return
  throw fail(
    `Cannot live-migrate replicated VM to node '${target}' - not a replication target. Use 'force' to override.`,
  )
}

/** Throws if the VM's replication, devices, settings or storages don't allow the migration. */
export function checkVm(migration: Migration, guest: GuestConfig): void {
  const { place, target, running, isForced, mapping } = migration
  const { config } = place.node
  if (jobsOf(config, guest).some((job) => job.target === target.name && job.isBeingRemoved)) {
    throw fail('refusing to migrate replicated VM whose replication job is marked for removal')
  }

  const encryptionKeys = running ? ['amd-sev', 'intel-tdx'].filter((key) => key in guest.keys) : []
  const devices = [...encryptionKeys, ...localDevices(guest)]
  if (devices.length > 0 && !isForced) throw fail(`can't migrate VM which uses local devices: ${devices.join(', ')}`)
  checkMappedDevices(migration, guest)

  const machine = place.node.processes.get(guest.vmid)?.machine
  const hasClipboard = parseProperties(String(guest.keys.vga ?? ''), 'type').clipboard === 'vnc'
  if (hasClipboard && machine !== undefined && isOlderMachine(machine, '10.1')) {
    const ending = isPve9(place.sim) ? ' with QEMU/machine versions older than 10.1!' : '!'
    throw fail(`VMs with 'clipboard' set to 'vnc' are not live migratable${ending}`)
  }

  for (const { drive } of listReferences(guest)) {
    if (isVolume(drive)) checkStorages(config, guest, drive.file, { source: guest.node, target: target.name, mapping })
  }
}

function checkMappedDevices({ place, target, running }: Migration, guest: GuestConfig): void {
  const missing = unmappedDevicesOn(place.node.config, guest, target.name).map(({ key }) => key)
  if (missing.length > 0) throw fail(`can't migrate to '${target.name}': missing mapped devices ${missing.join(', ')}`)

  const mapped = listMappedDevices(guest).map(({ key, id }) => `${key}:${id}`)
  if (running && mapped.length > 0) {
    throw fail(`can't live migrate running VM which uses following mapped devices: ${mapped.join(', ')}`)
  }
}

/** Returns the keys of the devices that exist only on this node. SPICE, sockets and mapped devices don't count. */
export const localDevices = ({ keys }: GuestConfig): string[] =>
  Object.keys(keys).filter(
    (key) =>
      /^(?:(?:usb|hostpci|serial|parallel)\d+|ivshmem)$/.test(key) && !/spice|socket|mapping=/.test(`${keys[key]}`),
  )

/** Returns the disks to copy to the target. If any can't be migrated, logs all problems and then throws. */
export function findLocalDisks(migration: Migration, guest: GuestConfig): LocalDisk[] {
  const { place, target, log } = migration
  const { config } = place.node
  const disks: LocalDisk[] = []
  const problems: string[] = []
  const replicated = replicatedVolumes(config, guest, target.name)

  for (const reference of listReferences(guest)) {
    const { key, drive, use } = reference
    const volid = drive.file
    if (volid === 'cdrom') problems.push(`can't migrate local cdrom drive`)
    // `shared=1` only counts for a path.
    if (isPath(drive) && !isMarkedShared(drive)) problems.push(`can't migrate local disk '${volid}': local file/device`)
    if (!isVolume(drive) || isShared(findStorage(config, splitVolid(volid)[0]))) continue

    // QEMU mirrors the attached disks of a running VM, except for the generated ones. All others are copied first.
    const isMirrored = migration.running && use === 'attached' && !isCloudinit(drive) && key !== 'tpmstate0'
    const isReplicated = replicated.includes(volid)
    log(`found ${isReplicated ? 'local, replicated' : 'local'} disk '${volid}' (${use})`)

    const problem = findDiskProblem(migration, reference, { isMirrored, isReplicated })
    if (problem) problems.push(`can't migrate local disk '${volid}': ${problem}`)
    else if (!isReplicated) disks.push({ key, volid, isMirrored })
  }

  for (const problem of problems) log(problem)
  if (problems.length > 0) throw fail(`Problem found while scanning volumes - can't migrate VM - check log`)

  for (const volid of [...disks.map((disk) => disk.volid), ...replicated]) {
    const base = findBaseName(volid)
    if (base) throw fail(`Problem found while scanning volumes - can't migrate '${volid}' as it's a clone of '${base}'`)
  }
  return disks
}

/** Returns Proxmox's message for why a local volume can't be migrated, or `undefined` if it can. */
function findDiskProblem(
  { place, vmid, running, withLocalDisks }: Migration,
  { key, drive, isInSnapshot }: Reference,
  { isMirrored, isReplicated }: { isMirrored: boolean; isReplicated: boolean },
): string | undefined {
  if (isCloudinit(drive)) return undefined
  if (isCdrom(drive)) return 'local cdrom image'
  if (isMirrored && !withLocalDisks) return `can't live migrate attached local disks without with-local-disks option`

  const owner = findOwner(drive.file)
  if (owner !== vmid) return `owned by other VM (owner = VM ${owner})`
  if (key === 'vmstate') return undefined

  const [storage, name] = splitVolid(drive.file)
  if (isInSnapshot && running && !isReplicated) {
    return 'online storage migration not possible if non-replicated snapshot exists'
  }
  if (isInSnapshot && !exportsSnapshots(findStorage(place.node.config, storage), drive.file)) {
    return 'non-migratable snapshot exists'
  }

  // Proxmox only recognizes the linked clones that have the base in their name, so not those on LVM-thin.
  const volumes = findVolume(place, drive.file)?.backing.volumes ?? []
  return volumes.some((volume) => volume.name.startsWith(`${name}/`)) ? 'referenced by linked clone(s)' : undefined
}
