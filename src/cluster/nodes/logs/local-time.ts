/**
 * Converts between Unix time and a node's local time, in which `journalctl` takes and prints all times, without an
 * offset.
 *
 * A local time is held as the seconds that it would be in UTC, as Proxmox does with `localtime`. The way back is
 * ambiguous when summer time ends: in Berlin, 02:30 occurs twice that night, so `listMoments` returns both.
 */
import type { NodeClock } from '../../../proxmox/port.ts'

const daySeconds = 86_400
/** Every zone changes its offset at a full quarter of an hour. */
const quarterSeconds = 900

export class LocalTime {
  readonly #clock: NodeClock
  readonly #format: Intl.DateTimeFormat | undefined
  readonly #offsetsByQuarter = new Map<number, number>()

  constructor(clock: NodeClock) {
    this.#clock = clock

    // The node's rules for its zone can be newer than ours. Then only its present offset is known.
    const format = createOffsetFormat(clock.timeZone)
    const agreesWithNode = format !== undefined && readOffsetSeconds(format, clock.nowSeconds) === clock.offsetSeconds
    this.#format = agreesWithNode ? format : undefined
  }

  toLocal(atSeconds: number): number {
    return atSeconds + this.#findOffsetSeconds(atSeconds)
  }

  /** The moments that have this local time, the earlier first. In the hour that repeats when summer time ends there are two. */
  listMoments(localSeconds: number): number[] {
    const offsets = new Set([-daySeconds, daySeconds].map((shift) => this.#findOffsetSeconds(localSeconds + shift)))
    const candidates = [...offsets].map((offsetSeconds) => localSeconds - offsetSeconds)

    const moments = candidates.filter((atSeconds) => this.toLocal(atSeconds) === localSeconds)
    return moments.length > 0 ? moments : candidates.slice(0, 1)
  }

  /**
   * A time window as `journalctl` takes it. Nothing says which of two equal local times it picks, so an edge in the repeated
   * hour is moved outwards, past that hour.
   */
  formatWindow(sinceSeconds: number, untilSeconds: number): { since: string; until: string } {
    const localSince = this.toLocal(sinceSeconds)
    const localUntil = this.toLocal(untilSeconds)
    return {
      since: formatLocal(localSince - this.#measureRepeatSeconds(localSince)),
      until: formatLocal(localUntil + this.#measureRepeatSeconds(localUntil)),
    }
  }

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

/** Undefined for a zone that this version of Node.js does not know. */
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
