/**
 * Handles clicks on an "offer", the chat card with which we reply to a free-text request. For "add 10 GB to web1", it
 * shows what would change and asks whether that is what the user meant.
 *
 * The `confirm` action accepts the plan on the card, so the command doesn't ask again unless the plan has changed or
 * expired. A command that wasn't planned has a `run.` action instead. It just runs the command, which then asks for
 * confirmation as if it had been typed.
 *
 * An offer can only be answered once. A double click must not add another 10 GB, even if two bot processes receive the
 * clicks at the same time.
 */

import { answerCardKey } from '../../core/cards/card-keys.ts'
import { type Card, CardStage } from '../../core/cards/outbox.ts'
import { Unavailable, UserError } from '../../core/errors.ts'
import { interpolate, type Locale } from '../../core/language.ts'
import { type Action, asksBack, type Message, opensForm } from '../../core/message.ts'
import type { CardClicks, Click, DispatchServices } from '../../orders/events.ts'
import { executeOrder } from '../../orders/flow/execute.ts'
import { scheduleExpiry } from '../../orders/flow/expiry.ts'
import { showForm } from '../../orders/form.ts'
import { spellLine } from '../../syntax/spell-line.ts'
import { readButtonOrder, withClusterOf } from '../buttons/command-buttons.ts'
import { nextCard } from '../resolver/cards.ts'
import { resolverTexts } from '../resolver/texts.ts'
import { addToHistory } from './history.ts'

/** Returns the handler for a click, or `undefined` if the click wasn't on an offer's button. */
export const offerClicks: CardClicks = async (clicked, locale, services) => {
  const card = await services.outbox.find(clicked.card)
  if (!card || !asksBack(card.message)) return undefined

  // A typed "no" arrives as `cancel`, which we accept even if the offer has no Cancel button.
  const { actions = [], title } = card.message
  const button: Action | undefined =
    clicked.action === 'cancel' ? { id: clicked.action, label: '' } : actions.find(({ id }) => id === clicked.action)
  if (!button) return undefined

  // Cancel has no command line of its own, so use that of the button that accepts the offer.
  const buttonLine = button.line ?? actions[0]?.line ?? title
  const line = withClusterOf(card, buttonLine, services)
  const { access, catalogue } = services
  const isRequester = card.onlyTo === undefined || access.samePerson(clicked.identity, card.onlyTo)
  // If another user opens the form, let the general handler give them their own, and leave the offer open.
  if (!isRequester && opensForm(button.id)) return undefined

  const language = (isRequester && card.language) || locale.language
  return {
    line,
    language,
    // Handling the click twice is safe, because `closeOffer` claims the offer first.
    isRepeatable: true,
    async take() {
      // Anyone may press a button that only runs a command, since it runs with their own rights. Only the requester
      // may confirm or cancel.
      const isDecision = !button.id.startsWith('run.')
      if (isDecision && !isRequester) throw new UserError('not-yours', { who: access.nameOf(card.onlyTo!), line })

      // A typed "no" gets its own reply, which replaces the offer. The Cancel button only updates the offer.
      const successor = { replacedBy: answerCardKey(clicked, services) }
      if (button.id === 'cancel')
        return withdrawOffer(card, clicked.event, services, 'text' in clicked ? successor : {})

      await closeOffer(
        card,
        { title: spellLine(line, language, catalogue), ...successor },
        clicked.event,
        services,
        () => accept(card, button, buttonLine, clicked, { ...locale, language }, services),
      )
      await offerNext(card, clicked, services)
    },
  }
}

/**
 * Posts the offer for the next command, if the request had several. "Join pve2 and pve3" is two commands, and the
 * second is only planned when it is accepted, after the first has changed the cluster.
 */
async function offerNext({ offer, ...card }: Card, clicked: Click, services: DispatchServices): Promise<void> {
  const [line, ...next] = offer?.next ?? []
  if (!offer || line === undefined) return

  const { language = 'en', cluster, thread } = card
  const event = { ...clicked, event: `${clicked.event} next`, at: services.now() }
  await addToHistory(event, { sentence: line, line, cluster, language, thread }, services)
  await scheduleExpiry(answerCardKey(event, services), services)
  await services.outbox.put({
    ...card,
    key: answerCardKey(event, services),
    message: nextCard(line, language),
    offer: { ...offer, next },
  })
}

type Successor = Pick<Message, 'replacedBy'>

/**
 * Marks an offer as cancelled.
 * @throws UserError `nothing-waits` if it has already been answered
 */
export function withdrawOffer(card: Card, event: string, services: DispatchServices, next?: Successor): Promise<void> {
  const title = interpolate(resolverTexts[card.language ?? 'en'].cancelled, { title: titleAsStatement(card) })
  return closeOffer(card, { title, ...next }, event, services)
}

/** Returns the card's title without its question marks. */
export const titleAsStatement = ({ message }: Card): string => message.title.replace(/^¿|\?$/g, '')

/**
 * Claims the offer so that no other click can answer it, runs `work`, and replaces the card's message with `ending`. If
 * `work` fails, the claim is released so that the user can try again.
 */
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
    // If Redis was lost, keep the claim. The job may already have been queued, and this event will be redelivered.
    const isUncertain = error instanceof Unavailable && error.code === 'redis-gone'
    if (!isUncertain) await conversations.release(card.key)
    throw error
  }
  const form = await pendingOrders.find(card.key)
  if (form) await pendingOrders.remove(form)
  await outbox.put({ ...card, message: { ...ending, state: 'info' }, stage: CardStage.decided })
}

/** Runs the offered command or opens its form. Passing the `plan` hash to `executeOrder` confirms that plan. */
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

  const { expiresAtMs, dueAtMs, defaults, shown } = card.offer
  // Use the scheduled time that the offer showed, unless it has already passed.
  if (dueAtMs !== undefined && dueAtMs <= order.askedAt) throw new UserError('expired', { line })
  if (dueAtMs !== undefined) order.dueAtMs = dueAtMs
  // An expired offer no longer counts as a confirmation. Otherwise, keep the defaults that its plan chose.
  if (expiresAtMs < services.now()) return executeOrder(order, services)
  // Nor does an offer from before the user was removed from the team.
  const offeredAtMs = expiresAtMs - services.decisionTimeoutMs
  if (await services.access.wasRemovedSince(order.requester, offeredAtMs)) return executeOrder(order, services)

  // The click agrees to the plan of its button, so `shown` only counts if it describes that plan.
  await executeOrder({ ...order, defaults }, services, { plan, shown: shown?.hash === plan ? shown : undefined })
}
