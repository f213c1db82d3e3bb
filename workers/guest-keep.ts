import { z } from 'zod'
import { Refused } from '../src/core/errors.ts'
import { defineWorker } from '../src/core/worker.ts'
import { expiryIn, expiryOf, scheduleExpiry, withExpiry } from '../src/guests/expiry.ts'
import { guestTitle } from '../src/guests/guest.ts'
import { GuestId, locateGuest, lockGuest } from '../src/guests/guest-job.ts'
import { findSnapshot } from '../src/guests/snapshots.ts'

/** Sets or removes the expiry date in the description of a guest or of one of its snapshots. */
export default defineWorker({
  payload: GuestId.extend({
    snapshot: z.string().optional(),
    /** Seconds from now. Absent: it never expires. */
    lifetime: z.int().optional(),
  }),
  needs: [{ path: '/vms/{vmid}', privileges: ['VM.Config.Options', 'VM.Snapshot'] }],
  locks: lockGuest,
  text: {
    en: {
      steps: { find: 'Find its node', change: 'Change the expiry date', check: 'Check the date' },
      done: '{what} is kept',
    },
    es: {
      steps: { find: 'Buscar su nodo', change: 'Cambiar el vencimiento', check: 'Comprobar la fecha' },
      done: 'Se conserva {what}',
    },
  },
  async run(context) {
    const { payload, proxmox, step, change, words } = context
    const { snapshot, vmid } = payload
    const at = expiryOf(context)
    const guest = await locateGuest(context)
    const read = async (): Promise<{ description?: string; digest?: string }> =>
      snapshot === undefined ? proxmox.guestConfig(guest) : findSnapshot(await proxmox.snapshots(guest), snapshot, vmid)
    const isDone = async () => expiryIn((await read()).description) === at
    await change('change', {
      call: `PUT /nodes/{node}/${guest.kind}/{vmid}${snapshot === undefined ? '' : '/snapshot/{snapname}'}/config`,
      id: String(vmid),
      isDone,
      async send() {
        const before = await read()
        const description = withExpiry(before.description, at)
        if (snapshot !== undefined) return proxmox.describeSnapshot(guest, snapshot, description)
        return proxmox.updateGuest(guest, {
          ...(description ? { description } : { delete: 'description' }),
          digest: before.digest,
        })
      },
    })
    return step('check', async () => {
      if (!(await isDone())) throw new Refused('not-there-after', { what: words.guests.expires })
      const what = snapshot === undefined ? guestTitle(payload) : `${guestTitle(payload)}: snapshot ${snapshot}`
      return { values: { what }, fields: await scheduleExpiry(context, payload, snapshot) }
    })
  },
})
