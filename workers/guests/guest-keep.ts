/**
 * The worker for `vm keep`, which sets or removes the expiry date of a temporary guest or snapshot.
 *
 * The date is stored in Proxmox, as a line in the description. Redis only holds a reminder to ask users what to do when
 * the date arrives, and the job's last step replaces that reminder.
 *
 * The lifetime is counted from when the user entered the command, so after a crash the job computes the same date. It
 * only writes the date if the description doesn't already have it.
 */
import { z } from 'zod'
import {
  computeExpiry,
  expiryChange,
  parseExpiry,
  scheduleExpiry,
  withExpiry,
} from '../../src/cluster/guests/expiry/expiry.ts'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import { GuestId, listGuestLocks, locateGuest } from '../../src/cluster/guests/guest-job.ts'
import { findSnapshot } from '../../src/cluster/guests/snapshots/snapshots.ts'
import { UserError } from '../../src/core/errors.ts'
import type { ChangeRequest } from '../../src/core/step-runner.ts'
import { defineWorker, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import type { GuestRef, ProxmoxWriter } from '../../src/proxmox/port.ts'
import { text } from './guest-keep.text.ts'

const KeepPayload = GuestId.extend({
  /** The name of the snapshot to keep. If omitted, the job applies to the guest itself. */
  snapshot: z.string().optional(),
  /** Seconds until the guest or snapshot expires. If omitted, it never expires. */
  lifetime: z.int().optional(),
})

type Context = RunContext<z.output<typeof KeepPayload>, typeof text.en>

export default defineWorker({
  payload: KeepPayload,
  permissions: [{ path: '/vms/{vmid}', privileges: ['VM.Config.Options', 'VM.Snapshot'] }],
  // Giving a guest an expiry date may take it out of service later, so the plan warns if Quorum itself runs in it.
  interrupts: ({ vmid, snapshot, lifetime }) =>
    snapshot === undefined && lifetime !== undefined ? [{ vmid, effect: 'expires' }] : [],
  locks: listGuestLocks,
  text,
  steps: ['find', 'change', 'check'],
  async run(context) {
    const { payload, proxmox, step } = context
    const { snapshot } = payload
    const expiresAt = computeExpiry(context)
    const guest = await locateGuest(context)

    const dateChange =
      snapshot === undefined
        ? expiryChange(proxmox, guest, expiresAt)
        : snapshotExpiryChange(proxmox, guest, snapshot, expiresAt)
    await step.change('change', dateChange)
    return step.verify('check', () => replaceReminder(context, dateChange))
  },
})

/** Checks that the description has the new date, and then replaces the reminder in Redis. */
async function replaceReminder(context: Context, dateChange: ChangeRequest): Promise<OutcomeWith<'what'>> {
  const { payload, job, expiries, strings } = context
  const { snapshot, vmid } = payload

  const hasDate = await dateChange.isDone()
  if (!hasDate) throw new UserError('not-there-after', { what: strings.guests.expires })
  // Remove the old reminder. Otherwise a restore that brings back the old date would make it apply again.
  await expiries.forget(job.cluster, { vmid, snapshot })
  const what = snapshot === undefined ? guestTitle(payload) : `${guestTitle(payload)}: snapshot ${snapshot}`
  return { values: { what }, fields: await scheduleExpiry(context, payload, snapshot) }
}

/** Builds the change that writes `expiresAt` into a snapshot's description, or removes the date if it is undefined. */
function snapshotExpiryChange(
  proxmox: ProxmoxWriter,
  guest: GuestRef,
  snapshot: string,
  expiresAt: number | undefined,
): ChangeRequest {
  const readDescription = async (): Promise<string | undefined> =>
    findSnapshot(await proxmox.snapshots(guest), snapshot, guest.vmid).description
  return {
    call: `PUT /nodes/{node}/${guest.kind}/{vmid}/snapshot/{snapname}/config`,
    id: String(guest.vmid),
    isDone: async () => parseExpiry(await readDescription()) === expiresAt,
    send: async () => proxmox.describeSnapshot(guest, snapshot, withExpiry(await readDescription(), expiresAt)),
  }
}
