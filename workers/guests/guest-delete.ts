import { z } from 'zod'
import { findSameGuest, guestTitle } from '../../src/cluster/guests/guest.ts'
import { Refused } from '../../src/core/errors.ts'
import { known } from '../../src/core/observed.ts'
import { defineWorker } from '../../src/core/worker.ts'

/** How long the cluster may list a guest after it was deleted. */
const goneWithinMs = 20_000

/**
 * Deletes a guest, all its disks (also unreferenced ones), and its entries in backup and replication jobs. Refuses if its
 * configuration has changed since a person confirmed, or if it is running. It may have migrated meanwhile.
 */
export default defineWorker({
  payload: z.object({
    vmid: z.int().min(100),
    kind: z.enum(['qemu', 'lxc']),
    name: z.string(),
    /** Digest of the configuration that was confirmed. */
    digest: z.string().optional(),
  }),
  needs: [{ path: '/vms/{vmid}', privileges: ['VM.Allocate'] }],
  locks: ({ vmid }) => [`guest:${vmid}`],
  text: {
    en: {
      steps: { find: 'Check it once more', delete: 'Delete it', check: 'Check that it is gone' },
      done: '{guest} deleted',
      words: { left: '{guest} is still on {node}' },
      refusals: {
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
      words: { left: '{guest} sigue en {node}' },
      refusals: {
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
  async run({ payload, proxmox, job, step, effect, follow, until }) {
    const { vmid, kind, name, digest } = payload
    const { node } = await step('find', async () => {
      const guest = await findSameGuest(proxmox, payload, job.cluster)
      const [config, state] = await Promise.all([proxmox.guestConfig(guest), proxmox.guestState(guest)])
      if (config.digest !== digest || state.haManaged) throw new Refused('changed-since', { name, vmid })
      if (state.status !== 'stopped') throw new Refused('still-running', { name, vmid })
      return { node: guest.node }
    })

    const upid = await effect('delete', {
      node,
      types: [kind === 'qemu' ? 'qmdestroy' : 'vzdestroy'],
      id: String(vmid),
      send: () => proxmox.deleteGuest({ node, kind, vmid }, { purge: true, 'destroy-unreferenced-disks': true }),
    })
    await follow('delete', upid)

    return step('check', async () => {
      const isGone = async () => {
        const { guests } = await proxmox.resources()
        // Another job may have given the freed VMID to a new guest already.
        const isListed = guests.some((guest) => guest.vmid === vmid && guest.node === node && guest.name === name)
        return isListed ? undefined : true
      }
      const isDeleted = await until(isGone, { everyMs: 1000, withinMs: goneWithinMs })
      if (!isDeleted) throw new Refused('still-there', { name, vmid })

      return { verified: known({ isDeleted }), values: { guest: guestTitle(payload) } }
    })
  },
  async leftovers({ payload, proxmox, say }) {
    const guest = (await proxmox.resources()).guests.find(({ vmid }) => vmid === payload.vmid)
    return guest ? [say('left', { guest: guestTitle(payload), node: guest.node })] : []
  },
})
