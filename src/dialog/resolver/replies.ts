/**
 * Takes a typed "yes" or "no" as a click on the card (chat message) that has just asked this person something.
 *
 * That card is either the offer of a single guessed command or the confirmation of the person's own change. Which card
 * came last is kept in memory only, so after a restart people must use the button.
 */
import { type Card, CardStage } from '../../core/cards/outbox.ts'
import { type Action, offerCode } from '../../core/message.ts'
import { normalizeWord } from '../../core/normalize-word.ts'
import type { CardClicks, DispatchServices, TypedLine } from '../../orders/events.ts'
import { unwrapLine } from '../../syntax/pasted.ts'
import { spellLine } from '../../syntax/spell-line.ts'
import { commandClicks } from '../buttons/command-buttons.ts'

/** "ok" and "dale" are left out, because people also say them about other things. */
const yesPattern = /^(?:yes|yep|yeah|si|confirm|confirmar|confirmo)(?: (?:please|por favor|do it|hazlo))?$/
const noPattern = /^(?:no|nope|cancel|cancelar|cancela)(?: (?:thanks|gracias))?$/

const maxConversations = 1000

/**
 * The card that last answered each person in each channel, for each store of cards. After a restart it is unknown, and people
 * use the button.
 */
const lastCards = new WeakMap<object, Map<string, string>>()

type Speaker = Pick<TypedLine, 'identity' | 'target'>

const toConversationKey = ({ identity, target }: Speaker): string => `${identity} ${target}`

export function rememberCard(speaker: Speaker, card: string, { pendingOrders }: DispatchServices): void {
  const cards = lastCards.get(pendingOrders) ?? new Map<string, string>()
  lastCards.set(pendingOrders, cards)

  // A map keeps its order, so the conversation that has been silent longest comes first.
  cards.delete(toConversationKey(speaker))
  cards.set(toConversationKey(speaker), card)
  if (cards.size > maxConversations) cards.delete(cards.keys().next().value!)
}

/** The button that a line stands for. Only a person's own question counts, so an approval is never typed. */
export async function findAnsweredButton(
  typed: TypedLine,
  services: DispatchServices,
): Promise<{ card: Card; button: Action } | undefined> {
  const reply = normalizeWord(unwrapLine(typed.text)).replace(/[¡!.,]/g, '')
  const isYes = yesPattern.test(reply)
  if (!isYes && !noPattern.test(reply)) return undefined

  const key = lastCards.get(services.pendingOrders)?.get(toConversationKey(typed))
  const card = key === undefined ? undefined : await services.outbox.find(key)
  if (!card) return undefined

  // In the thread of another card, the word is about that one.
  const isElsewhere = typed.thread !== undefined && typed.thread !== card.key && typed.thread !== card.thread
  if (isElsewhere && (await services.outbox.find(typed.thread!))) return undefined

  if (card.message.error?.code === offerCode) {
    // Only the offer of a single change is a question that "yes" answers.
    const button = card.message.actions?.find(({ style }) => style === 'primary')
    return isYes && button ? { card, button } : undefined
  }

  const pending = await services.pendingOrders.find(card.key)
  if (pending?.kind !== 'confirm' || pending.order.requester !== typed.identity) return undefined

  const button = card.message.actions?.find(({ id }) => id === (isYes ? 'confirm' : 'cancel'))
  return button && { card, button }
}

/** Runs an offered command, and takes the buttons away, so that a second tap does not add another 10 GB. */
export const offerClicks: CardClicks = async (clicked, locale, services) => {
  const card = await services.outbox.find(clicked.card)
  const click = card?.message.error?.code === offerCode ? await commandClicks(clicked, locale, services) : undefined
  if (!card || !click) return undefined

  return {
    ...click,
    async take() {
      await click.take()
      const message = {
        title: spellLine(click.line, card.language ?? locale.language, services.catalogue),
        state: 'info' as const,
      }
      await services.outbox.put({ ...card, message, order: CardStage.decided })
    },
  }
}
