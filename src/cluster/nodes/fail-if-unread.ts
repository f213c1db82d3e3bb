/**
 * Makes a job fail if it can't read a result back, where `step.verify` alone would end it with an unknown result.
 *
 * This is for a result on which further changes depend. For example, a reboot only clears Ceph's `noout` flag once it
 * has seen the node return. If it can't, it must fail, because only a failed job cleans up and lists its leftovers.
 */
import { UnreadResult } from '../../core/observed.ts'

/** Awaits work that calls `step.verify`. If the read fails, throws the request's own error, as `step.run` would. */
export async function failIfUnread<T>(work: Promise<T>): Promise<T> {
  try {
    return await work
  } catch (error) {
    if (!(error instanceof UnreadResult)) throw error
    throw error.cause ?? new Error(error.message)
  }
}
