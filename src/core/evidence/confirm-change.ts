/**
 * Verifies a change that has no Proxmox task by reading it back. `step.change` returns as soon as Proxmox responds with
 * 200, which doesn't prove that the setting took effect.
 */
import type { UserError } from '../errors.ts'
import type { Verified } from '../step-runner.ts'
import type { Outcome, RunContext } from '../worker.ts'

/** How long to wait for the change. The request may go to another node, which gets the new files slightly later. */
const appearTimeoutMs = 3000

/**
 * Polls `isDone` until the cluster shows the change, in a `step.verify` that shares the change's label. The result is
 * stored, because a later part of the job may change the same setting again.
 * @param soFar what the card should still show if the cluster can't be read
 * @throws `notAppliedError` if the cluster responds but doesn't show the change
 */
export function confirmChange<Name extends string>(
  {
    step,
    pollUntil,
  }: Pick<RunContext<unknown, { steps: Record<NoInfer<Name>, string>; done: string }>, 'step' | 'pollUntil'>,
  name: Name,
  isDone: () => Promise<boolean>,
  notAppliedError: UserError,
  soFar: Outcome = {},
): Promise<Verified<'shown'>> {
  async function waitUntilShown(): Promise<'shown'> {
    const isShown = await pollUntil(async () => (await isDone()) || undefined, {
      intervalMs: 500,
      timeoutMs: appearTimeoutMs,
    })
    if (!isShown) throw notAppliedError
    return 'shown'
  }

  return step.verify(name, waitUntilShown, { key: 'read-back', soFar })
}
