import { UserError } from '../../../../core/errors.ts'
import type { Locale } from '../../../../core/language.ts'
import { isRoleAtLeast } from '../../../../core/roles.ts'
import type { CardClicks, Click, DispatchServices } from '../../../../orders/events.ts'
import { changeIncident } from '../../incident-commands.ts'
import { pageError } from './page-errors.ts'
import { type PageRequest, parsePageId } from './pages.ts'

/**
 * Handles Acknowledge in the direct message of a page, and Accept in that of a handover. Both count only for the person
 * who was paged. Acknowledge needs no role.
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
      // In the web chat, others can open the channel that serves as somebody's direct messages.
      if (!request.accounts.includes(identity)) throw pageError('not-your-page', { person: request.personName })
      if (request.isHandover) await acceptHandover(request, click, locale, services)
      else await pages.acknowledge(request.id, { by: identity, via: 'button' }, target)
    },
  }
}

async function acceptHandover(
  request: PageRequest,
  click: Click,
  locale: Locale,
  services: DispatchServices,
): Promise<void> {
  const { access, channels, incidents } = services
  const { card, identity, target } = click
  const incident = request.incident && (await incidents.get(request.incident.id))
  if (!incident) throw new UserError('nothing-waits')

  // The colleague may have lost the role since the offer. A role in a channel of the incident counts here too.
  const { cluster } = incident
  const places = [target, ...channels.posts(cluster)]
  const roles = await Promise.all(places.map((channel) => access.roleOf(identity, { cluster, channel })))
  if (!roles.some((role) => isRoleAtLeast(role, 'operator'))) {
    throw pageError('cannot-take-over', { person: request.personName, cluster })
  }

  // `once` belongs to the page and not to the click, so a second press changes nothing.
  const action = { kind: 'accept', by: identity, page: request.id, once: `${request.id}.accept` } as const
  await changeIncident(incident.id, action, { target, card }, locale, services)
}
