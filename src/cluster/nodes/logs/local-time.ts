/**
 * Converts between Unix time and a node's local time, which `journalctl` uses for both input and output, without a UTC
 * offset.
 *
 * We represent a local time as the Unix timestamp that the same date and time would have in UTC, like Proxmox's
 * `localtime` field. Converting back is ambiguous when daylight saving time ends. In Berlin, 02:30 occurs twice that
 * night, so `listMoments` returns both.
 */
import type { NodeClock } from '../../../proxmox/port.ts'

const daySeconds = 86_400
/** The granularity of the offset cache. Time zones only change their offset on a quarter hour. */
const quarterSeconds = 900

export class LocalTime {
  readonly #clock: NodeClock
  readonly #format: Intl.DateTimeFormat | undefined
  readonly #offsetsByQuarter = new Map<number, number>()

  constructor(clock: NodeClock) {
    this.#clock = clock

    // The node may have newer time zone rules than we do. If they disagree, use its current offset for all times.
    const format = createOffsetFormat(clock.timeZone)
    const agreesWithNode = format !== undefined && readOffsetSeconds(format, clock.nowSeconds) === clock.offsetSeconds
    this.#format = agreesWithNode ? format : undefined
  }

  toLocal(atSeconds: number): number {
    return atSeconds + this.#findOffsetSeconds(atSeconds)
  }

  /** Returns the Unix times for a local time, earliest first. There are two in the hour that repeats when DST ends. */
  listMoments(localSeconds: number): number[] {
    // Try the UTC offsets of a day before and a day after, and keep the results that convert back to this local time.
    const offsets = new Set([-daySeconds, daySeconds].map((shift) => this.#findOffsetSeconds(localSeconds + shift)))
    const candidates = [...offsets].map((offsetSeconds) => localSeconds - offsetSeconds)

    const moments = candidates.filter((atSeconds) => this.toLocal(atSeconds) === localSeconds)
    return moments.length > 0 ? moments : candidates.slice(0, 1)
  }

  /**
   * Formats a time range for `journalctl`. We don't know which occurrence it picks for a local time in the repeated
   * hour, so a boundary in that hour is moved outwards to widen the range.
   */
  formatWindow(sinceSeconds: number, untilSeconds: number): { since: string; until: string } {
    const localSince = this.toLocal(sinceSeconds)
    const localUntil = this.toLocal(untilSeconds)
    return {
      since: formatLocal(localSince - this.#measureRepeatSeconds(localSince)),
      until: formatLocal(localUntil + this.#measureRepeatSeconds(localUntil)),
    }
  }

  /** Returns the time between the two occurrences of a local time, or 0 if it only occurs once. */
  #measureRepeatSeconds(localSeconds: number): number {
    const moments = this.listMoments(localSeconds)
    return Math.max(...moments) - Math.min(...moments)
  }

  #findOffsetSeconds(atSeconds: number): number {
    if (!this.#format) return this.#clock.offsetSeconds

    const quarter = Math.floor(atSeconds / quarterSeconds)
    const offsetSeconds = this.#offsetsByQuarter.get(quarter) ?? readOffsetSeconds(this.#format, atSeconds)
    this.#offsetsByQuarter.set(quarter, offsetSeconds)
    return offsetSeconds
  }
}

/** Creates a formatter that prints the zone's UTC offset, or returns `undefined` if Node.js doesn't know the zone. */
function createOffsetFormat(timeZone: string): Intl.DateTimeFormat | undefined {
  try {
    return new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' })
  } catch {
    return undefined
  }
}

function readOffsetSeconds(format: Intl.DateTimeFormat, atSeconds: number): number {
  const [, sign, hours = 0, minutes = 0] = /GMT([+-])(\d\d):(\d\d)/.exec(format.format(atSeconds * 1000)) ?? []
  const seconds = Number(hours) * 3600 + Number(minutes) * 60
  return sign === '-' ? -seconds : seconds
}

const formatLocal = (localSeconds: number): string =>
  new Date(localSeconds * 1000).toISOString().slice(0, 19).replace('T', ' ')
