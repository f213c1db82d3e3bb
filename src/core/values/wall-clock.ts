/**
 * Converts between timestamps and wall-clock times in a time zone.
 *
 * A wall-clock time is the local date and time, stored as milliseconds as if it were UTC. This lets us add days and
 * weeks without having to account for daylight saving time.
 *
 * We use `Intl` directly. `Temporal` is missing where Node is built with the system's ICU, as Homebrew does, and Luxon
 * takes over three times as long.
 */
const dayMs = 86_400_000

const formattersByZone = new Map<string, Intl.DateTimeFormat>()

/** Converts a timestamp in milliseconds to the wall-clock time in `tz`, truncated to whole seconds. */
export function toWallClock(at: number, tz: string): number {
  // The Swedish locale gives an ISO-like format, `2026-01-31 09:05:00`. Formatters are slow to create, so cache them.
  const format =
    formattersByZone.get(tz) ??
    new Intl.DateTimeFormat('sv-SE', { timeZone: tz, dateStyle: 'short', timeStyle: 'medium' })
  formattersByZone.set(tz, format)
  return Date.parse(`${format.format(at).replace(' ', 'T')}Z`)
}

/**
 * Returns the timestamps at which clocks in `tz` show the given time. There are none if daylight saving time skips that
 * time, and two if it repeats it.
 */
export function listMoments(wall: number, tz: string): number[] {
  // Try the UTC offsets of the day before and the day after, which differ if the clocks change in between.
  const candidates = new Set([wall - utcOffsetAt(wall - dayMs, tz), wall - utcOffsetAt(wall + dayMs, tz)])
  return [...candidates].filter((at) => toWallClock(at, tz) === wall).sort((a, b) => a - b)
}

/**
 * Converts a wall-clock time to a timestamp. If the time occurs twice, returns the first occurrence. If daylight saving
 * time skips it, converts it as if the clocks hadn't been put forward.
 */
export const fromWallClock = (wall: number, tz: string): number =>
  listMoments(wall, tz)[0] ?? wall - utcOffsetAt(wall - dayMs, tz)

const utcOffsetAt = (at: number, tz: string): number => toWallClock(at, tz) - at

/** Returns the number of minutes since midnight in `tz`. */
export const minuteOfDay = (at: number, tz: string): number => {
  const wall = toWallClock(at, tz)
  return Math.floor((wall - Math.floor(wall / dayMs) * dayMs) / 60_000)
}
