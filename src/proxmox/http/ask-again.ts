/**
 * Prevents an overloaded node from being mistaken for one that is powered off.
 *
 * Our timeouts adapt to the speed of the whole cluster, so a single slow node can miss a short one. Unlike a
 * powered-off node, though, it has accepted the request. That alone doesn't prove that it is alive, because the
 * connection may be an old one or may end at a reverse proxy, so we retry with a longer timeout.
 */

import { Unreachable } from '../errors/errors.ts'
import type { CallOptions } from './call-options.ts'

/** Runs a read, and retries it once with a much longer timeout if it was accepted but got no response. */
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
