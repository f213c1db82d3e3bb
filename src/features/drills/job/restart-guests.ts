/**
 * Starts the guests that went down with the node of a drill and that Proxmox HA does not manage.
 *
 * Whether a guest needs a start is stored as a step, since its node may have started it at boot. After a crash the same
 * guests are chosen, and their start tasks are found again.
 */
import { UserError } from '../../../core/errors.ts'
import type { FailedStart } from '../failed-starts.ts'
import { type Drill, guestsWithoutHa } from './prepare.ts'

/** Starts the guests on the restored node that HA does not start. Returns those that did not start, which it has announced. */
export async function startGuestsWithoutHa(drill: Drill): Promise<FailedStart[]> {
  const { payload, proxmox, startTaskOnce, waitForTask, runStep } = drill.context
  const { node } = payload
  const failures: FailedStart[] = []

  for (const [index, { sid, vmid, kind }] of guestsWithoutHa(drill).entries()) {
    const guest = { node, kind, vmid }
    const isStopped = async (): Promise<boolean> => (await proxmox.guestState(guest)).status === 'stopped'

    // Each guest has two stored steps, which need numbers of their own: the check and the start.
    const checkIteration = 2 * index + 1
    const needsStart = await runStep('restart', isStopped, checkIteration)
    if (!needsStart) continue

    const types = [kind === 'qemu' ? 'qmstart' : 'vzstart']
    const start = { node, types, id: String(vmid), send: () => proxmox.guestPower(guest, 'start') }
    try {
      await waitForTask('restart', await startTaskOnce('restart', start, checkIteration + 1))
    } catch (error) {
      if (!(error instanceof UserError)) throw error
      // Proxmox or a person may have started it meanwhile.
      if (!(await isStopped())) continue

      const failure = { sid, node, reason: error.raw ?? error.code }
      failures.push(failure)
      await drill.failedStarts.announce(failure)
    }
  }
  return failures
}
