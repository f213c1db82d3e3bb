import type { CardClicks } from '../../../../orders/events.ts'
import { pageError } from './page-errors.ts'
import { parsePageId } from './pages.ts'

/** Handles Acknowledge in the direct message of a page. It needs no role, and counts only for the person who was paged. */
export const pageClicks: CardClicks = async ({ card, action, identity, target }, _locale, { pages }) => {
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
      await pages.acknowledge(request.id, { by: identity, via: 'button' }, target)
    },
  }
}
