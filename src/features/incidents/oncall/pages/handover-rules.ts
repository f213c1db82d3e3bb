/** Finds the incidents that somebody can hand over with `page`, and the colleagues who could accept them. */
import type { Target } from '../../../../core/message.ts'
import { type Identity, isRoleAtLeast } from '../../../../core/roles.ts'
import type { Services } from '../../../../core/services.ts'
import type { Incident } from '../../incidents.ts'

/** Returns the incidents that the person has acknowledged, or all of them if the person has acknowledged none. */
export function preferOwnIncidents(open: readonly Incident[], person: Identity, { access }: Services): Incident[] {
  const own = open.filter(({ state, ack }) => state === 'acknowledged' && ack && access.samePerson(ack.by, person))
  return own.length > 0 ? own : [...open]
}

/** Returns the person's chat accounts that are operators of the cluster, in this channel or in a direct message. */
export async function listOperatorAccounts(
  person: string,
  { cluster, channel }: { cluster: string; channel: Target },
  { access, pages }: Services,
): Promise<Identity[]> {
  const operators: Identity[] = []
  for (const account of pages.reachOf(person).accounts) {
    const roles = await Promise.all(
      [channel, account].map((place) => access.roleOf(account, { cluster, channel: place })),
    )
    if (roles.some((role) => isRoleAtLeast(role, 'operator'))) operators.push(account)
  }
  return operators
}
