/**
 * Puts all requests of the health checks behind one policy, a "gate", by wrapping the Proxmox client.
 *
 * The same checks run in two ways. While a person waits, requests go out a few at a time and are cut off at a deadline
 * (`staggered`). In the background they go out one by one with a pause (`afterEachWait`).
 */
import { once } from 'node:events'

/** Decides when a request is sent and how long it is waited for. */
export type Gate = <T>(request: () => Promise<T>) => Promise<T>

/** The same client, with each call passing the gate. So no check has to care about time limits or the request rate. */
export function gateCalls<Client extends object>(client: Client, gate: Gate): Client {
  return new Proxy(client, {
    get(target, name) {
      const member: unknown = Reflect.get(target, name)
      if (typeof member !== 'function') return member
      return (...args: unknown[]) => gate(() => member.apply(target, args))
    },
  })
}

/** Sends at once. When the signal aborts, open and later requests fail. */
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

/** How many requests start together: `min` at first, and one more after every `growsEvery` requests. */
interface Concurrency {
  min: number
  max: number
  growsEvery: number
}

/** It is counted in steps, so that a process that is busy does not take a quick request for a slow one. */
const headStart = { stepCount: 10, stepMs: 5 }

/**
 * Like `untilAborted`, but only so many requests start together. The next starts when one has ended or has had its head
 * start. So quick requests pass their connection on, whose handshake costs more than they do, and slow ones hold up nothing.
 */
export function staggered({ min, max, growsEvery }: Concurrency, signal: AbortSignal): Gate {
  const abortable = untilAborted(signal)
  const waiting: (() => void)[] = []
  let freeCount = min
  let startedCount = 0

  function passTurn(): void {
    const next = waiting.shift()
    if (next) next()
    else freeCount += 1
  }

  return async (request) => {
    if (freeCount > 0) freeCount -= 1
    else await new Promise<void>((resolve) => waiting.push(resolve))

    startedCount += 1
    if (startedCount % growsEvery === 0 && min + startedCount / growsEvery <= max) passTurn()

    const answer = abortable(request)
    void waitForHeadStart(answer).then(passTurn)
    return answer
  }
}

function waitForHeadStart(answer: Promise<unknown>): Promise<void> {
  return new Promise((resolve) => {
    let stepCount = 0
    const timer = setInterval(() => {
      if (++stepCount === headStart.stepCount) end()
    }, headStart.stepMs)

    function end(): void {
      clearInterval(timer)
      // undici frees a connection only after the answer has been handed over.
      setImmediate(resolve)
    }
    answer.then(end, end)
  })
}

/** Sends one request after each `wait`. Once `wait` has failed, all further requests fail. */
export function afterEachWait(wait: () => Promise<void>): Gate {
  let lastTurn = Promise.resolve()
  return (request) => {
    lastTurn = lastTurn.then(wait)
    return lastTurn.then(request)
  }
}
