import { z } from 'zod'
import { parseExpiry, withExpiry } from '../../src/cluster/guests/expiry/expiry.ts'
import { guestTitle, readGuest } from '../../src/cluster/guests/guest.ts'
import { guestButton } from '../../src/cluster/guests/guest-job.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { redact } from '../../src/core/redact.ts'
import { timestampMarkup } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'

/** The snapshots of a guest, newest first. */
export default defineCommand({
  also: ['ct'],
  aliases: { es: ['instantáneas'] },
  role: 'viewer',
  risk: 'reads',
  pools: ['guest'],
  permissions: [readPermissions.guests, readPermissions.nodes],
  args: z.object({ guest: arg.guest() }),
  positionals: ['guest'],
  text: {
    en: {
      summary: 'List snapshots',
      args: { guest: 'Name or VMID' },
      strings: {
        title: 'Snapshots of {guest}: {count}',
        taken: 'Taken',
        description: 'Description',
        next: 'To go back: `/pve vm rollback {vmid} {name}`\nTo delete: `/pve vm delsnapshot {vmid} {name}`',
      },
    },
    es: {
      summary: 'Listar los snapshots',
      args: { guest: 'Nombre o VMID' },
      strings: {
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
  examples: [{ input: 'vm snapshots app1', answers: true }],
  async plan(context) {
    const { args, proxmox, cluster, translate, services, caller, signal } = context
    const strings = services.strings[caller.language]
    const { guest } = await readGuest(proxmox, args.guest, cluster, signal)
    const snapshots = (await proxmox.snapshots(guest, { signal })).toReversed()

    const title = translate('title', { guest: guestTitle(guest), count: snapshots.length })
    const [newest] = snapshots
    if (!newest) return answer({ title, actions: [guestButton('vm snapshot', guest.vmid, strings)] })

    const formatTime = (seconds: number | undefined) => (seconds ? timestampMarkup(seconds * 1000, caller) : '')
    return answer({
      title,
      text: translate('next', { vmid: guest.vmid, name: newest.name }),
      table: {
        columns: [
          strings.labels.name,
          translate('taken'),
          strings.labels.memory,
          strings.guests.expires,
          translate('description'),
        ],
        rows: snapshots.map(({ name, takenAt, hasMemory, description }) => [
          name,
          formatTime(takenAt),
          hasMemory ? strings.common.yes : strings.common.no,
          formatTime(parseExpiry(description)),
          redact(withExpiry(description, undefined).slice(0, 255)),
        ]),
      },
    })
  },
})
