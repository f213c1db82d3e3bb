/** Provides the polling helper that jobs use to wait for something to happen in the cluster. */
import { Unavailable } from '../../core/errors.ts'
import { pause } from '../../core/pause.ts'
import { steadyNow } from '../../core/time.ts'
import { PveError, TruncatedReply } from '../../proxmox/errors/errors.ts'

/**
 * Calls `read` every `intervalMs` until it returns a value or `timeoutMs` has passed. A temporary failure is treated as
 * "not yet", because jobs typically wait while nodes reboot, daemons restart or Ceph monitors hold an election.
 *
 * A slow response may reflect the state at the time of the request. So if a read that began in the first half of the
 * timeout finds nothing, we always read again, even if the deadline has passed.
 * @returns The value, or `undefined` if the time ran out and the last read found nothing.
 * @throws The last read's error if it failed, since the result is then unknown, or the signal's abort reason.
 */
export async function waitFor<T>(
  read: () => Promise<T | undefined>,
  times: { intervalMs: number; timeoutMs: number },
  { signal, now = steadyNow }: { signal: AbortSignal; now?: (() => number) | undefined },
): Promise<T | undefined> {
  const deadlineMs = now() + times.timeoutMs

  for (;;) {
    signal.throwIfAborted()

    try {
      const isEarlyRead = now() < deadlineMs - times.timeoutMs / 2
      const value = await read()
      if (value !== undefined) return value
      if (now() >= deadlineMs && !isEarlyRead) return undefined
    } catch (error) {
      if (!isTemporaryFailure(error) || now() >= deadlineMs) throw error
    }

    await pause(times.intervalMs, signal)
  }
}

/**
 * Returns whether the error may go away if we wait. That isn't the case for a missing privilege, an untrusted
 * certificate, a user error thrown by the worker, or a bug.
 */
function isTemporaryFailure(error: unknown): boolean {
  // 501 means that the API call doesn't exist in this Proxmox version, so waiting won't help.
  if (error instanceof PveError) return error.method === 'GET' && error.status >= 500 && error.status !== 501

  return error instanceof Unavailable || error instanceof TruncatedReply
}
