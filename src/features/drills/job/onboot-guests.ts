/** The boot that ends a drill also starts the guests with `onboot` that were off. This phase shuts them down again. */
import { taskType } from '../../../cluster/guests/guest-job.ts'
import {
  type BootUndo,
  findUnwantedGuests,
  stopUnwantedGuests,
  type UnwantedGuest,
} from '../../../cluster/nodes/onboot.ts'
import { Refused } from '../../../core/errors.ts'
import { known, type Observed, observe } from '../../../core/observed.ts'
import { PveError } from '../../../proxmox/errors/errors.ts'
import type { Drill } from './prepare.ts'

/** Returns the guests that were asked to shut down. After a crash, no request is sent twice. */
export async function stopGuestsStartedAtBoot({
  context,
  baseline,
  onbootVmids = [],
}: Drill): Promise<Observed<UnwantedGuest[]>> {
  if (onbootVmids.length === 0) return known([])

  const { proxmox, step, effect, follow, until } = context
  const undo: BootUndo = {
    proxmox,
    waitUntil: (isMet, withinMs) =>
      until(async () => ((await isMet()) ? 'met' : undefined), { everyMs: 1000, withinMs }),
    async shutDown(guest, { timeoutSeconds, round }) {
      const send = () => proxmox.guestPower(guest, 'shutdown', { timeout: timeoutSeconds })
      const task = { node: guest.node, types: [taskType(guest, 'shutdown')], id: String(guest.vmid), send }
      await follow('stop', await effect('stop', task, round))
    },
    concernsOneGuest: (error) => error instanceof Refused || error instanceof PveError,
  }

  const before = { offVmids: onbootVmids, seenAtSeconds: baseline.at }
  const unwanted = await step('stop', () => observe(findUnwantedGuests(undo, before)))
  if (unwanted.isKnown) await stopUnwantedGuests(undo, unwanted.value)
  return unwanted
}
