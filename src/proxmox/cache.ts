/**
 * Two wrappers of the Proxmox client that save requests for its lists.
 *
 * `withCache` may return old data, which is acceptable for suggestions while somebody types. `withSharedResources`
 * never does: callers that arrive during a request share the next one. For example, if ten commands ask for the list of
 * guests while it is being read, one more request answers all ten.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { CallOptions } from './http/call-options.ts'
import type { Proxmox } from './port.ts'

/** The current request for a list, and the last list that arrived. */
interface CacheEntry {
  at: number
  value: Promise<unknown>
  last: { value: unknown } | undefined
}

/**
 * A client whose lists may be `maxAgeMs` old, for completion while typing, where every key press would be a request. If the
 * cluster does not answer within `staleAfterMs`, the previous list is returned and the new one is used from the next call on.
 */
export function withCache(
  proxmox: Proxmox,
  { maxAgeMs, staleAfterMs, now }: { maxAgeMs: number; staleAfterMs: number; now: () => number },
): Proxmox {
  const cache = new Map<string, CacheEntry>()

  function findOrRequest(key: string, call: () => Promise<unknown>): CacheEntry {
    const entry = cache.get(key)
    if (entry && now() - entry.at < maxAgeMs) return entry

    const next: CacheEntry = { at: now(), value: call(), last: entry?.last }
    cache.set(key, next)

    next.value.then(
      (value) => {
        next.last = { value }
      },
      // A failed request is repeated with the next call.
      () => {
        next.at = Number.NEGATIVE_INFINITY
      },
    )
    return next
  }

  async function readCached<T>(key: string, call: () => Promise<T>): Promise<T> {
    const { value, last } = findOrRequest(key, call)
    if (!last) return value as Promise<T>

    const staleValue = delay(staleAfterMs, last.value, { ref: false })
    return Promise.race([value.catch(() => last.value), staleValue]) as Promise<T>
  }

  return {
    ...proxmox,
    resources: () => readCached('resources', () => proxmox.resources()),
    appliances: (node) => readCached('appliances', () => proxmox.appliances(node)),
    storageContents: (node, storage, content) =>
      readCached(`${node} ${storage} ${content}`, () => proxmox.storageContents(node, storage, content)),
  }
}

/**
 * A client that asks for the lists of guests and of tasks once for everybody who wants them at the same moment. Nobody gets a
 * list that was requested before they asked, so a plan always sees what has just been done.
 */
export function withSharedResources<P extends Proxmox>(proxmox: P): P {
  return {
    ...proxmox,
    resources: coalesceCalls((options) => proxmox.resources(options)),
    clusterTasks: coalesceCalls((options) => proxmox.clusterTasks(options)),
  }
}

function coalesceCalls<T>(call: (options?: CallOptions) => Promise<T>): (options?: CallOptions) => Promise<T> {
  let current: Promise<unknown> = Promise.resolve()
  let next: Promise<T> | undefined
  return (options = {}) => {
    if (options.avoid || options.prefer) return call(options)
    next ??= current
      .catch(() => {})
      .then(() => {
        next = undefined
        const request = call()
        current = request
        return request
      })
    return next
  }
}
