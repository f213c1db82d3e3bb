/**
 * Local times of a time zone. A local time is a number of milliseconds as if it were UTC, so that days and weeks can be
 * added without regard to daylight saving time.
 */
const dayMs = 86_400_000

const formats = new Map<string, Intl.DateTimeFormat>()

export function toWallClock(at: number, tz: string): number {
  // Swedish writes `2026-01-31 09:05:00`. Making a format takes long, so each is kept.
  const format =
    formats.get(tz) ?? new Intl.DateTimeFormat('sv-SE', { timeZone: tz, dateStyle: 'short', timeStyle: 'medium' })
  formats.set(tz, format)
  return Date.parse(`${format.format(at).replace(' ', 'T')}Z`)
}

/** The moments at which clocks show a local time: none if daylight saving time skips it, and two if it repeats it. */
export function listMoments(wall: number, tz: string): number[] {
  const candidates = new Set([wall - offsetAt(wall - dayMs, tz), wall - offsetAt(wall + dayMs, tz)])
  return [...candidates].filter((at) => toWallClock(at, tz) === wall).sort((a, b) => a - b)
}

/**
 * The moment of a local time: the first one if it occurs twice. A local time that daylight saving time skips counts as if the
 * clock had not been put forward.
 */
export const fromWallClock = (wall: number, tz: string): number =>
  listMoments(wall, tz)[0] ?? wall - offsetAt(wall - dayMs, tz)

const offsetAt = (at: number, tz: string): number => toWallClock(at, tz) - at

/** Minutes since local midnight. */
export const minuteOfDay = (at: number, tz: string): number => {
  const wall = toWallClock(at, tz)
  return Math.floor((wall - Math.floor(wall / dayMs) * dayMs) / 60_000)
}
