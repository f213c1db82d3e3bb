/**
 * Shuts down guests that were off before a drill (a node failure caused on purpose) but were started when the node
 * booted again.
 *
 * A booting node starts every guest that has the `onboot` option, whether or not it was running before, and a drill
 * must leave the cluster as it found it. We store the list of these guests as a job step, so that after a crash we find
 * their existing shutdown tasks.
 */
import { taskType } from '../../../cluster/guests/guest-job.ts'
import {
  type BootUndo,
  findUnwantedGuests,
  stopUnwantedGuests,
  type UnwantedGuest,
} from '../../../cluster/nodes/onboot.ts'
import { UserError } from '../../../core/errors.ts'
import { known, type Observed, observe } from '../../../core/observed.ts'
import { PveError } from '../../../proxmox/errors/errors.ts'
import type { Drill } from './prepare.ts'

/** Shuts these guests down and returns them, or the reason why they couldn't be read. Sends no request twice. */
export async function stopOnbootGuests({
  context,
  baseline,
  onbootVmids = [],
}: Drill): Promise<Observed<UnwantedGuest[]>> {
  if (onbootVmids.length === 0) return known([])

  const { proxmox, runStep, startTaskOnce, waitForTask, pollUntil } = context
  const undo: BootUndo = {
    proxmox,
    waitUntil: (isMet, timeoutMs) =>
      pollUntil(async () => ((await isMet()) ? 'met' : undefined), { intervalMs: 1000, timeoutMs }),
    async shutDown(guest, { timeoutSeconds, iteration }) {
      const send = () => proxmox.guestPower(guest, 'shutdown', { timeout: timeoutSeconds })
      const task = { node: guest.node, types: [taskType(guest, 'shutdown')], id: String(guest.vmid), send }
      await waitForTask('stop', await startTaskOnce('stop', task, iteration))
    },
    // After one of these errors, carry on with the other guests.
    concernsOneGuest: (error) => error instanceof UserError || error instanceof PveError,
  }

  const before = { offVmids: onbootVmids, seenAtSeconds: baseline.at }
  const unwanted = await runStep('stop', () => observe(findUnwantedGuests(undo, before)))
  if (unwanted.isKnown) await stopUnwantedGuests(undo, unwanted.value)
  return unwanted
}
