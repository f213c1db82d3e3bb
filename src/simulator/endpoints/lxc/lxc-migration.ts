/**
 * Simulates migrating a container to another node (the `vzmigrate` task). Based on
 * `test/recordings/daily/lxc.jsonl.gz`.
 *
 * Proxmox can't migrate containers live, so a running one is stopped and then started again on the target. Its local
 * volumes are copied while it is stopped, unless the target has a replica of them. A bind mount (a directory on the
 * node) aborts the migration unless it is marked as shared.
 *
 * For a container under high availability (HA), the endpoint only passes a request to HA.
 */

import { fail } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { isMarkedShared, isPath, isVolume, listDisks, listMounts, listUnusedDisks } from '../../model/drives.ts'
import type { NodeContext, SimNode } from '../../model/model.ts'
import { moveGuest, replicatedVolumes } from '../../model/replication.ts'
import { bit, type Context, type Routes } from '../../requests/router.ts'
import { canCleanUp, type TaskRun } from '../../system/tasks.ts'
import { checkLock, editGuest, findGuest, unlock } from '../guests/guest-configs.ts'
import { haMigrate, haSid } from '../guests/guest-ha.ts'
import { withMigrationLock } from '../guests/guest-locks.ts'
import {
  abortMigration,
  connect,
  type Migration,
  type MigrationOptions,
  newMigration,
  otherNodes,
  readHaConstraints,
  requireTargetNode,
  storageMap,
} from '../guests/migration.ts'
import {
  checkStorages,
  checkTargetStorages,
  exportsSnapshots,
  findBaseName,
  findOwner,
  listReferences,
} from '../guests/migration-checks.ts'
import { copyOffline, deleteCopies, deleteSources, type LocalDisk, useCopies } from '../guests/migration-disks.ts'
import { launch, powerDown } from '../qemu/qemu-process.ts'
import { findStorage, splitVolid } from '../storage/storage-access.ts'
import { isShared } from '../storage/storage-types.ts'
import { checkContainerNets } from './lxc-power.ts'

export const routes: Routes = {
  'GET /nodes/{node}/lxc/{vmid}/migrate': showPreconditions,
  'POST /nodes/{node}/lxc/{vmid}/migrate': migrate,
}

/** Reports which nodes the container can migrate to. Only HA's resource affinity rules can exclude a node here. */
function showPreconditions(ctx: Context): Json {
  findGuest(ctx, ctx.vmid, 'lxc')
  const { dependent, blockingOn } = readHaConstraints(ctx, 'lxc')
  const targets = otherNodes(ctx)
  const blockedTargets = targets.filter((node) => blockingOn(node))

  return {
    running: bit(ctx.node.processes.has(ctx.vmid)),
    'allowed-nodes': targets.filter((node) => !blockedTargets.includes(node)),
    'not-allowed-nodes': Object.fromEntries(
      blockedTargets.map((node) => [node, { 'blocking-ha-resources': blockingOn(node) }]),
    ),
    'dependent-ha-resources': dependent,
  }
}

function migrate(ctx: Context): Json {
  const { vmid } = ctx
  const target = requireTargetNode(ctx)
  checkLock(findGuest(ctx, vmid, 'lxc'))

  const restart = ctx.flag('restart')
  if (ctx.node.processes.has(vmid) && !ctx.flag('online') && !restart) {
    throw fail(`can't migrate running container without --online or --restart`)
  }

  checkTargetStorages(ctx.config, 'lxc', ctx.optStr('target-storage') ?? '1', target.name)

  const sid = haSid(ctx)
  if (sid !== undefined) return haMigrate(ctx, sid, target.name)

  const mapping = storageMap(ctx.optStr('target-storage'))
  const shutdownSeconds = restart ? (ctx.optNum('timeout') ?? 180) : undefined
  return ctx.task('vzmigrate', vmid, containerMigration(ctx, vmid, target, { mapping, shutdownSeconds }))
}

/**
 * Returns the body of a `vzmigrate` task. A running container is shut down, with `shutdownSeconds` as the timeout, and
 * restarted on the target. Without that option, the task fails if the container is running.
 */
export const containerMigration =
  (
    context: NodeContext,
    vmid: number,
    target: SimNode,
    { shutdownSeconds, ...options }: MigrationOptions & { shutdownSeconds?: number | undefined } = {},
  ): TaskRun =>
  (task) =>
    withMigrationLock(context, vmid, task, async () => {
      checkLock(findGuest(context, vmid, 'lxc'))
      const migration = newMigration(context, vmid, target, task, options)
      if (migration.running && shutdownSeconds === undefined) {
        // This is Proxmox's message, not a gap in the simulator: a running container needs a restart to migrate.
        throw abortMigration(migration, 'lxc live migration is currently not implemented')
      }

      const mounts = listMounts(findGuest(context, vmid, 'lxc').keys)
      const localBindMount = mounts.find(({ drive }) => isPath(drive) && !isMarkedShared(drive))
      if (localBindMount)
        throw abortMigration(migration, `cannot migrate local bind mount point '${localBindMount.key}'`)

      try {
        checkMountStorages(migration)
      } catch (error) {
        throw abortMigration(migration, (error as Error).message)
      }

      await connect(migration, { type: 'lxc', vmid })
      await moveContainer(migration, shutdownSeconds)
      migration.log(`migration finished successfully (${migration.duration()})`)
    })

function checkMountStorages({ place, vmid, target, mapping }: Migration): void {
  const guest = findGuest(place, vmid, 'lxc')
  for (const { drive } of [...listDisks(guest.keys), ...listUnusedDisks(guest.keys)]) {
    checkStorages(place.node.config, guest, drive.file, { source: guest.node, target: target.name, mapping })
  }
}

async function moveContainer(migration: Migration, shutdownSeconds = 0) {
  const { place, vmid, target, running, task, log } = migration
  const disks: LocalDisk[] = []
  try {
    // Stop the container, lock it, and copy its local volumes.
    if (running) {
      log(`shutdown CT ${vmid}`)
      await powerDown(place, vmid, task, shutdownSeconds)
    }

    editGuest(place, vmid, (guest) => {
      guest.lock = 'migrate'
    })

    disks.push(...findLocalVolumes(migration))
    await copyOffline(migration, disks)
    log(
      `# /usr/bin/ssh -e none -o 'BatchMode=yes' -o 'HostKeyAlias=${target.name}' ` +
        `-o 'UserKnownHostsFile=/etc/pve/nodes/${target.name}/ssh_known_hosts' -o 'GlobalKnownHostsFile=none' ` +
        `root@${target.ip} pvesr set-state ${vmid} \\''{}'\\'`,
    )

    await migration.sleep(1)
    // Switch the configuration over to the copies and to the target node.
    useCopies(migration, disks)
    editGuest(place, vmid, (guest) => {
      delete guest.lock
      moveGuest(place.sim, place.node.config, guest, target.name)
    })
  } catch (error) {
    // Undo our changes, unless the node has lost power.
    if (!canCleanUp(task)) throw error
    deleteCopies(migration, disks)
    unlock(place, vmid)
    throw abortMigration(migration, (error as Error).message)
  }

  log('start final cleanup')
  deleteSources(migration, disks)
  await task.sleep(1)

  if (!running) return
  log('start container on target node')
  const onTarget = { sim: place.sim, node: target }
  const guest = findGuest(onTarget, vmid, 'lxc')
  try {
    checkContainerNets(onTarget, guest, task)
  } catch (error) {
    log(`ERROR: ${(error as Error).message}`)
    throw fail('migration problems')
  }
  launch(onTarget, guest)
}

/** Returns the volumes to copy to the target. If any can't be migrated, logs all problems and then throws. */
function findLocalVolumes({ place, vmid, target, log }: Migration): LocalDisk[] {
  const { config } = place.node
  const guest = findGuest(place, vmid, 'lxc')
  const replicated = replicatedVolumes(config, guest, target.name)
  const disks: LocalDisk[] = []
  const problems: string[] = []

  for (const { key, drive, isInSnapshot } of listReferences(guest)) {
    if (!isVolume(drive)) continue
    const volid = drive.file
    const entry = findStorage(config, splitVolid(volid)[0])
    if (isShared(entry)) continue

    const problem = findVolumeProblem(vmid, volid, { keepsSnapshots: !isInSnapshot || exportsSnapshots(entry, volid) })
    if (problem) problems.push(`can't migrate local volume '${volid}': ${problem}`)
    if (!replicated.includes(volid)) disks.push({ key, volid })
  }

  for (const { volid } of disks) log(`found local volume '${volid}' (in current VM config)`)
  for (const problem of problems) log(problem)
  if (problems.length > 0) throw fail(`can't migrate CT - check log`)
  return disks
}

function findVolumeProblem(
  vmid: number,
  volid: string,
  { keepsSnapshots }: { keepsSnapshots: boolean },
): string | undefined {
  const owner = findOwner(volid)
  if (owner !== vmid) return `owned by other guest (owner = ${owner})`
  if (!keepsSnapshots) return 'non-migratable snapshot exists'

  const base = findBaseName(volid)
  return base && `clone of '${base}'`
}
