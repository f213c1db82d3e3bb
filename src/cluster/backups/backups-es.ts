import type { backupsEn } from './backups-en.ts'

export const backupsEs: typeof backupsEn = {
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
}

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
  'restore-second-factor': {
    says: 'root@pam tiene un segundo factor, así que Quorum no puede iniciar sesión. No se cambió nada.',
    hint: 'backup restore {vmid} backup:{id} --explain   # muestra la línea para ejecutar como root',
  },
} as const
