/** Messages and errors about backups, restores and snapshots, in English and Spanish. */
import { defineTranslation } from '../../core/language.ts'

export const backupsEn = {
  damaged: 'verification failed',
  ofEarlierGuest: 'This backup is of a deleted guest that had VMID {vmid}, not of {guest}.',
  isDamaged: 'This backup failed its verification on the backup server. It may not be restorable.',
  skippedDamaged: 'The newer backup {id} failed its verification, so this older one is used.',
  configUnread:
    'The settings in the backup could not be read. Bind mounts, devices and lxc.* lines may not be restored.',
  needsRoot:
    'Only root@pam can restore {keys}. The job waits for a worker that was started with --root. With --explain you get the line for a shell.',
  withoutRoot: 'To restore without them, add root:false.',
  leftOut: 'Left out, since only root@pam can restore them: {keys}.',
  otherHardware: 'The guest in this backup has other MAC addresses. It may be a deleted guest that had VMID {vmid}.',
  sharesDevices: 'The copy uses the same {keys} as the original.',
  notStarted: 'The copy will not be started: it would use the same {keys} as the original.',
  emptyMounts: 'These mount points are not in the backup and will be empty: {keys}.',
  notRestored: 'These settings of the backup were not restored: {keys}.',
} as const

export const backupsEs = defineTranslation(backupsEn, {
  damaged: 'verificación fallida',
  ofEarlierGuest: 'Este respaldo es de un guest eliminado que tenía el VMID {vmid}, no de {guest}.',
  isDamaged: 'Este respaldo falló la verificación en el servidor de respaldos. Puede que no se pueda restaurar.',
  skippedDamaged: 'El respaldo más reciente, {id}, falló la verificación, así que se usa este anterior.',
  configUnread:
    'No se pudieron leer los ajustes del respaldo. Puede que no se restauren bind mounts, dispositivos ni líneas lxc.*.',
  needsRoot:
    'Solo root@pam puede restaurar {keys}. El trabajo espera a un worker iniciado con --root. Con --explain obtienes la línea para una shell.',
  withoutRoot: 'Para restaurar sin esos ajustes, agrega root:false.',
  leftOut: 'Se omite lo que solo root@pam puede restaurar: {keys}.',
  otherHardware:
    'El guest de este respaldo tiene otras direcciones MAC. Puede ser un guest eliminado que tenía el VMID {vmid}.',
  sharesDevices: 'La copia comparte {keys} con el original.',
  notStarted: 'La copia no se iniciará: compartiría {keys} con el original.',
  emptyMounts: 'Estos puntos de montaje no están en el respaldo y quedarán vacíos: {keys}.',
  notRestored: 'No se restauraron estos ajustes del respaldo: {keys}.',
})

export const backupErrorsEn = {
  'another-snapshot': {
    says: 'This was about an earlier snapshot {snapshot}. The one that has this name now is newer. Nothing was done.',
    hint: 'vm snapshots {vmid}',
  },
  'ambiguous-backup': { says: '"{given}" matches {count} backups of {vmid}: {ids}', hint: 'backup list {vmid}' },
  'restore-needs-root': {
    says: 'Only root@pam can restore a VM with {keys}.',
    hint: 'backup restore {vmid} backup:{id} --explain   # shows the line to run as root',
  },
  'overwrite-with-other-guest': {
    says: 'This backup is of a deleted guest that had VMID {vmid}. It cannot replace {guest}.',
    hint: 'backup restore {vmid} backup:{id}   # as a copy',
  },
  'no-shared-snapshot-storage': {
    says: 'Disk {disk} on {storage} does not support snapshots, and no shared storage does. On a local one, HA could not recover the guest.',
    hint: 'backup run {vmid}',
    button: 'Back up instead',
  },
} as const

export const backupErrorsEs = {
  'another-snapshot': {
    says: 'Esto se refería a un snapshot {snapshot} anterior. El que ahora tiene ese nombre es más reciente. No se hizo nada.',
    hint: 'vm snapshots {vmid}',
  },
  'ambiguous-backup': { says: '«{given}» coincide con {count} respaldos de {vmid}: {ids}', hint: 'backup list {vmid}' },
  'restore-needs-root': {
    says: 'Solo root@pam puede restaurar una VM con {keys}.',
    hint: 'backup restore {vmid} backup:{id} --explain   # muestra la línea para ejecutar como root',
  },
  'overwrite-with-other-guest': {
    says: 'Este respaldo es de un guest eliminado que tenía el VMID {vmid}. No puede reemplazar a {guest}.',
    hint: 'backup restore {vmid} backup:{id}   # como copia',
  },
  'no-shared-snapshot-storage': {
    says: 'El disco {disk} en {storage} no admite snapshots, y ningún almacenamiento compartido los admite. En uno local, HA no podría recuperar el guest.',
    hint: 'backup run {vmid}',
    button: 'Respaldar en su lugar',
  },
} as const
