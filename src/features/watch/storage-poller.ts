/**
 * Asks each node about its network storages, because the cluster's list calls a dead one available for five minutes.
 *
 * One request normally tells the state of all. But the node tries its storages one after another, so a few dead ones
 * leave that request without an answer. Then each storage is tried by itself. A storage is lost after two bad signs in a
 * row. An answer that is only slow is no such sign, and neither is the silence of a node that answers nothing else.
 *
 * A request without an answer may hold one of the node's three API workers for as long as the storage hangs. So it is not
 * repeated until the list shows that the node's status daemon, pvestatd, gets through again.
 */
import { isCephType } from '../../cluster/ceph/read.ts'
import { getStorageKey, staleStorageMs } from '../../cluster/storage/lost-storages.ts'
import { PveError, Unreachable } from '../../proxmox/errors/errors.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import type { ClusterSnapshot, ListedStorage, StorageVerdict } from './snapshot.ts'
import type { WatchState } from './state.ts'
import { hasNodeSettled } from './storages.ts'

export type StorageRequests = Pick<Proxmox, 'storageActivity' | 'tryStorage' | 'chronyState'>

/** From the end of a node's round to the start of its next. */
const intervalMs = 25_000
/** The same after a bad sign. A server that only restarts is back by then. */
const recheckMs = 10_000
/** In a large cluster the rounds begin this far apart, on average. */
const spacingMs = 1_000

/** Times are on the clock of `ClusterSnapshot.watchedMs`. */
interface NodeSchedule {
  dueMs: number
  /** The storages whose last sign was bad. */
  suspects: Set<string>
  /** Until then, the storages are tried one by one. */
  singlyUntilMs: number
  /** The storage that last left its request without an answer, as it was listed then. */
  hanging?: ListedStorage
}

/** Keeps its schedule in memory. A new process starts with all nodes due. */
export class StoragePoller {
  readonly #proxmox: StorageRequests
  readonly #onError: (error: unknown) => void
  readonly #schedules = new Map<string, NodeSchedule>()
  readonly #busyNodes = new Set<string>()
  #rows: readonly ListedStorage[] = []
  #verdicts: StorageVerdict[] = []
  #nowMs = 0

  constructor(proxmox: StorageRequests, onError: (error: unknown) => void) {
    this.#proxmox = proxmox
    this.#onError = onError
  }

  /** Returns what the nodes have answered since the last call. */
  takeVerdicts(): StorageVerdict[] {
    return this.#verdicts.splice(0)
  }

  /** Call it with every snapshot that has quorum. It does not wait for any answer. */
  startDueRounds(snapshot: ClusterSnapshot, state: WatchState): void {
    const maxRounds = Math.floor(snapshot.watchedMs / spacingMs) - Math.floor(this.#nowMs / spacingMs)
    this.#nowMs = snapshot.watchedMs
    this.#rows = snapshot.resources?.storages ?? this.#rows

    const watchedRows = this.#rows.filter((row) => needsAsking(row, state) && hasNodeSettled(state, row.node, snapshot))
    this.#updateSchedules(new Set(watchedRows.map(({ node }) => node)))

    const due = [...this.#schedules]
      .filter(([node, schedule]) => !this.#busyNodes.has(node) && this.#isDue(schedule))
      .sort(([, a], [, b]) => a.dueMs - b.dueMs)
    for (const [position, [node, schedule]] of due.entries()) {
      const hasTurn = position < maxRounds || schedule.suspects.size > 0
      if (hasTurn)
        void this.#runRound(
          node,
          schedule,
          watchedRows.filter((row) => row.node === node),
        )
    }
  }

  #updateSchedules(nodes: ReadonlySet<string>): void {
    for (const node of this.#schedules.keys()) {
      if (!nodes.has(node)) this.#schedules.delete(node)
    }
    for (const node of nodes) {
      if (!this.#schedules.has(node)) this.#schedules.set(node, { dueMs: 0, suspects: new Set(), singlyUntilMs: 0 })
    }
  }

  /** When a hanging storage has new figures, it is back. */
  #isDue({ dueMs, hanging }: NodeSchedule): boolean {
    if (this.#nowMs >= dueMs) return true
    if (!hanging) return false

    const listed = this.#rows.find(({ node, storage }) => node === hanging.node && storage === hanging.storage)
    return listed?.status === 'available' && listed.used !== hanging.used
  }

  async #runRound(node: string, schedule: NodeSchedule, rows: readonly ListedStorage[]): Promise<void> {
    const isAnyUnknown = this.#rows.some((row) => row.node === node && row.status !== 'available')
    this.#busyNodes.add(node)
    delete schedule.hanging
    schedule.suspects = new Set(rows.map(({ storage }) => storage).filter((storage) => schedule.suspects.has(storage)))

    try {
      if (isAnyUnknown || this.#nowMs < schedule.singlyUntilMs) await this.#tryEach(schedule, rows)
      else await this.#askForAll(node, schedule, rows)
    } catch (error) {
      schedule.suspects.clear()
      this.#onError(error)
    } finally {
      schedule.dueMs = this.#nowMs + choosePauseMs(schedule)
      this.#busyNodes.delete(node)
    }
  }

  async #askForAll(node: string, schedule: NodeSchedule, rows: readonly ListedStorage[]): Promise<void> {
    const states = await catchTimeout(this.#proxmox.storageActivity(node))
    if (states === 'timed-out') {
      schedule.singlyUntilMs = this.#nowMs + staleStorageMs
      await this.#requireFreeWorker(node)
      schedule.suspects = new Set(rows.map(({ storage }) => storage))
      return this.#tryEach(schedule, rows)
    }

    for (const row of rows) {
      const state = states.find(({ storage }) => storage === row.storage)
      if (state) this.#noteSign(schedule, row, state)
    }
  }

  async #tryEach(schedule: NodeSchedule, rows: readonly ListedStorage[]): Promise<void> {
    for (const row of rows) {
      const state = await catchTimeout(this.#proxmox.tryStorage(row.node, row.storage))
      if (state === 'timed-out') {
        schedule.hanging = row
        await this.#requireFreeWorker(row.node)
        // A second sign, or the next storage, could cost another worker.
        this.#verdicts.push({ node: row.node, storage: row.storage, isActive: false })
        return
      }
      this.#noteSign(schedule, row, state)
    }
  }

  /** The same workers answer for a service, and touch no storage for it. @throws if the node itself is silent */
  async #requireFreeWorker(node: string): Promise<void> {
    await this.#proxmox.chronyState(node)
  }

  #noteSign({ suspects }: NodeSchedule, { node, storage }: ListedStorage, { active }: { active: boolean }): void {
    if (active || suspects.has(storage)) this.#verdicts.push({ node, storage, isActive: active })

    if (active) suspects.delete(storage)
    else suspects.add(storage)
  }
}

/** What the list calls unknown needs no further proof, and the cluster's own Ceph has a poller of its own. */
function needsAsking(row: ListedStorage, { ceph, storages }: WatchState): boolean {
  if (row.status !== 'available') return false
  if (storages[getStorageKey(row)]?.isListStale) return true

  const isOnOwnCeph = ceph !== undefined && isCephType({ type: row.type ?? '' })
  return row.shared === true && !isOnOwnCeph
}

function choosePauseMs({ hanging, suspects }: NodeSchedule): number {
  if (hanging) return staleStorageMs
  return suspects.size > 0 ? recheckMs : intervalMs
}

/** Either pveproxy or this client may be the first to stop waiting. */
async function catchTimeout<T>(request: Promise<T>): Promise<T | 'timed-out'> {
  try {
    return await request
  } catch (error) {
    if (error instanceof PveError && error.hasProxyTimedOut) return 'timed-out'
    if (error instanceof Unreachable && error.attempts.at(-1)?.timedOut) return 'timed-out'
    throw error
  }
}
