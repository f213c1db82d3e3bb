/**
 * Deletes a stopped guest, the disks in its configuration, and its entries in backup and replication jobs. Other
 * volumes with its VMID stay: they may be those of an earlier guest, or of another cluster on the same storage.
 *
 * This cannot be undone, so the first step checks that the guest is still what a person confirmed: its configuration
 * has the same digest (hash), and HA does not manage it. It may have migrated meanwhile.
 *
 * After a crash that check is not repeated once it is stored, since the guest may be gone. The job finds its delete
 * task again and waits for it.
 */
import { z } from 'zod'
import { findSameGuest, guestTitle } from '../../src/cluster/guests/guest.ts'
import { known } from '../../src/core/observed.ts'
import { defineWorker } from '../../src/core/worker.ts'

/** How long the cluster may list a guest after it was deleted. */
const goneTimeoutMs = 20_000

export default defineWorker({
  payload: z.object({
    vmid: z.int().min(100),
    kind: z.enum(['qemu', 'lxc']),
    name: z.string(),
    /** Digest of the configuration that was confirmed. */
    digest: z.string().optional(),
  }),
  permissions: [{ path: '/vms/{vmid}', privileges: ['VM.Allocate'] }],
  interrupts: ({ vmid }) => [{ vmid, effect: 'erases' }],
  locks: ({ vmid }) => [`guest:${vmid}`],
  text: {
    en: {
      steps: { find: 'Check it once more', delete: 'Delete it', check: 'Check that it is gone' },
      done: '{guest} deleted',
      strings: { left: '{guest} is still on {node}' },
      errors: {
        'changed-since': {
          says: '{name} ({vmid}) was changed after this was confirmed, so it was not deleted.',
          hint: 'vm delete {vmid}',
        },
        'still-running': { says: '{name} ({vmid}) is running, so it was not deleted.', hint: 'vm stop {vmid}' },
        'still-there': {
          says: 'The task succeeded, but the cluster still lists {name} ({vmid}).',
          hint: 'vm show {vmid}',
        },
      },
    },
    es: {
      steps: { find: 'Comprobar el estado', delete: 'Eliminar', check: 'Comprobar que ya no existe' },
      done: 'Se eliminó {guest}',
      strings: { left: '{guest} sigue en {node}' },
      errors: {
        'changed-since': {
          says: '{name} ({vmid}) cambió después de la confirmación, así que no se eliminó.',
          hint: 'vm delete {vmid}',
        },
        'still-running': { says: '{name} ({vmid}) está en ejecución, así que no se eliminó.', hint: 'vm stop {vmid}' },
        'still-there': {
          says: 'La tarea terminó bien, pero el clúster todavía muestra {name} ({vmid}).',
          hint: 'vm show {vmid}',
        },
      },
    },
  },
  async run({ payload, proxmox, job, runStep, startTaskOnce, waitForTask, pollUntil, userError }) {
    const { vmid, kind, name, digest } = payload
    const { node } = await runStep('find', async () => {
      const guest = await findSameGuest(proxmox, payload, job.cluster)
      const [config, state] = await Promise.all([proxmox.guestConfig(guest), proxmox.guestState(guest)])
      if (config.digest !== digest || state.haManaged) throw userError('changed-since', { name, vmid })
      if (state.status !== 'stopped') throw userError('still-running', { name, vmid })
      return { node: guest.node }
    })

    const upid = await startTaskOnce('delete', {
      node,
      types: [kind === 'qemu' ? 'qmdestroy' : 'vzdestroy'],
      id: String(vmid),
      send: () => proxmox.deleteGuest({ node, kind, vmid }, { purge: true, 'destroy-unreferenced-disks': false }),
    })
    await waitForTask('delete', upid)

    return runStep('check', async () => {
      const isGone = async () => {
        const { guests } = await proxmox.resources()
        // Another job may have given the freed VMID to a new guest already.
        const isListed = guests.some((guest) => guest.vmid === vmid && guest.node === node && guest.name === name)
        return isListed ? undefined : true
      }
      const isDeleted = await pollUntil(isGone, { intervalMs: 1000, timeoutMs: goneTimeoutMs })
      if (!isDeleted) throw userError('still-there', { name, vmid })

      return { verified: known({ isDeleted }), values: { guest: guestTitle(payload) } }
    })
  },
  async leftovers({ payload, proxmox, translate }) {
    const guest = (await proxmox.resources()).guests.find(
      ({ vmid, name }) => vmid === payload.vmid && name === payload.name,
    )
    return guest ? [translate('left', { guest: guestTitle(payload), node: guest.node })] : []
  },
})
