/**
 * Two wrappers around the Proxmox client that reduce the number of requests for its lists.
 *
 * `withCache` may return stale data, which is fine for autocompletion. `withSharedResources` never does. Instead,
 * callers that arrive while a request is in flight share the next request. For example, if ten commands ask for the
 * guest list while it is being fetched, one additional request serves all ten.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { CallOptions } from './http/call-options.ts'
import { race } from './http/deadline.ts'
import type { Proxmox } from './port.ts'

/** The latest request for a list (`value`, sent at `at`), and the last successful response (`last`). */
interface CacheEntry {
  at: number
  value: Promise<unknown>
  last: { value: unknown } | undefined
}

/**
 * Returns a client that caches lists for `maxAgeMs`, so that autocompletion doesn't send a request on every key press.
 * If a refresh fails or takes longer than `staleAfterMs`, the previous list is returned. A late response is still
 * cached for later calls.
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
      // Expire the entry if the request fails, so that the next call retries.
      () => {
        next.at = Number.NEGATIVE_INFINITY
      },
    )
    return next
  }

  async function readCached<T>(key: string, call: () => Promise<T>): Promise<T> {
    const { value, last } = findOrRequest(key, call)
    // With no earlier response to fall back on, we have to wait for this one.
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
 * Returns a client on which concurrent callers share one request for the resource list, the task list or the HA status.
 * A caller never gets the response to a request that was sent before its call, so a job sees its own writes and
 * everything done before it acquired its locks. Callers share the response objects and must not modify them.
 * @param pauseAfterCrowd A delay that starts with each request shared by many callers (a "crowd"). The next request
 *   waits for it, and so collects more callers. If omitted, requests follow each other as fast as Proxmox responds. If
 *   provided, two requests may also overlap once per delay, so that the second of two users doesn't have to wait for
 *   two responses.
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

/** How many callers make a crowd. A single command or a few users stay below this, so they never wait for a pause. */
const crowdSize = 10

/**
 * Wraps `call` so that concurrent callers share requests. An abort signal only cancels its own caller's wait. A caller
 * with routing options or a timeout (such as a shutdown on battery power) gets a separate request, since waiting for
 * the one in flight could use up its time.
 */
function coalesceCalls<T>(call: Read<T>, pauseAfterCrowd: Pause | undefined): Read<T> {
  const sharedRequests = new SharedRequests(call, pauseAfterCrowd)

  return (options = {}) => {
    const needsOwnRequest = options.avoid || options.prefer || options.wait || options.timeoutMs !== undefined
    if (needsOwnRequest) return call(options)

    const response = sharedRequests.joinNext()
    return options.signal ? race(response, options.signal) : response
  }
}

/** Sends requests for one list in turns. All callers that arrive before a request is sent share its response. */
class SharedRequests<T> {
  readonly #call: Read<T>
  readonly #pauseAfterCrowd: Pause | undefined

  /** The request that is still collecting callers, and how many have joined it. */
  #nextRequest: Promise<T> | undefined
  #callerCount = 0
  /** Settles when the latest request has finished, and so has the pause that follows a crowd. */
  #currentTurn: Promise<unknown> = Promise.resolve()
  #inFlightCount = 0
  /** Whether the latest request was shared by a crowd. */
  #wasCrowd = false
  /** Set for the length of one pause after two requests have overlapped, to limit how often that happens. */
  #hasJustOverlapped = false

  constructor(call: Read<T>, pauseAfterCrowd: Pause | undefined) {
    this.#call = call
    this.#pauseAfterCrowd = pauseAfterCrowd
  }

  /** Returns the response to the next request that is sent. */
  joinNext(): Promise<T> {
    this.#callerCount += 1
    this.#nextRequest ??= this.#awaitTurn().then(() => this.#send())
    return this.#nextRequest
  }

  /** Waits for the previous request and its pause, unless the next request is allowed to overlap it. */
  async #awaitTurn(): Promise<void> {
    const mayOverlap = this.#inFlightCount === 1 && !this.#wasCrowd && !this.#hasJustOverlapped
    if (!mayOverlap || !this.#pauseAfterCrowd) {
      await this.#currentTurn
      return
    }

    this.#hasJustOverlapped = true
    void this.#pauseAfterCrowd().then(() => {
      this.#hasJustOverlapped = false
    })
  }

  #send(): Promise<T> {
    this.#wasCrowd = this.#callerCount >= crowdSize
    this.#nextRequest = undefined
    this.#callerCount = 0

    this.#inFlightCount += 1
    const request = this.#call().finally(() => {
      this.#inFlightCount -= 1
    })
    const pause = this.#wasCrowd ? this.#pauseAfterCrowd?.() : undefined
    this.#currentTurn = Promise.allSettled([request, pause])
    return request
  }
}
