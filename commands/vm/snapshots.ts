import { z } from 'zod'
import { expiryIn, withExpiry } from '../../src/cluster/guests/expiry/expiry.ts'
import { guestTitle, readGuest } from '../../src/cluster/guests/guest.ts'
import { guestButton } from '../../src/cluster/guests/guest-job.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { reads } from '../../src/core/needs.ts'
import { redact } from '../../src/core/redact.ts'
import { moment } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'

/** The snapshots of a guest, newest first. */
export default defineCommand({
  also: ['ct'],
  aliases: { es: ['instantáneas'] },
  role: 'viewer',
  risk: 'reads',
  pools: ['guest'],
  needs: [reads.guests, reads.nodes],
  args: z.object({ guest: arg.guest() }),
  positionals: ['guest'],
  text: {
    en: {
      summary: 'List snapshots',
      args: { guest: 'Name or VMID' },
      words: {
        title: 'Snapshots of {guest}: {count}',
        taken: 'Taken',
        description: 'Description',
        next: 'To go back: `/pve vm rollback {vmid} {name}`\nTo delete: `/pve vm delsnapshot {vmid} {name}`',
      },
    },
    es: {
      summary: 'Listar los snapshots',
      args: { guest: 'Nombre o VMID' },
      words: {
        title: 'Snapshots de {guest}: {count}',
        taken: 'Creado',
        description: 'Descripción',
        next: 'Para revertir: `/pve vm rollback {vmid} {name}`\nPara eliminar: `/pve vm delsnapshot {vmid} {name}`',
      },
    },
  },
  phrases: {
    en: ['(snapshots|list snapshot|which snapshot) of {guest}'],
    es: ['instantáneas de {guest}'],
  },
  examples: [{ say: 'vm snapshots app1', answers: true }],
  async plan(context) {
    const { args, proxmox, cluster, say, services, asker, signal } = context
    const words = services.words[asker.language]
    const { guest } = await readGuest(proxmox, args.guest, cluster, signal)
    const snapshots = (await proxmox.snapshots(guest, { signal })).reverse()

    const title = say('title', { guest: guestTitle(guest), count: snapshots.length })
    const [newest] = snapshots
    if (!newest) return answer({ title, actions: [guestButton('vm snapshot', guest.vmid, words)] })

    const formatTime = (seconds: number | undefined) => (seconds ? moment(seconds * 1000, asker) : '')
    return answer({
      title,
      text: say('next', { vmid: guest.vmid, name: newest.name }),
      table: {
        columns: [words.labels.name, say('taken'), words.labels.memory, words.guests.expires, say('description')],
        rows: snapshots.map(({ name, takenAt, hasMemory, description }) => [
          name,
          formatTime(takenAt),
          hasMemory ? words.say.yes : words.say.no,
          formatTime(expiryIn(description)),
          redact(withExpiry(description, undefined).slice(0, 255)),
        ]),
      },
    })
  },
})
