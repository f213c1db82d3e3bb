/**
 * The weekly on-call rotation and the quiet hours, computed from the time alone.
 *
 * Nothing is stored at a handoff. Weeks are numbered from a fixed Monday, and the week's number modulo the number of
 * people selects who is on call. Handoffs are in local time: "Monday 09:00" stays at 09:00 when daylight saving time
 * begins.
 */
import type { OncallPlan, WeeklyRotation } from '../../../cluster/access/oncall-plan.ts'
import { fromWallClock, minuteOfDay, toWallClock } from '../../../core/values/wall-clock.ts'
import type { Swap } from './oncall.ts'

const minuteMs = 60_000
const dayMs = 24 * 60 * minuteMs
const weekMs = 7 * dayMs
/** Weeks are counted from this Monday: 1969-12-29. */
const firstMondayMs = -3 * dayMs

/** Handoff at the beginning of a week, in local time as milliseconds. */
const getLocalHandoffMs = (week: number, { handoff }: WeeklyRotation) =>
  firstMondayMs + week * weekMs + (handoff.weekday - 1) * dayMs + handoff.minute * minuteMs

/** Who is on call by the rotation alone, and from when until when. Handoffs keep their local time across daylight saving time. */
export function turnAt(at: number, turns: WeeklyRotation, tz: string): { person: string; from: number; until: number } {
  let week = Math.floor((toWallClock(at, tz) - getLocalHandoffMs(0, turns)) / weekMs)
  const getTurnStart = (weekNumber: number) => fromWallClock(getLocalHandoffMs(weekNumber, turns), tz)
  while (getTurnStart(week) > at) week -= 1
  while (getTurnStart(week + 1) <= at) week += 1

  const { everyone } = turns
  const index = ((week % everyone.length) + everyone.length) % everyone.length
  return { person: everyone[index]!, from: getTurnStart(week), until: getTurnStart(week + 1) }
}

/** The same order of turns, shifted so that its first person is on call at `at`. */
export function startingWith(turns: WeeklyRotation, at: number, tz: string): WeeklyRotation {
  const { everyone } = turns
  const shift = everyone.length - everyone.indexOf(turnAt(at, turns, tz).person)
  return { ...turns, everyone: [...everyone.slice(shift), ...everyone.slice(0, shift)] }
}

/** The name as the configuration writes it, if somebody in the rotation is called so. */
export const findPerson = (name: string, { rotation }: Pick<OncallPlan, 'rotation'>): string | undefined =>
  rotation?.everyone.find((person) => person.toLowerCase() === name.toLowerCase())

/** Whom to notify first, second, third…: who took over by a swap, who is on call, then the others in the order of the rotation. */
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

/** The end of the quiet hours if `at` is within them, else undefined. */
export function quietUntil(at: number, { quiet, tz }: Pick<OncallPlan, 'quiet' | 'tz'>): number | undefined {
  if (!quiet) return undefined

  const { fromMinute, toMinute } = quiet
  const minute = minuteOfDay(at, tz)
  const isWithinOneDay = fromMinute < toMinute
  const isQuiet = isWithinOneDay ? minute >= fromMinute && minute < toMinute : minute >= fromMinute || minute < toMinute
  if (!isQuiet) return undefined

  const local = toWallClock(at, tz)
  const end = Math.floor(local / dayMs) * dayMs + toMinute * minuteMs
  return fromWallClock(end > local ? end : end + dayMs, tz)
}
