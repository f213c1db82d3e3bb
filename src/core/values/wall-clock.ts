/**
 * Converts between timestamps and wall-clock times in a time zone.
 *
 * A wall-clock time is the local date and time, stored as milliseconds as if it were UTC. This lets us add days and
 * weeks without having to account for daylight saving time.
 */
const dayMs = 86_400_000

const ianaNames = new Map<string, string>()

/**
 * Returns the zone's IANA name. Zones are validated by `Intl`, which also knows abbreviations that `Temporal` rejects,
 * such as `PST`. A formatter is slow to create, so we cache the result.
 */
function toIanaName(tz: string): string {
  if (!ianaNames.has(tz)) ianaNames.set(tz, new Intl.DateTimeFormat('en', { timeZone: tz }).resolvedOptions().timeZone)
  return ianaNames.get(tz)!
}

/** Converts a timestamp in milliseconds to the wall-clock time in `tz`, truncated to whole seconds. */
export function toWallClock(at: number, tz: string): number {
  const instant = Temporal.Instant.fromEpochMilliseconds(Math.floor(at / 1000) * 1000)
  return instant.epochMilliseconds + instant.toZonedDateTimeISO(toIanaName(tz)).offsetNanoseconds / 1e6
}

function toMoment(wall: number, tz: string, disambiguation: 'compatible' | 'earlier' | 'later'): number {
  const local = Temporal.Instant.fromEpochMilliseconds(wall).toZonedDateTimeISO('UTC').toPlainDateTime()
  return local.toZonedDateTime(toIanaName(tz), { disambiguation }).epochMilliseconds
}

/**
 * Returns the timestamps at which clocks in `tz` show the given time. There are none if daylight saving time skips that
 * time, and two if it repeats it.
 */
export function listMoments(wall: number, tz: string): number[] {
  const candidates = new Set([toMoment(wall, tz, 'earlier'), toMoment(wall, tz, 'later')])
  return [...candidates].filter((at) => toWallClock(at, tz) === wall)
}

/**
 * Converts a wall-clock time to a timestamp. If the time occurs twice, returns the first occurrence. If daylight saving
 * time skips it, converts it as if the clocks hadn't been put forward.
 */
export const fromWallClock = (wall: number, tz: string): number => toMoment(wall, tz, 'compatible')

/** Returns the number of minutes since midnight in `tz`. */
export const minuteOfDay = (at: number, tz: string): number => {
  const wall = toWallClock(at, tz)
  return Math.floor((wall - Math.floor(wall / dayMs) * dayMs) / 60_000)
}
