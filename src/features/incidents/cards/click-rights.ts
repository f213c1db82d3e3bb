/** Checks that a user may press a button that responds to an incident, such as Acknowledge or Abort. */
import type { Language } from '../../../core/language.ts'
import type { Click, DispatchServices } from '../../../orders/events.ts'
import { requireRole } from '../../../orders/rights.ts'
import { mayRespond, type RoleSource } from '../oncall/responders.ts'
import { cardKey, parseIncidentId } from './post-incident.ts'

type CardClick = Pick<Click, 'card' | 'identity' | 'target'>

/**
 * Returns whether the user is an operator of the cluster where they clicked. For a click on their own alert, the role
 * may also come from one of the cluster's channels.
 */
export function mayClick({ card, identity, target }: CardClick, cluster: string, rights: RoleSource): Promise<boolean> {
  // The key of a direct message begins with the incident's ID and ends with its recipient, such as `.slack.U123`.
  const incident = parseIncidentId(card)
  const namesUser = incident !== undefined && card.endsWith(`.${identity.replace(':', '.')}`)
  // In the web chat, so does the key of the card in a channel that has the user's name.
  const isOwnAlert = namesUser && card !== cardKey(incident, identity)
  if (isOwnAlert) return mayRespond(identity, { cluster, target }, rights)
  return rights.access.may(identity, 'operator', { cluster, channel: target })
}

/**
 * Throws unless `mayClick` allows the click. `command` is the button's equivalent, for the error message.
 * @throws UserError `not-allowed`, `no-roles`
 */
export async function requireClickRight(
  click: CardClick,
  { cluster, command, language }: { cluster: string; command: string; language: Language },
  services: DispatchServices,
): Promise<void> {
  if (await mayClick(click, cluster, services)) return

  const { identity, target } = click
  const place = { cluster, channel: target }
  const heldRole = await services.access.roleOf(identity, place)
  requireRole(heldRole, { command, needs: 'operator', identity, place, language }, services)
}
