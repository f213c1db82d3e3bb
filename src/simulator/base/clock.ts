/**
 * Simulated time. It starts at real time and runs `speed` times as fast. All times of the simulated Proxmox come from
 * it. Pending timers follow a change of speed immediately.
 *
 * It is a queue of timers sorted by simulated time, with one real timer armed for the earliest. At speed 10, a task
 * that sleeps 30 simulated seconds ends after 3 real ones. `advance` jumps from timer to timer, so a test can pass
 * through minutes of a failover without waiting.
 */

/** Real time: Node's timers, or those of a test. `now`: milliseconds. */
export interface WallClock {
  now(): number
  setTimeout(fn: () => void, ms: number): unknown
  clearTimeout(handle: unknown): void
}

export interface Timer {
  /** Simulated seconds. */
  readonly at: number
  cancel(): void
}

export interface Clock {
  /** Simulated seconds since the epoch, with fractions. */
  now(): number
  /** The first value of `now`. */
  readonly startedAt: number
  readonly speed: number
  /** From 0 (paused) to 1000; 1 is real time. Throws `RangeError` for other values. */
  setSpeed(speed: number): void
  /** Calls `fn` once when simulated time has reached `time` (seconds); never before `at` returns. */
  at(time: number, fn: () => void): Timer
  after(seconds: number, fn: () => void): Timer
  /** Rejects with the signal's reason when aborted. */
  sleep(seconds: number, signal?: AbortSignal): Promise<void>
  /** Like `sleep`, but ends after that many seconds of real time at the latest, even if the clock is slow or paused. */
  pause(seconds: number): Promise<void>
  /** Jumps ahead. Runs the timers on the way in their order, and lets code that awaits them run in between. */
  advance(seconds: number): Promise<void>
  /** Cancels all pending timers. Code that awaits `sleep` never continues. */
  clear(): void
  /** Cancels all timers, including later ones; `now` continues. */
  stop(): void
  /** Calls `changed` after each change of speed. */
  follow(changed: () => void): void
}

export const MAX_SPEED = 1000

const nodeTimers: WallClock = {
  now: () => performance.timeOrigin + performance.now(),
  setTimeout: (fn, ms) => setTimeout(fn, ms).unref(),
  clearTimeout: (handle) => clearTimeout(handle as NodeJS.Timeout),
}

/** Node's setTimeout overflows beyond this many milliseconds. */
const LONGEST_TIMEOUT_MS = 2 ** 31 - 1

interface Pending extends Timer {
  fn: () => void
  order: number
}

export function createClock(o: { wall?: WallClock; speed?: number } = {}): Clock {
  const wall = o.wall ?? nodeTimers
  let speed = validSpeed(o.speed ?? 1)
  let anchorWallMs = wall.now()
  let anchorTime = anchorWallMs / 1000
  let pending: Pending[] = []
  let armed: unknown
  let order = 0
  let stopped = false
  const followers = new Set<() => void>()

  const now = () => anchorTime + ((wall.now() - anchorWallMs) / 1000) * speed

  function jumpTo(time: number) {
    anchorTime = time
    anchorWallMs = wall.now()
  }

  function arm() {
    if (armed !== undefined) wall.clearTimeout(armed)
    armed = undefined
    const next = pending[0]
    if (!next || speed === 0 || stopped) return
    const ms = Math.ceil(((next.at - now()) / speed) * 1000)
    armed = wall.setTimeout(fire, Math.min(Math.max(ms, 0), LONGEST_TIMEOUT_MS))
  }

  function fire() {
    armed = undefined
    // Timers that a callback adds run in the next turn, so a callback that adds itself again cannot block the process.
    const newest = order
    for (let next = pending[0]; next && next.at <= now() && next.order <= newest; next = pending[0]) {
      pending.shift()
      next.fn()
    }
    arm()
  }

  function at(time: number, fn: () => void): Timer {
    const timer: Pending = { at: time, fn, order: ++order, cancel: () => remove(timer) }
    if (stopped) return timer
    pending.splice(placeFor(pending, time), 0, timer)
    if (pending[0] === timer) arm()
    return timer
  }

  function remove(timer: Pending) {
    const i = pending.indexOf(timer)
    if (i === -1) return
    pending.splice(i, 1)
    if (i === 0) arm()
  }

  const after = (seconds: number, fn: () => void) => at(now() + seconds, fn)

  function sleep(seconds: number, signal?: AbortSignal) {
    return new Promise<void>((resolve, reject) => {
      if (signal?.aborted) return reject(signal.reason)
      const onAbort = () => {
        timer.cancel()
        reject(signal?.reason)
      }
      const timer = after(seconds, () => {
        signal?.removeEventListener('abort', onAbort)
        resolve()
      })
      signal?.addEventListener('abort', onAbort, { once: true })
    })
  }

  function pause(seconds: number) {
    return new Promise<void>((resolve) => {
      const longest = wall.setTimeout(() => end(), seconds * 1000)
      const timer = after(seconds, () => end())
      function end() {
        wall.clearTimeout(longest)
        timer.cancel()
        resolve()
      }
    })
  }

  function clear() {
    pending = []
    arm()
  }

  async function advance(seconds: number) {
    const end = now() + seconds
    for (let next = pending[0]; next && next.at <= end; next = pending[0]) {
      pending.shift()
      jumpTo(Math.max(next.at, now()))
      next.fn()
      await new Promise((resolve) => setImmediate(resolve))
    }
    jumpTo(Math.max(end, now()))
    arm()
  }

  return {
    now,
    startedAt: anchorTime,
    get speed() {
      return speed
    },
    setSpeed(value) {
      const valid = validSpeed(value)
      jumpTo(now())
      speed = valid
      arm()
      for (const changed of followers) changed()
    },
    at,
    after,
    sleep,
    pause,
    advance,
    clear,
    stop() {
      stopped = true
      clear()
    },
    follow: (changed) => void followers.add(changed),
  }
}

function placeFor(pending: Pending[], time: number) {
  let low = 0
  let high = pending.length
  while (low < high) {
    const middle = (low + high) >> 1
    if ((pending[middle]?.at ?? 0) <= time) low = middle + 1
    else high = middle
  }
  return low
}

function validSpeed(speed: number) {
  if (!(speed >= 0 && speed <= MAX_SPEED)) throw new RangeError(`speed must be 0..${MAX_SPEED}, not ${speed}`)
  return speed
}
