/**
 * Follows the migrations with which HA (high availability) answers a change of its configuration.
 *
 * Proxmox starts no task for such a change. In its next round, the manager finds a running guest on a node that the rules no longer
 * prefer, and migrates it. So the prediction tells which guests are due, and the status tells where they have gone.
 *
 * HA repeats a failed migration without end, so the first failure ends the wait for that guest.
 */

import { hasFailed } from '../../core/evidence/task-exit.ts'
import type { ProxmoxPort } from '../../core/ports.ts'
import type { RunContext, WorkerStrings } from '../../core/worker.ts'
import { readHa, sidOf, vmidOfSid } from '../guests/ha-state.ts'
import type { HaChange } from './changes.ts'
import { findDueMoves, listConcernedSids, toEffectiveAffinities } from './due-moves.ts'

/** An idle HA needs some rounds of 10 s to take up a guest. */
const beginTimeoutMs = 60_000
/** No other job changes HA meanwhile, so a longer migration is left to itself. */
export const followTimeoutMs = 30 * 60_000

interface Place {
  sid: string
  name: string
  node: string
  /** HA is migrating it, or has yet to begin. */
  isDue: boolean
  state: string
}

export type FollowedMove = Place & { from: string }

const isMoving = (state: string): boolean => state === 'migrate' || state === 'relocate'

/** Reads where HA has the guests that these changes concern. */
async function readPlaces(proxmox: ProxmoxPort, changes: readonly HaChange[]): Promise<Place[]> {
  const snapshot = await readHa(proxmox, proxmox.pace.signal('plan'))
  const names = new Map(snapshot.guests.map((guest) => [sidOf(guest), guest.name]))
  const entries = new Map(snapshot.entries.map((entry) => [entry.sid, entry]))

  const sids = listConcernedSids(toEffectiveAffinities(snapshot, []), changes)
  const misplacedSids = new Set(findDueMoves(snapshot, sids, []).map(({ sid }) => sid))
  return snapshot.managed.flatMap(({ sid }) => {
    const entry = entries.get(sid)
    if (!entry || !sids.has(sid)) return []

    const { node, state = '' } = entry
    return { sid, name: names.get(sid) || sid, node, state, isDue: misplacedSids.has(sid) || isMoving(state) }
  })
}

export async function readDueMoves(proxmox: ProxmoxPort, changes: readonly HaChange[]): Promise<Place[]> {
  if (changes.every(({ to }) => !to)) return []
  return (await readPlaces(proxmox, changes)).filter(({ isDue }) => isDue)
}

/** Waits until these guests run where they stay. One that `isDue` afterwards has not got there. */
export async function followMoves(
  {
    proxmox,
    job,
    pollUntil,
    readStopRequest,
  }: Pick<RunContext<unknown, WorkerStrings>, 'proxmox' | 'job' | 'pollUntil' | 'readStopRequest'>,
  changes: readonly HaChange[],
  due: readonly Place[],
): Promise<FollowedMove[]> {
  const sources = new Map(due.map(({ sid, node }) => [sid, node]))
  let moves: FollowedMove[] = []

  async function readProgress(): Promise<'ended' | 'moving' | undefined> {
    const [places, tasks] = await Promise.all([readPlaces(proxmox, changes), proxmox.clusterTasks()])
    moves = places.filter(({ sid }) => sources.has(sid)).map((place) => ({ ...place, from: sources.get(place.sid)! }))

    const failedVmids = tasks
      .filter((task) => /^(?:q|vz)migrate$/.test(task.type) && task.starttime >= job.ordered.at && hasFailed(task))
      .map(({ id }) => Number(id))
    const open = moves.filter(
      ({ sid, isDue, state }) => (isDue || state === 'starting') && !failedVmids.includes(vmidOfSid(sid)),
    )
    if (open.length === 0 || (await readStopRequest())) return 'ended'
    return open.some(({ state }) => isMoving(state)) ? 'moving' : undefined
  }

  if ((await pollUntil(readProgress, { intervalMs: 2000, timeoutMs: beginTimeoutMs })) === 'moving') {
    const hasEnded = async (): Promise<true | undefined> => (await readProgress()) === 'ended' || undefined
    await pollUntil(hasEnded, { intervalMs: 2000, timeoutMs: followTimeoutMs })
  }
  return moves
}
