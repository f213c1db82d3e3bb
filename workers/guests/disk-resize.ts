import { z } from 'zod'
import { growDisk } from '../../src/cluster/guests/disks/disks.ts'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import { describeGuestNow, diskNeeds, GuestId, locateGuest, lockGuest } from '../../src/cluster/guests/guest-job.ts'
import { optionalField } from '../../src/core/message.ts'
import { known } from '../../src/core/observed.ts'
import { formatSize } from '../../src/core/values/args.ts'
import { defineWorker } from '../../src/core/worker.ts'

/** Grows a disk of a guest. */
export default defineWorker({
  payload: GuestId.extend({ disk: z.string(), bytes: z.number(), digest: z.string().optional() }),
  needs: diskNeeds,
  unstoppable: true,
  locks: lockGuest,
  text: {
    en: {
      steps: { find: 'Find its node', resize: 'Grow the disk' },
      done: '{guest}: disk {disk} has {size}',
      words: { inside: 'Grow the partition and the file system inside the VM.' },
    },
    es: {
      steps: { find: 'Buscar su nodo', resize: 'Ampliar el disco' },
      done: '{guest}: el disco {disk} tiene {size}',
      words: { inside: 'Amplía la partición y el sistema de archivos dentro de la VM.' },
    },
  },
  async run(context) {
    const { payload, say, words } = context
    const bytes = await growDisk(context, await locateGuest(context), payload)
    return {
      verified: known(bytes),
      values: { guest: guestTitle(payload), disk: payload.disk, size: formatSize(payload.bytes) },
      fields: optionalField(words.guests.nextStep, payload.kind === 'qemu' && say('inside')),
    }
  },
  leftovers: describeGuestNow,
})
