/**
 * Tells expected failures from bugs.
 *
 * An expected one, such as a token that Proxmox refuses or a Redis that is down, becomes an error whose text says what
 * to do. Everything else is left to the caller, who logs it and shows only an id.
 */
import type { Config } from '../config.ts'
import { Unavailable, UserError } from '../core/errors.ts'
import { findWriteRefusal } from '../engine/store/write-probe.ts'
import { explain } from '../proxmox/explain.ts'

/** Turns an error of Proxmox or Redis into one that says what to do. Undefined means a bug in Quorum. */
export function createErrorExplainer(config: Config) {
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

const unreachableRedis =
  /Connection is closed|enableOfflineQueue|ECONNREFUSED|max retries per request|Command timed out/i
const unreadyRedis = /^(?:LOADING|CLUSTERDOWN|TRYAGAIN) /

/** Redis cannot be reached, is not ready, or refuses writes because it is a replica, is out of memory or cannot save. */
const isRedisUnavailable = (error: unknown): boolean =>
  error instanceof Error &&
  (unreachableRedis.test(error.message) ||
    findWriteRefusal(error.message) !== undefined ||
    unreadyRedis.test(error.message))
