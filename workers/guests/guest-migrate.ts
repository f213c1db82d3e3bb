/**
 * The worker for `vm migrate`. It migrates a guest to another node and checks its state there. Guests that are managed
 * by HA use the `ha-move` worker instead.
 *
 * The migration task runs on the source node. The first step stores that node, so that after a crash the job can find
 * the task there, even if the guest has already arrived on the target.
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
import { defineWorker, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import type { GuestRef } from '../../src/proxmox/port.ts'
import { text } from './guest-migrate.text.ts'

const MigratePayload = GuestId.extend({
  target: z.string(),
  /** Whether the guest was running when the migration was planned. */
  running: z.boolean(),
  /** Whether to migrate disks on local storage too. */
  localDisks: z.boolean(),
  /** The storage on the target node to put the local disks on. */
  storage: z.string().optional(),
})

type Context = RunContext<z.output<typeof MigratePayload>, typeof text.en>

export default defineWorker({
  payload: MigratePayload,
  permissions: [
    { path: '/vms/{vmid}', privileges: ['VM.Migrate'] },
    { path: '/storage/{storage}', privileges: ['Datastore.AllocateSpace'] },
  ],
  // Containers can't migrate while running, so Proxmox stops them and starts them again on the target.
  interrupts: ({ vmid, kind, running }) => (running && kind === 'lxc' ? [{ vmid, effect: 'restarts' }] : []),
  locks: listGuestLocks,
  text,
  steps: ['find', 'move', 'check'],
  async run(context) {
    const { payload, step } = context
    const guest = await locateGuest(context)
    // The guest can already be on the target if it was migrated by an earlier attempt whose progress Redis has lost.
    if (guest.node !== payload.target) await migrateGuest(context, guest, payload)
    return step.verify('check', () => checkOnTarget(context, guest))
  },
  leftovers: describeGuestNow,
})

/** Reads the guest's state on the target node, and warns if it was running and no longer works. */
async function checkOnTarget(context: Context, guest: GuestRef): Promise<OutcomeWith<'guest' | 'target'>> {
  const { payload, proxmox, strings } = context
  const { target, running } = payload

  const { status } = await proxmox.guestState({ ...guest, node: target })
  const hasStopped = running && status === 'stopped'
  return {
    values: { guest: guestTitle(payload), target },
    warnings: running ? await warnUnlessWorking(context, [payload]) : [],
    actions: hasStopped ? [guestButton('vm start', guest.vmid, strings)] : [],
  }
}
