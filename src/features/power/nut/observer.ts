/**
 * What one process has witnessed of a UPS, and how that corrects the stored times of an outage.
 *
 * Workers share an outage through Redis, so its times are those of the wall clock, which NTP or a person can set. Each
 * process also measures the time since its own last poll with the monotonic clock. The newest stored poll of any worker
 * cannot be older than that. If the wall clock says an hour where the process has measured 2 s, the clock was set, and
 * the stored times move with it.
 */
import { uptime } from 'node:os'
import { type Outage, type PollerMemory, silenceGraceMs, type UpsPoll } from '../ups/outage.ts'
import { hasWarning } from './status.ts'

/** A poll has the time at which it began, and the UPS may take 3 s to answer, so the polls of two workers can overlap. */
const overlapMs = 4000

/** A worker restarts after a crash within this time. After a longer absence, the outage may have ended unseen. */
const maxShortAbsenceMs = 5 * 60_000

export class UpsObserver {
  readonly #monotonicNow: () => number
  #polledAtMs: number | undefined
  #hasSeenNoFlag = false

  constructor(monotonicNow = () => performance.now()) {
    this.#monotonicNow = monotonicNow
  }

  /** Call it at the moment at which the poll reads the wall clock. */
  recall(): PollerMemory {
    const monotonicMs = this.#monotonicNow()
    const sinceOwnPollMs = this.#polledAtMs === undefined ? undefined : Math.round(monotonicMs - this.#polledAtMs)
    return { monotonicMs, sinceOwnPollMs, machineUptimeMs: uptime() * 1000, hasSeenNoFlag: this.#hasSeenNoFlag }
  }

  /** Call it once this poll, or that of a faster worker, is stored. */
  note({ reading, witnessed }: UpsPoll): void {
    this.#polledAtMs = witnessed.monotonicMs
    if (reading.state === 'read' && !hasWarning(reading, 'forced-flag')) this.#hasSeenNoFlag = true
  }
}

export type PollMoment = Pick<UpsPoll, 'nowMs' | 'witnessed'>

const measureSincePoll = (outage: Outage, nowMs: number): number => nowMs - (outage.polledAtMs ?? outage.readAtMs)

/** Returns a copy of the outage in which every wait has as long to go as if nobody had set the clock. */
export function followClock(stored: Outage, { nowMs, witnessed }: PollMoment): Outage {
  const outage = structuredClone(stored)
  if (witnessed.sinceOwnPollMs === undefined) return outage

  const wallClockElapsedMs = measureSincePoll(outage, nowMs)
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

/** For how long no worker has followed the outage. After a `long` absence, nothing that was read before is a reason to shut down. */
export function judgePollGap(outage: Outage, { nowMs, witnessed }: PollMoment): 'none' | 'short' | 'long' {
  const absenceMs = Math.abs(measureSincePoll(outage, nowMs))
  if (absenceMs < silenceGraceMs) return 'none'

  // A machine that has booted has got its power back. One without a hardware clock goes on from the time of its halt.
  const hasBooted = witnessed.machineUptimeMs < absenceMs + silenceGraceMs
  return hasBooted || absenceMs > maxShortAbsenceMs ? 'long' : 'short'
}
