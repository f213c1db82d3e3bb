/**
 * Reads back a change that has no task. A job's `applyOnce()` ends when Proxmox answers 200, which does not show that the setting
 * is in place.
 */
import type { UserError } from '../errors.ts'
import { type Observed, observe } from '../observed.ts'
import type { RunContext } from '../worker.ts'

/** The changes of a step use the iterations from 1, so the read-back shares their label without taking an id of theirs. */
const readBackIteration = 0

/** Another node may answer the read, and gets the cluster's files a moment later. */
const appearTimeoutMs = 3000

/**
 * The reading is stored as iteration 0 of the step, because a later part of the job may change the same setting again.
 * @throws the refusal if the cluster answers and does not show the change
 */
export function confirmChange<Step extends string>(
  {
    runStep,
    pollUntil,
  }: Pick<RunContext<unknown, { steps: Record<NoInfer<Step>, string>; done: string }>, 'runStep' | 'pollUntil'>,
  name: Step,
  isDone: () => Promise<boolean>,
  refusal: UserError,
): Promise<Observed<'shown'>> {
  async function waitUntilShown(): Promise<'shown'> {
    const isShown = await pollUntil(async () => (await isDone()) || undefined, {
      intervalMs: 500,
      timeoutMs: appearTimeoutMs,
    })
    if (!isShown) throw refusal
    return 'shown'
  }

  return runStep(name, () => observe(waitUntilShown()), readBackIteration)
}
