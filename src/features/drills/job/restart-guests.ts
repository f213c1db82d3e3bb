/**
 * Restarts the guests that went down with the node during a drill (a node failure caused on purpose) and that HA
 * doesn't manage.
 *
 * The node may already have started some of them at boot, so we check each guest and store the result as a job step.
 * After a crash, we therefore choose the same guests and find their existing start tasks.
 */
import { UserError } from '../../../core/errors.ts'
import type { FailedStart } from '../failed-starts.ts'
import { type Drill, guestsWithoutHa } from './prepare.ts'

/** Starts the non-HA guests on the restored node. Announces those that fail to start in the chat, and returns them. */
export async function startGuestsWithoutHa(drill: Drill): Promise<FailedStart[]> {
  const { payload, proxmox, step } = drill.context
  const { node } = payload
  const failures: FailedStart[] = []

  for (const [index, { sid, vmid, kind }] of guestsWithoutHa(drill).entries()) {
    const guest = { node, kind, vmid }
    const isStopped = async (): Promise<boolean> => (await proxmox.guestState(guest)).status === 'stopped'

    // Each guest has two stored steps, the check and the start, and each needs its own key.
    const checkKey = 2 * index + 1
    const needsStart = await step.run('restart', isStopped, checkKey)
    if (!needsStart) continue

    const types = [kind === 'qemu' ? 'qmstart' : 'vzstart']
    const start = { node, types, id: String(vmid), send: () => proxmox.guestPower(guest, 'start') }
    try {
      // After a crash, `step.task` finds the task that we have already started, instead of sending a second request.
      await step.task('restart', start, checkKey + 1)
    } catch (error) {
      if (!(error instanceof UserError)) throw error
      // It isn't a failure if Proxmox or a user has started the guest in the meantime.
      if (!(await isStopped())) continue

      const failure = { sid, node, reason: error.raw ?? error.code }
      failures.push(failure)
      await drill.failedStarts.announce(failure)
    }
  }
  return failures
}
