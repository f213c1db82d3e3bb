/** The texts, phrases and examples of `backup restore`. */

import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Restore a backup as a new guest, or over the original',
    act: 'Restore a backup',
    aliases: [],
    args: {
      guest: 'Name or VMID; for a deleted guest its VMID',
      backup: 'As in the list of backups. Default: the newest',
      node: 'Default: the node of the original',
      storage: 'For its disks. Default: that of the original',
      name: 'Name of the copy. Default: NAME-restored',
      vmid: 'VMID of the copy. Default: the next free one',
      overwrite: 'Replace the original; needs an approval',
      root: 'Use root@pam if the backup has bind mounts, devices or lxc.* lines',
      day: 'The newest backup of that day: yesterday, monday, 3d or 2026-12-24',
    },
    strings: {
      title: 'Overwrite {guest} with its backup',
      running: 'Restoring {guest}',
      click: 'Under "Backup" select the backup, then "Restore"',
      copyTitle: 'Restore {guest} as {name}',
      copyRunning: 'Restoring {guest} as {name}',
      copyClick: 'Select the storage, then "Backups", the backup and "Restore"; tick "Unique"',
      lost: 'Its disks and snapshots are deleted: everything since {time} is lost, also if the restore fails.',
      mounts: 'Volumes that are not in the backup are deleted too. Bind mounts keep their files.',
    },
    errors: {
      'not-the-original': {
        says: 'A backup can overwrite only its own guest, with the same VMID, name and node.',
        hint: 'backup restore {vmid} backup:{id}   # as a copy',
      },
    },
  },
  es: {
    summary: 'Restaurar un respaldo como un guest nuevo, o sobre el original',
    act: 'Restaurar un respaldo',
    aliases: ['restaurar'],
    args: {
      guest: 'Nombre o VMID; de un guest eliminado, su VMID',
      backup: 'Como en la lista de respaldos. Por defecto: el más reciente',
      node: 'Por defecto: el nodo del original',
      storage: 'Para sus discos. Por defecto: el del original',
      name: 'Nombre de la copia. Por defecto: NOMBRE-restored',
      vmid: 'VMID de la copia. Por defecto: el siguiente libre',
      overwrite: 'Reemplazar el original; necesita una aprobación',
      root: 'Usar root@pam si el respaldo tiene bind mounts, dispositivos o líneas lxc.*',
      day: 'El respaldo más reciente de ese día: ayer, lunes, 3d o 2026-12-24',
    },
    strings: {
      title: 'Sobrescribir {guest} con su respaldo',
      running: 'Restaurando {guest}',
      click: 'En «Backup» selecciona el respaldo, luego «Restore»',
      copyTitle: 'Restaurar {guest} como {name}',
      copyRunning: 'Restaurando {guest} como {name}',
      copyClick: 'Selecciona el almacenamiento, luego «Backups», el respaldo y «Restore»; marca «Unique»',
      lost: 'Se eliminan sus discos y snapshots: se pierde todo desde el {time}, incluso si la restauración falla.',
      mounts: 'También se eliminan los volúmenes que no están en el respaldo. Los bind mounts conservan sus archivos.',
    },
    errors: {
      'not-the-original': {
        says: 'Un respaldo solo puede sobrescribir su propio guest, con el mismo VMID, nombre y nodo.',
        hint: 'backup restore {vmid} backup:{id}   # como copia',
      },
    },
  },
})

export const phrases: Phrases = {
  en: [
    'restore {guest} (|from backup|from backups)',
    '(recover|get|bring back) {guest} from backup',
    'restore (|a) (backup|vm)',
    'restore a vm from backup',
    'undelete {guest}',
    ['restore {guest} (|from backup) (overwriting|overwriting the original|over the original)', 'overwrite:true'],
  ],
  es: [
    'restaurar {guest} del respaldo',
    'recuperar {guest} del último respaldo',
    ['restaurar {guest} (|del respaldo) (sobrescribiendo|encima) (|del original)', 'overwrite:true'],
  ],
}

export const examples: Example[] = [
  { input: 'backup restore app1', plans: 'backup-restore' },
  { input: 'backup restore app1 overwrite:true', plans: 'backup-overwrite' },
  { input: 'backup restore app1 day:2020-12-24', refuses: 'no-backup-of-day' },
  { input: 'backup restore web1', refuses: 'no-backup' },
]
