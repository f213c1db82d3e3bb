/**
 * Shuts down the guests that were off before a drill, and that the boot of the restored node has started.
 *
 * A node that boots starts every guest with the option `onboot`, whether or not it ran before, and a drill must leave
 * the cluster as it found it. The list of those guests is stored as a step, so after a crash each shutdown task is
 * found again.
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

/** Returns the guests that were asked to shut down. After a crash, no request is sent twice. */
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
    concernsOneGuest: (error) => error instanceof UserError || error instanceof PveError,
  }

  const before = { offVmids: onbootVmids, seenAtSeconds: baseline.at }
  const unwanted = await runStep('stop', () => observe(findUnwantedGuests(undo, before)))
  if (unwanted.isKnown) await stopUnwantedGuests(undo, unwanted.value)
  return unwanted
}
