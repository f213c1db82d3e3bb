import { z } from 'zod'
import { describeStatus } from '../../src/cluster/guests/describe-guest.ts'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import {
  describeGuestNow,
  GuestId,
  guestButton,
  locateGuest,
  lockGuest,
  runTask,
  taskType,
} from '../../src/cluster/guests/guest-job.ts'
import { readGuestSnapshot } from '../../src/cluster/guests/snapshots/snapshots.ts'
import { Refused } from '../../src/core/errors.ts'
import { defineWorker } from '../../src/core/worker.ts'

/** The task ends before the guest has started, and its configuration can stay locked for 30 s. */
const startTimeoutMs = 60_000

/** Rolls a guest back to a snapshot. */
export default defineWorker({
  payload: GuestId.extend({ snapshot: z.string(), start: z.boolean() }),
  needs: [{ path: '/vms/{vmid}', privileges: ['VM.Snapshot', 'VM.PowerMgmt'] }],
  unstoppable: true,
  locks: lockGuest,
  text: {
    en: {
      steps: { find: 'Find its node', rollback: 'Roll back', check: 'Check its state' },
      done: '{guest} rolled back to {snapshot}',
      words: { notStarted: 'It did not start again.' },
    },
    es: {
      steps: { find: 'Buscar su nodo', rollback: 'Revertir', check: 'Comprobar su estado' },
      done: '{guest} se revirtió a {snapshot}',
      words: { notStarted: 'No volvió a iniciarse.' },
    },
  },
  async run(context) {
    const { payload, proxmox, step, until, say, words } = context
    const { snapshot, start } = payload
    const guest = await locateGuest(context)

    const send = () => proxmox.rollBack(guest, snapshot, { start: start || undefined })
    await runTask(context, 'rollback', { guest, type: taskType(guest, 'rollback'), send })

    return step('check', async () => {
      const target = await readGuestSnapshot(proxmox, guest, snapshot)
      if (!target?.isCurrent) throw new Refused('not-there-after', { what: snapshot })

      const isRunning = async () => (await proxmox.guestState(guest)).status === 'running' || undefined
      if (start) await until(isRunning, { everyMs: 1000, withinMs: startTimeoutMs })

      const { status } = await proxmox.guestState(guest)
      return {
        values: { guest: guestTitle(payload), snapshot },
        fields: [{ name: words.labels.status, value: describeStatus(status, words) }],
        warnings: start && status === 'stopped' ? [say('notStarted')] : [],
        actions: status === 'stopped' ? [guestButton('vm start', guest.vmid, words)] : [],
      }
    })
  },
  leftovers: describeGuestNow,
})
