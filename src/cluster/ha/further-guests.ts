/** Reads the argument `guests:`, with which `ha add` and `ha remove` change several guests in one job. */
import { UserError } from '../../core/errors.ts'

/** The plan reads each guest, and its card has warnings for each. */
export const maxFurtherGuests = 10

/** Lists the guests as they were typed. @throws UserError `ha-too-many-guests` */
export function listTypedGuests({ guest, guests = '' }: { guest: string; guests?: string | undefined }): string[] {
  const further = guests.split(/[\s,;]+/).filter(Boolean)
  if (further.length > maxFurtherGuests) throw new UserError('ha-too-many-guests', { limit: maxFurtherGuests })
  return [guest, ...further]
}

/** A guest may be typed twice, such as by its name and by its VMID. */
export const withoutRepeats = <Guest extends { sid: string }>(guests: readonly Guest[]): Guest[] => [
  ...new Map(guests.map((guest) => [guest.sid, guest])).values(),
]
