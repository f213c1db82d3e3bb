/**
 * Health check that finds disks that take up space although no guest uses them. Detaching a disk in Proxmox doesn't
 * delete it. The disk stays in the guest's configuration as `unused0`, `unused1` and so on.
 */
import { parseConfig } from '../../../cluster/guests/config/parse.ts'
import { guestTitle } from '../../../cluster/guests/guest.ts'
import { type Check, defineFindingKind, finding } from '../check.ts'

const unused = defineFindingKind({
  id: 'disk-unused',
  severity: 'notice',
  en: {
    says: '{guest} has the unused disk {volid}.',
    button: 'Delete disk',
    advice: 'It cannot be deleted while the guest is protected, or a snapshot contains it.',
  },
  es: {
    says: '{guest} tiene el disco sin usar {volid}.',
    button: 'Eliminar disco',
    advice: 'No se puede eliminar mientras el guest esté protegido o un snapshot lo contenga.',
  },
})

export const unusedDisks: Check = {
  id: 'unused-disks',
  title: { en: 'Unused disks', es: 'Discos sin usar' },
  kinds: [unused],
  checkGuests(_, guests) {
    // A disk that is unused in one guest may have been attached to another, so collect the disks that are in use.
    const attachedVolids = new Set(guests.flatMap(({ config }) => parseConfig(config).disks.map(({ volid }) => volid)))
    return guests.flatMap(({ guest, config, snapshots }) => {
      const { unusedDisks, isProtected } = parseConfig(config)
      return unusedDisks
        .filter(({ volid }) => !attachedVolids.has(volid))
        .map(({ key, volid }) => {
          const diskFinding = finding(unused, `${guest.vmid}/${key}`, {
            guest: guestTitle(guest),
            name: guest.name,
            volid,
          })
          const mayBeUndeletable = isProtected || snapshots.length > 0
          return mayBeUndeletable ? diskFinding : { ...diskFinding, fix: `vm disk delete ${guest.vmid} ${key}` }
        })
    })
  },
}
