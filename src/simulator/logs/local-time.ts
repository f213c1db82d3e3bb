/** Times as a node writes and reads them: in its own time zone. */
import type { SimNode } from '../model/model.ts'

/** Seconds that the time zone is ahead of UTC at that moment. */
export function utcOffset(timezone: string, seconds: number): number {
  return Date.parse(`${logTime({ timezone }, seconds).replace(' ', 'T')}Z`) / 1000 - Math.floor(seconds)
}

/** Reads `2026-11-22`, `2026-11-22 21:12` or `2026-11-22 21:12:10`. Returns NaN for a date that does not exist. */
export function parseLocalTime(timezone: string, text: string): number {
  const [date, time = '00:00'] = text.split(' ')
  const asUtc = Date.parse(`${date}T${time}Z`) / 1000
  if (Number.isNaN(asUtc)) return asUtc
  return asUtc - utcOffset(timezone, asUtc - utcOffset(timezone, asUtc))
}

/** Returns a function that writes `Nov 22 21:12:10`. It looks the zone up once for each hour, since that is slow. */
export function createStamper(timezone: string): (seconds: number) => string {
  const offsetByHour = new Map<number, number>()
  return (seconds) => {
    const hour = Math.floor(seconds / 3600)
    const offset = offsetByHour.get(hour) ?? utcOffset(timezone, seconds)
    offsetByHour.set(hour, offset)

    const [, day, month, , time] = new Date((seconds + offset) * 1000).toUTCString().split(' ')
    return `${month} ${day} ${time}`
  }
}

/** Making a format takes far longer than using it, and a migration writes dozens of lines. */
const logFormats = new Map<string, Intl.DateTimeFormat>()

/** `2026-11-22 21:12:10` in the time zone of the node. */
export function logTime({ timezone }: Pick<SimNode, 'timezone'>, seconds: number): string {
  const format =
    logFormats.get(timezone) ??
    new Intl.DateTimeFormat('sv-SE', { timeZone: timezone, dateStyle: 'short', timeStyle: 'medium' })
  logFormats.set(timezone, format)
  return format.format(seconds * 1000)
}
