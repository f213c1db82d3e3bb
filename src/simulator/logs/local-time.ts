/**
 * Formats and parses times in a simulated node's own time zone, which Proxmox uses for its logs. Numeric times are Unix
 * timestamps in seconds.
 */
import type { SimNode } from '../model/model.ts'

/** Returns how many seconds the time zone is ahead of UTC at the given time. */
export function utcOffset(timezone: string, seconds: number): number {
  return Date.parse(`${logTime({ timezone }, seconds).replace(' ', 'T')}Z`) / 1000 - Math.floor(seconds)
}

/**
 * Parses a local time such as `2026-11-22`, `2026-11-22 21:12` or `2026-11-22 21:12:10`. Returns `NaN` if `Date.parse`
 * rejects it.
 */
export function parseLocalTime(timezone: string, text: string): number {
  const [date, time = '00:00'] = text.split(' ')
  const asUtc = Date.parse(`${date}T${time}Z`) / 1000
  if (Number.isNaN(asUtc)) return asUtc
  // The offset depends on the time that we are computing, so estimate that time first and then use its offset.
  return asUtc - utcOffset(timezone, asUtc - utcOffset(timezone, asUtc))
}

/**
 * Returns a function that formats times like `Nov 22 21:12:10`. It caches the zone's offset for each hour, because
 * looking it up is slow.
 */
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

/** Formatters by time zone. Creating one is far slower than using it, and a migration logs dozens of lines. */
const logFormats = new Map<string, Intl.DateTimeFormat>()

/** Formats a time like `2026-11-22 21:12:10` in the node's time zone. The Swedish locale happens to use that layout. */
export function logTime({ timezone }: Pick<SimNode, 'timezone'>, seconds: number): string {
  const format =
    logFormats.get(timezone) ??
    new Intl.DateTimeFormat('sv-SE', { timeZone: timezone, dateStyle: 'short', timeStyle: 'medium' })
  logFormats.set(timezone, format)
  return format.format(seconds * 1000)
}
