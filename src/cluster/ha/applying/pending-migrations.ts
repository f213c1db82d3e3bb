/**
 * Waits for the migrations that high availability (HA) starts after a job has changed its configuration.
 *
 * Proxmox returns no task for such a change. Instead, in its next round the HA manager notices that a running guest is
 * on a node that the rules no longer prefer, and migrates it. So we predict which guests will move, and poll the HA
 * status to see where they end up.
 *
 * HA retries a failed migration forever, so we stop waiting for a guest after its first failure. That shows as a failed
 * task, or only as a retry if Proxmox refused to start one.
 */

import { hasFailed } from '../../../core/evidence/task-exit.ts'
import type { ProxmoxPort } from '../../../core/ports.ts'
import type { RunContext, WorkerStrings } from '../../../core/worker.ts'
import { type HaSnapshot, readHa, sidOf, vmidOfSid } from '../../guests/ha-state.ts'
import { MoveRetries } from '../../guests/stranded/move-retries.ts'
import type { HaChange } from '../changes.ts'
import { findMisplacedGuests, listConcernedSids, toEffectiveAffinities } from '../misplaced-guests.ts'

/**
 * How long to wait for the first migration to start. If HA was idle, it needs several 10 s rounds to pick up a guest.
 */
const beginTimeoutMs = 60_000
/** How long to wait for the migrations to finish. We give up then, because no other job can change HA while we wait. */
export const migrationTimeoutMs = 30 * 60_000

interface GuestLocation {
  sid: string
  name: string
  node: string
  /** Whether HA is migrating the guest, or is expected to start doing so. Jobs store this key. */
  isDue: boolean
  state: string
}

/** A guest that HA had to migrate, with the node that it was on before (`from`) and where it is now. */
export type Migration = GuestLocation & { from: string; isFailing?: boolean }

/** Returns whether the guest hadn't reached its new node when `followMigrations` stopped waiting. */
export const isStuck = (migration: Migration): boolean => migration.isDue

const isMoving = (state: string): boolean => state === 'migrate' || state === 'relocate'

const readSnapshot = (proxmox: ProxmoxPort): Promise<HaSnapshot> => readHa(proxmox, proxmox.pace.signal('plan'))

/** Returns the current node and HA state of each guest that these changes affect. */
function listLocations(snapshot: HaSnapshot, changes: readonly HaChange[]): GuestLocation[] {
  const names = new Map(snapshot.guests.map((guest) => [sidOf(guest), guest.name]))
  const entries = new Map(snapshot.entries.map((entry) => [entry.sid, entry]))

  const sids = listConcernedSids(toEffectiveAffinities(snapshot, []), changes)
  const misplacedSids = new Set(findMisplacedGuests(snapshot, sids, []).map(({ sid }) => sid))
  return snapshot.managed.flatMap(({ sid }) => {
    const entry = entries.get(sid)
    if (!entry || !sids.has(sid)) return []

    const { node, state = '' } = entry
    return { sid, name: names.get(sid) || sid, node, state, isDue: misplacedSids.has(sid) || isMoving(state) }
  })
}

/** Returns the guests that HA is moving or will move, after the changes were made. Pure deletions cause no moves. */
export async function readPendingMigrations(
  proxmox: ProxmoxPort,
  changes: readonly HaChange[],
): Promise<GuestLocation[]> {
  if (changes.every(({ to }) => !to)) return []

  // A guest that is to stay off isn't waited for. HA gives up a failing move for it, and the job waits for that state.
  const staysOff = (sid: string): boolean =>
    changes.some(
      ({ what, id, to }) => what === 'resource' && id === sid && ['stopped', 'disabled'].includes(to?.state ?? ''),
    )
  return listLocations(await readSnapshot(proxmox), changes).filter(({ sid, isDue }) => isDue && !staysOff(sid))
}

/** Waits until these guests have settled, and returns where they are. */
export async function followMigrations(
  {
    proxmox,
    job,
    pollUntil,
    readStopRequest,
  }: Pick<RunContext<unknown, WorkerStrings>, 'proxmox' | 'job' | 'pollUntil' | 'readStopRequest'>,
  changes: readonly HaChange[],
  pending: readonly GuestLocation[],
): Promise<Migration[]> {
  const sources = new Map(pending.map(({ sid, node }) => [sid, node]))
  const retries = new MoveRetries()
  let moves: Migration[] = []

  /** Updates `moves`. Returns `undefined` if we are still waiting for some guest, but none is migrating right now. */
  async function readProgress(): Promise<'ended' | 'moving' | undefined> {
    const [snapshot, tasks] = await Promise.all([readSnapshot(proxmox), proxmox.clusterTasks()])

    // Stop waiting for guests whose migration has failed since this job was ordered.
    const failedVmids = tasks
      .filter((task) => /^(?:q|vz)migrate$/.test(task.type) && task.starttime >= job.ordered.at && hasFailed(task))
      .map(({ id }) => Number(id))
    moves = listLocations(snapshot, changes).flatMap((location) => {
      const { sid } = location
      const from = sources.get(sid)
      if (from === undefined) return []

      const isFailing = retries.isRetrying(sid, snapshot.manager) || failedVmids.includes(vmidOfSid(sid))
      return { ...location, from, isFailing }
    })

    const unfinished = moves.filter(({ isDue, state, isFailing }) => (isDue || state === 'starting') && !isFailing)
    if (unfinished.length === 0 || (await readStopRequest())) return 'ended'
    return unfinished.some(({ state }) => isMoving(state)) ? 'moving' : undefined
  }

  // Wait briefly for a migration to start, and only then much longer for all of them to finish.
  if ((await pollUntil(readProgress, { intervalMs: 2000, timeoutMs: beginTimeoutMs })) === 'moving') {
    const hasEnded = async (): Promise<true | undefined> => (await readProgress()) === 'ended' || undefined
    await pollUntil(hasEnded, { intervalMs: 2000, timeoutMs: migrationTimeoutMs })
  }
  return moves
}
