/**
 * Detects lost network storages by asking each node directly, because the cluster-wide list keeps showing a dead
 * storage as available for five minutes. Checking all storages of one node is called a round.
 *
 * Normally a single request returns the state of all of a node's storages. But the node tests them one after another,
 * so a few dead ones make that request time out, and we then test each storage separately. A storage counts as lost
 * after two failed checks in a row. A slow response isn't a failure, and neither is a timeout from a node that doesn't
 * respond to anything else.
 *
 * A request that times out may tie up one of the node's three API workers for as long as the storage hangs. So we hold
 * off on repeating it until the list shows that the node's status daemon (pvestatd) is getting through again, or five
 * minutes have passed. For the same reason we test iSCSI storages (arrays) first, and skip LVM volume groups while an
 * array is lost. See `storage-probes.ts`.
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

/** The time from the end of a node's round to the start of its next. */
const intervalMs = 25_000
/** The same after a failed check. A storage server that is merely restarting is back by then. */
const recheckMs = 10_000
/** The average time between the starts of two rounds in a large cluster. */
const spacingMs = 1_000

/** The polling state of one node. Times are `ClusterSnapshot.watchedMs` values. */
interface NodeSchedule {
  dueMs: number
  /** The storages whose last check failed, each with the time of its first failure. */
  suspects: Map<string, number>
  /** Until this time, we test the storages one by one. */
  singlyUntilMs: number
  /** The storage whose request last timed out, as it was listed at the time. */
  hanging?: ListedStorage
}

/** Runs the rounds in the background. The schedule is only in memory, so a new process starts with all nodes due. */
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

  /** Returns and clears the results that have arrived since the last call. */
  takeVerdicts(): StorageVerdict[] {
    return this.#verdicts.splice(0)
  }

  /** Starts the rounds that are due, without waiting for them. Call this with every snapshot that has quorum. */
  startDueRounds(snapshot: ClusterSnapshot, state: WatchState): void {
    // Allow one round per `spacingMs` that has passed. Nodes with a suspect storage are exempt from this limit.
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

  /**
   * Returns whether a round is due. It is due early if a hanging storage has new usage figures, which means it's back.
   */
  #isDue({ dueMs, hanging }: NodeSchedule): boolean {
    if (this.#nowMs >= dueMs) return true
    if (!hanging) return false

    const listed = this.#rows.find(({ node, storage }) => node === hanging.node && storage === hanging.storage)
    return listed?.status === 'available' && listed.used !== hanging.used
  }

  async #runRound(node: string, schedule: NodeSchedule, rows: readonly ListedStorage[]): Promise<void> {
    // A dead storage slows down the request for all storages, so avoid that request unless the node has a volume group.
    // No other request tells us whether a volume group is there.
    const avoidsDeadStorage = !rows.some(isVolumeGroup) && this.#rows.some((row) => row.node === node && !isUsable(row))
    this.#busyNodes.add(node)
    // After a hang, try the request for all storages again. Also forget the suspects that we no longer poll.
    if (schedule.hanging) schedule.singlyUntilMs = 0
    delete schedule.hanging
    schedule.suspects = new Map([...schedule.suspects].filter(([name]) => rows.some(({ storage }) => storage === name)))

    try {
      const { others, areArraysActive } = await this.#tryArrays(schedule, rows)
      const mayAskForAll = areArraysActive && !avoidsDeadStorage && this.#nowMs >= schedule.singlyUntilMs
      if (mayAskForAll) await this.#askForAll(node, schedule, rows)
      else await this.#tryEach(schedule, others)
    } catch (error) {
      // Any other error, such as an unresponsive node, says nothing about the storages.
      schedule.suspects.clear()
      this.#onError(error)
    } finally {
      schedule.dueMs = this.#nowMs + choosePauseMs(schedule)
      this.#busyNodes.delete(node)
    }
  }

  /** Checks all storages with one request, and falls back to testing them one by one if that times out. */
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
      if (state) this.#recordCheck(schedule, row, state)
    }
  }

  /**
   * Tests the iSCSI arrays, and records a failure for every storage on a lost one. Returns the remaining storages that
   * are safe to test.
   */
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

      // This array's test timed out. Record the results so far, and end the round so as not to tie up more API workers.
      const isSecondFailure = schedule.suspects.has(array.storage)
      const lostRows = rows.filter(({ storage }) => lostNames.includes(storage))
      for (const row of lostRows) this.#recordCheck(schedule, row, { active: false })

      if (isSecondFailure) await this.#noteHang(schedule, array, rows)
      else await this.#suspectAll(array.node, schedule, rows)
      return { others: [], areArraysActive: false }
    }

    const judgedRows = rows.filter((row) => isArray(row) || lostNames.includes(row.storage))
    for (const row of judgedRows) this.#recordCheck(schedule, row, { active: !lostNames.includes(row.storage) })

    const others = rows.filter((row) => !judgedRows.includes(row))
    if (lostNames.length === 0) return { others, areArraysActive: true }

    // The lost array explains any earlier timeout, so go back to the combined request once the array has recovered.
    schedule.singlyUntilMs = 0
    return { others: others.filter((row) => !isVolumeGroup(row)), areArraysActive: false }
  }

  async #tryEach(schedule: NodeSchedule, rows: readonly ListedStorage[]): Promise<void> {
    for (const row of rows) {
      const state = await catchTimeout(this.#proxmox.tryStorage(row.node, row.storage))
      if (state === 'timed-out') return this.#noteHang(schedule, row, rows)

      // Don't report a volume group as active from this test, since LVM lists a missing one as merely empty.
      if (isVolumeGroup(row) && state.active) schedule.suspects.delete(row.storage)
      else this.#recordCheck(schedule, row, state)
    }
  }

  /** Counts a first timeout as one failed check for every storage that the request may have been waiting for. */
  async #suspectAll(node: string, schedule: NodeSchedule, rows: readonly ListedStorage[]): Promise<void> {
    await this.#requireFreeWorker(node)
    schedule.suspects = new Map(rows.map(({ storage }) => [storage, schedule.suspects.get(storage) ?? this.#nowMs]))
  }

  /**
   * Reports a hanging storage as lost right away, along with any suspect storages on the same server. Checking again,
   * or testing those, could tie up another API worker.
   */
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

  /**
   * Throws if the node itself isn't responding, in which case its storages aren't to blame. We query a service's state,
   * because that uses the same API workers but doesn't touch any storage.
   */
  async #requireFreeWorker(node: string): Promise<void> {
    await this.#proxmox.chronyState(node)
  }

  /**
   * Records the result of a check. The first failure makes the storage a suspect, and the second reports it as lost.
   */
  #recordCheck({ suspects }: NodeSchedule, { node, storage }: ListedStorage, { active }: { active: boolean }): void {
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

/**
 * Returns whether to poll this storage. We skip those that the list already shows as unusable, and the cluster's own
 * Ceph, which has a separate poller.
 */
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

/** Turns a timeout into `timed-out`, whether it came from Proxmox's proxy (pveproxy) or from our own client. */
async function catchTimeout<T>(request: Promise<T>): Promise<T | 'timed-out'> {
  try {
    return await request
  } catch (error) {
    if (error instanceof PveError && error.hasProxyTimedOut) return 'timed-out'
    if (error instanceof Unreachable && error.attempts.at(-1)?.timedOut) return 'timed-out'
    throw error
  }
}
