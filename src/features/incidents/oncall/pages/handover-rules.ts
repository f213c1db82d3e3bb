/**
 * Helps the `page` command with handovers, in which a user asks a colleague to take over an incident. Picks the
 * incidents that the user may mean, and checks that the colleague has the role needed to accept.
 */
import { directTargetOf } from '../../../../core/direct-messages.ts'
import type { Target } from '../../../../core/message.ts'
import { type Identity, isRoleAtLeast } from '../../../../core/roles.ts'
import type { Services } from '../../../../core/services.ts'
import type { Incident } from '../../incidents.ts'

/** Returns the incidents that `person` has acknowledged, or all of `open` if they haven't acknowledged any. */
export function preferOwnIncidents(open: readonly Incident[], person: Identity, { access }: Services): Incident[] {
  const acknowledgedByPerson = open.filter(
    ({ state, ack }) => state === 'acknowledged' && ack && access.samePerson(ack.by, person),
  )
  return acknowledgedByPerson.length > 0 ? acknowledgedByPerson : [...open]
}

/**
 * Returns the person's chat accounts that have at least the operator role for the cluster, either in `channel` or in
 * their direct messages.
 */
export async function listOperatorAccounts(
  person: string,
  { cluster, channel }: { cluster: string; channel: Target },
  { access, pages }: Services,
): Promise<Identity[]> {
  const operators: Identity[] = []
  for (const account of pages.reachOf(person).accounts) {
    const roles = await Promise.all(
      [channel, directTargetOf(account)].map((place) => access.roleOf(account, { cluster, channel: place })),
    )
    if (roles.some((role) => isRoleAtLeast(role, 'operator'))) operators.push(account)
  }
  return operators
}
