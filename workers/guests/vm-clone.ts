/**
 * The worker for `vm clone`, which clones a guest or a template. The clone isn't started.
 *
 * Proxmox lists a clone task under the VMID of the source, so two clones of the same template look alike. After a
 * crash, `cloneGuest` therefore only waits for a task if it creates the VMID that this job chose. If Redis has lost the
 * job's progress, `hasCreatedGuest` recognizes the clone by the job ID in its description.
 */
import { ClonePayload, cloneGuest, clonePermissions } from '../../src/cluster/guests/create/clone-guest.ts'
import { describeLeftGuests } from '../../src/cluster/guests/create/left-guests.ts'
import { listNamingLocks } from '../../src/cluster/guests/create/namesakes.ts'
import { hasCreatedGuest } from '../../src/cluster/guests/create/own-guest.ts'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import { guestButton } from '../../src/cluster/guests/guest-job.ts'
import { known } from '../../src/core/observed.ts'
import { defineWorker } from '../../src/core/worker.ts'

export default defineWorker({
  payload: ClonePayload,
  permissions: clonePermissions,
  locks(payload) {
    const locks = listNamingLocks(payload)
    // Proxmox locks a container while cloning it, so a second clone of the same source would fail in the meantime.
    if (payload.kind === 'lxc') locks.push(`clone:${payload.source}`)
    return locks
  },
  hasActed: hasCreatedGuest,
  text: {
    en: {
      steps: { find: 'Find the source', choose: 'Choose a VMID', clone: 'Clone the disks', check: 'Check the new VM' },
      done: '{guest} {created} on {node}',
      // Spanish has a different form of "created" for VMs and for containers.
      strings: { qemu: 'created', lxc: 'created' },
    },
    es: {
      steps: {
        find: 'Buscar el origen',
        choose: 'Elegir un VMID',
        clone: 'Clonar los discos',
        check: 'Comprobar la VM nueva',
      },
      done: '{guest} {created} en {node}',
      strings: { qemu: 'creada', lxc: 'creado' },
    },
  },
  async run(context) {
    const { payload, translate, strings } = context
    const clone = await cloneGuest(context)
    const { kind, vmid, node } = clone
    const values = { guest: guestTitle({ kind, vmid, name: payload.name }), created: translate(kind), node }
    return { verified: known(clone), values, actions: [guestButton('vm start', vmid, strings)] }
  },
  leftovers: describeLeftGuests,
})
