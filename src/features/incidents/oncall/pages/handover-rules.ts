/**
 * Helps the `page` command with handovers, in which a user asks a colleague to take over an incident. Picks the
 * incidents that the user may mean.
 */
import type { Identity } from '../../../../core/roles.ts'
import type { Services } from '../../../../core/services.ts'
import type { Incident } from '../../incidents.ts'

/** Returns the incidents that `person` has acknowledged, or all of `open` if they haven't acknowledged any. */
export function preferOwnIncidents(open: readonly Incident[], person: Identity, { access }: Services): Incident[] {
  const acknowledgedByPerson = open.filter(
    ({ state, ack }) => state === 'acknowledged' && ack && access.samePerson(ack.by, person),
  )
  return acknowledgedByPerson.length > 0 ? acknowledgedByPerson : [...open]
}
