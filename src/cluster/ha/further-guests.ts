/** Parses the `guests:` argument, which lets `ha add` and `ha remove` change several guests in one job. */
import { UserError } from '../../core/errors.ts'

/** The most guests that `guests:` may list, because we read each one and may show warnings for each. */
export const maxFurtherGuests = 10

/**
 * Returns the main guest followed by those in `guests:`, as the user typed them.
 * @throws UserError `ha-too-many-guests`
 */
export function listTypedGuests({ guest, guests = '' }: { guest: string; guests?: string | undefined }): string[] {
  const further = guests.split(/[\s,;]+/).filter(Boolean)
  if (further.length > maxFurtherGuests) throw new UserError('ha-too-many-guests', { limit: maxFurtherGuests })
  return [guest, ...further]
}

/** Removes duplicates, which occur if the user lists a guest twice, such as by name and by VMID. */
export const withoutRepeats = <Guest extends { sid: string }>(guests: readonly Guest[]): Guest[] => [
  ...new Map(guests.map((guest) => [guest.sid, guest])).values(),
]
