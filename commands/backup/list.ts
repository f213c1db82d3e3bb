import { z } from 'zod'
import { type Backup, backupId, vmidOf } from '../../src/cluster/backups/backups.ts'
import { readAllBackups, readGuestBackups } from '../../src/cluster/backups/ownership.ts'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import { guestButton } from '../../src/cluster/guests/guest-job.ts'
import { listNames } from '../../src/cluster/guests/selection.ts'
import { storageLabel } from '../../src/cluster/storage/volumes.ts'
import { arg, formatSize } from '../../src/core/args.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { Refused } from '../../src/core/errors.ts'
import { readResources } from '../../src/core/guests/find.ts'
import { fill } from '../../src/core/language.ts'
import { optionalField } from '../../src/core/message.ts'
import { reads } from '../../src/core/needs.ts'
import { tableOf } from '../../src/core/table.ts'
import { moment } from '../../src/core/time.ts'

const mostRows = 100
const mostNamed = 10

/** The newest backup of each VMID, newest first. */
const newestOfEach = (backups: readonly Backup[]): Backup[] =>
  [...new Map(backups.toReversed().map((backup) => [backup.vmid, backup])).values()].sort((a, b) => b.madeAt - a.madeAt)

function listIds(backups: readonly Backup[]): string {
  const ids = backups
    .slice(0, mostNamed)
    .map((backup) => `${backup.vmid} ${backupId(backup)}`)
    .join(', ')
  return backups.length > mostNamed ? `${ids}, …` : ids
}

/** The backups of one guest, or the newest one of each, with the guests that have none. */
export default defineCommand({
  aliases: { es: ['listar'] },
  role: 'viewer',
  risk: 'reads',
  needs: [reads.guests, reads.nodes, reads.storages],
  args: z.object({ guest: arg.guest().optional() }),
  positionals: ['guest'],
  text: {
    en: {
      summary: 'List the backups of a guest, or the newest of each',
      args: { guest: 'Name or VMID; for a deleted guest its VMID' },
      words: {
        ofGuest: '{count} backups of {guest}, the newest from {time}',
        onlyDamaged: 'No backup of {guest} has passed verification',
        noneOfGuest: 'No backup of {guest} was found',
        ofAll: '{count} of {guestCount} guests in {cluster} with a backup',
        partly: '{title}; some storages could not be read',
        made: 'Made',
        without: 'No backup found',
        earlier: 'Of deleted guests with the same VMID',
        unchecked: 'Not checked for a reused VMID',
        damaged: 'Verification failed',
        next: 'To restore one as a copy: `/pve backup restore {vmid} {id}`',
        more: 'Showing the newest {count}.',
      },
    },
    es: {
      summary: 'Listar los respaldos de un guest, o el más reciente de cada uno',
      args: { guest: 'Nombre o VMID; de un guest eliminado, su VMID' },
      words: {
        ofGuest: '{count} respaldos de {guest}, el más reciente del {time}',
        onlyDamaged: 'Ningún respaldo de {guest} pasó la verificación',
        noneOfGuest: 'No se encontró ningún respaldo de {guest}',
        ofAll: '{count} de {guestCount} guests de {cluster} con respaldo',
        partly: '{title}; algunos almacenamientos no se pudieron leer',
        made: 'Creado',
        without: 'Sin respaldo encontrado',
        earlier: 'De guests eliminados con el mismo VMID',
        unchecked: 'Sin comprobar si su VMID se reutilizó',
        damaged: 'Verificación fallida',
        next: 'Para restaurar uno como copia: `/pve backup restore {vmid} {id}`',
        more: 'Se muestran los {count} más recientes.',
      },
    },
  },
  phrases: {
    en: [
      'backups (|of {guest})',
      '(list|show|check) backup (|{guest})',
      'when (|was the backup) backup {guest}',
      'when backup',
      'do we have any backups',
      'backup (done|ok) {guest}',
      'backup (done|ok|status)',
      'was {guest} backup',
    ],
    es: ['respaldos (|de {guest})', 'cuándo fue el respaldo de {guest}'],
  },
  examples: [
    { say: 'backup list', answers: true },
    { say: 'backup list app1', answers: true },
  ],
  async plan(context) {
    const { args, proxmox, cluster, say, services, asker, signal } = context
    const words = services.words[asker.language]
    const resources = await readResources(proxmox, signal)
    const vmid = args.guest === undefined ? undefined : vmidOf(resources, args.guest, cluster)
    const list = await (vmid === undefined
      ? readAllBackups(context, resources)
      : readGuestBackups(context, resources, vmid))
    const { backups, ofEarlierGuests, unread } = list
    const unchecked = 'unchecked' in list ? list.unchecked : []
    const storages = resources.storages.filter(({ content }) => content.includes('backup'))
    const isNothingRead = storages.every((storage) => unread.includes(storageLabel(storage)))
    if (isNothingRead && unread.length > 0) throw new Refused('storages-unread', { storages: unread.join(', ') })
    const sound = backups.filter(({ isDamaged }) => !isDamaged)
    const listed = vmid === undefined ? newestOfEach(sound) : backups
    const protectedVmids = new Set(sound.map((backup) => backup.vmid))
    const without =
      vmid === undefined ? resources.guests.filter((guest) => !guest.template && !protectedVmids.has(guest.vmid)) : []
    const guest = resources.guests.find((one) => one.vmid === vmid)
    const describeAll = (): string => {
      const guestCount = resources.guests.filter(({ template }) => !template).length
      return say('ofAll', { cluster, count: guestCount - without.length, guestCount })
    }
    const describeOne = (): string => {
      const values = { guest: guest ? guestTitle(guest) : args.guest, count: listed.length }
      if (sound[0]) return say('ofGuest', { ...values, time: moment(sound[0].madeAt * 1000, asker) })
      return say(listed.length > 0 ? 'onlyDamaged' : 'noneOfGuest', values)
    }
    const verdict = vmid === undefined ? describeAll() : describeOne()
    const title = unread.length > 0 ? say('partly', { title: verdict }) : verdict

    const fields = [
      ...optionalField(say('without'), listNames(without, words)),
      ...optionalField(say('unchecked'), listNames(unchecked, words)),
      ...optionalField(say('damaged'), listIds(backups.filter(({ isDamaged }) => isDamaged))),
      ...optionalField(say('earlier'), listIds(ofEarlierGuests)),
      ...optionalField(
        words.say.warning,
        unread.length > 0 && fill(words.guests.backupsUnread, { storages: unread.join(', ') }),
      ),
    ]
    const first = sound[0] ?? listed[0]
    if (!first) return answer({ title, fields, actions: guest ? [guestButton('backup run', guest.vmid, words)] : [] })
    const more = listed.length > mostRows ? `${say('more', { count: mostRows })} ` : ''
    return answer({
      title,
      text: more + say('next', { vmid: first.vmid, id: backupId(first) }),
      fields,
      table: tableOf(
        ['VMID', words.guests.notes, say('made'), words.labels.size, words.labels.storage, words.guests.backup],
        listed
          .slice(0, mostRows)
          .map((backup) => [
            String(backup.vmid),
            backup.isDamaged
              ? { text: `${backup.notes} (${words.backups.damaged})`.trim(), tone: 'bad' }
              : backup.notes,
            moment(backup.madeAt * 1000, asker),
            formatSize(backup.bytes),
            storageLabel(backup.storage),
            backupId(backup),
          ]),
        vmid === undefined ? ['VMID', words.guests.notes, say('made')] : [say('made'), words.labels.size],
      ),
    })
  },
})
