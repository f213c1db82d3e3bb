/**
 * Reads what a plan needs to know about migrations, and runs a migration as a job step. The rules on what prevents one
 * are in `obstacles/`.
 *
 * After a crash, `migrateGuest` finds the task that it had started and waits for it, instead of starting a second one.
 */
import { shellOptions } from '../../core/shell.ts'
import type { TaskEnd } from '../../core/step-runner.ts'
import type { Params } from '../../proxmox/http/params.ts'
import type { Guest, GuestRef, Proxmox } from '../../proxmox/port.ts'
import type { Disk } from '../guests/config/drives.ts'
import { parseConfig } from '../guests/config/parse.ts'
import { guestCliName } from '../guests/guest.ts'
import { runTask, type WithSteps } from '../guests/guest-job.ts'
import { type PlacementFacts, readPlacementFacts } from '../guests/prediction.ts'
import { isLocalStorage } from '../guests/start-blockers.ts'
import { type ClusterModel, modelCluster } from './cluster-model.ts'
import { addMigrationDetails } from './obstacles/migration-details.ts'

export interface MigrationFacts {
  /** The cluster's state at the time of the request. */
  snapshot: PlacementFacts
  model: ClusterModel
}

/** Fetches what `findObstacles` needs for the guests that `isWanted` selects. */
export async function readMigrationFacts(
  proxmox: Proxmox,
  isWanted: (guest: Guest) => boolean,
  signal: AbortSignal,
): Promise<MigrationFacts> {
  const facts = await readPlacementFacts(proxmox, isWanted, signal)
  const snapshot = await addMigrationDetails(proxmox, facts, isWanted, signal)
  return { snapshot, model: modelCluster(snapshot) }
}

/**
 * Returns the attached disks that a migration copies. This includes replicated disks: only their changes are copied,
 * but they still require the `localDisks` option.
 */
export const localDisksOf = (snapshot: PlacementFacts, vmid: number): Disk[] =>
  parseConfig(snapshot.configs.get(vmid) ?? {}).disks.filter(({ storage }) => isLocalStorage(storage, snapshot))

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
