/**
 * Verifies a change that has no Proxmox task by reading it back. `applyOnce()` returns as soon as Proxmox responds with
 * 200, which doesn't prove that the setting took effect.
 */
import type { UserError } from '../errors.ts'
import { type Observed, observe } from '../observed.ts'
import type { RunContext } from '../worker.ts'

/** The iteration that stores the read-back. Changes count from 1, so it can share their step name without a clash. */
const readBackIteration = 0

/** How long to wait for the change. The request may go to another node, which gets the new files slightly later. */
const appearTimeoutMs = 3000

/**
 * Polls `isDone` until the cluster shows the change. Returns an unknown reading if the cluster can't be read.
 *
 * The result is stored as iteration 0 of the step, because a later part of the job may change the same setting again.
 * @throws `notAppliedError` if the cluster responds but doesn't show the change
 */
export function confirmChange<Step extends string>(
  {
    runStep,
    pollUntil,
  }: Pick<RunContext<unknown, { steps: Record<NoInfer<Step>, string>; done: string }>, 'runStep' | 'pollUntil'>,
  name: Step,
  isDone: () => Promise<boolean>,
  notAppliedError: UserError,
): Promise<Observed<'shown'>> {
  async function waitUntilShown(): Promise<'shown'> {
    const isShown = await pollUntil(async () => (await isDone()) || undefined, {
      intervalMs: 500,
      timeoutMs: appearTimeoutMs,
    })
    if (!isShown) throw notAppliedError
    return 'shown'
  }

  return runStep(name, () => observe(waitUntilShown()), readBackIteration)
}
