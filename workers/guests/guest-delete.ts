/**
 * The worker for `vm delete`. It deletes a stopped guest, the disks in its configuration, and its entries in backup and
 * replication jobs. Other volumes with the same VMID are kept, because they may belong to an earlier guest or to
 * another cluster that uses the same storage.
 *
 * Deleting can't be undone, so the first step checks that the guest is still what the user confirmed: its configuration
 * has the same digest (hash), and HA doesn't manage it. It's fine if the guest has migrated in the meantime.
 *
 * After a crash, that check isn't repeated if it has already passed, since the guest may be gone by then. The job finds
 * its delete task again and waits for it.
 */
import { z } from 'zod'
import { findSameGuest, guestTitle } from '../../src/cluster/guests/guest.ts'
import { defineWorker, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import { text } from './guest-delete.text.ts'

/** How long a deleted guest may still appear in the cluster's guest list. */
const goneTimeoutMs = 20_000

const DeletePayload = z.object({
  vmid: z.int().min(100),
  kind: z.enum(['qemu', 'lxc']),
  name: z.string(),
  /** The digest of the configuration at the time the user confirmed the deletion. */
  digest: z.string().optional(),
})

type Context = RunContext<z.output<typeof DeletePayload>, typeof text.en>

export default defineWorker({
  payload: DeletePayload,
  permissions: [{ path: '/vms/{vmid}', privileges: ['VM.Allocate'] }],
  interrupts: ({ vmid }) => [{ vmid, effect: 'erases' }],
  locks: ({ vmid }) => [`guest:${vmid}`],
  text,
  steps: ['find', 'delete', 'check'],
  async run(context) {
    const { payload, proxmox, step } = context
    const { vmid, kind } = payload

    const { node } = await step.run('find', () => findConfirmedGuest(context))
    await step.task('delete', {
      node,
      types: [kind === 'qemu' ? 'qmdestroy' : 'vzdestroy'],
      id: String(vmid),
      send: () => proxmox.deleteGuest({ node, kind, vmid }, { purge: true, 'destroy-unreferenced-disks': false }),
    })
    return step.verify('check', () => waitUntilGone(context, node))
  },
  async leftovers({ payload, proxmox, translate }) {
    const guest = (await proxmox.resources()).guests.find(
      ({ vmid, name }) => vmid === payload.vmid && name === payload.name,
    )
    return guest ? [translate('left', { guest: guestTitle(payload), node: guest.node })] : []
  },
})

/** Returns the guest's node. Throws unless the guest is stopped and is still what the user confirmed. */
async function findConfirmedGuest({ payload, proxmox, job, userError }: Context): Promise<{ node: string }> {
  const { vmid, name, digest } = payload

  const guest = await findSameGuest(proxmox, payload, job.cluster)
  const [config, state] = await Promise.all([proxmox.guestConfig(guest), proxmox.guestState(guest)])
  if (config.digest !== digest || state.haManaged) throw userError('changed-since', { name, vmid })
  if (state.status !== 'stopped') throw userError('still-running', { name, vmid })
  return { node: guest.node }
}

/** Waits for the guest to disappear from the cluster's guest list, and throws `still-there` if it doesn't. */
async function waitUntilGone(context: Context, node: string): Promise<OutcomeWith<'guest'>> {
  const { payload, proxmox, pollUntil, userError } = context
  const { vmid, name } = payload

  const isGone = async () => {
    const { guests } = await proxmox.resources()
    // Compare the node and name too, because another job may already have reused the VMID for a new guest.
    const isListed = guests.some((guest) => guest.vmid === vmid && guest.node === node && guest.name === name)
    return isListed ? undefined : true
  }
  const isDeleted = await pollUntil(isGone, { intervalMs: 1000, timeoutMs: goneTimeoutMs })
  if (!isDeleted) throw userError('still-there', { name, vmid })

  return { values: { guest: guestTitle(payload) } }
}
