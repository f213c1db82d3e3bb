/**
 * Reports guests outside of high availability (HA) that stop although nobody asked for it, VMs that QEMU has frozen or
 * halted, and the end of each fault.
 *
 * In Proxmox's list of guests, a crash and a requested shutdown both show as `stopped`. Only the list of tasks tells
 * them apart, and the two lists arrive in different polls. The guest list also lags, because each node's status daemon,
 * pvestatd, refreshes it in rounds.
 *
 * So a stop is first stored as pending. For example, VM 100 is listed as stopped: if a `qmshutdown` task explains that,
 * the stop is dismissed. If no task does and the VM is still stopped 30 seconds and two rounds later, `guest.died` is
 * reported. Pending stops are part of the stored state, so they survive a change of the watching process.
 *
 * A start that fails takes the same way, and its `guest.died` has the cause `failed-start`.
 */

import { findFailedStarts } from '../../core/evidence/failed-start.ts'
import { isSwitchedOff, isWorking, judgeTraffic } from '../../core/evidence/guest-condition.ts'
import { judgeLiveness } from '../../core/evidence/node-liveness.ts'
import { quote } from '../../core/observed.ts'
import type { Task } from '../../proxmox/port.ts'
import { getCachedSid } from './cached-sid.ts'
import { Draft, emptyTable, TableDraft } from './copy-on-write.ts'
import type { EventCollector } from './event-collector.ts'
import { judgeListedGuest } from './open-starts.ts'
import type { ClusterSnapshot, ListedGuest } from './snapshot.ts'
import { getTaskError, type StartErrors } from './start-errors.ts'
import type { FaultsState, KnownGuest, PendingStop, ServiceState, WatchedGuest, WatchState } from './state.ts'
import { findDeletedGuests, isSuccessfulStart, rememberLongTasks, StopReasons, staleListMs } from './stop-reasons.ts'
import { findReadUntil } from './tasks.ts'
import { awaitsFirstList } from './unwatched.ts'

/** A container that reboots itself is listed as stopped for one round of pvestatd, or two. */
const diedAfterMs = 30_000
/** pvestatd sends the uptime of its node before the state of the guests, so a round is complete only when the next begins. */
const confirmingRounds = 2
/** pvestatd lists a frozen VM as running in a round in which QEMU does not answer it. */
const thawedAfterMs = 15_000
/** A status that Quorum does not know may be temporary, so it is reported only after this time. */
const unfamiliarAfterMs = 30_000
/** The states of a migration or a snapshot do not last this long without their lock. */
const stuckAfterMs = 10 * 60_000
/** A stop is listed at most this long after it happened, while pvestatd and the watcher work. */
const listLagMs = 60_000
/** A start time that follows from a listed uptime is up to this much too late. */
const uptimeLagMs = 15_000
/** Guests that are listed as stopped this soon after the return of their node went down with it, unless they were started since. */
const nodeReturnMs = 120_000
/** After a longer time between two snapshots, nobody was watching. */
const unwatchedAfterMs = 20_000

/** Locks of operations that leave a guest stopped. */
const stoppingLocks = new Set(['migrate', 'rollback', 'suspending', 'suspended', 'destroyed', 'create'])

const noFault: WatchedGuest = {}

type Resources = NonNullable<ClusterSnapshot['resources']>

interface Context {
  before: WatchState
  faults: FaultsState
  watchedMs: number
  guests: TableDraft<WatchedGuest>
  inventory: TableDraft<KnownGuest>
  services: TableDraft<ServiceState>
  /** Seconds, by node. */
  uptimes: ReadonlyMap<string, number>
  collector: EventCollector
}

/** @param before has the nodes of this snapshot, and the inventory of the one before */
export function compareGuestFaults(
  before: WatchState,
  snapshot: ClusterSnapshot,
  collector: EventCollector,
): FaultsState | undefined {
  const { resources, tasks, watchedMs } = snapshot
  // Guests that are off in the first list are only the starting point. VMs that are frozen in it are reported with the second.
  if (!before.faults) return resources && { beganAtMs: collector.now, guests: emptyTable, unseenSince: {} }

  const faults = recordPollingGap(before, before.faults, snapshot, collector.now)
  const context: Context = {
    before,
    faults,
    watchedMs,
    guests: new TableDraft(faults.guests),
    inventory: new TableDraft<KnownGuest>(before.inventory ?? emptyTable),
    services: new TableDraft(before.services),
    uptimes: new Map(resources?.nodes?.map(({ name, uptime }) => [name, uptime])),
    collector,
  }
  if (resources) compareGuestList(resources.guests, context)

  let { longTasks } = faults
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

function recordPollingGap(
  { nodes, unwatched }: WatchState,
  faults: FaultsState,
  { gapMs }: ClusterSnapshot,
  now: number,
): FaultsState {
  // The snapshot that ended an unwatched time does not get here if the cluster did not answer it.
  const seenAtMs = unwatched && awaitsFirstList(unwatched) ? unwatched.fromMs : now - gapMs
  if (now - seenAtMs <= unwatchedAfterMs) return faults

  const gapBeginnings = Object.fromEntries(Object.keys(nodes).map((name) => [name, seenAtMs]))
  return { ...faults, unseenSince: { ...gapBeginnings, ...faults.unseenSince } }
}

function trackUnreportedNodes(faults: FaultsState, { nodes = [] }: Resources, now: number): FaultsState['unseenSince'] {
  const unreported = new Set(nodes.filter((node) => judgeLiveness(node) === 'unknown').map(({ name }) => name))
  const unseenSince = new Draft(faults.unseenSince)
  unseenSince.keepOnly((name) => unreported.has(name))
  for (const name of unreported) unseenSince.set(name, unseenSince.get(name) ?? now)
  return unseenSince.value
}

function compareGuestList(rows: readonly ListedGuest[], context: Context): void {
  const { before, guests } = context
  const unlisted = new Set(guests.value.pages.flatMap((page) => Object.keys(page)))

  // `for…of` would allocate an object for each guest, except while V8 has optimized this function.
  for (let i = 0; i < rows.length; i++) {
    const row = rows[i]!
    // Fast path: usually no guest is tracked and this one works.
    if (unlisted.size === 0 && isWorking(row)) continue

    const sid = getCachedSid(row)
    const watched = unlisted.delete(sid) ? guests.get(sid)! : noFault
    if (!before.nodes[row.node]?.isOnline) continue

    storeGuest(sid, compareGuest(sid, row, watched, context), context)
  }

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

function storeGuest(sid: string, watched: WatchedGuest, { guests }: Context): void {
  if (watched.reported || watched.stop || watched.heldSince !== undefined) guests.set(sid, watched)
  else if (guests.size > 0) guests.delete(sid)
}

function compareGuest(sid: string, row: ListedGuest, watched: WatchedGuest, context: Context): WatchedGuest {
  const { reported, heldSince = context.watchedMs } = watched
  const reportAfter = (delayMs: number): WatchedGuest => {
    if (context.watchedMs - heldSince < delayMs) return { reported, heldSince }
    return reportHalt(sid, row, watched, context)
  }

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
      // A pause was asked for, and a start has its own task. Neither ends a fault.
      return { reported }
  }
}

/** A guest has the whole time to start again once its backup has released it. */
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

function compareRunning(sid: string, row: ListedGuest, watched: WatchedGuest, context: Context): WatchedGuest {
  const { watchedMs, collector } = context
  const { reported, runningSince = watchedMs } = watched
  if (!reported) return noFault

  // A row without statistics is from the node's own list, which has no `io-error`.
  const mayBeFrozen = reported !== 'died' && row.cpu === undefined
  if (mayBeFrozen) return { reported }

  const runningMs = watchedMs - runningSince
  // A process without traffic may hang in a start that the list of tasks does not have yet.
  const needsConfirmation = reported !== 'died' || judgeTraffic(row) === 'none'
  if (needsConfirmation && runningMs < thawedAfterMs) return { reported, runningSince }

  collector.report('guest.back', sid, describeGuest(sid, row), collector.now - runningMs)
  return noFault
}

function compareStopped(sid: string, row: ListedGuest, watched: WatchedGuest, context: Context): WatchedGuest {
  const { watchedMs, uptimes, collector } = context
  if (watched.reported === 'died') return watched

  const stop = watched.stop ?? createPendingStop(sid, row, context)
  if (!stop || isManagedByHa(sid, row, context) || isStopExpected(row, stop)) {
    return dismissStop(sid, row, watched, context)
  }

  // While pvestatd hangs, the uptime of the node stands still, and the guest may be running again.
  const nodeUptime = uptimes.get(row.node) || undefined
  const nodeUptimes = addUptime(stop.nodeUptimes, nodeUptime)
  const isListStale = nodeUptime !== undefined && nodeUptimes.length <= confirmingRounds
  const nodeDownAtMs = findNodeDownTime(stop, context)
  const isNodeLossJudged = nodeDownAtMs === undefined || stop.nodeDownAtMs !== undefined
  const isConfirmed = stop.isCovered && isNodeLossJudged && !isListStale && watchedMs - stop.since >= diedAfterMs
  if (!isConfirmed) return { reported: watched.reported, stop: { ...stop, nodeUptimes, nodeDownAtMs } }

  const details = { ...describeGuest(sid, row), ...stop.failedStart, cause: stop.failedStart && 'failed-start' }
  // The log counts only from the start of this process, so that an earlier crash is not taken for the cause.
  const notBeforeMs = Math.max(stop.notBeforeMs - staleListMs, stop.startedAtMs - uptimeLagMs)
  const values = { ...details.values, notBeforeMs }
  const beganAt = collector.fromClusterTime(stop.listedAtMs)
  collector.report('guest.died', sid, { ...details, values, beganAt }, stop.listedAtMs)
  return { reported: 'died' }
}

function addUptime(seenUptimes: readonly number[], uptime: number | undefined): readonly number[] {
  const isNew = uptime !== undefined && !seenUptimes.includes(uptime)
  return isNew && seenUptimes.length <= confirmingRounds ? [...seenUptimes, uptime] : seenUptimes
}

/** There is no stop to explain if the guest was off in the list before. */
function createPendingStop(sid: string, row: ListedGuest, context: Context): PendingStop | undefined {
  const { before, faults, watchedMs, inventory, collector } = context
  const inventoryEntry = inventory.get(sid)
  if (!inventoryEntry || !isListedAsRunning(inventoryEntry) || isManagedByHa(sid, inventoryEntry, context))
    return undefined

  // A guest that was taken from a failed node went down with that node.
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

/** A guest that dies within seconds of its start is never listed as running, so it counts as stopped until a list shows otherwise. */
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

/** A start shows that the guest is meant to run, so no earlier task explains that it is off. */
function noteFailedStarts(starts: ReadonlyMap<number, Task>, errors: StartErrors | undefined, context: Context): void {
  const { before, faults, watchedMs, guests, inventory, collector } = context
  for (const task of starts.values()) {
    const { type, id, node, upid, endtime = 0 } = task
    const sid = `${type.startsWith('vz') ? 'ct' : 'vm'}:${id}`
    const endMs = endtime * 1000
    const isNew = endtime > findReadUntil(before, node)
    // The list of guests may still show the process from before a reboot, which drops the pending stop.
    const isRecent = endMs >= collector.now - listLagMs
    const known = inventory.get(sid)
    if (endMs < faults.beganAtMs || !(isNew || isRecent) || isManagedByHa(sid, known ?? {}, context)) continue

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

/** The list of guests lags behind the HA manager's own status, so either of them counts. */
function isManagedByHa(sid: string, { haState }: { haState?: string | undefined }, { services }: Context): boolean {
  const states = [haState, services.get(sid)?.state]
  return states.some((state) => state !== undefined && state !== 'ignored')
}

/** Whether the list of guests itself explains the stop: the guest has moved or is locked. */
const isStopExpected = (row: ListedGuest, stop: PendingStop): boolean =>
  row.node !== stop.node || stoppingLocks.has(row.lock ?? '')

/** Milliseconds on Proxmox's clock: a moment at which the node was down, if that was recent enough to explain the stop. */
function findNodeDownTime(stop: PendingStop, { before, faults, uptimes, collector }: Context): number | undefined {
  const { lostAt, onlineAt, since } = before.nodes[stop.node]!
  const wasNodeDown = lostAt !== undefined || onlineAt !== undefined
  const hasNodeReturned = wasNodeDown && stop.since - since < nodeReturnMs
  const uptimeSeconds = uptimes.get(stop.node) || Number.POSITIVE_INFINITY
  const bootedAtMs = collector.now - uptimeSeconds * 1000
  if (!hasNodeReturned && bootedAtMs <= stop.notBeforeMs) return undefined

  return Math.max(lostAt ?? faults.beganAtMs, bootedAtMs - 2 * uptimeLagMs)
}

/** A stop with a reason is no event, except that it ends the freeze or the halt of a VM. */
function dismissStop(
  sid: string,
  guest: { node: string; name?: string },
  { reported }: WatchedGuest,
  { collector }: Context,
): WatchedGuest {
  if (reported === 'frozen' || reported === 'halted') collector.report('guest.off', sid, describeGuest(sid, guest))
  return noFault
}

function judgeStops(reasons: StopReasons, context: Context): void {
  const watchedGuests = context.guests.value.pages.flatMap((page) => Object.entries(page))
  for (const [sid, watched] of watchedGuests) {
    const { stop } = watched
    if (!stop) continue

    if (stop.failedStart) {
      if (reasons.isSuperseded(sid)) storeGuest(sid, { reported: watched.reported }, context)
      continue
    }

    const verdict = reasons.judge(sid, stop)
    if (verdict === 'explained') {
      storeGuest(sid, dismissStop(sid, context.inventory.get(sid) ?? stop, watched, context), context)
      continue
    }

    const since = verdict === 'pending' ? context.watchedMs : stop.since
    storeGuest(sid, { ...watched, stop: { ...stop, since, isCovered: true } }, context)
  }
}
