/**
 * Keeps one overloaded node from counting as off.
 *
 * Time limits follow the pace of the whole cluster, so a single slow node misses a short one. But it has accepted the
 * request, which a node without power does not. That alone is no proof of life either: the connection may be an old
 * one, or end at a reverse proxy.
 */

import { Unreachable } from '../errors/errors.ts'
import type { CallOptions } from './call-options.ts'

/** Repeats a read once, with much more time, if it was accepted and not answered. */
export async function askAgainIfSlow<Options extends CallOptions, T>(
  read: (options: Options) => Promise<T>,
  options: Options,
): Promise<T> {
  try {
    return await read(options)
  } catch (error) {
    const wasAccepted = error instanceof Unreachable && error.attempts.some(({ timedOut }) => timedOut)
    if (!wasAccepted) throw error
    return read({ ...options, wait: 'usual' })
  }
}
