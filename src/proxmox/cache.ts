/**
 * Two wrappers of the Proxmox client that save requests for its lists.
 *
 * `withCache` may return old data, which is acceptable for suggestions while somebody types. `withSharedResources`
 * never does: callers that arrive during a request share the next one. For example, if ten commands ask for the list of
 * guests while it is being read, one more request answers all ten.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { CallOptions } from './http/call-options.ts'
import { race } from './http/deadline.ts'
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
    haAffinities: () => readCached('haAffinities', () => proxmox.haAffinities()),
    haResources: () => readCached('haResources', () => proxmox.haResources()),
    appliances: (node) => readCached('appliances', () => proxmox.appliances(node)),
    storageContents: (node, storage, content) =>
      readCached(`${node} ${storage} ${content}`, () => proxmox.storageContents(node, storage, content)),
  }
}

/**
 * A client that asks for the lists of guests and of tasks, and for the status of HA, once for everybody who wants them at the same
 * moment. Nobody gets an answer that was requested before they asked, so a job sees what was done before it got its locks, and its
 * own writes. Callers share the answer's objects and must not change them.
 * @param pauseAfterCrowd starts with each request that many callers share. The next request waits for its end, and so collects more
 * callers. Without it, requests follow each other as fast as Proxmox answers. Once in each pause, a request may also
 * overlap another, so that the second of two people does not wait for two answers.
 */
export function withSharedResources<P extends Proxmox>(proxmox: P, pauseAfterCrowd?: Pause): P {
  return {
    ...proxmox,
    resources: coalesceCalls((options) => proxmox.resources(options), pauseAfterCrowd),
    clusterTasks: coalesceCalls((options) => proxmox.clusterTasks(options), pauseAfterCrowd),
    haStatus: coalesceCalls((options) => proxmox.haStatus(options), pauseAfterCrowd),
    managerStatus: coalesceCalls((options) => proxmox.managerStatus(options), pauseAfterCrowd),
  }
}

type Read<T> = (options?: CallOptions) => Promise<T>
type Pause = () => Promise<void>

/** More callers than one command or a few people have, so that those never wait. */
const crowdSize = 10

/**
 * A signal ends only its caller's wait. A caller with a time limit, such as a shutdown on battery, gets a request of its own,
 * because the current one could use up that time.
 */
function coalesceCalls<T>(call: Read<T>, pauseAfterCrowd: Pause | undefined): Read<T> {
  let current: Promise<unknown> = Promise.resolve()
  let next: Promise<T> | undefined
  let callerCount = 0
  let openCount = 0
  let isCrowd = false
  let hasJustOverlapped = false

  function sendNext(): Promise<T> {
    isCrowd = callerCount >= crowdSize
    next = undefined
    callerCount = 0

    openCount += 1
    const request = call().finally(() => {
      openCount -= 1
    })
    current = Promise.allSettled([request, isCrowd ? pauseAfterCrowd?.() : undefined])
    return request
  }

  async function awaitTurn(): Promise<void> {
    const mayOverlap = pauseAfterCrowd !== undefined && openCount === 1 && !isCrowd && !hasJustOverlapped
    if (!mayOverlap) {
      await current
      return
    }

    hasJustOverlapped = true
    void pauseAfterCrowd().then(() => {
      hasJustOverlapped = false
    })
  }

  return (options = {}) => {
    if (options.avoid || options.prefer || options.wait || options.timeoutMs !== undefined) return call(options)

    callerCount += 1
    next ??= awaitTurn().then(sendNext)
    return options.signal ? race(next, options.signal) : next
  }
}
