/**
 * Controls the rate and the deadline of the health checks' requests. We wrap the Proxmox client so that every call
 * passes through a policy function, called a gate.
 *
 * The same checks run in two modes. While a user is waiting, requests are sent a few at a time and are cut off at a
 * deadline (`staggered`). In the background, they are sent one by one with a pause in between (`afterEachWait`).
 */
import { once } from 'node:events'

/** Decides when a request is sent, and how long we wait for its response. */
export type Gate = <T>(request: () => Promise<T>) => Promise<T>

/** Wraps a client so that every method call passes through the gate. Checks then needn't handle time or rate limits. */
export function gateCalls<Client extends object>(client: Client, gate: Gate): Client {
  return new Proxy(client, {
    get(target, name) {
      const member: unknown = Reflect.get(target, name)
      if (typeof member !== 'function') return member
      return (...args: unknown[]) => gate(() => member.apply(target, args))
    },
  })
}

/** Returns a gate that sends requests immediately. Once the signal aborts, pending and later requests reject. */
export function untilAborted(signal: AbortSignal): Gate {
  const pendingRejects = new Set<(reason: unknown) => void>()
  void once(signal, 'abort').then(() => {
    for (const reject of pendingRejects) reject(signal.reason)
  })
  return (request) =>
    new Promise((resolve, reject) => {
      signal.throwIfAborted()
      pendingRejects.add(reject)
      void request()
        .then(resolve, reject)
        .finally(() => pendingRejects.delete(reject))
    })
}

/** How many requests may start together: `min` at first, plus one after every `growsEvery` requests, up to `max`. */
interface Concurrency {
  min: number
  max: number
  growsEvery: number
}

/**
 * How long a request may keep its slot: 50 ms. We count timer ticks rather than measure the time, so that a busy
 * process doesn't mistake a quick request for a slow one.
 */
const headStart = { stepCount: 10, stepMs: 5 }

/**
 * Like `untilAborted`, but limits how many requests start together. A request releases its slot when it finishes or its
 * head start is over. Quick requests thus reuse each other's connections, whose handshake costs more than they do, and
 * slow requests don't hold up the others.
 */
export function staggered({ min, max, growsEvery }: Concurrency, signal: AbortSignal): Gate {
  const abortable = untilAborted(signal)
  const waiting: (() => void)[] = []
  let freeSlots = min
  let startedCount = 0

  function releaseSlot(): void {
    const next = waiting.shift()
    if (next) next()
    else freeSlots += 1
  }

  return async (request) => {
    if (freeSlots > 0) freeSlots -= 1
    else await new Promise<void>((resolve) => waiting.push(resolve))

    startedCount += 1
    // Add a slot after every `growsEvery` requests, until there are `max` of them.
    if (startedCount % growsEvery === 0 && min + startedCount / growsEvery <= max) releaseSlot()

    const response = abortable(request)
    void waitForHeadStart(response).then(releaseSlot)
    return response
  }
}

function waitForHeadStart(response: Promise<unknown>): Promise<void> {
  return new Promise((resolve) => {
    let stepCount = 0
    const timer = setInterval(() => {
      if (++stepCount === headStart.stepCount) end()
    }, headStart.stepMs)

    function end(): void {
      clearInterval(timer)
      // Wait one more tick, because undici (the HTTP client) only frees a connection after delivering the response.
      setImmediate(resolve)
    }
    response.then(end, end)
  })
}

/** Returns a gate that sends one request after each `wait`. Once `wait` has rejected, all further requests reject. */
export function afterEachWait(wait: () => Promise<void>): Gate {
  let lastTurn = Promise.resolve()
  return (request) => {
    lastTurn = lastTurn.then(wait)
    return lastTurn.then(request)
  }
}
