import { parseSchedule } from '../../core/values/cron.ts'
import { normalizeCalendarEvent } from '../../core/values/times.ts'
import { nextTime } from '../../engine/store/queues.ts'
import type { Brief } from './health-store.ts'

/** The cron pattern of `08:00`, `mon..fri 8am` or `every monday 08:00`. Undefined for anything else, or more than once a day. */
export function parseBriefTime(text: string): string | undefined {
  const [, days = '*', hour, minute] = /^(?:([a-z.,]+) )?(\d\d?):(\d\d)$/.exec(normalizeCalendarEvent(text)) ?? []
  const ofCalendarEvent = hour && `${Number(minute)} ${Number(hour)} * * ${days.replaceAll('..', '-')}`
  const isValid = (cronPattern = ''): boolean =>
    /^\d+ \d+ /.test(cronPattern) && nextBriefMs({ cronPattern, tz: 'UTC' }) !== undefined
  return [ofCalendarEvent, parseSchedule(text)].find(isValid)
}

/** BullMQ goes by the real clock, also in the lab. */
export const nextBriefMs = ({ cronPattern, tz }: Pick<Brief, 'cronPattern' | 'tz'>): number | undefined =>
  nextTime({ pattern: cronPattern, tz }, Date.now())
