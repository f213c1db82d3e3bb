/**
 * Asks each node about its network storages, because the cluster's list calls a dead one available for five minutes.
 *
 * One request normally tells the state of all. But the node tries its storages one after another, so a few dead ones
 * leave that request without an answer. Then each storage is tried by itself. A storage is lost after two bad signs in a
 * row. An answer that is only slow is no such sign, and neither is the silence of a node that answers nothing else.
 *
 * A request without an answer may hold one of the node's three API workers for as long as the storage hangs. So it is not
 * repeated until the list shows that the node's status daemon, pvestatd, gets through again. Arrays are
 * asked first, and no volume group while one of them is lost: see storage-probes.ts.
 */

import { getStorageKey, isUsable, staleStorageMs } from '../../cluster/storage/lost-storages.ts'
import { listStoragesOfSameServer } from '../../cluster/storage/storage-cut.ts'
import { probeArrays, type StorageProber } from '../../cluster/storage/storage-probes.ts'
import { isArray, isCephType, isVolumeGroup } from '../../cluster/storage/storage-types.ts'
import { PveError, Unreachable } from '../../proxmox/errors/errors.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import type { ClusterSnapshot, ListedStorage, StorageVerdict } from './snapshot.ts'
import type { WatchState } from './state.ts'
import { hasNodeSettled } from './storages.ts'

export type StorageRequests = StorageProber & Pick<Proxmox, 'chronyState'>

/** From the end of a node's round to the start of its next. */
const intervalMs = 25_000
/** The same after a bad sign. A server that only restarts is back by then. */
const recheckMs = 10_000
/** In a large cluster the rounds begin this far apart, on average. */
const spacingMs = 1_000

/** Times are on the clock of `ClusterSnapshot.watchedMs`. */
interface NodeSchedule {
  dueMs: number
  /** The storages whose last sign was bad, each with the time of its first bad sign. */
  suspects: Map<string, number>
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
    this.#updateSchedules(watchedRows)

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

  #updateSchedules(rows: readonly ListedStorage[]): void {
    const nodes = new Set(rows.map(({ node }) => node))
    for (const node of this.#schedules.keys()) {
      if (!nodes.has(node)) this.#schedules.delete(node)
    }
    for (const node of nodes) {
      if (!this.#schedules.has(node)) this.#schedules.set(node, { dueMs: 0, suspects: new Map(), singlyUntilMs: 0 })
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
    // A dead storage slows the request for all, but only that request tells whether a volume group is there.
    const avoidsDeadStorage = !rows.some(isVolumeGroup) && this.#rows.some((row) => row.node === node && !isUsable(row))
    this.#busyNodes.add(node)
    if (schedule.hanging) schedule.singlyUntilMs = 0
    delete schedule.hanging
    schedule.suspects = new Map([...schedule.suspects].filter(([name]) => rows.some(({ storage }) => storage === name)))

    try {
      const { others, areArraysActive } = await this.#tryArrays(schedule, rows)
      const mayAskForAll = areArraysActive && !avoidsDeadStorage && this.#nowMs >= schedule.singlyUntilMs
      if (mayAskForAll) await this.#askForAll(node, schedule, rows)
      else await this.#tryEach(schedule, others)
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
      await this.#suspectAll(node, schedule, rows)
      const { others } = await this.#tryArrays(schedule, rows)
      return this.#tryEach(schedule, others)
    }

    for (const row of rows.filter((other) => !isArray(other))) {
      const state = states.find(({ storage }) => storage === row.storage)
      if (state) this.#noteSign(schedule, row, state)
    }
  }

  /** Judges the arrays and what is on a lost one. Returns the other storages that can be asked without a risk. */
  async #tryArrays(
    schedule: NodeSchedule,
    rows: readonly ListedStorage[],
  ): Promise<{ others: ListedStorage[]; areArraysActive: boolean }> {
    const lostNames: string[] = []
    for (const array of rows.filter(isArray)) {
      const names = await catchTimeout(probeArrays(this.#proxmox, [array]))
      if (names !== 'timed-out') {
        lostNames.push(...names)
        continue
      }

      const isSecondSign = schedule.suspects.has(array.storage)
      const lostRows = rows.filter(({ storage }) => lostNames.includes(storage))
      for (const row of lostRows) this.#noteSign(schedule, row, { active: false })

      if (isSecondSign) await this.#noteHang(schedule, array, rows)
      else await this.#suspectAll(array.node, schedule, rows)
      return { others: [], areArraysActive: false }
    }

    const judgedRows = rows.filter((row) => isArray(row) || lostNames.includes(row.storage))
    for (const row of judgedRows) this.#noteSign(schedule, row, { active: !lostNames.includes(row.storage) })

    const others = rows.filter((row) => !judgedRows.includes(row))
    if (lostNames.length === 0) return { others, areArraysActive: true }

    // The lost array explains an earlier silence, so all storages can be asked at once when it is back.
    schedule.singlyUntilMs = 0
    return { others: others.filter((row) => !isVolumeGroup(row)), areArraysActive: false }
  }

  async #tryEach(schedule: NodeSchedule, rows: readonly ListedStorage[]): Promise<void> {
    for (const row of rows) {
      const state = await catchTimeout(this.#proxmox.tryStorage(row.node, row.storage))
      if (state === 'timed-out') return this.#noteHang(schedule, row, rows)

      if (isVolumeGroup(row) && state.active) schedule.suspects.delete(row.storage)
      else this.#noteSign(schedule, row, state)
    }
  }

  /** The first request without an answer is one bad sign for each storage that it may have waited for. */
  async #suspectAll(node: string, schedule: NodeSchedule, rows: readonly ListedStorage[]): Promise<void> {
    await this.#requireFreeWorker(node)
    schedule.suspects = new Map(rows.map(({ storage }) => [storage, schedule.suspects.get(storage) ?? this.#nowMs]))
  }

  /** A second sign, or the next storage of the same server, could cost another worker. */
  async #noteHang(schedule: NodeSchedule, hanging: ListedStorage, rows: readonly ListedStorage[]): Promise<void> {
    schedule.hanging = hanging
    await this.#requireFreeWorker(hanging.node)

    const neighbours = listStoragesOfSameServer(await this.#proxmox.storageConfig(), hanging.storage)
    for (const { node, storage } of rows) {
      const hangsToo = neighbours.includes(storage) && schedule.suspects.has(storage)
      const suspectSince = schedule.suspects.get(storage)
      if (storage === hanging.storage || hangsToo) this.#verdicts.push({ node, storage, isActive: false, suspectSince })
    }
  }

  /** The same workers answer for a service, and touch no storage for it. @throws if the node itself is silent */
  async #requireFreeWorker(node: string): Promise<void> {
    await this.#proxmox.chronyState(node)
  }

  #noteSign({ suspects }: NodeSchedule, { node, storage }: ListedStorage, { active }: { active: boolean }): void {
    if (active) {
      this.#verdicts.push({ node, storage, isActive: true })
      suspects.delete(storage)
    } else if (suspects.has(storage)) {
      this.#verdicts.push({ node, storage, isActive: false, suspectSince: suspects.get(storage) })
    } else {
      suspects.set(storage, this.#nowMs)
    }
  }
}

/** What the list calls unknown needs no further proof, and the cluster's own Ceph has a poller of its own. */
function needsAsking(row: ListedStorage, { ceph, storages }: WatchState): boolean {
  if (!isUsable(row)) return false
  if (storages[getStorageKey(row)]?.isListStale) return true

  const isOnOwnCeph = ceph !== undefined && isCephType(row)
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
