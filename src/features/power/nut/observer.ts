/**
 * Protects the timers of a power outage, such as the shutdown countdown, from clock changes and gaps in polling.
 *
 * Workers share the outage's state through Redis, so its timestamps use the system clock, which NTP or an admin can
 * change. Each process therefore also measures the time since its own last poll on the monotonic clock. The latest
 * stored poll can't be older than that. So if the system clock says that an hour has passed but we measured 2 seconds,
 * the clock was changed, and we shift the stored timestamps to match.
 */
import { uptime } from 'node:os'
import { type Outage, type PollerMemory, silenceGraceMs, type UpsPoll } from '../ups/outage.ts'
import { hasWarning } from './status.ts'

/**
 * Smaller differences don't count as a clock change. A poll is stamped when it begins and the UPS can take 3 seconds to
 * respond, so two workers' polls can overlap.
 */
const overlapMs = 4000

/** The longest gap in polling that a worker restart explains. After a longer one, the outage may have ended unseen. */
const maxShortAbsenceMs = 5 * 60_000

/** Remembers when this process last polled the UPS, and whether it has ever seen a status without the `FSD` flag. */
export class UpsObserver {
  readonly #monotonicNow: () => number
  #polledAtMs: number | undefined
  #hasSeenNoFlag = false

  constructor(monotonicNow = () => performance.now()) {
    this.#monotonicNow = monotonicNow
  }

  /** Returns what this process knows for a new poll. Call it at the same moment as the poll reads the system clock. */
  recall(): PollerMemory {
    const monotonicMs = this.#monotonicNow()
    const sinceOwnPollMs = this.#polledAtMs === undefined ? undefined : Math.round(monotonicMs - this.#polledAtMs)
    return { monotonicMs, sinceOwnPollMs, machineUptimeMs: uptime() * 1000, hasSeenNoFlag: this.#hasSeenNoFlag }
  }

  /** Records a poll. Call it once this poll, or that of a faster worker, has been stored. */
  note({ reading, witnessed }: UpsPoll): void {
    this.#polledAtMs = witnessed.monotonicMs
    if (reading.state === 'read' && !hasWarning(reading, 'forced-flag')) this.#hasSeenNoFlag = true
  }
}

export type PollMoment = Pick<UpsPoll, 'nowMs' | 'witnessed'>

const measureSincePoll = (outage: Outage, nowMs: number): number => nowMs - outage.polledAtMs

/**
 * Returns a copy of the outage with its timestamps shifted by any clock change, so that no wait gets longer or shorter.
 */
export function followClock(stored: Outage, { nowMs, witnessed }: PollMoment): Outage {
  const outage = structuredClone(stored)
  if (witnessed.sinceOwnPollMs === undefined) return outage

  const wallClockElapsedMs = measureSincePoll(outage, nowMs)
  // A negative elapsed time means that the clock went back. Any more than we measured means that it went forward.
  const clockJumpMs =
    wallClockElapsedMs < 0 ? wallClockElapsedMs : Math.max(0, wallClockElapsedMs - witnessed.sinceOwnPollMs)
  if (Math.abs(clockJumpMs) < overlapMs) return outage

  for (const time of ['readAtMs', 'polledAtMs', 'stableSinceMs', 'criticalSinceMs', 'silentSinceMs'] as const) {
    if (outage[time] !== undefined) outage[time] += clockJumpMs
  }
  if (outage.countdown?.state === 'running') outage.countdown.endsAtMs += clockJumpMs
  if (outage.order) outage.order.atMs += clockJumpMs
  if (outage.order?.end) outage.order.end.atMs += clockJumpMs
  return outage
}

/** Classifies how long no worker has polled the UPS. After a `long` gap, earlier readings must not cause a shutdown. */
export function judgePollGap(outage: Outage, { nowMs, witnessed }: PollMoment): 'none' | 'short' | 'long' {
  const absenceMs = Math.abs(measureSincePoll(outage, nowMs))
  if (absenceMs < silenceGraceMs) return 'none'

  // If this machine rebooted during the gap, it has had its power back. Check the uptime, because a machine without a
  // hardware clock resumes from the time at which it halted, which makes the gap look short.
  const hasBooted = witnessed.machineUptimeMs < absenceMs + silenceGraceMs
  return hasBooted || absenceMs > maxShortAbsenceMs ? 'long' : 'short'
}
