/**
 * Caches Proxmox responses while a command is being planned, so that the same request isn't sent several times.
 *
 * For example, `vm migrate` needs the guest list to find its guest, to evaluate the target node and to check the HA
 * rules. On a slow cluster, the user would have to wait for each of those requests.
 *
 * The cache only lives while one command line is planned. Every confirmation, approval and job plans with fresh data.
 * So does the `act` callback of a plan that makes its change without a job, even though it still holds the plan's
 * client.
 */
import { withCurrentGuests } from '../core/guests/current-guests.ts'
import type { ProxmoxPort } from '../core/ports.ts'
import { steadyNow } from '../core/time.ts'
import type { DispatchServices } from './events.ts'
import type { LimitedClusters } from './limited-clusters.ts'

/**
 * The client methods whose responses are cached. Callers share the responses and must not mutate them. Tasks, guest
 * status and `nodeTime` aren't cached, because their callers depend on when the request is made.
 */
const cachedMethods = [
  'resources',
  'permissions',
  'clusterStatus',
  'clusterOptions',
  'votes',
  'qdevice',
  'haStatus',
  'managerStatus',
  'haResources',
  'haAffinities',
  'storageConfig',
  'replicationPlans',
  'replication',
  'resourceMappings',
  'bridges',
  'guestNetworks',
  'hostStatus',
  'machineTypes',
  'nodeClock',
  'nodeUsage',
  'wakeAddress',
  'guestConfig',
  'snapshots',
  'snapshotConfig',
  'cephOsds',
  'cephPools',
  'cephCrushMap',
  'cephMonitors',
] as const satisfies readonly (keyof ProxmoxPort)[]

/** Limits the cache size, since a plan may read thousands of guest configurations. */
const maxCacheEntries = 200

type Read = (...args: unknown[]) => Promise<unknown>
/** The request options that control timeouts and cancellation. They aren't part of the cache key. */
type Limits = Pick<NonNullable<Parameters<ProxmoxPort['resources']>[0]>, 'signal' | 'wait' | 'timeoutMs'>

interface CacheEntry {
  answer: Promise<unknown>
  limits: Limits
  isAnswered: boolean
}

/**
 * Runs `work` with caching enabled, so that `getPlanClusters` has one caching client per cluster. Nested calls share
 * the outer call's cache.
 */
export async function readingOnce<T>(
  services: DispatchServices,
  work: (services: DispatchServices) => Promise<T>,
): Promise<T> {
  if (services.planReaders) return work(services)

  const caches: ResponseCache[] = []
  const clusters = getPlanClusters(services).decorate((proxmox) => {
    const cache = new ResponseCache(proxmox)
    caches.push(cache)
    return cache.client
  })

  let planReaders: DispatchServices['planReaders'] = { beganAtMs: steadyNow(), clusters }
  // Use a proxy so that `planReaders` also disappears for callbacks that keep these services after `work` ends.
  const cachingServices = new Proxy(services, {
    get: (target, name) => (name === 'planReaders' ? planReaders : Reflect.get(target, name)),
  })
  try {
    return await work(cachingServices)
  } finally {
    planReaders = undefined
    for (const cache of caches) cache.end()
  }
}

/** Returns the Proxmox clients that commands use for planning. Their guest lists have up-to-date power states. */
export const getPlanClusters = ({ planReaders, clusters }: DispatchServices): LimitedClusters =>
  planReaders?.clusters ?? clusters.decorate(withCurrentGuests)

/** A response cache for one cluster. `client` wraps the Proxmox client, and stops caching once `end` is called. */
class ResponseCache {
  readonly client: ProxmoxPort
  readonly #sentReads = new Map<string, CacheEntry>()
  #hasEnded = false

  constructor(proxmox: ProxmoxPort) {
    const reads = cachedMethods.map((name): [string, Read] => [
      name,
      (...args) => this.#read(name, proxmox[name] as Read, args),
    ])
    // Give plans two extra methods: `readAhead` takes requests that were started early, and `forget` empties the cache.
    const memo: NonNullable<ProxmoxPort['memo']> = {
      // The caller has already started these requests, so we only need to prevent unhandled rejections.
      readAhead: (...readings) => void Promise.allSettled(readings),
      forget: () => this.#sentReads.clear(),
    }
    const overrides: object = { ...Object.fromEntries(reads), memo }
    this.client = new Proxy(proxmox, {
      get: (client, name) => Reflect.get(!this.#hasEnded && name in overrides ? overrides : client, name),
    })
  }

  end(): void {
    this.#hasEnded = true
    this.#sentReads.clear()
  }

  async #read(name: string, read: Read, args: unknown[]): Promise<unknown> {
    const { key, limits } = describeRead(name, args)
    const cached = this.#sentReads.get(key)
    if (cached && mayShare(cached, limits)) return cached.answer
    // Bypass the cache if the request in flight can't be shared, or if the cache is closed or full.
    if (cached || this.#hasEnded || this.#sentReads.size >= maxCacheEntries) return read(...args)

    const entry: CacheEntry = { answer: read(...args), limits, isAnswered: false }
    this.#sentReads.set(key, entry)
    try {
      const answer = await entry.answer
      // Don't cache the response after an abort. If it combines several requests, part of it may be missing.
      entry.isAnswered = !limits.signal?.aborted
      return answer
    } finally {
      if (!entry.isAnswered) this.#sentReads.delete(key)
    }
  }
}

/**
 * Returns whether a caller may reuse a cache entry. A request that is still in flight is only shared if it has the same
 * timeout and can't be cancelled by another caller's signal.
 */
function mayShare({ isAnswered, limits: sent }: CacheEntry, wanted: Limits): boolean {
  if (isAnswered) return true

  const hasSameLimit = sent.wait === wanted.wait && sent.timeoutMs === wanted.timeoutMs
  return hasSameLimit && (sent.signal === undefined || sent.signal === wanted.signal)
}

/**
 * Splits a call into its cache key and its limits. The key covers what is requested and through which node. Each
 * argument is a name, a guest or an options object.
 */
function describeRead(name: string, args: readonly unknown[]): { key: string; limits: Limits } {
  const parts: unknown[] = [name]
  let limits: Limits = {}

  for (const arg of args.filter((value) => value !== undefined)) {
    if (typeof arg !== 'object' || arg === null) {
      parts.push(arg)
    } else if ('vmid' in arg && 'node' in arg) {
      parts.push(arg.node, arg.vmid)
    } else {
      limits = arg
      const { signal: _signal, wait: _wait, timeoutMs: _timeoutMs, ...route } = limits
      parts.push(...Object.entries(route))
    }
  }
  return { key: JSON.stringify(parts), limits }
}
