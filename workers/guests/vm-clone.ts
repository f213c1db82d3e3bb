import { CloneOrder, cloneGuest, cloneNeeds } from '../../src/cluster/guests/create/clone-guest.ts'
import { describeLeftGuests, hasCreatedGuest } from '../../src/cluster/guests/create/create-guest.ts'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import { guestButton, lockGuest } from '../../src/cluster/guests/guest-job.ts'
import { known } from '../../src/core/observed.ts'
import { defineWorker } from '../../src/core/worker.ts'

/** Clones a guest or template. */
export default defineWorker({
  payload: CloneOrder,
  needs: cloneNeeds,
  locks: lockGuest,
  hasActed: hasCreatedGuest,
  text: {
    en: {
      steps: { find: 'Find the source', choose: 'Choose a VMID', clone: 'Clone the disks', check: 'Check the new VM' },
      done: '{guest} {created} on {node}',
      words: { qemu: 'created', lxc: 'created' },
    },
    es: {
      steps: {
        find: 'Buscar el origen',
        choose: 'Elegir un VMID',
        clone: 'Clonar los discos',
        check: 'Comprobar la VM nueva',
      },
      done: '{guest} {created} en {node}',
      words: { qemu: 'creada', lxc: 'creado' },
    },
  },
  async run(context) {
    const { payload, say, words } = context
    const clone = await cloneGuest(context)
    const { kind, vmid, node } = clone
    const values = { guest: guestTitle({ kind, vmid, name: payload.name }), created: say(kind), node }
    return { verified: known(clone), values, actions: [guestButton('vm start', vmid, words)] }
  },
  leftovers: describeLeftGuests,
})
