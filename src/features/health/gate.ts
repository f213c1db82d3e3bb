/**
 * Puts all requests of the health checks behind one policy, a "gate", by wrapping the Proxmox client.
 *
 * The same checks run in two ways. While a person waits, requests go out at once and are cut off at a deadline
 * (`untilAborted`). In the background they go out one by one with a pause (`afterEachWait`).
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

/** Sends one request after each `wait`. Once `wait` has failed, all further requests fail. */
export function afterEachWait(wait: () => Promise<void>): Gate {
  let lastTurn = Promise.resolve()
  return (request) => {
    lastTurn = lastTurn.then(wait)
    return lastTurn.then(request)
  }
}
