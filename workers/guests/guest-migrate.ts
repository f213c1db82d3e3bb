/**
 * Migrates a guest to another node, and reads its state there. Guests that HA manages use `ha-move` instead.
 *
 * The migration task runs on the node that the guest leaves. The first step stores that node, so after a crash the job
 * finds the task there, even if the guest has arrived by then.
 */
import { z } from 'zod'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import {
  describeGuestNow,
  GuestId,
  guestButton,
  listGuestLocks,
  locateGuest,
} from '../../src/cluster/guests/guest-job.ts'
import { warnUnlessWorking } from '../../src/cluster/guests/read-condition.ts'
import { migrateGuest } from '../../src/cluster/ha/migration.ts'
import { known } from '../../src/core/observed.ts'
import { defineWorker } from '../../src/core/worker.ts'

export default defineWorker({
  payload: GuestId.extend({
    target: z.string(),
    running: z.boolean(),
    localDisks: z.boolean(),
    storage: z.string().optional(),
  }),
  permissions: [
    { path: '/vms/{vmid}', privileges: ['VM.Migrate'] },
    { path: '/storage/{storage}', privileges: ['Datastore.AllocateSpace'] },
  ],
  interrupts: ({ vmid, kind, running }) => (running && kind === 'lxc' ? [{ vmid, effect: 'restarts' }] : []),
  locks: listGuestLocks,
  text: {
    en: {
      steps: { find: 'Find its node', move: 'Migrate it', check: 'Check it on the new node' },
      done: '{guest} migrated to {target}',
    },
    es: {
      steps: { find: 'Buscar su nodo', move: 'Migrar', check: 'Comprobar en el nodo nuevo' },
      done: '{guest} migró a {target}',
    },
  },
  async run(context) {
    const { payload, proxmox, runStep, strings } = context
    const { target, running } = payload
    const guest = await locateGuest(context)
    // It is there already if Redis has lost the steps of an earlier run.
    if (guest.node !== target) await migrateGuest(context, guest, payload)
    return runStep('check', async () => {
      const { status } = await proxmox.guestState({ ...guest, node: target })
      const hasStopped = running && status === 'stopped'
      return {
        verified: known(status),
        values: { guest: guestTitle(payload), target },
        warnings: running ? await warnUnlessWorking(context, [payload]) : [],
        actions: hasStopped ? [guestButton('vm start', guest.vmid, strings)] : [],
      }
    })
  },
  leftovers: describeGuestNow,
})
