/**
 * Distinguishes expected failures from bugs.
 *
 * An expected failure, such as Proxmox rejecting a token or Redis being down, is converted to an error whose text tells
 * the user what to do. Anything else is left to the caller, which logs it and only shows the user an ID.
 */
import type { Config } from '../config.ts'
import { Unavailable, UserError } from '../core/errors.ts'
import { findWriteRefusal } from '../engine/store/write-probe.ts'
import { explain } from '../proxmox/explain.ts'

/** Returns a function that converts a Proxmox or Redis error to a user-facing one, or to `undefined` if it is a bug. */
export function createErrorExplainer(config: Config) {
  return (error: unknown, cluster?: string): UserError | Unavailable | undefined => {
    if (error instanceof UserError) return error
    const clusterConfig = config.clusters.find(({ name }) => name === cluster) ?? config.clusters[0]
    const token = clusterConfig?.tokens.act ?? clusterConfig?.tokens.read
    const explained = explain(error, { cluster: clusterConfig?.name ?? '', user: token?.id ?? '' })
    if (explained) return explained
    if (error instanceof Unavailable) return error
    if (isRedisUnavailable(error)) return new Unavailable('redis-gone', { service: 'Redis', cause: error })
    return undefined
  }
}

const unreachableRedis =
  /Connection is closed|enableOfflineQueue|ECONNREFUSED|max retries per request|Command timed out/i
const unreadyRedis = /^(?:LOADING|CLUSTERDOWN|TRYAGAIN) /

/**
 * Returns whether Redis is unreachable, isn't ready, or is rejecting writes (because it is a replica, is out of memory
 * or can't save).
 */
const isRedisUnavailable = (error: unknown): boolean =>
  error instanceof Error &&
  (unreachableRedis.test(error.message) ||
    findWriteRefusal(error.message) !== undefined ||
    unreadyRedis.test(error.message))
