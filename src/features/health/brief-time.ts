/**
 * Parses when the brief, a channel's scheduled health report, is posted. It accepts Proxmox's calendar events and plain
 * phrases, and gives a cron pattern for BullMQ: `mon..fri 08:00` becomes `0 8 * * mon-fri`.
 */
import { parseSchedule } from '../../core/values/cron.ts'
import { normalizeCalendarEvent } from '../../core/values/times.ts'
import { findNextCronTime } from '../../engine/store/queues.ts'
import type { Brief } from './health-store.ts'

/** The cron pattern of `08:00`, `mon..fri 8am` or `every monday 08:00`. Undefined for anything else, or more than once a day. */
export function parseBriefTime(text: string): string | undefined {
  const [, days = '*', hour, minute] = /^(?:([a-z.,]+) )?(\d\d?):(\d\d)$/.exec(normalizeCalendarEvent(text)) ?? []
  const calendarPattern = hour && `${Number(minute)} ${Number(hour)} * * ${days.replaceAll('..', '-')}`
  const isValid = (cronPattern = ''): boolean =>
    /^\d+ \d+ /.test(cronPattern) && nextBriefMs({ cronPattern, tz: 'UTC' }) !== undefined
  return [calendarPattern, parseSchedule(text)].find(isValid)
}

/** BullMQ goes by the real clock, also in the lab. */
export const nextBriefMs = ({ cronPattern, tz }: Pick<Brief, 'cronPattern' | 'tz'>): number | undefined =>
  findNextCronTime({ pattern: cronPattern, tz }, Date.now())
