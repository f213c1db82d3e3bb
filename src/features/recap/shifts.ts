/**
 * Decides whether the person on call has changed since a worker last checked. Times are milliseconds on the clock of
 * `Oncall.now`.
 *
 * The schedule is a weekly rotation plus swaps, in which somebody takes over for a time. Comparing it with the stored
 * shift gives a handover: "from Ana to Luis at 09:00". If no worker ran for a while, only the latest handover is
 * returned, and none if it is more than two hours old.
 */
import type { OncallPlan } from '../../cluster/access/oncall-plan.ts'
import type { Swap } from '../incidents/oncall/oncall.ts'
import { listEscalationOrder, turnAt } from '../incidents/oncall/rotation.ts'

/** The shift that a worker saw last. It is stored, because a rotation that was replaced no longer says who was on call. */
export interface Shift {
  person: string
  sinceMs: number
  seenAtMs: number
  /** The shift before it, for as long as the person has not been told. */
  untoldAfter?: Predecessor | undefined
}

export type Predecessor = Pick<Shift, 'person' | 'sinceMs'>

export interface Handover {
  from: string
  to: string
  atMs: number
  /** When the shift that has ended began. */
  shiftSinceMs: number
}

export interface ShiftSchedule {
  plan: Pick<OncallPlan, 'rotation' | 'tz'>
  swaps: readonly Swap[]
}

/** A handover that no worker saw within this time is no news any more. */
const maxDelayMs = 2 * 3600_000
/** Swaps are kept for a week after their end, so the schedule is not known further back. */
const knownPastMs = 7 * 86_400_000

const findPersonOnCall = (atMs: number, { plan, swaps }: ShiftSchedule): string | undefined =>
  listEscalationOrder(atMs, plan, swaps)[0]

/** The moments after `afterMs` and up to `nowMs` at which the schedule has another person than before, oldest first. */
function listChanges(afterMs: number, nowMs: number, schedule: ShiftSchedule): number[] {
  const { plan, swaps } = schedule
  const moments = swaps.flatMap(({ from, until }) => [from, until])
  if (plan.rotation) moments.push(turnAt(nowMs, plan.rotation, plan.tz).from)

  const changesPerson = (atMs: number): boolean =>
    findPersonOnCall(atMs - 1, schedule) !== findPersonOnCall(atMs, schedule)
  const changes = [...new Set(moments)].filter((atMs) => atMs > afterMs && atMs <= nowMs && changesPerson(atMs))
  return changes.sort((a, b) => a - b)
}

/** The beginning of the shift that the schedule has at this time. */
const findShiftStart = (atMs: number, schedule: ShiftSchedule): number =>
  listChanges(atMs - knownPastMs, atMs, schedule).at(-1) ?? atMs - knownPastMs

/** The shift of this moment, and the handover to post, if there is one. Without a rotation there is no shift. */
export function followShift(
  storedShift: Shift | undefined,
  nowMs: number,
  schedule: ShiftSchedule,
): { shift?: Shift; handover?: Handover } {
  const person = schedule.plan.rotation && findPersonOnCall(nowMs, schedule)
  if (person === undefined) return {}
  if (!storedShift) return { shift: { person, sinceMs: findShiftStart(nowMs, schedule), seenAtMs: nowMs } }

  // The clock of this worker is a little behind that of another one, which may have seen a handoff already.
  const isClockBehind = nowMs < storedShift.seenAtMs && storedShift.seenAtMs - nowMs < maxDelayMs
  if (isClockBehind) return { shift: storedShift }

  const scheduledMs = listChanges(storedShift.seenAtMs, nowMs, schedule).at(-1)
  const atMs = scheduledMs ?? nowMs
  const endedShift = findEndedShift(storedShift, scheduledMs, schedule)
  if (endedShift.person === person) return { shift: { ...storedShift, ...endedShift, seenAtMs: nowMs } }

  // If the schedule does not explain the change, the rotation was replaced at some time since the last check.
  const shift: Shift = { person, sinceMs: atMs, seenAtMs: nowMs }
  const delayMs = Math.abs(nowMs - (scheduledMs ?? storedShift.seenAtMs))
  if (delayMs > maxDelayMs) return { shift }

  const handover = { from: endedShift.person, to: person, atMs, shiftSinceMs: endedShift.sinceMs }
  return { shift: { ...shift, untoldAfter: { person: endedShift.person, sinceMs: endedShift.sinceMs } }, handover }
}

/** The ended shift is the stored one, unless whole shifts have passed while no worker ran. */
function findEndedShift(storedShift: Shift, scheduledMs: number | undefined, schedule: ShiftSchedule): Predecessor {
  if (scheduledMs === undefined) return storedShift

  const sinceMs = listChanges(storedShift.seenAtMs, scheduledMs - 1, schedule).at(-1)
  return sinceMs === undefined
    ? storedShift
    : { person: findPersonOnCall(sinceMs, schedule) ?? storedShift.person, sinceMs }
}
