/**
 * Health check: finds disks that the backups of their guest leave out, which people often learn only from a restore.
 *
 * A VM's disk is left out by `backup=0`, and a container's mount point unless it has `backup=1`. A folder or device of
 * the node that a container mounts is not reported, because no setting can include it.
 */
import { parseConfig } from '../../../cluster/guests/config/parse.ts'
import { guestTitle } from '../../../cluster/guests/guest.ts'
import { backupKinds } from '../backup-kinds.ts'
import { type Check, defineFindingKind, finding } from '../check.ts'

const leftOut = defineFindingKind({
  id: 'disk-not-backed-up',
  severity: 'notice',
  mayBeIntended: true,
  isCoveredBy: [backupKinds.missing, backupKinds.noJob],
  en: {
    says: 'Backups of {guest} leave out {key}.',
    advice:
      'Turn on its option Backup in Proxmox. If it is intended: `/pve snooze backup-disks {subject} forever:true`',
    saysOfMany:
      'Backups leave out {count} disks: {names}. Turn on their option Backup in Proxmox. If it is intended: `/pve snooze backup-disks forever:true`',
  },
  es: {
    says: 'Los respaldos de {guest} omiten {key}.',
    advice:
      'Activa su opción Respaldo en Proxmox. Si es a propósito: `/pve snooze backup-disks {subject} forever:true`',
    saysOfMany:
      'Los respaldos omiten {count} discos: {names}. Activa su opción Respaldo en Proxmox. Si es a propósito: `/pve snooze backup-disks forever:true`',
  },
})

export const backupDisks: Check = {
  id: 'backup-disks',
  title: { en: 'Disks without backup', es: 'Discos sin respaldo' },
  kinds: [leftOut],
  checkGuests: (_, guests) =>
    guests.flatMap(({ guest, config }) => {
      const { disks, hostPaths } = parseConfig(config)
      const includable = guest.kind === 'qemu' ? [...disks, ...hostPaths] : disks

      return includable
        .filter(({ isBackedUp }) => !isBackedUp)
        .map(({ key }) => {
          const { vmid, name } = guest
          const subject = `${vmid}/${key}`
          return finding(leftOut, subject, { guest: guestTitle(guest), name, label: `${name} (${key})`, key, subject })
        })
    }),
}
