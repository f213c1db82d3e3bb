/**
 * Health check that finds disks that are excluded from their guest's backups. Users often only discover this during a
 * restore.
 *
 * A VM's disk is excluded if it has `backup=0`, and a container's mount point unless it has `backup=1`. We don't report
 * a host folder or device that a container mounts, because no setting could include it.
 */
import { parseConfig } from '../../../cluster/guests/config/parse.ts'
import { guestTitle } from '../../../cluster/guests/guest.ts'
import { backupKinds } from '../backup-kinds.ts'
import { type Check, defineFindingKind, finding } from '../check.ts'

const notBackedUp = defineFindingKind({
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
  kinds: [notBackedUp],
  checkGuests: (_, guests) =>
    guests.flatMap(({ guest, config }) => {
      const { disks, hostPaths } = parseConfig(config)
      // A VM's `hostPaths` are physical disks, which can be backed up. A container's are host folders or devices.
      const includable = guest.kind === 'qemu' ? [...disks, ...hostPaths] : disks

      return includable
        .filter(({ isBackedUp }) => !isBackedUp)
        .map(({ key }) => {
          const { vmid, name } = guest
          const subject = `${vmid}/${key}`
          return finding(notBackedUp, subject, {
            guest: guestTitle(guest),
            name,
            label: `${name} (${key})`,
            key,
            subject,
          })
        })
    }),
}
