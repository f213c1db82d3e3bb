/**
 * Works out what would prevent a guest from migrating to another node, and runs a migration as a job step.
 *
 * We start from the guest's "start blockers": things that it needs and the other node doesn't have, such as a storage
 * or a bridge. A migration overcomes some of these, because it can copy local disks. A live migration adds new
 * obstacles, such as mapped devices, or the CPU type `host` if the target's CPU is missing a feature.
 *
 * After a crash, `migrateGuest` finds the task that it had started and waits for it, instead of starting a second one.
 */
import { requestEach } from '../../core/parallel.ts'
import { shellOptions } from '../../core/shell.ts'
import type { TaskEnd } from '../../core/worker.ts'
import type { Params } from '../../proxmox/http/params.ts'
import type { Guest, GuestRef, Proxmox } from '../../proxmox/port.ts'
import type { Disk } from '../guests/config/drives.ts'
import { parseConfig } from '../guests/config/parse.ts'
import { judgeCpuFit } from '../guests/cpu-features.ts'
import { findStorageOnNode } from '../guests/create/choose-storage.ts'
import { guestCliName } from '../guests/guest.ts'
import { runTask, type WithSteps } from '../guests/guest-job.ts'
import { vmidOfSid } from '../guests/ha-state.ts'
import { type PlacementFacts, readPlacementFacts } from '../guests/prediction.ts'
import { findBlocker, isLocalDisk, isLocalStorage, type StartBlocker } from '../guests/start-blockers.ts'
import { hasLostStorage } from '../storage/lost-storages.ts'
import { type ClusterModel, type ModelGuest, modelCluster } from './cluster-model.ts'

export interface MigrationFacts {
  /** The cluster's state at the time of the request. Unrelated to the guest snapshots in `withSnapshots`. */
  snapshot: PlacementFacts
  model: ClusterModel
  /** The VMIDs of the guests that have both local disks and snapshots. */
  withSnapshots: ReadonlySet<number>
}

/**
 * Fetches what `findObstacles` needs for the guests that `isWanted` selects. We can't use Proxmox's own precondition
 * check, because it requires the privilege to migrate and plans are made with a read-only token.
 */
export async function readMigrationFacts(
  proxmox: Proxmox,
  isWanted: (guest: Guest) => boolean,
  signal: AbortSignal,
): Promise<MigrationFacts> {
  const snapshot = await readPlacementFacts(proxmox, isWanted, signal)

  const withSnapshots = new Set<number>()
  const withLocalDisks = snapshot.ha.guests.filter(({ vmid }) => localDisksOf(snapshot, vmid).length > 0)
  await requestEach(withLocalDisks, async (guest) => {
    if ((await proxmox.snapshots(guest, { signal })).length > 0) withSnapshots.add(guest.vmid)
  })

  return { snapshot, model: modelCluster(snapshot), withSnapshots }
}

/**
 * Returns the attached disks that a migration copies. This includes replicated disks: only their changes are copied,
 * but they still require the `localDisks` option.
 */
export const localDisksOf = (snapshot: PlacementFacts, vmid: number): Disk[] =>
  parseConfig(snapshot.configs.get(vmid) ?? {}).disks.filter((disk) => isLocalDisk(disk, snapshot))

/** Something that prevents a migration. `key` is the configuration key of the drive or device, such as `scsi0`. */
export interface Obstacle {
  why:
    | (typeof reasonByBlocker)[keyof typeof reasonByBlocker]
    | 'snapshots'
    // The target's CPU lacks a feature that the running VM uses.
    | 'cpu'
    // A mapped device doesn't allow live migration.
    | 'mapped-live'
    // A storage is down on the target (`storage-lost`), or on the guest's own node (`disk-lost`).
    | 'storage-lost'
    | 'disk-lost'
  key: string
  storage: string
}

const reasonByBlocker = {
  'ha-template': 'template',
  'ha-local-disk': 'local-disk',
  'ha-cdrom': 'cdrom',
  'ha-storage': 'storage',
  'ha-snippet': 'host-file',
  'ha-host-file': 'host-file',
  'ha-passthrough': 'passthrough',
  'ha-no-replica': 'local-disk',
  'ha-bridge': 'bridge',
  'ha-mapping': 'mapping',
  'ha-start-unknown': 'unknown',
} as const

/**
 * Returns everything that would prevent the guest from migrating to `target`.
 * @param copy whether local disks may be copied, and to which storage (by default, the one with the same name)
 */
export function findObstacles(
  { snapshot, withSnapshots }: MigrationFacts,
  guest: ModelGuest,
  target: string,
  copy: { isAllowed: boolean; storage?: string | undefined },
): Obstacle[] {
  const vmid = vmidOfSid(guest.sid)
  const config = snapshot.configs.get(vmid) ?? {}
  const { unusedDisks, cloudInit } = parseConfig(config)
  const isLive = guest.running && guest.sid.startsWith('vm:')

  const obstacles: Obstacle[] = []
  // Start with the blockers that apply to `target`.
  for (const blocker of guest.startBlockers.filter((candidate) => findBlocker([candidate], target))) {
    const why = findMigrationReason(blocker)
    if (why !== undefined) obstacles.push({ why, key: blocker.values.key, storage: blocker.values.storage })
  }
  // Start blockers don't cover unused disks, but a migration has to move the local ones too.
  for (const { key, storage } of unusedDisks) {
    if (isLocalStorage(storage, snapshot) && !hasTargetStorage(storage))
      obstacles.push({ why: 'storage', key, storage })
  }
  // The remaining checks only apply to a live migration.
  if (!isLive) return obstacles

  for (const { key, storage } of guest.lostDrives?.filter(({ cdrom }) => !cdrom) ?? []) {
    if (!obstacles.some((obstacle) => obstacle.key === key)) obstacles.push({ why: 'disk-lost', key, storage })
  }

  for (const key of guest.offlineOnlyDevices ?? []) {
    if (!obstacles.some((obstacle) => obstacle.key === key)) obstacles.push({ why: 'mapped-live', key, storage: '' })
  }

  const cpuFit = guest.hasHostCpu ? judgeCpuFit(snapshot.cpuFeatures, guest.node, target) : 'fits'
  if (cpuFit !== 'fits') obstacles.push({ why: cpuFit === 'unknown' ? 'unknown' : 'cpu', key: 'cpu', storage: '' })
  return obstacles

  function hasTargetStorage(storage: string): boolean {
    return findStorageOnNode(snapshot.ha.storages, target, copy.storage ?? storage) !== undefined
  }

  /**
   * Returns the obstacle that a start blocker causes, or `undefined` if it doesn't affect a migration. Unlike a
   * recovery by HA, a migration can move a template and copy local disks.
   */
  function findMigrationReason({
    code,
    isLate,
    isOutage,
    values: { key, storage },
  }: StartBlocker): Obstacle['why'] | undefined {
    if (code === 'ha-template') return undefined
    // Proxmox doesn't check snippets when it migrates, and many admins keep a copy of them on each node.
    if (code === 'ha-snippet') return undefined
    // A stopped guest only needs its bridge when it starts.
    if (code === 'ha-bridge' && !guest.running) return undefined
    // For a cloud-init drive on local storage, it is enough that the target has that storage.
    if (key === cloudInit?.key && isLocalStorage(storage, snapshot) && hasTargetStorage(storage)) return undefined

    const isCopied = localDisksOf(snapshot, vmid).some((disk) => disk.key === key)
    if (!isCopied) return isOutage && code === 'ha-storage' ? 'storage-lost' : reasonByBlocker[code]
    // What remains is a local disk, which the migration has to copy.
    if (hasLostStorage(snapshot.storageFaults, target, copy.storage ?? storage)) return 'storage-lost'
    if (!hasTargetStorage(storage)) return 'storage'

    // Thin LVM can't export snapshots, and while a VM is running they can only reach the target through replication.
    const isThinLvm = findStorageOnNode(snapshot.ha.storages, guest.node, storage)?.type === 'lvmthin'
    if (withSnapshots.has(vmid) && (isThinLvm || isLive)) return 'snapshots'
    if (copy.isAllowed) return undefined
    return isLate ? 'unknown' : 'local-disk'
  }
}

/** The options for migrating a guest that HA doesn't manage. */
export interface Migration {
  target: string
  running: boolean
  /** Whether to copy the disks on local storage. They go to `storage` if that is set. */
  localDisks: boolean
  storage?: string | undefined
}

const migrationOptions = (kind: GuestRef['kind'], { running, localDisks, storage }: Migration): Params =>
  kind === 'qemu'
    ? { online: running || undefined, 'with-local-disks': localDisks || undefined, targetstorage: storage }
    : // A running container can't migrate live, so it is stopped and restarted on the target.
      { restart: running || undefined, 'target-storage': storage }

/** Returns the equivalent `qm migrate` or `pct migrate` command. */
export const formatMigrationCommand = (guest: Omit<GuestRef, 'node'>, migration: Migration): string =>
  `${guestCliName(guest)} migrate ${guest.vmid} ${migration.target} ${shellOptions(migrationOptions(guest.kind, migration))}`.trim()

/**
 * Migrates a guest as the job step `move`, and waits for the task to finish.
 * @throws UserError if Proxmox rejects the request or the task fails
 */
export const migrateGuest = (
  context: WithSteps<'move'>,
  guest: GuestRef,
  migration: Migration,
  iteration = 1,
): Promise<TaskEnd> =>
  runTask(context, 'move', {
    guest,
    iteration,
    type: guest.kind === 'qemu' ? 'qmigrate' : 'vzmigrate',
    send: () =>
      context.proxmox.migrateGuest(guest, { target: migration.target, ...migrationOptions(guest.kind, migration) }),
  })
