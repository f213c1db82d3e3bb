/**
 * Computes who is on call in the weekly rotation, and whether quiet hours apply, from the time alone.
 *
 * Nothing is stored when the shift changes hands. We number the weeks from a fixed Monday, and the week number modulo
 * the number of people selects who is on call. Handoffs are in local time, so "Monday 09:00" stays at 09:00 when
 * daylight saving time begins.
 */
import type { OncallPlan, WeeklyRotation } from '../../../cluster/access/oncall-plan.ts'
import { fromWallClock, minuteOfDay, toWallClock } from '../../../core/values/wall-clock.ts'
import type { Swap } from './oncall.ts'

const minuteMs = 60_000
const dayMs = 24 * 60 * minuteMs
const weekMs = 7 * dayMs
/** The start of week 0: Monday 1969-12-29, three days before the Unix epoch. */
const firstMondayMs = -3 * dayMs

/** Returns the local time of a week's handoff, in the millisecond format that `toWallClock` returns. */
const getLocalHandoffMs = (week: number, { handoff }: WeeklyRotation) =>
  firstMondayMs + week * weekMs + (handoff.weekday - 1) * dayMs + handoff.minute * minuteMs

/** Returns who is on call at `at` according to the rotation, ignoring swaps, and when their shift starts and ends. */
export function turnAt(at: number, turns: WeeklyRotation, tz: string): { person: string; from: number; until: number } {
  let week = Math.floor((toWallClock(at, tz) - getLocalHandoffMs(0, turns)) / weekMs)
  const getTurnStart = (weekNumber: number) => fromWallClock(getLocalHandoffMs(weekNumber, turns), tz)
  // That estimate is in local time, so correct it in case the clocks change around the handoff.
  while (getTurnStart(week) > at) week -= 1
  while (getTurnStart(week + 1) <= at) week += 1

  const { everyone } = turns
  // The double modulo keeps the index from being negative.
  const index = ((week % everyone.length) + everyone.length) % everyone.length
  return { person: everyone[index]!, from: getTurnStart(week), until: getTurnStart(week + 1) }
}

/**
 * Rotates the list of people so that its first person is on call at `at`. For example, if the current week selects
 * index 1, `[ana, luis, marta]` becomes `[marta, ana, luis]`.
 */
export function startingWith(turns: WeeklyRotation, at: number, tz: string): WeeklyRotation {
  const { everyone } = turns
  const shift = everyone.length - everyone.indexOf(turnAt(at, turns, tz).person)
  return { ...turns, everyone: [...everyone.slice(shift), ...everyone.slice(0, shift)] }
}

/** Looks up a name in the rotation, ignoring case, and returns it as it is spelled there. */
export const findPerson = (name: string, { rotation }: Pick<OncallPlan, 'rotation'>): string | undefined =>
  rotation?.everyone.find((person) => person.toLowerCase() === name.toLowerCase())

/**
 * Returns the people in the order in which to notify them: whoever has taken over through a swap, then the person whose
 * week it is, then the others in rotation order.
 */
export function listEscalationOrder(
  at: number,
  plan: Pick<OncallPlan, 'rotation' | 'tz'>,
  swaps: readonly Swap[],
): string[] {
  const swap = swaps.findLast(({ from, until }) => from <= at && at < until)
  const { rotation, tz } = plan
  if (!rotation) return swap ? [swap.person] : []

  const { everyone } = rotation
  const index = everyone.indexOf(turnAt(at, rotation, tz).person)
  const order = [...everyone.slice(index), ...everyone.slice(0, index)]
  return [...new Set(swap ? [swap.person, ...order] : order)]
}

/**
 * Returns when the person who is on call at `at` stops being on call, be it at the weekly handoff or at the beginning
 * or end of a swap. Returns `undefined` if nobody is on call.
 */
export function findTurnEnd(
  at: number,
  plan: Pick<OncallPlan, 'rotation' | 'tz'>,
  swaps: readonly Swap[],
): number | undefined {
  const { rotation, tz } = plan
  const [person] = listEscalationOrder(at, plan, swaps)
  if (person === undefined) return undefined

  // The person can only change at these times. A swap can last beyond this week, and then into the person's own turn.
  const swapTimes = swaps.flatMap(({ from, until }) => [from, until]).filter((time) => time > at)
  const handoffs = rotation ? [at, ...swapTimes].map((time) => turnAt(time, rotation, tz).until) : []
  const times = [...swapTimes, ...handoffs].sort((a, b) => a - b)
  // In a rotation of one person, nobody else ever takes over.
  return times.find((time) => listEscalationOrder(time, plan, swaps)[0] !== person) ?? times.at(-1)
}

/**
 * Sorts a cluster's `responders` by an escalation order. If they aren't in it, because nobody in the rotation can
 * respond, they keep their own order.
 */
export function sortResponders(responders: readonly string[], order: readonly string[]): readonly string[] {
  const inRotation = order.filter((person) => responders.includes(person))
  return inRotation.length > 0 ? inRotation : responders
}

/** Returns when the quiet hours end, or `undefined` if `at` is outside them. */
export function quietUntil(at: number, { quiet, tz }: Pick<OncallPlan, 'quiet' | 'tz'>): number | undefined {
  if (!quiet) return undefined

  const { fromMinute, toMinute } = quiet
  const minute = minuteOfDay(at, tz)
  // Quiet hours can span midnight, such as 22:00 to 07:00.
  const isWithinOneDay = fromMinute < toMinute
  const isQuiet = isWithinOneDay ? minute >= fromMinute && minute < toMinute : minute >= fromMinute || minute < toMinute
  if (!isQuiet) return undefined

  const local = toWallClock(at, tz)
  const end = Math.floor(local / dayMs) * dayMs + toMinute * minuteMs
  return fromWallClock(end > local ? end : end + dayMs, tz)
}
