/**
 * Health check that finds snapshots that are at least 30 days old and have probably been forgotten.
 *
 * When a snapshot is taken with an expiry date, Quorum writes the date into its description. We don't report such a
 * snapshot before that date.
 */
import { parseExpiry } from '../../../cluster/guests/expiry/expiry.ts'
import { guestTitle } from '../../../cluster/guests/guest.ts'
import { type Check, daySeconds, defineFindingKind, finding } from '../check.ts'

const oldAfterDays = 30

const oldSnapshot = defineFindingKind({
  id: 'snapshot-old',
  severity: 'notice',
  en: { says: 'Snapshot {snapshot} of {guest} is {days} days old.', button: 'Delete snapshot' },
  es: { says: 'El snapshot {snapshot} de {guest} tiene {days} días.', button: 'Eliminar snapshot' },
})

export const snapshots: Check = {
  id: 'snapshots',
  title: { en: 'Snapshots', es: 'Snapshots' },
  kinds: [oldSnapshot],
  checkGuests: ({ nowSeconds }, guests) =>
    guests.flatMap(({ guest, snapshots }) =>
      snapshots.flatMap(({ name: snapshot, takenAt, description }) => {
        const days = Math.floor((nowSeconds - takenAt) / daySeconds)
        const isStillWanted = (parseExpiry(description) ?? 0) > nowSeconds
        if (takenAt === 0 || days < oldAfterDays || isStillWanted) return []
        const snapshotFinding = finding(oldSnapshot, `${guest.vmid}/${snapshot}`, {
          guest: guestTitle(guest),
          name: guest.name,
          snapshot,
          days,
        })
        return { ...snapshotFinding, fix: `vm delsnapshot ${guest.vmid} ${snapshot}` }
      }),
    ),
}
