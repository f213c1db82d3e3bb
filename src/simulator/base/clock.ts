/**
 * The simulator's clock, from which the simulated Proxmox gets all of its times. It starts at the real time and runs
 * `speed` times as fast. A change of speed applies to pending timers immediately.
 *
 * We keep a queue of timers sorted by simulated time, and arm one real timer for the earliest. At speed 10, a task that
 * sleeps for 30 simulated seconds finishes after 3 real ones. `advance` jumps from timer to timer, so a test can get
 * through a failover of several minutes without waiting.
 */

/** The source of real time, which tests can replace. `now` returns milliseconds. */
export interface WallClock {
  now(): number
  setTimeout(fn: () => void, ms: number): unknown
  clearTimeout(handle: unknown): void
}

export interface Timer {
  /** When the timer fires, in simulated seconds since the epoch. */
  readonly at: number
  cancel(): void
}

export interface Clock {
  /** Returns the simulated time in seconds since the epoch, including fractions. */
  now(): number
  /** The simulated time when the clock was created. */
  readonly startedAt: number
  readonly speed: number
  /** Sets the speed, from 0 (paused) to 1000, where 1 is real time. Throws a `RangeError` for other values. */
  setSpeed(speed: number): void
  /** Calls `fn` once when the simulated time reaches `time`, in seconds. It is never called synchronously. */
  at(time: number, fn: () => void): Timer
  after(seconds: number, fn: () => void): Timer
  /** Waits for simulated seconds. Rejects with the signal's reason if it is aborted. */
  sleep(seconds: number, signal?: AbortSignal): Promise<void>
  /** Like `sleep`, but resolves after at most that many real seconds, even if the clock is slow or paused. */
  pause(seconds: number): Promise<void>
  /** Jumps ahead, running the timers on the way in order. Code that awaits a timer gets to run before the next one. */
  advance(seconds: number): Promise<void>
  /**
   * Runs the overdue timers now, instead of waiting for the event loop to get to them. It is synchronous, so no other
   * work can delay the caller and make the result outdated.
   */
  runDue(): void
  /** Cancels all pending timers. Any pending `sleep` never resolves. */
  clear(): void
  /** Cancels all timers and ignores any that are added later. `now` keeps advancing. */
  stop(): void
  /** Registers a listener that is called after each change of speed. */
  follow(changed: () => void): void
}

export const MAX_SPEED = 1000

const nodeTimers: WallClock = {
  now: () => performance.timeOrigin + performance.now(),
  setTimeout: (fn, ms) => setTimeout(fn, ms).unref(),
  clearTimeout: (handle) => clearTimeout(handle as NodeJS.Timeout),
}

/** The longest delay that Node's `setTimeout` supports. */
const LONGEST_TIMEOUT_MS = 2 ** 31 - 1

interface PendingTimer extends Timer {
  fn: () => void
  /** The timer's sequence number, in order of creation. */
  order: number
}

export function createClock(options: { wall?: WallClock; speed?: number; secondsBehind?: number } = {}): Clock {
  const wall = options.wall ?? nodeTimers
  let speed = validSpeed(options.speed ?? 1)
  // The anchor pairs a real time with a simulated one. `now` extrapolates from it at the current speed.
  let anchorWallMs = wall.now()
  let anchorTime = anchorWallMs / 1000 - (options.secondsBehind ?? 0)
  let pending: PendingTimer[] = []
  let realTimer: unknown
  let lastOrder = 0
  let stopped = false
  const speedListeners = new Set<() => void>()

  const now = () => anchorTime + ((wall.now() - anchorWallMs) / 1000) * speed

  function jumpTo(time: number) {
    anchorTime = time
    anchorWallMs = wall.now()
  }

  /** Sets the real timer for the earliest pending timer, replacing any previous one. */
  function arm() {
    if (realTimer !== undefined) wall.clearTimeout(realTimer)
    realTimer = undefined
    const next = pending[0]
    if (!next || speed === 0 || stopped) return
    const ms = Math.ceil(((next.at - now()) / speed) * 1000)
    realTimer = wall.setTimeout(runDue, Math.min(Math.max(ms, 0), LONGEST_TIMEOUT_MS))
  }

  function runDue() {
    // Leave timers that a callback adds for the next turn, so that one that reschedules itself can't block the process.
    const newest = lastOrder
    for (let next = pending[0]; next && next.at <= now() && next.order <= newest; next = pending[0]) {
      pending.shift()
      next.fn()
    }
    arm()
  }

  function at(time: number, fn: () => void): Timer {
    const timer: PendingTimer = { at: time, fn, order: ++lastOrder, cancel: () => remove(timer) }
    if (stopped) return timer
    pending.splice(findInsertIndex(pending, time), 0, timer)
    if (pending[0] === timer) arm()
    return timer
  }

  function remove(timer: PendingTimer) {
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
      const realTimeLimit = wall.setTimeout(() => end(), seconds * 1000)
      const timer = after(seconds, () => end())
      function end() {
        wall.clearTimeout(realTimeLimit)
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
      // Move the anchor to the present, so that the new speed only applies from now on.
      jumpTo(now())
      speed = valid
      arm()
      for (const changed of speedListeners) changed()
    },
    at,
    after,
    sleep,
    pause,
    advance,
    runDue,
    clear,
    stop() {
      stopped = true
      clear()
    },
    follow: (changed) => void speedListeners.add(changed),
  }
}

/** Returns the index at which to insert a timer, by binary search. It goes after any others with the same time. */
function findInsertIndex(pending: PendingTimer[], time: number) {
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
