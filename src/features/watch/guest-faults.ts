/**
 * Detects guests that stop without anyone asking and that HA won't restart, and VMs that QEMU has frozen or halted.
 * Also reports when each fault ends. The cluster watcher calls `compareGuestFaults` after every poll.
 *
 * In Proxmox's guest list, a crash and a requested shutdown both show up as `stopped`. Only the task list can tell them
 * apart, and the two lists arrive in different polls. The guest list also lags, because each node's status daemon
 * (pvestatd) refreshes it in rounds.
 *
 * So we first store a stop as pending. For example, if VM 100 is listed as stopped and a `qmshutdown` task explains
 * that, we dismiss the stop. If no task does, and the VM is still stopped 30 seconds and two rounds later, we report
 * `guest.died`. Pending stops are part of the stored state, so they survive when another process takes over.
 *
 * A failed start is handled in the same way, and its `guest.died` event has the cause `failed-start`.
 */

import { findFailedStarts } from '../../core/evidence/failed-start.ts'
import { isSwitchedOff, isWorking, judgeTraffic } from '../../core/evidence/guest-condition.ts'
import { type HaVerdict, judgeHa } from '../../core/evidence/ha-protection.ts'
import { judgeLiveness, listAbsentNodes } from '../../core/evidence/node-liveness.ts'
import { quote } from '../../core/observed.ts'
import type { Task } from '../../proxmox/port.ts'
import { getCachedSid } from './cached-sid.ts'
import { CopyOnWriteRecord, CopyOnWriteTable, emptyTable } from './copy-on-write.ts'
import type { EventCollector } from './event-collector.ts'
import { awaitsFirstList } from './monitoring-gap.ts'
import { judgeListedGuest } from './open-starts.ts'
import type { ClusterSnapshot, ListedGuest } from './snapshot.ts'
import { getTaskError, type StartErrors } from './start-errors.ts'
import type { FaultsState, KnownGuest, PendingStop, ServiceState, WatchedGuest, WatchState } from './state.ts'
import {
  findDeletedGuests,
  type HaRestart,
  isManagedByHa,
  isSuccessfulStart,
  judgeHaRestart,
  listLagMs,
  rememberLongTasks,
  StopReasons,
  staleListMs,
} from './stop-reasons.ts'
import { findReadUntil } from './tasks.ts'

/** How long a guest must stay stopped. A container that reboots itself is listed as stopped for one or two rounds. */
const diedAfterMs = 30_000
/**
 * How many more pvestatd rounds must show a stop. It sends the node's uptime before the guests' states, so we only know
 * that a round is complete when the next one begins.
 */
const confirmingRounds = 2
/**
 * How long a frozen VM must be listed as running to count as recovered. pvestatd also lists it as running in any round
 * in which QEMU doesn't respond.
 */
const thawedAfterMs = 15_000
/** How long a status that we don't recognize must last before we report it, since it may be temporary. */
const unfamiliarAfterMs = 30_000
/** How long a guest may have a migration or snapshot status without its lock, or an unrecognized status with a lock. */
const stuckAfterMs = 10 * 60_000
/** How much too late a start time can be when we compute it from a listed uptime. */
const uptimeLagMs = 15_000
/**
 * A guest that is listed as stopped this soon after its node came back went down with the node, unless it has been
 * started since.
 */
const nodeReturnMs = 120_000
/** A longer gap between two snapshots means that no watcher was running. */
const unwatchedAfterMs = 20_000

/** The locks of operations that leave a guest stopped. */
const stoppingLocks = new Set(['migrate', 'rollback', 'suspending', 'suspended', 'destroyed', 'create'])

const noFault: WatchedGuest = {}

type Resources = NonNullable<ClusterSnapshot['resources']>

interface Context {
  before: WatchState
  faults: FaultsState
  watchedMs: number
  /** The guests that have a fault or a pending stop, by service ID (`vm:100`). */
  guests: CopyOnWriteTable<WatchedGuest>
  /** All guests as of the previous guest list. */
  inventory: CopyOnWriteTable<KnownGuest>
  /** The guests that HA manages. */
  services: CopyOnWriteTable<ServiceState>
  /** Judges this poll's HA status on first use, since most polls don't need it. */
  readHaVerdict(): HaVerdict | undefined
  /** Each node's uptime in seconds. */
  uptimes: ReadonlyMap<string, number>
  collector: EventCollector
}

/**
 * Reports new and ended faults, and returns the new fault state, or `undefined` until there has been a guest list.
 * @param before the watcher's state, with the nodes from this snapshot but the inventory from the previous one
 */
export function compareGuestFaults(
  before: WatchState,
  snapshot: ClusterSnapshot,
  collector: EventCollector,
): FaultsState | undefined {
  const { resources, tasks, watchedMs } = snapshot
  // The first guest list is only the baseline, so guests that are off in it aren't reported. VMs that are frozen in it
  // are reported with the second list.
  if (!before.faults) return resources && { beganAtMs: collector.now, guests: emptyTable, unseenSince: {} }

  const faults = recordPollingGap(before, before.faults, snapshot, collector.now)
  let haVerdict: HaVerdict | undefined
  const context: Context = {
    before,
    faults,
    watchedMs,
    guests: new CopyOnWriteTable(faults.guests),
    inventory: new CopyOnWriteTable<KnownGuest>(before.inventory ?? emptyTable),
    services: new CopyOnWriteTable(before.services),
    readHaVerdict() {
      haVerdict ??= snapshot.ha && judgeHa(snapshot.ha, listAbsentNodes(snapshot.status?.members ?? []))
      return haVerdict
    },
    uptimes: new Map(resources?.nodes?.map(({ name, uptime }) => [name, uptime])),
    collector,
  }
  if (resources) compareGuestList(resources.guests, context)

  let { longTasks } = faults
  // A new task list can add pending stops (for failed and recent starts), and explain existing ones.
  if (tasks) {
    longTasks = rememberLongTasks(longTasks ?? {}, tasks, collector.now)
    noteFailedStarts(findFailedStarts(tasks), snapshot.startErrors, context)
    expectStartedGuests(tasks, context)
    reportDeletedGuests(tasks, context)
    judgeStops(new StopReasons(tasks, longTasks), context)
  }

  const guests = context.guests.value
  const unseenSince = resources ? trackUnreportedNodes(faults, resources, collector.now) : faults.unseenSince
  const isUnchanged = guests === faults.guests && unseenSince === faults.unseenSince && longTasks === faults.longTasks
  return isUnchanged ? faults : { ...faults, guests, unseenSince, longTasks }
}

/** After a gap in polling, notes for every node since when we haven't seen its guests. */
function recordPollingGap(
  { nodes, unwatched }: WatchState,
  faults: FaultsState,
  { gapMs }: ClusterSnapshot,
  now: number,
): FaultsState {
  // If the cluster didn't respond to the first poll after the gap, that snapshot never got here. So use the start of
  // the recorded gap until we have had a guest list.
  const seenAtMs = unwatched && awaitsFirstList(unwatched) ? unwatched.fromMs : now - gapMs
  if (now - seenAtMs <= unwatchedAfterMs) return faults

  const gapBeginnings = Object.fromEntries(Object.keys(nodes).map((name) => [name, seenAtMs]))
  return { ...faults, unseenSince: { ...gapBeginnings, ...faults.unseenSince } }
}

/** Tracks since when each node with an unknown status has gone without reporting its guests. */
function trackUnreportedNodes(faults: FaultsState, { nodes = [] }: Resources, now: number): FaultsState['unseenSince'] {
  const unreported = new Set(nodes.filter((node) => judgeLiveness(node) === 'unknown').map(({ name }) => name))
  const unseenSince = new CopyOnWriteRecord(faults.unseenSince)
  unseenSince.keepOnly((name) => unreported.has(name))
  for (const name of unreported) unseenSince.set(name, unseenSince.get(name) ?? now)
  return unseenSince.value
}

function compareGuestList(rows: readonly ListedGuest[], context: Context): void {
  const { before, guests } = context
  // Start with all tracked guests, and remove each one that we find in the list.
  const unlisted = new Set(guests.value.pages.flatMap((page) => Object.keys(page)))

  // `for…of` would allocate an object for each guest, except while V8 has optimized this function.
  for (let i = 0; i < rows.length; i++) {
    const row = rows[i]!
    // Fast path: usually no guests are being tracked and this one is working.
    if (unlisted.size === 0 && isWorking(row)) continue

    const sid = getCachedSid(row)
    const watched = unlisted.delete(sid) ? guests.get(sid)! : noFault
    if (!before.nodes[row.node]?.isOnline) continue

    storeGuest(sid, compareGuest(sid, row, watched, context), context)
  }

  // Remember where the missing guests were last seen, in case a task shows that they were deleted.
  for (const sid of unlisted) {
    const watched = guests.get(sid)!
    const inventoryEntry = context.inventory.get(sid)
    const lastListed = inventoryEntry ? { node: inventoryEntry.node, name: inventoryEntry.name } : watched.unlisted
    storeGuest(sid, { reported: watched.reported, unlisted: lastListed }, context)
  }
}

function reportDeletedGuests(tasks: readonly Task[], { guests, collector }: Context): void {
  if (guests.size === 0) return

  for (const sid of findDeletedGuests(tasks)) {
    const lastListed = guests.get(sid)?.unlisted
    if (!lastListed) continue

    collector.report('guest.deleted', sid, describeGuest(sid, lastListed))
    guests.delete(sid)
  }
}

/** Stores the guest's record, or deletes it if there is nothing left to track. */
function storeGuest(sid: string, watched: WatchedGuest, { guests }: Context): void {
  if (watched.reported || watched.stop || watched.heldSince !== undefined) guests.set(sid, watched)
  else if (guests.size > 0) guests.delete(sid)
}

/** Reports any change in the guest's condition, and returns its new record. */
function compareGuest(sid: string, row: ListedGuest, watched: WatchedGuest, context: Context): WatchedGuest {
  // Some statuses are only a fault if they persist. `heldSince` is when we first saw the guest in such a status.
  const { reported, heldSince = context.watchedMs } = watched
  const reportAfter = (delayMs: number): WatchedGuest => {
    if (context.watchedMs - heldSince < delayMs) return { reported, heldSince }
    return reportHalt(sid, row, watched, context)
  }

  // Tell `judgeListedGuest` if the guest had died, so that it can recognize a backup of a stopped VM.
  const facts = reported === 'died' ? { ...row, wasStopped: true } : row
  switch (judgeListedGuest(facts, context.before, context.collector.now)) {
    case 'unknown':
      return watched
    case 'works':
      return compareRunning(sid, row, watched, context)
    case 'stopped':
      return compareStopped(sid, row, watched, context)
    case 'in-backup':
      return isSwitchedOff(row) ? compareStopped(sid, row, restartWait(watched, context), context) : { reported }
    case 'frozen':
      if (reported !== 'frozen') context.collector.report('guest.io-error', sid, describeGuest(sid, row))
      return { reported: 'frozen' }
    case 'halted':
      return reportHalt(sid, row, watched, context)
    case 'unfamiliar':
      return reportAfter(row.lock ? stuckAfterMs : unfamiliarAfterMs)
    case 'busy':
      return row.lock ? { reported } : reportAfter(stuckAfterMs)
    default:
      // A pause was requested by someone, and a start is covered by its task. Neither ends a fault.
      return { reported }
  }
}

/** Restarts the timer of a pending stop, so that a guest gets the full time to start again after its backup. */
const restartWait = (watched: WatchedGuest, { watchedMs }: Context): WatchedGuest =>
  watched.stop ? { ...watched, stop: { ...watched.stop, since: watchedMs } } : watched

function reportHalt(
  sid: string,
  row: ListedGuest,
  watched: WatchedGuest,
  { collector, watchedMs }: Context,
): WatchedGuest {
  const { reported, heldSince = watchedMs } = watched
  const beganAt = collector.fromWatchedTime(heldSince)
  const details = describeGuest(sid, row)
  const values = { ...details.values, status: quote(row.status) }
  if (reported !== 'halted') collector.report('guest.halted', sid, { ...details, values, beganAt })
  return { reported: 'halted' }
}

const describeGuest = (sid: string, { node, name = sid }: { node: string; name?: string }) => ({
  guest: sid,
  node,
  values: { name },
})

/** Handles a guest that is listed as running, and reports `guest.back` once it has clearly recovered. */
function compareRunning(sid: string, row: ListedGuest, watched: WatchedGuest, context: Context): WatchedGuest {
  const { watchedMs, collector } = context
  const { reported, runningSince = watchedMs } = watched
  if (!reported) return noFault

  // A row without statistics comes from the node's own list, which never shows `io-error`.
  const mayBeFrozen = reported !== 'died' && row.cpu === undefined
  if (mayBeFrozen) return { reported }

  const runningMs = watchedMs - runningSince
  // A process without any traffic may be stuck in a start that isn't in the task list yet.
  const needsConfirmation = reported !== 'died' || judgeTraffic(row) === 'none'
  if (needsConfirmation && runningMs < thawedAfterMs) return { reported, runningSince }

  collector.report('guest.back', sid, describeGuest(sid, row), collector.now - runningMs)
  return noFault
}

/** Handles a guest that is listed as stopped: dismisses the stop, keeps it pending, or reports `guest.died`. */
function compareStopped(sid: string, row: ListedGuest, watched: WatchedGuest, context: Context): WatchedGuest {
  const { watchedMs, uptimes, collector } = context
  if (watched.reported === 'died') return watched

  const stop = watched.stop ?? createPendingStop(sid, row, context)
  if (!stop || isStopExpected(row, stop)) return dismissStop(sid, row, watched, context)

  const haRestart = findHaRestart(sid, row, stop.since, context)
  if (haRestart === 'handled') return dismissStop(sid, row, watched, context)

  // Count pvestatd's rounds by the distinct node uptimes that we have seen. While it hangs, the uptime stays the same
  // and the guest may already be running again.
  const nodeUptime = uptimes.get(row.node) || undefined
  const nodeUptimes = addUptime(stop.nodeUptimes, nodeUptime)
  const isListStale = nodeUptime !== undefined && nodeUptimes.length <= confirmingRounds
  const nodeDownAtMs = findNodeDownTime(stop, context)
  const isNodeLossJudged = nodeDownAtMs === undefined || stop.nodeDownAtMs !== undefined
  // Only report once `judgeStops` has checked the task list (`isCovered`), knowing of any node outage.
  const isConfirmed = stop.isCovered && isNodeLossJudged && !isListStale && watchedMs - stop.since >= diedAfterMs
  // Keep the stop pending until HA has restarted the guest, in case it turns out that HA can't.
  if (!isConfirmed || haRestart === 'expected')
    return { reported: watched.reported, stop: { ...stop, nodeUptimes, nodeDownAtMs } }

  // Nothing explains the stop, so report it.
  const details = { ...describeGuest(sid, row), ...stop.failedStart, cause: stop.failedStart && 'failed-start' }
  // Only log entries since this process started are relevant, so that an earlier crash isn't taken for the cause.
  const notBeforeMs = Math.max(stop.notBeforeMs - staleListMs, stop.startedAtMs - uptimeLagMs)
  const values: Record<string, string | number> = { ...details.values, notBeforeMs }
  if (isManagedByHa({ haState: row.haState, service: context.services.get(sid) })) values.isManagedByHa = 1
  const beganAt = collector.fromClusterTime(stop.listedAtMs)
  collector.report('guest.died', sid, { ...details, values, beganAt }, stop.listedAtMs)
  return { reported: 'died' }
}

function addUptime(seenUptimes: readonly number[], uptime: number | undefined): readonly number[] {
  const isNew = uptime !== undefined && !seenUptimes.includes(uptime)
  return isNew && seenUptimes.length <= confirmingRounds ? [...seenUptimes, uptime] : seenUptimes
}

/** Creates the record for a new stop. Returns `undefined` if the guest was already off. */
function createPendingStop(sid: string, row: ListedGuest, context: Context): PendingStop | undefined {
  const { before, faults, watchedMs, inventory, collector } = context
  const inventoryEntry = inventory.get(sid)
  if (!inventoryEntry || !isListedAsRunning(inventoryEntry)) return undefined

  // A guest that was moved off a failed node went down with that node, which needs no further explanation.
  if (!before.nodes[inventoryEntry.node]?.isOnline) return undefined

  return {
    node: row.node,
    formerNode: inventoryEntry.node === row.node ? undefined : inventoryEntry.node,
    since: watchedMs,
    listedAtMs: collector.now,
    notBeforeMs: (faults.unseenSince[inventoryEntry.node] ?? collector.now) - listLagMs,
    startedAtMs: inventoryEntry.startedAtMs ?? faults.beganAtMs,
    nodeUptimes: [],
  }
}

/**
 * Adds a pending stop for each guest that has just started but isn't listed as running yet. Otherwise we would miss a
 * guest that dies within seconds of its start. A list that shows it running clears the stop.
 */
function expectStartedGuests(tasks: readonly Task[], context: Context): void {
  const { faults, watchedMs, guests, inventory, collector } = context
  const oldestEndMs = Math.max(faults.beganAtMs, collector.now - listLagMs)

  for (const { type, id, node, starttime, endtime = 0 } of tasks.filter(isSuccessfulStart)) {
    const sid = `${type === 'vzstart' ? 'ct' : 'vm'}:${id}`
    if (endtime * 1000 < oldestEndMs || guests.get(sid) || isListedAsRunning(inventory.get(sid))) continue

    const startedAtMs = starttime * 1000
    const listedAtMs = endtime * 1000 + uptimeLagMs
    const stop = { node, since: watchedMs, listedAtMs, notBeforeMs: startedAtMs, startedAtMs, nodeUptimes: [] }
    guests.set(sid, { stop })
  }
}

/**
 * Adds a pending stop for each failed start, or reports it right away if the guest is already reported as dead. The
 * start shows that the guest is meant to run, so no earlier task can explain why it is off.
 */
function noteFailedStarts(starts: ReadonlyMap<number, Task>, errors: StartErrors | undefined, context: Context): void {
  const { before, faults, watchedMs, guests, inventory, collector } = context
  for (const task of starts.values()) {
    const { type, id, node, upid, endtime = 0 } = task
    const sid = `${type.startsWith('vz') ? 'ct' : 'vm'}:${id}`
    const endMs = endtime * 1000
    const isNew = endtime > findReadUntil(before, node)
    // Also handle recent failures that we have seen before. The guest list may still have shown the process from before
    // a reboot, which would have cleared the pending stop.
    const isRecent = endMs >= collector.now - listLagMs
    const known = inventory.get(sid)
    if (endMs < faults.beganAtMs || !(isNew || isRecent)) continue
    // `compareTasks` reports the starts that HA attempts.
    if (findHaRestart(sid, known ?? {}, watchedMs, context) !== 'none') continue

    const failedStart = { upid, raw: getTaskError(task, errors) }
    const { reported, stop } = guests.get(sid) ?? noFault
    if (reported !== 'died') {
      const times = { since: watchedMs, listedAtMs: endMs, notBeforeMs: endMs, startedAtMs: endMs }
      const pending = stop?.failedStart ? stop : { ...times, node, nodeUptimes: [] }
      guests.set(sid, { reported, stop: { ...pending, isCovered: true, failedStart } })
    } else if (isNew && known?.node === node) {
      collector.report(
        'guest.died',
        sid,
        { ...describeGuest(sid, known), ...failedStart, cause: 'failed-start' },
        endMs,
      )
    }
  }
}

const isListedAsRunning = (inventoryEntry: KnownGuest | undefined): boolean =>
  inventoryEntry?.isRunning === true && inventoryEntry.stoppedSince === undefined

/** Returns what HA does about a stop that we first saw at the watched time `listedAtMs`. */
function findHaRestart(
  sid: string,
  guest: { haState?: string | undefined },
  listedAtMs: number,
  context: Context,
): HaRestart {
  const service = context.services.get(sid)
  const ranAtMs = listedAtMs - listLagMs
  return judgeHaRestart(sid, { haState: guest.haState, service, readVerdict: context.readHaVerdict, ranAtMs })
}

/** Returns whether the guest list itself explains the stop: the guest has moved or has one of the `stoppingLocks`. */
const isStopExpected = (row: ListedGuest, stop: PendingStop): boolean =>
  row.node !== stop.node || stoppingLocks.has(row.lock ?? '')

/**
 * Returns a time at which the guest's node was down, if that is recent enough to explain the stop. The result is in
 * milliseconds on Proxmox's clock.
 */
function findNodeDownTime(stop: PendingStop, { before, faults, uptimes, collector }: Context): number | undefined {
  // There are two signs of an outage: we saw the node return shortly before the stop was listed, or its uptime shows
  // that it booted after the earliest time at which the guest can have stopped.
  const { lostAt, onlineAt, since } = before.nodes[stop.node]!
  const wasNodeDown = lostAt !== undefined || onlineAt !== undefined
  const hasNodeReturned = wasNodeDown && stop.since - since < nodeReturnMs
  const uptimeSeconds = uptimes.get(stop.node) || Number.POSITIVE_INFINITY
  const bootedAtMs = collector.now - uptimeSeconds * 1000
  if (!hasNodeReturned && bootedAtMs <= stop.notBeforeMs) return undefined

  return Math.max(lostAt ?? faults.beganAtMs, bootedAtMs - 2 * uptimeLagMs)
}

/** Drops a stop that has an explanation. It is only reported if it ends a VM's frozen or halted state. */
function dismissStop(
  sid: string,
  guest: { node: string; name?: string },
  { reported }: WatchedGuest,
  { collector }: Context,
): WatchedGuest {
  if (reported === 'frozen' || reported === 'halted') collector.report('guest.off', sid, describeGuest(sid, guest))
  return noFault
}

/** Checks each pending stop against the task list, and dismisses those that a task explains. */
function judgeStops(reasons: StopReasons, context: Context): void {
  const watchedGuests = context.guests.value.pages.flatMap((page) => Object.entries(page))
  for (const [sid, watched] of watchedGuests) {
    const { stop } = watched
    if (!stop) continue

    if (stop.failedStart) {
      // Forget a failed start once a newer task has been run for the guest.
      if (reasons.isSuperseded(sid)) storeGuest(sid, { reported: watched.reported }, context)
      continue
    }

    const verdict = reasons.judge(sid, stop)
    if (verdict === 'explained') {
      storeGuest(sid, dismissStop(sid, context.inventory.get(sid) ?? stop, watched, context), context)
      continue
    }

    // If it's too early to tell, restart the stop's timer.
    const since = verdict === 'pending' ? context.watchedMs : stop.since
    storeGuest(sid, { ...watched, stop: { ...stop, since, isCovered: true } }, context)
  }
}
