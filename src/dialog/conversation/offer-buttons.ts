/**
 * Takes the clicks on an offer: the card that shows what a sentence would change.
 *
 * Its action `confirm` agrees to the plan on the card, so the command does not ask again unless the plan has changed or is old.
 * Its `run.` action is for programs and for commands that were not planned: it only runs the line, which then asks as if it had been typed.
 *
 * An offer is answered once. A second tap must not add another 10 GB, also when two bot processes get the taps at once.
 */

import { answerCardKey } from '../../core/cards/card-keys.ts'
import { type Card, CardStage } from '../../core/cards/outbox.ts'
import { Unavailable, UserError } from '../../core/errors.ts'
import { interpolate, type Locale } from '../../core/language.ts'
import { type Action, asksBack, type Message, opensForm } from '../../core/message.ts'
import type { CardClicks, Click, DispatchServices } from '../../orders/events.ts'
import { executeOrder } from '../../orders/flow/execute.ts'
import { showForm } from '../../orders/form.ts'
import { spellLine } from '../../syntax/spell-line.ts'
import { readButtonOrder, withClusterOf } from '../buttons/command-buttons.ts'
import { nextCard } from '../resolver/cards.ts'
import { resolverTexts } from '../resolver/texts.ts'
import { beginTurn } from './history.ts'

export const offerClicks: CardClicks = async (clicked, locale, services) => {
  const card = await services.outbox.find(clicked.card)
  if (!card || !asksBack(card.message)) return undefined

  // A typed "no" also withdraws an offer that has no button for that.
  const { actions = [], title } = card.message
  const button: Action | undefined =
    clicked.action === 'cancel' ? { id: clicked.action, label: '' } : actions.find(({ id }) => id === clicked.action)
  if (!button) return undefined

  const buttonLine = button.line ?? actions[0]?.line ?? title
  const line = withClusterOf(card, buttonLine, services)
  const { access, catalogue } = services
  const isOwn = card.onlyTo === undefined || access.samePerson(clicked.identity, card.onlyTo)
  // A colleague gets a form of their own, and the offer stays.
  if (!isOwn && opensForm(button.id)) return undefined

  const language = (isOwn && card.language) || locale.language
  return {
    line,
    language,
    isRepeatable: true,
    async take() {
      if (!button.line && !isOwn) throw new UserError('not-yours', { who: access.nameOf(card.onlyTo!), line })

      // A typed "no" gets an answer of its own, whereas the button only changes the offer.
      const next = { replacedBy: answerCardKey(clicked, services) }
      if (button.id === 'cancel') return withdrawOffer(card, clicked.event, services, 'text' in clicked ? next : {})

      await closeOffer(card, { title: spellLine(line, language, catalogue), ...next }, clicked.event, services, () =>
        accept(card, button, buttonLine, clicked, { ...locale, language }, services),
      )
      await offerNext(card, clicked, services)
    },
  }
}

/** "Join pve2 and pve3" is two acts. The second is planned at its own yes, when the first has changed the cluster. */
async function offerNext({ offer, ...card }: Card, clicked: Click, services: DispatchServices): Promise<void> {
  const [line, ...next] = offer?.next ?? []
  if (!offer || line === undefined) return

  const { language = 'en', cluster, thread } = card
  const event = { ...clicked, event: `${clicked.event} next`, at: services.now() }
  await beginTurn(event, { sentence: line, line, cluster, language, thread }, services)
  await services.outbox.put({
    ...card,
    key: answerCardKey(event, services),
    message: nextCard(line, language),
    offer: { ...offer, next },
  })
}

type Successor = Pick<Message, 'replacedBy'>

/** @throws UserError `nothing-waits` if it was answered meanwhile */
export function withdrawOffer(card: Card, event: string, services: DispatchServices, next?: Successor): Promise<void> {
  const title = interpolate(resolverTexts[card.language ?? 'en'].cancelled, { title: titleAsStatement(card) })
  return closeOffer(card, { title, ...next }, event, services)
}

/** The title of a card that asks, as a statement. */
export const titleAsStatement = ({ message }: Card): string => message.title.replace(/^¿|\?$/g, '')

async function closeOffer(
  card: Card,
  ending: Successor & { title: string },
  event: string,
  { conversations, outbox, pendingOrders }: DispatchServices,
  work?: () => Promise<void>,
): Promise<void> {
  if (!(await conversations.claim(card.key, event))) throw new UserError('nothing-waits')

  try {
    await work?.()
  } catch (error) {
    // Without Redis the job may have been queued, and the same event is delivered again.
    const isUncertain = error instanceof Unavailable && error.code === 'redis-gone'
    if (!isUncertain) await conversations.release(card.key)
    throw error
  }
  const form = await pendingOrders.find(card.key)
  if (form) await pendingOrders.remove(form)
  await outbox.put({ ...card, message: { ...ending, state: 'info' }, order: CardStage.decided })
}

async function accept(
  card: Card,
  { id, plan }: Action,
  line: string,
  clicked: Click,
  locale: Locale,
  services: DispatchServices,
): Promise<void> {
  const order = await readButtonOrder(card, line, clicked, locale, services)
  if (opensForm(id)) return showForm(order, services)
  if (plan === undefined || !card.offer) return executeOrder(order, services)

  const { expiresAtMs, dueAtMs, node, placement } = card.offer
  if (dueAtMs !== undefined && dueAtMs <= order.askedAt) throw new UserError('expired', { line })
  if (dueAtMs !== undefined) order.dueAtMs = dueAtMs
  if (expiresAtMs < services.now()) return executeOrder(order, services)

  if (node !== undefined) order.values = { node, ...order.values }
  if (placement) order.placement = placement
  await executeOrder(order, services, plan)
}
