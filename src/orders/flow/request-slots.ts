/**
 * Limits how often a user can ask for help with a command (see ask-for-role.ts), and closes their requests when they
 * are removed from the team.
 *
 * A user has a few slots in each time window. The key of a request's card is derived from its slot, so we can find all
 * of a user's requests without an index.
 */
import { replyCardKey } from '../../core/cards/card-keys.ts'
import { type Card, CardStage, keepCardsSeconds } from '../../core/cards/outbox.ts'
import { UserError } from '../../core/errors.ts'
import { defineTexts, interpolate } from '../../core/language.ts'
import type { Identity, Person } from '../../core/roles.ts'
import type { DispatchServices } from '../events.ts'

const texts = defineTexts({
  en: { ended: 'Request ended: {asker} was removed from the team' },
  es: { ended: 'Solicitud terminada: se quitó a {asker} del equipo' },
})

/** The rate limit: how many requests a user may make in each fixed time window. */
const requestLimit = { count: 3, minutes: 15 } as const
const requestPeriodMs = requestLimit.minutes * 60_000

/**
 * Claims one of the user's request slots in the current time window, and returns the key for the request's card. The
 * same command line gets the same key within a window.
 * @throws UserError `asked-too-often` if all slots are taken
 */
export async function reserveRequest(identity: Identity, line: string, services: DispatchServices): Promise<string> {
  const { access, conversations, now } = services
  const person = access.person(identity)?.name ?? identity
  const period = Math.floor(now() / requestPeriodMs)

  for (let slot = 0; slot < requestLimit.count; slot++) {
    const key = toRequestKey(person, period, slot, services)
    if (await conversations.claim(`${key}.line`, line)) return key
  }
  throw new UserError('asked-too-often', requestLimit)
}

const toRequestKey = (person: string, period: number, slot: number, { hash }: DispatchServices): string =>
  replyCardKey(hash(['ask', person, period, slot]))

/** Closes the requests of a removed person that nobody has taken, and returns how many there were. */
export async function endRoleRequests({ name, ids }: Person, services: DispatchServices): Promise<number> {
  const { conversations, outbox } = services
  // The person may have asked before their accounts had a name.
  const cards = await Promise.all([...new Set([name, ...ids])].map((asker) => listRequestCards(asker, services)))
  const openCards = cards.flat().filter(({ stage }) => stage === CardStage.waiting)

  for (const card of openCards) {
    const request = card.message.request!
    const title = interpolate(texts[card.language ?? 'en'].ended, { asker: request.by })
    await outbox.put({ ...card, message: { title, state: 'warning', request }, stage: CardStage.decided })
    // Block the slot. Otherwise the same line would count as a repetition of this request if it is asked for again.
    await conversations.release(`${card.key}.line`)
    await conversations.claim(`${card.key}.line`, '')
  }
  return openCards.length
}

/** Returns a user's stored requests. Cards have no index, so we try the key of each time window that they last for. */
async function listRequestCards(person: string, services: DispatchServices): Promise<Card[]> {
  const readPeriod = async (period: number): Promise<Card[]> => {
    const cards: Card[] = []
    for (let slot = 0; slot < requestLimit.count; slot++) {
      const card = await services.outbox.find(toRequestKey(person, period, slot, services))
      // Stop at the first unused slot. `reserveRequest` fills a period's slots in order, so no later one has a card.
      if (!card) break
      cards.push(card)
    }
    return cards
  }

  const currentPeriod = Math.floor(services.now() / requestPeriodMs)
  const periodCount = Math.ceil((keepCardsSeconds * 1000) / requestPeriodMs) + 1
  const periods = Array.from({ length: periodCount }, (_, age) => currentPeriod - age)
  return (await Promise.all(periods.map(readPeriod))).flat()
}
