/**
 * Detects whether a cluster's on-call user has changed since a worker last checked. All times are in milliseconds on
 * the clock of `Oncall.now`.
 *
 * The schedule is a weekly rotation plus swaps, in which someone takes over for a while. Comparing it with the stored
 * shift yields a handover, such as "from Ana to Luis at 09:00". If no worker ran for a while, we only return the latest
 * handover, and only if it is at most two hours old.
 */
import type { OncallPlan } from '../../cluster/access/oncall-plan.ts'
import type { Swap } from '../incidents/oncall/oncall.ts'
import { listEscalationOrder, sortResponders, turnAt } from '../incidents/oncall/rotation.ts'

/** The shift that a worker last saw. We store it because a replaced rotation can't tell us who was on call before. */
export interface Shift {
  person: string
  sinceMs: number
  /** When a worker last confirmed this shift. */
  seenAtMs: number
  /** The previous shift. Only set until `person` has been notified that they are on call. */
  untoldAfter?: Predecessor | undefined
}

export type Predecessor = Pick<Shift, 'person' | 'sinceMs'>

export interface Handover {
  from: string
  to: string
  atMs: number
  /** When the outgoing shift began. */
  shiftSinceMs: number
}

export interface ShiftSchedule {
  plan: Pick<OncallPlan, 'rotation' | 'tz'>
  swaps: readonly Swap[]
  /** The people who may be alerted about the cluster. The others have no shifts in it. */
  responders: readonly string[]
}

/** A handover that no worker noticed within this time is too old to announce. */
const maxDelayMs = 2 * 3600_000
/** How far back the schedule is known. Swaps are deleted a week after they end. */
const knownPastMs = 7 * 86_400_000

const findPersonOnCall = (atMs: number, { plan, swaps, responders }: ShiftSchedule): string | undefined =>
  sortResponders(responders, listEscalationOrder(atMs, plan, swaps))[0]

/**
 * Returns the times after `afterMs` and up to `nowMs` at which the on-call user changes, oldest first. Besides swaps,
 * it only considers the start of the rotation's current turn.
 */
function listChanges(afterMs: number, nowMs: number, schedule: ShiftSchedule): number[] {
  const { plan, swaps } = schedule
  const moments = swaps.flatMap(({ from, until }) => [from, until])
  if (plan.rotation) moments.push(turnAt(nowMs, plan.rotation, plan.tz).from)

  const changesPerson = (atMs: number): boolean =>
    findPersonOnCall(atMs - 1, schedule) !== findPersonOnCall(atMs, schedule)
  const changes = [...new Set(moments)].filter((atMs) => atMs > afterMs && atMs <= nowMs && changesPerson(atMs))
  return changes.sort((a, b) => a - b)
}

/** Returns when the shift at `atMs` began, going back at most a week. */
const findShiftStart = (atMs: number, schedule: ShiftSchedule): number =>
  listChanges(atMs - knownPastMs, atMs, schedule).at(-1) ?? atMs - knownPastMs

/** Returns the current shift and, if one should be announced, the handover. Without a rotation it returns neither. */
export function followShift(
  storedShift: Shift | undefined,
  nowMs: number,
  schedule: ShiftSchedule,
): { shift?: Shift; handover?: Handover } {
  const person = schedule.plan.rotation && findPersonOnCall(nowMs, schedule)
  if (person === undefined) return {}
  if (!storedShift) return { shift: { person, sinceMs: findShiftStart(nowMs, schedule), seenAtMs: nowMs } }

  // If our clock is slightly behind another worker's, keep the stored shift. That worker may have seen a handover that
  // is still in our future.
  const isClockBehind = nowMs < storedShift.seenAtMs && storedShift.seenAtMs - nowMs < maxDelayMs
  if (isClockBehind) return { shift: storedShift }

  // Find the latest scheduled change since the last check, and who was on call right before it.
  const scheduledMs = listChanges(storedShift.seenAtMs, nowMs, schedule).at(-1)
  const atMs = scheduledMs ?? nowMs
  const endedShift = findEndedShift(storedShift, scheduledMs, schedule)
  if (endedShift.person === person) return { shift: { ...storedShift, ...endedShift, seenAtMs: nowMs } }

  // The user has changed. If no scheduled change explains that, the rotation was replaced at some point since the last
  // check, so the handover may be as old as that check.
  const shift: Shift = { person, sinceMs: atMs, seenAtMs: nowMs }
  const delayMs = Math.abs(nowMs - (scheduledMs ?? storedShift.seenAtMs))
  if (delayMs > maxDelayMs) return { shift }

  const handover = { from: endedShift.person, to: person, atMs, shiftSinceMs: endedShift.sinceMs }
  return { shift: { ...shift, untoldAfter: { person: endedShift.person, sinceMs: endedShift.sinceMs } }, handover }
}

/**
 * Returns the shift that ended at `scheduledMs`. That is the stored one, unless whole shifts passed with no worker up.
 */
function findEndedShift(storedShift: Shift, scheduledMs: number | undefined, schedule: ShiftSchedule): Predecessor {
  if (scheduledMs === undefined) return storedShift

  const sinceMs = listChanges(storedShift.seenAtMs, scheduledMs - 1, schedule).at(-1)
  return sinceMs === undefined
    ? storedShift
    : { person: findPersonOnCall(sinceMs, schedule) ?? storedShift.person, sinceMs }
}
