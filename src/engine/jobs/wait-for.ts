import { Unavailable } from '../../core/errors.ts'
import { pause } from '../../core/pause.ts'
import { steadyNow } from '../../core/time.ts'
import { PveError, TruncatedReply } from '../../proxmox/errors/errors.ts'

/**
 * Reads the cluster every `intervalMs` until `read` returns a value, for at most `timeoutMs`. A failed read means "not yet", because
 * jobs wait exactly when nodes reboot, daemons restart and monitors elect.
 *
 * A slow answer may show the cluster as it was when it was asked. So a read from the first half of the time never has
 * the last word, however late it ends.
 * @returns undefined if the time has passed and the last read showed that it has not happened
 * @throws the error of the last read if that failed, since nobody knows then whether it has happened; the signal's reason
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

/** Waiting does not help against a missing privilege, an untrusted certificate, a worker's own refusal or a bug. */
function isTemporaryFailure(error: unknown): boolean {
  if (error instanceof PveError) return error.method === 'GET' && error.status >= 500 && error.status !== 501

  return error instanceof Unavailable || error instanceof TruncatedReply
}
