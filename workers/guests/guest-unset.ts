/**
 * The worker for `vm unlock` and `vm device remove`. Both remove a key from a guest's configuration that only root@pam
 * may remove: a lock, or a device passed through from the node.
 *
 * The job logs in as root for that one request, and uses its regular API token for everything else. After a crash, it
 * logs in again (asking for the password if it isn't configured) and only sends the request if the key is still there.
 */
import { z } from 'zod'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import {
  describeGuestNow,
  GuestId,
  listGuestLocks,
  locateGuest,
  rebootButtons,
} from '../../src/cluster/guests/guest-job.ts'
import { logInAsRoot, readRootPassword } from '../../src/cluster/hosts/root-login.ts'
import { UserError } from '../../src/core/errors.ts'
import { defineWorker, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import type { GuestRef } from '../../src/proxmox/port.ts'
import { text } from './guest-unset.text.ts'

const UnsetPayload = GuestId.extend({ key: z.string(), digest: z.string().optional() })

type Context = RunContext<z.output<typeof UnsetPayload>, typeof text.en>

export default defineWorker({
  payload: UnsetPayload,
  permissions: [{ rootOnly: 'PUT /nodes/{node}/qemu/{vmid}/config skiplock=1' }],
  locks: listGuestLocks,
  text,
  steps: ['find', 'password', 'remove', 'check'],
  async run(context) {
    const guest = await locateGuest(context)
    await removeAsRoot(context, guest)
    return context.step.verify('check', () => checkRemoval(context, guest))
  },
  leftovers: describeGuestNow,
})

async function removeAsRoot(context: Context, guest: GuestRef): Promise<void> {
  const { payload, root, job, step } = context
  const { key, digest } = payload

  const login = { host: guest.node, cluster: job.cluster }
  const rootClient = await logInAsRoot(root, login, await readRootPassword(context, 'password', login))
  try {
    await step.change('remove', {
      call: `PUT /nodes/{node}/${guest.kind}/{vmid}/config`,
      id: String(guest.vmid),
      isDone: () => isRemoved(context, guest),
      // Proxmox refuses to change a locked guest, so removing the lock itself needs `skiplock`.
      send: () => rootClient.updateGuest(guest, { delete: key, digest, skiplock: key === 'lock' || undefined }),
    })
  } finally {
    await rootClient.close()
  }
}

/** Throws if the key is still there, and warns if its removal only applies after a reboot. */
async function checkRemoval(context: Context, guest: GuestRef): Promise<OutcomeWith<'guest' | 'key'>> {
  const { payload, proxmox, translate, strings } = context
  const { key } = payload

  if (!(await isRemoved(context, guest))) throw new UserError('still-set', { what: key, vmid: guest.vmid })

  const values = { guest: guestTitle(payload), key }
  const pendingChanges = await proxmox.pendingChanges(guest)
  if (!pendingChanges.some((pending) => pending.key === key)) return { values }

  return {
    values,
    warnings: [translate('pending', values)],
    actions: rebootButtons(guest.vmid, strings),
  }
}

const isRemoved = async ({ payload, proxmox }: Context, guest: GuestRef): Promise<boolean> =>
  (await proxmox.guestConfig(guest))[payload.key] === undefined
