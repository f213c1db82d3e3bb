/**
 * Parses the schedule of a "brief", which is a health report that is posted to a chat channel regularly. Accepts
 * Proxmox's calendar event syntax and plain phrases, and returns a cron pattern for BullMQ. For example,
 * `mon..fri 08:00` becomes `0 8 * * mon-fri`.
 */
import { parseSchedule } from '../../core/values/cron.ts'
import { normalizeCalendarEvent } from '../../core/values/times.ts'
import { findNextCronTime } from '../../engine/store/queues.ts'
import type { Brief } from './health-store.ts'

/**
 * Returns the cron pattern for a text such as `08:00`, `mon..fri 8am` or `every monday 08:00`. Returns `undefined` if
 * the text can't be parsed or would run more than once a day.
 */
export function parseBriefTime(text: string): string | undefined {
  // Try it as a calendar event first, with optional weekdays and a time, as in `mon..fri 08:00`.
  const [, days = '*', hour, minute] = /^(?:([a-z.,]+) )?(\d\d?):(\d\d)$/.exec(normalizeCalendarEvent(text)) ?? []
  const calendarPattern = hour && `${Number(minute)} ${Number(hour)} * * ${days.replaceAll('..', '-')}`
  // Require a single minute and hour, so that the brief is posted at most once a day.
  const isValid = (cronPattern = ''): boolean =>
    /^\d+ \d+ /.test(cronPattern) && nextBriefMs({ cronPattern, tz: 'UTC' }) !== undefined
  return [calendarPattern, parseSchedule(text)].find(isValid)
}

/** Returns when the brief is next due. Uses the real clock even with a simulated cluster, because BullMQ does. */
export const nextBriefMs = ({ cronPattern, tz }: Pick<Brief, 'cronPattern' | 'tz'>): number | undefined =>
  findNextCronTime({ pattern: cronPattern, tz }, Date.now())
