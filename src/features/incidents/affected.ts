/**
 * Tracks the guests (VMs and containers) that an incident affects: which are down, since when, and for how long in
 * total.
 *
 * Two inputs meet here. An `ObservedGuest` is what the cluster shows at this moment; an `AffectedGuest` is the
 * incident's own record, with the state `down`, `running`, or `off` (stopped on purpose). For example, when pve1 fails,
 * its running VM 100 is added as `down`. It stays so when Proxmox's high availability (HA) assigns it to pve2, and
 * becomes `running`, with its downtime, when it has started there.
 */

import { isManagedState } from '../../cluster/ha/prediction/forecast.ts'
import type { ClusterEvent, EventKind } from '../../core/cluster-events.ts'
import type { GuestSignal, SignalledCondition } from '../../core/evidence/guest-condition.ts'
import { quote } from '../../core/observed.ts'
import { isFaultEvent } from './faults/guest-fault.ts'
import type { AffectedGuest, Failover, Incident, Trouble } from './incidents.ts'

/** A guest as the cluster shows it now. */
export interface ObservedGuest {
  /** Its HA id, such as `vm:100`. */
  guest: string
  name: string
  node: string
  /** Whether it works. This is unknown while its node does not answer, and while it starts or is held for a moment. */
  running: boolean | undefined
  /** The result of `judgeGuest`, from which `running` follows. Absent if the cluster could not be read. */
  condition?: SignalledCondition
  /** What its guest agent or probe shows, if it has a process that works. */
  signal?: GuestSignal | undefined
  /** It is the temporary copy of a restore test, which nobody misses. */
  isTestCopy?: boolean
  /** A task is migrating this VM. */
  isMigrating?: boolean
  /** Seconds since it was started. */
  uptime?: number | undefined
  /** Proxmox's HA state, if HA manages the guest. */
  haState?: string | undefined
  /** Its status in `/cluster/resources`, which for a failed node is the last one from before the failure. */
  listedStatus?: string
  /** Its node is not among those that answer. */
  isUnreachable?: boolean
  /** What its node says of it while that is cut off from the cluster. */
  cutOff?: { state: 'running' | 'stopped'; uptime: number } | undefined
  failover?: Failover | undefined
  /** It was running before the events that are being applied. */
  ranBefore?: boolean
  /** When somebody stopped it, if a recent task says so, in milliseconds on Proxmox's clock. */
  stopRequestedAt?: number | undefined
  /** When a guest with its VMID was deleted or created, if a recent task says so, on the same clock. */
  replacedAt?: number | undefined
}

export const maxAffected = 200
/** HA states of a guest that was stopped on request. */
const stoppedHaStates = new Set(['stopped', 'request_stop', 'stopping', 'disabled'])

export const isStoppedByHa = ({ haState = '' }: ObservedGuest): boolean => stoppedHaStates.has(haState)

/** Why a guest does not work although it has a process. */
export function findTrouble({ running, condition = 'stopped', listedStatus = '' }: ObservedGuest): Trouble | undefined {
  if (running !== false || condition === 'stopped') return undefined
  if (condition === 'silent') return { kind: 'silent' }
  return condition === 'start-failed' ? { kind: 'hung' } : { kind: 'state', status: quote(listedStatus) }
}

/**
 * Adds the guests that ran before a failure to its incident, or updates them.
 * @param update gives the state of each after the failure
 */
export function addGuests(
  incident: Incident,
  guests: readonly ObservedGuest[],
  update: (guest: AffectedGuest, observed: ObservedGuest) => AffectedGuest,
): Incident {
  const affected = new Map(incident.affected.map((recorded) => [recorded.guest, recorded]))
  for (const observed of guests) {
    const { guest, name, node, haState, failover } = observed
    const recorded = affected.get(guest)
    const hasRun = observed.running || observed.ranBefore || recorded?.state === 'running'
    if (!hasRun || isStoppedByHa(observed) || observed.isTestCopy) continue

    const added: AffectedGuest = { guest, name, state: 'running', from: node, createdAtMs: observed.replacedAt }
    const before = recorded && !recorded.isDeleted ? recorded : added
    affected.set(guest, update({ ...before, node, haState, failover }, observed))
  }
  return { ...incident, affected: [...affected.values()] }
}

/** The guest is no longer seen running. A downtime that has begun earlier goes on. */
export function markDown(guest: AffectedGuest, since: string): AffectedGuest {
  const unconfirmed = { ...guest, signal: undefined, stopped: undefined, isSeenStopped: undefined, trouble: undefined }
  if (guest.state !== 'down') return { ...unconfirmed, state: 'down', downSince: since, cutOff: undefined }
  if (guest.cutOff !== 'runs') return unconfirmed

  const resetAtMs = Date.parse(guest.cutOffSince ?? since) + resetWithinMs
  const isNoticedLate = isManagedState(guest.haState) && resetAtMs < Date.parse(since)
  return { ...unconfirmed, cutOff: 'ended', downSince: isNoticedLate ? new Date(resetAtMs).toISOString() : since }
}

/** A node that runs an HA guest resets itself within this time after it was cut off. */
const resetWithinMs = 70_000

/** A guest that was started before it went down was only unreachable, and has had no downtime. */
export function markRunning(before: AffectedGuest, startedAtMs: number, { openedAt }: Incident): AffectedGuest {
  // HA has recovered it from a node that was cut off, and no reading has seen the end of its old process.
  const hasEndedUnseen = before.state === 'down' && before.cutOff === 'runs' && isManagedState(before.haState)
  const isNewProcess = startedAtMs > Date.parse(before.downSince ?? openedAt)
  const guest = hasEndedUnseen && isNewProcess ? markDown(before, new Date(startedAtMs).toISOString()) : before

  const running: AffectedGuest = {
    ...guest,
    state: 'running',
    stopped: undefined,
    isSeenStopped: undefined,
    trouble: undefined,
  }
  const seconds = Math.round((startedAtMs - Date.parse(guest.downSince ?? openedAt)) / 1000)
  if (guest.state !== 'down' || seconds <= 0) return running
  return { ...running, downSeconds: (guest.downSeconds ?? 0) + seconds }
}

/** The state of the guest after an event. Events that are not listed do not change it. */
const stateAfterEvent: Partial<Record<EventKind, { state: AffectedGuest['state']; haState?: string }>> = {
  'guest.recovered': { state: 'down', haState: 'started' },
  'guest.error': { state: 'down', haState: 'error' },
  'guest.no-target': { state: 'down', haState: 'recovery' },
  'guest.frozen': { state: 'down', haState: 'freeze' },
  'guest.not-started': { state: 'down' },
  'guest.left-off': { state: 'down' },
  'guest.error-cleared': { state: 'off' },
  'guest.running': { state: 'running', haState: 'started' },
  'guest.moved': { state: 'running', haState: 'started' },
  'guest.restarted': { state: 'running' },
  'task.done': { state: 'running' },
  // A live migration that fails leaves the guest running where it was.
  'guest.move-failed': { state: 'running' },
}

/** Updates the guest that the event is about, or adds it to the incident. */
export function updateGuest(incident: Incident, event: ClusterEvent, guests: readonly ObservedGuest[] = []): Incident {
  const sid = event.guest
  if (sid === undefined || !tellsWhetherGuestRuns(event)) return incident

  const before = incident.affected.find(({ guest }) => guest === sid)
  const takesNewGuests = !incident.isNotice && incident.affected.length < maxAffected
  if (!before && !takesNewGuests) return incident
  if (before?.isDeleted) return incident

  const observed = guests.find(({ guest }) => guest === sid)
  if (before && isFailureOver(before, event, observed)) return incident

  const recorded = before ?? {
    guest: sid,
    state: toState(observed),
    downSince: event.at,
    createdAtMs: observed?.replacedAt,
  }
  const after = applyEvent(recorded, event, observed, incident)

  // A resolved incident no longer reads its guests, so a guest marked as down now would stay down forever.
  const isNewlyNotRunning = after.state !== 'running' && before?.state !== 'down'
  if (incident.state === 'resolved' && isNewlyNotRunning) return incident

  const others = incident.affected.filter((guest) => guest !== before)
  return { ...incident, affected: [...others, after] }
}

/** A failed backup, replication or shutdown does not tell whether the guest runs. Guests that died or froze are problems of their own. */
function tellsWhetherGuestRuns({ kind, values }: ClusterEvent): boolean {
  const isBackupOrReplication = /^(backup|replication)\./.test(kind)
  const isAboutStopTask = /(shutdown|stop)$/.test(String(values?.type))
  return !isBackupOrReplication && !isAboutStopTask && !isFaultEvent({ kind })
}

/** After a worker's restart, a reading can show that a guest runs again before the events of its failure are applied. */
function isFailureOver(recorded: AffectedGuest, event: ClusterEvent, observed: ObservedGuest | undefined): boolean {
  const { state = 'running' } = stateAfterEvent[event.kind] ?? {}
  if (state === 'running' || recorded.state !== 'running') return false

  if (observed && isSettled(observed) && observed.node === recorded.node) return true
  return event.kind === 'guest.recovered' && event.to === recorded.node && observed?.running !== false
}

function applyEvent(
  recorded: AffectedGuest,
  event: ClusterEvent,
  observed: ObservedGuest | undefined,
  incident: Incident,
): AffectedGuest {
  const { kind, values } = event
  const haState = stateAfterEvent[kind]?.haState ?? recorded.haState ?? observed?.haState
  const reportedName = typeof values?.name === 'string' ? values.name : observed?.name
  const nodeAfterMove = kind === 'guest.move-failed' ? event.from : event.to

  return {
    ...applyState(recorded, event, observed, incident),
    haState: kind === 'guest.unmanaged' ? undefined : haState,
    name: recorded.name ?? reportedName,
    from: recorded.from ?? event.from ?? event.node,
    node: nodeAfterMove ?? event.node ?? recorded.node,
  }
}

/** A downtime by the guest's uptime and one by its start task differ by up to this much, as uptimes are listed late. */
const sameDowntimeSeconds = 15

/** Takes the downtime that the guest's line in the thread gives, if that measures the same outage more exactly. */
export function adoptReportedDowntime(guest: AffectedGuest, { timeline }: Incident): AffectedGuest {
  const report = timeline.findLast(({ event }) => event?.guest === guest.guest && event.downSeconds !== undefined)
  const downSeconds = report?.event?.downSeconds
  if (downSeconds === undefined) return guest

  const isSameDowntime = Math.abs((guest.downSeconds ?? downSeconds) - downSeconds) <= sameDowntimeSeconds
  return isSameDowntime ? { ...guest, downSeconds } : guest
}

/**
 * Writes the incident's own downtime of a guest into the newest line of the timeline, where the watcher's differs. The
 * watcher knows only the last of several downtimes, and not that a guest was down before its node failed.
 */
export function alignReportedDowntime(incident: Incident): Incident {
  const entry = incident.timeline.at(-1)
  if (entry?.event?.downSeconds === undefined) return incident

  const { event } = entry
  const guest = incident.affected.find((affected) => affected.guest === event.guest)
  if (guest?.state !== 'running' || guest.downSeconds === undefined) return incident

  const aligned = { ...entry, event: { ...event, downSeconds: guest.downSeconds } }
  return { ...incident, timeline: incident.timeline.with(-1, aligned) }
}

function applyState(
  guest: AffectedGuest,
  event: ClusterEvent,
  observed: ObservedGuest | undefined,
  incident: Incident,
): AffectedGuest {
  switch (stateAfterEvent[event.kind]?.state) {
    case 'off':
      return { ...markDown(guest, event.at), state: 'off' }
    case 'down': {
      // HA also freezes guests that keep running, while its service on their node restarts.
      const runsWhileFrozen = event.kind === 'guest.frozen' && observed?.running === true
      return runsWhileFrozen ? guest : markDown(guest, event.at)
    }
    case 'running': {
      // HA also moves guests that are stopped, and a guest can fail again before its start is reported.
      const isNotSeenRunning = observed !== undefined && observed.running !== true
      const isOutdated = guest.state === 'down' && event.at < (guest.downSince ?? '')
      return isNotSeenRunning || isOutdated ? guest : applyStart(guest, event, incident)
    }
    default:
      return guest
  }
}

function applyStart(
  guest: AffectedGuest,
  { at, downSeconds, planned }: ClusterEvent,
  incident: Incident,
): AffectedGuest {
  const running = markRunning(guest, Date.parse(at), incident)
  if (downSeconds === undefined) return running

  // Only the watcher knows when a planned shutdown stopped the guest.
  return planned ? { ...running, downSeconds } : adoptReportedDowntime(running, incident)
}

function toState(observed: ObservedGuest | undefined): AffectedGuest['state'] {
  if (observed?.condition === 'in-backup') return 'off'
  if (observed?.running === undefined || observed.condition === 'start-failed') return 'down'
  if (observed.condition === 'silent') return 'down'
  return observed.running ? 'running' : 'off'
}

/** The guests that ran before the incident and do not run again yet. */
export const guestsStillDown = ({ affected }: Incident): AffectedGuest[] =>
  affected.filter(({ state }) => state === 'down')

/** Whether a drill has left this guest off, and it has not run since. */
export const isLeftOffByDrill = (incident: Incident, sid: string): boolean =>
  incident.timeline.some(({ event }) => event?.kind === 'guest.left-off') &&
  guestsStillDown(incident).some(({ guest, haState }) => guest === sid && haState === undefined)

const settledStates = ['started', 'ignored', undefined]

/** It runs, and HA is not about to do anything with it. */
export const isSettled = ({ running, haState }: ObservedGuest): boolean =>
  running === true && settledStates.includes(haState)
