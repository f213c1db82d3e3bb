import { Refused } from '../../../core/errors.ts'
import type { FailedStart } from '../failed-starts.ts'
import { type Drill, guestsWithoutHa } from './prepare.ts'

/** Starts the guests on the restored node that HA does not start. Returns those that did not start, which it has announced. */
export async function startGuestsWithoutHa(drill: Drill): Promise<FailedStart[]> {
  const { payload, proxmox, effect, follow, step } = drill.context
  const { node } = payload
  const failures: FailedStart[] = []
  for (const [i, { sid, vmid, kind }] of guestsWithoutHa(drill).entries()) {
    const guest = { node, kind, vmid }
    const isStopped = async (): Promise<boolean> => (await proxmox.guestState(guest)).status === 'stopped'
    if (!(await step('restart', isStopped, 2 * i + 1))) continue
    const types = [kind === 'qemu' ? 'qmstart' : 'vzstart']
    const start = { node, types, id: String(vmid), send: () => proxmox.guestPower(guest, 'start') }
    try {
      await follow('restart', await effect('restart', start, 2 * i + 2))
    } catch (error) {
      if (!(error instanceof Refused)) throw error
      // Proxmox or a person may have started it meanwhile.
      if (!(await isStopped())) continue
      const failure = { sid, node, reason: error.raw ?? error.code }
      failures.push(failure)
      await drill.failedStarts.announce(failure)
    }
  }
  return failures
}
