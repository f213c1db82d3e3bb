/**
 * The worker for `vm clone`, which clones a guest or a template. The clone isn't started, and doesn't start at
 * boot either, because it has the addresses and services of its source.
 *
 * Proxmox lists a clone task under the VMID of the source, so two clones of the same template look alike. After a
 * crash, `cloneGuest` therefore only waits for a task if it creates the VMID that this job chose. If Redis has lost the
 * job's progress, `hasCreatedGuest` recognizes the clone by the job ID in its description.
 */

import { parseConfig } from '../../src/cluster/guests/config/parse.ts'
import { ClonePayload, cloneGuest, clonePermissions } from '../../src/cluster/guests/create/clone-guest.ts'
import { describeLeftGuests } from '../../src/cluster/guests/create/left-guests.ts'
import { listNamingLocks } from '../../src/cluster/guests/create/namesakes.ts'
import { hasCreatedGuest } from '../../src/cluster/guests/create/own-guest.ts'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import { guestButton } from '../../src/cluster/guests/guest-job.ts'
import { UserError } from '../../src/core/errors.ts'
import { defineWorker, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import type { GuestRef } from '../../src/proxmox/port.ts'
import { text } from './vm-clone.text.ts'

type Context = RunContext<ClonePayload, typeof text.en>

export default defineWorker({
  payload: ClonePayload,
  permissions: [...clonePermissions, { path: '/vms/{vmid}', privileges: ['VM.Config.Options'] }],
  locks(payload) {
    const locks = listNamingLocks(payload)
    // Proxmox locks a container while cloning it, so a second clone of the same source would fail in the meantime.
    if (payload.kind === 'lxc') locks.push(`clone:${payload.source}`)
    return locks
  },
  findsOwnChange: hasCreatedGuest,
  text,
  steps: ['find', 'choose', 'clone', 'check', 'onboot'],
  async run(context) {
    const clone = await cloneGuest(context)
    await clearOnboot(context, clone)
    return context.step.verify('onboot', () => checkClone(context, clone), { key: 'read-back' })
  },
  leftovers: describeLeftGuests,
})

/** Turns off `onboot` if the clone has inherited it. Proxmox's clone request has no parameter for that. */
async function clearOnboot(context: Context, clone: GuestRef): Promise<void> {
  await context.step.change('onboot', {
    call: `PUT /nodes/{node}/${clone.kind}/{vmid}/config`,
    id: String(clone.vmid),
    isDone: async () => !(await startsOnBoot(context, clone)),
    send: () => context.proxmox.updateGuest(clone, { onboot: false }),
    // A clone that was finished despite a cancellation must not start at boot either.
    tidiesUp: true,
  })
}

const startsOnBoot = async ({ proxmox }: Context, clone: GuestRef): Promise<boolean> =>
  parseConfig(await proxmox.guestConfig(clone)).startsOnBoot

/**
 * Reads the clone's configuration back, and builds the job's result.
 * @throws UserError if the clone would still start at boot
 */
async function checkClone(context: Context, clone: GuestRef): Promise<OutcomeWith<'guest' | 'created' | 'node'>> {
  const { payload, translate, strings } = context
  const { kind, vmid, node } = clone
  if (await startsOnBoot(context, clone)) throw new UserError('not-there-after', { what: 'onboot' })

  const values = { guest: guestTitle({ kind, vmid, name: payload.name }), created: translate(kind), node }
  return { values, actions: [guestButton('vm start', vmid, strings)] }
}
