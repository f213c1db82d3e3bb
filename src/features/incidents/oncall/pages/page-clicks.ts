/**
 * Handles the button in the direct message that the `page` command sends to a colleague. It is Acknowledge for an
 * ordinary page, and Accept for a handover (a request to take over an incident).
 */
import { UserError } from '../../../../core/errors.ts'
import type { Locale } from '../../../../core/language.ts'
import type { CardClicks, Click, DispatchServices } from '../../../../orders/events.ts'
import { changeIncident } from '../../incident-commands.ts'
import { mayRespond } from '../responders.ts'
import { pageError } from './page-errors.ts'
import { type PageRequest, parsePageId } from './pages.ts'

/**
 * Returns the handler for a click on a page's button, or `undefined` for any other click. Only the person who was paged
 * may use the button. Acknowledging doesn't require a role.
 */
export const pageClicks: CardClicks = async (click, locale, services) => {
  const { card, action, identity, target } = click
  const { pages } = services
  const id = action === 'ack' ? parsePageId(card) : undefined
  const page = id === undefined ? undefined : await pages.get(id)
  if (!page) return undefined

  const { request } = page
  return {
    line: `page ${request.personName}`,
    isRepeatable: true,
    async take() {
      // Check who clicked, because in the web chat others can open the channel that holds a user's direct messages.
      if (!request.accounts.includes(identity)) throw pageError('not-your-page', { person: request.personName })
      if (await services.access.wasRemovedSince(identity, request.atMs)) throw new UserError('nothing-waits')
      if (request.isHandover) await acceptHandover(request, click, locale, services)
      else await pages.acknowledge(request.id, { by: identity, via: 'button' }, target)
    },
  }
}

/** Transfers the incident to the user who clicked. Throws a user error unless they are at least an operator. */
async function acceptHandover(
  request: PageRequest,
  click: Click,
  locale: Locale,
  services: DispatchServices,
): Promise<void> {
  const { incidents } = services
  const { card, identity, target } = click
  const incident = request.incident && (await incidents.get(request.incident.id))
  if (!incident) throw new UserError('nothing-waits')

  // Check the role again, since the colleague may have lost it after being asked.
  const { cluster } = incident
  if (!(await mayRespond(identity, { cluster, target }, services))) {
    throw pageError('cannot-take-over', { person: request.personName, cluster })
  }

  // Derive the deduplication key (`once`) from the page rather than the click, so that a second click does nothing.
  const action = { kind: 'accept', by: identity, page: request.id, once: `${request.id}.accept` } as const
  await changeIncident(incident.id, action, { target, card }, locale, services)
}
