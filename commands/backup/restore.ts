import { z } from 'zod'
import { planRestore, restoreArgs, restoreLine } from '../../src/backups/restore.ts'
import { arg } from '../../src/core/args.ts'
import { defineCommand, run } from '../../src/core/command.ts'
import { Refused } from '../../src/core/errors.ts'
import { optionalField } from '../../src/core/message.ts'
import { reads } from '../../src/core/needs.ts'
import { moment } from '../../src/core/time.ts'
import { chooseStorage } from '../../src/guests/choose-storage.ts'
import { refuseTakenVmid } from '../../src/guests/create-guest.ts'
import { disksOf } from '../../src/guests/disks.ts'
import { refuseRunning } from '../../src/guests/guest.ts'
import { readUnlockedGuest, runOnGuest, warnOfNamesakes } from '../../src/guests/guest-command.ts'
import { storageLabel } from '../../src/storage/volumes.ts'
import backupOverwrite from '../../workers/backup-overwrite.ts'
import backupRestore from '../../workers/backup-restore.ts'

/** Restores a backup as a new guest, or with a confirmation and an approval over the original. */
export default defineCommand({
  aliases: { es: ['restaurar'] },
  role: 'operator',
  risk: 'changes',
  needs: [reads.guests, reads.nodes, reads.storages],
  args: z.object({
    ...restoreArgs,
    name: arg.name().optional(),
    vmid: arg.vmid().optional(),
    overwrite: arg.boolean().prefault('false'),
  }),
  positionals: ['guest', 'backup'],
  text: {
    en: {
      summary: 'Restore a backup as a new guest, or over the original',
      args: {
        guest: 'Name or VMID; for a deleted guest its VMID',
        backup: 'As in the list of backups. Default: the newest',
        node: 'Default: the node of the original',
        storage: 'For its disks. Default: that of the original',
        name: 'Name of the copy. Default: NAME-restored',
        vmid: 'VMID of the copy. Default: the next free one',
        overwrite: 'Replace the original; needs an approval',
      },
      words: {
        title: 'Overwrite {guest} with its backup',
        running: 'Restoring {guest}',
        click: 'Under "Backup" select the backup, then "Restore"',
        copyTitle: 'Restore {guest} as {name}',
        copyRunning: 'Restoring {guest} as {name}',
        copyClick: 'Select the storage, then "Backups", the backup and "Restore"; tick "Unique"',
        lost: 'Its disks and snapshots are deleted: everything since {time} is lost, also if the restore fails.',
        mounts: 'Mount points that are not in the backup are emptied too.',
      },
      refusals: {
        'not-the-original': {
          says: 'A backup can overwrite only its own guest, with the same VMID, name and node.',
          hint: 'backup restore {vmid}   # as a copy',
        },
      },
    },
    es: {
      summary: 'Restaurar un respaldo como un guest nuevo, o sobre el original',
      args: {
        guest: 'Nombre o VMID; de un guest eliminado, su VMID',
        backup: 'Como en la lista de respaldos. Por defecto: el más reciente',
        node: 'Por defecto: el nodo del original',
        storage: 'Para sus discos. Por defecto: el del original',
        name: 'Nombre de la copia. Por defecto: NOMBRE-restored',
        vmid: 'VMID de la copia. Por defecto: el siguiente libre',
        overwrite: 'Reemplazar el original; necesita una aprobación',
      },
      words: {
        title: 'Sobrescribir {guest} con su respaldo',
        running: 'Restaurando {guest}',
        click: 'En «Backup» selecciona el respaldo, luego «Restore»',
        copyTitle: 'Restaurar {guest} como {name}',
        copyRunning: 'Restaurando {guest} como {name}',
        copyClick: 'Selecciona el almacenamiento, luego «Backups», el respaldo y «Restore»; marca «Unique»',
        lost: 'Se eliminan sus discos y snapshots: se pierde todo desde el {time}, incluso si la restauración falla.',
        mounts: 'También se vacían los puntos de montaje que no están en el respaldo.',
      },
      refusals: {
        'not-the-original': {
          says: 'Un respaldo solo puede sobrescribir su propio guest, con el mismo VMID, nombre y nodo.',
          hint: 'backup restore {vmid}   # como copia',
        },
      },
    },
  },
  examples: [
    { say: 'backup restore app1', plans: 'backup-restore' },
    { say: 'backup restore app1 overwrite:true', plans: 'backup-overwrite' },
    { say: 'backup restore web1', refuses: 'no-backup' },
  ],
  async plan(context) {
    const { args, proxmox, say, services, asker, signal } = context
    const words = services.words[asker.language]
    const { resources, backup, order, title, nameWith, shows, warnings } = await planRestore(context)
    if (args.overwrite) {
      const facts = await readUnlockedGuest(context, String(backup.vmid))
      const { vmid, kind, name, node } = facts.guest
      const isElsewhere = (args.name ?? name) !== name || (args.vmid ?? vmid) !== vmid || (args.node ?? node) !== node
      if (isElsewhere || kind !== backup.kind) throw new Refused('not-the-original', { vmid })
      if (node !== order.node)
        throw new Refused('backup-elsewhere', { storage: storageLabel(backup.storage), node, vmid })
      refuseRunning(facts)
      if (facts.config.protection === '1') throw new Refused('guest-protected', { vmid })
      // The disks of a VM return to their own storages. All volumes of a container go to one, which must have room for them.
      const storage = kind === 'qemu' && args.storage === undefined ? undefined : order.storage
      if (storage !== undefined) {
        const moved = disksOf(facts.config).filter((disk) => disk.storage !== storage)
        chooseStorage(facts.storages, node, {
          kind,
          storage,
          disk: { bytes: moved.reduce((sum, { bytes = 0 }) => sum + bytes, 0) },
        })
      }
      const payload = { ...order, name, vmid, storage }
      return runOnGuest(context, facts, backupOverwrite.job(payload), {
        shows: [...shows, ...optionalField(words.labels.storage, storage)],
        warnings: [
          say('lost', { time: moment(backup.madeAt * 1000, asker) }),
          ...(kind === 'lxc' ? [say('mounts')] : []),
          ...warnings,
        ],
        risk: 'destroys',
        shell: restoreLine(payload, vmid, { force: true }),
      })
    }
    await refuseTakenVmid(proxmox, args.vmid, signal)
    const name = args.name ?? nameWith('restored')
    const payload = { ...order, name, vmid: args.vmid }
    const allWarnings = [...warnings, ...warnOfNamesakes(resources.guests, name, words)]
    return run(backupRestore.job(payload), {
      title: say('copyTitle', { guest: title, name }),
      running: say('copyRunning', { guest: title, name }),
      node: order.node,
      shows: [...shows, { name: words.labels.storage, value: order.storage }],
      warnings: allWarnings,
      ...(allWarnings.length > 0 && { risk: 'endangers' }),
      explain: { shell: [restoreLine(payload, args.vmid, { unique: true })], clicks: [say('copyClick')] },
    })
  },
})
