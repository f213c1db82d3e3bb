import type { Config } from '../config.ts'
import { Unavailable, UserError } from '../core/errors.ts'
import { findWriteRefusal } from '../engine/store/write-probe.ts'
import { explain } from '../proxmox/errors/explain.ts'

/** Turns an error of Proxmox or Redis into one that says what to do. Undefined means a bug in Quorum. */
export function explainer(config: Config) {
  return (error: unknown, cluster?: string): UserError | Unavailable | undefined => {
    if (error instanceof UserError) return error
    const configured = config.clusters.find(({ name }) => name === cluster) ?? config.clusters[0]
    const token = configured?.tokens.act ?? configured?.tokens.read
    const explained = explain(error, { cluster: configured?.name ?? '', user: token?.id ?? '' })
    if (explained) return explained
    if (error instanceof Unavailable) return error
    if (isRedisUnavailable(error)) return new Unavailable('redis-gone', { service: 'Redis', cause: error })
    return undefined
  }
}

const isRedisUnavailable = (error: unknown): boolean =>
  error instanceof Error &&
  // Not reachable, or not writable: still loading, a replica, out of memory, or its disk fails.
  (/Connection is closed|enableOfflineQueue|ECONNREFUSED|max retries per request|Command timed out/i.test(
    error.message,
  ) ||
    findWriteRefusal(error.message) !== undefined ||
    /^(?:LOADING|CLUSTERDOWN|TRYAGAIN) /.test(error.message))
