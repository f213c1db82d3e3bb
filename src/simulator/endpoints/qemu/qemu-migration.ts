/**
 * Simulates the `qmigrate` task, which migrates a VM to another node, with the log output recorded in
 * `test/recordings/migrate.jsonl.gz`. It follows Proxmox's three phases:
 *
 * 1. Lock the VM, check its devices, and copy the local disks that aren't in use.
 * 2. If the VM is running, copy its remaining local disks and its memory while it keeps running.
 * 3. Move the configuration file. Only from this point on is the VM on the target node.
 *
 * Copying takes as long as it would over a gigabit network. Memory is copied only once: we don't simulate pages that
 * the VM changes in the meantime.
 */

import { fail } from '../../base/fault.ts'
import { MIB, renderBytes } from '../../base/sizes.ts'
import { bootTimeOf } from '../../model/guests.ts'
import { isPve9, type NodeContext, type SimNode } from '../../model/model.ts'
import { moveGuest } from '../../model/replication.ts'
import { guestFigures, saveReportedFigures } from '../../model/stats.ts'
import { isBlockedByStorage } from '../../model/storages.ts'
import { canCleanUp, isInterrupted, type TaskRun } from '../../system/tasks.ts'
import { checkLock, editGuest, findGuest, unlock } from '../guests/guest-configs.ts'
import { withMigrationLock } from '../guests/guest-locks.ts'
import { abortMigration, connect, type Migration, type MigrationOptions, newMigration } from '../guests/migration.ts'
import {
  BYTES_PER_SECOND,
  copyOffline,
  createMirrors,
  deleteCopies,
  deleteSources,
  endMirrors,
  type LocalDisk,
  mirrorOnline,
  useCopies,
} from '../guests/migration-disks.ts'
import { waitInSteps } from '../storage/storage-copy.ts'
import { checkVm, findLocalDisks, localDevices } from './qemu-migration-checks.ts'
import { launch } from './qemu-process.ts'
import { checkHost } from './qemu-start-checks.ts'

/**
 * Returns the body of the task, which migrates the VM live if it is running. If it fails before the configuration has
 * moved, the VM stays on its node unchanged.
 */
export const migrateWorker =
  (context: NodeContext, vmid: number, target: SimNode, options: MigrationOptions = {}): TaskRun =>
  (task) =>
    withMigrationLock(context, vmid, task, () => {
      checkLock(findGuest(context, vmid))
      return runPhases(newMigration(context, vmid, target, task, options))
    })

async function runPhases(migration: Migration) {
  const { place, vmid, running, log } = migration
  if (running && isPve9(place.sim)) {
    log('conntrack state migration not supported or disabled, active connections might get dropped')
  }

  await connect(migration, { type: 'qemu', vmid })
  const disks = await prepare(migration)
  try {
    if (running) await migrateLive(migration, disks)
    await moveConfig(migration, disks)
  } catch (error) {
    throw cleanUp(migration, disks, error as Error)
  }
  await finish(migration, disks)
}

/**
 * Phase 1: locks the VM, checks its devices, and copies the disks that won't be mirrored. Returns the local disks to
 * move.
 */
async function prepare(migration: Migration): Promise<LocalDisk[]> {
  const { place, vmid, task, log } = migration
  const disks: LocalDisk[] = []
  try {
    const guest = editGuest(place, vmid, (edited) => {
      edited.lock = 'migrate'
      return edited
    })

    checkVm(migration, guest)
    disks.push(...findLocalDisks(migration, guest))
    const offlineDisks = disks.filter(({ isMirrored }) => !isMirrored)
    if (offlineDisks.length > 0) log('copying local disk images')
    await copyOffline(migration, offlineDisks)
    return disks
  } catch (error) {
    if (!canCleanUp(task)) throw error

    const reason = isInterrupted(task) ? 'interrupted by signal' : (error as Error).message
    log(`ERROR: ${reason}`)
    log('aborting phase 1 - cleanup resources')
    deleteCopies(migration, disks)
    unlock(place, vmid)
    throw abortMigration(migration, reason)
  }
}

/** Phase 2: starts the VM on the target, and copies first its disks and then its memory. */
async function migrateLive(migration: Migration, disks: LocalDisk[]) {
  const mirrored = disks.filter(({ isMirrored }) => isMirrored)
  const { place, vmid, target, log, sleep } = migration

  log(`starting VM ${vmid} on remote node '${target.name}'`)
  await sleep(2)
  checkTarget(migration)
  await createMirrors(migration, mirrored)

  log('start remote tunnel')
  await sleep(0.8)
  log('ssh tunnel ver 1')
  if (mirrored.length > 0) await mirrorOnline(migration, mirrored)

  log(`starting online/live migration on unix:/run/qemu-server/${vmid}.migrate`)
  log('set migration capabilities')
  log('migration downtime limit: 100 ms')
  const { maxmem } = guestFigures(place.sim, place.node, findGuest(place, vmid))
  // The cache size is a tenth of the VM's memory, rounded up to a power of two.
  log(`migration cachesize: ${2 ** Math.ceil(Math.log2(maxmem / 10 / MIB))}.0 MiB`)
  log('set migration parameters')
  log(`start migrate command to unix:/run/qemu-server/${vmid}.migrate`)

  // `force` gets a VM with a PCI device past Proxmox's check, but QEMU can't save the device's state.
  if (localDevices(findGuest(place, vmid)).some((key) => key.startsWith('hostpci'))) {
    throw fail(`VM ${vmid} qmp command 'migrate' failed - VFIO migration is not supported in kernel`)
  }

  await copyMemory(migration)
  if (mirrored.length > 0) endMirrors(migration, mirrored)
}

/** Throws if the VM's process can't start on the target. The target's error is only in the log. */
function checkTarget({ place, vmid, target, log }: Migration): void {
  const guest = findGuest(place, vmid)
  const logFromTarget = (line: string): void => log(`[${target.name}] ${line}`)
  const { machine } = place.node.processes.get(vmid) ?? {}
  try {
    checkHost({ sim: place.sim, node: target }, guest, { log: logFromTarget }, machine)
  } catch (error) {
    logFromTarget((error as Error).message)
    throw fail('remote command failed with exit code 255')
  }
}

async function copyMemory(migration: Migration) {
  const { place, vmid, log } = migration
  const { mem, maxmem } = guestFigures(place.sim, place.node, findGuest(place, vmid))
  const total = Math.max(mem, 3 * MIB)
  const seconds = Math.max(1, total / BYTES_PER_SECOND)

  await waitInSteps(migration, seconds, (done) => {
    if (done === 1) return
    log(`migration active, transferred ${renderBytes(total * done)} of ${renderBytes(maxmem)} VM-state, 112.0 MiB/s`)
  })

  // QEMU flushes all pending writes before it switches to the target, so wait while the storage is blocked.
  while (isVmBlockedByStorage(migration)) await migration.sleep(1)

  // The downtime is made up. Deriving it from the VMID keeps it repeatable.
  log(`average migration speed: ${renderBytes(total / seconds)}/s - downtime ${5 + (vmid % 60)} ms`)
  log(`migration completed, transferred ${renderBytes(total)} VM-state`)
  log('migration status: completed')
}

function isVmBlockedByStorage({ place, vmid }: Migration): boolean {
  const process = place.node.processes.get(vmid)
  return process !== undefined && isBlockedByStorage(place, process)
}

/** Phase 3: moves the configuration file to the target, which then runs the VM. */
async function moveConfig(migration: Migration, disks: LocalDisk[]) {
  const { place, vmid, target, running } = migration
  await migration.sleep(running ? 0.2 : 1.2)
  const sourceProcess = place.node.processes.get(vmid)
  const paused = sourceProcess?.qmpstatus === 'paused'
  const bootedAt = sourceProcess && bootTimeOf(sourceProcess)

  useCopies(migration, disks)
  editGuest(place, vmid, (guest) => {
    saveReportedFigures(place, guest)
    moveGuest(place.sim, place.node.config, guest, target.name)
    if (!running) return
    // Recreate the process on the target. The guest doesn't reboot, so it keeps its boot time and any crash
    // (`trouble`).
    place.node.processes.delete(vmid)
    launch({ sim: place.sim, node: target }, guest, {
      paused,
      bootedAt,
      trouble: sourceProcess?.trouble,
      machine: sourceProcess?.machine,
    })
  })
}

/** Deletes the source disks and then unlocks the VM. Stopping the task at this point fails it, but undoes nothing. */
async function finish(migration: Migration, disks: LocalDisk[]) {
  const { place, vmid, target, running, task, log, duration } = migration
  deleteSources(migration, disks)
  try {
    if (running) await task.sleep(1.5)
  } catch (error) {
    if (!canCleanUp(task)) throw error
    log('ERROR: received interrupt - delayed')
  }

  unlock({ sim: place.sim, node: target }, vmid)
  if (isInterrupted(task)) {
    log(`ERROR: migration finished with problems (${duration()})`)
    throw fail('migration problems')
  }
  log(`migration finished successfully (${duration()})`)
}

/** Rolls back a migration that failed after phase 1, and returns the error for the task to throw. */
function cleanUp(migration: Migration, disks: LocalDisk[], error: Error): Error {
  const { place, vmid, running, log, task, duration } = migration
  if (!canCleanUp(task)) return error

  const reason = isInterrupted(task) ? 'interrupted by signal' : error.message
  log(running ? `ERROR: online migrate failure - ${reason}` : `ERROR: ${reason}`)
  log('aborting phase 2 - cleanup resources')
  if (running) log('migrate_cancel')

  deleteCopies(migration, disks)
  unlock(place, vmid)
  log(`ERROR: migration finished with problems (${duration()})`)
  return fail('migration problems')
}
