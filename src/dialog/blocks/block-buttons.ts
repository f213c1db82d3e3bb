/**
 * Takes the clicks that run several lines of a pasted block: "Continue with the rest" of a block that has stopped, and
 * "Run it again" for one that was pasted twice.
 *
 * The lines come from the stored card. They run as a new block of the person who clicked, so that person's role counts,
 * and each line still asks its own question. A card is answered once, even if two people click at the same time.
 */
import { type BlockOffer, type Card, CardStage } from '../../core/cards/outbox.ts'
import { continueAction, listBlockLines, quoteLine } from '../../core/cards/rest-of-block.ts'
import { UserError } from '../../core/errors.ts'
import { readResources } from '../../core/guests/find.ts'
import { readVmidEvents } from '../../core/guests/guest-history.ts'
import { defineTexts, interpolate, type Locale } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import type { Order } from '../../core/order.ts'
import type { CardClick, CardClicks, Click, DispatchServices, TypedLine } from '../../orders/events.ts'
import { executeOrder } from '../../orders/flow/execute.ts'
import { readNamedVmids } from '../../orders/order-guests.ts'
import { readOrder } from '../../orders/read-order.ts'
import { readOutcome } from '../../orders/waiting/order-outcome.ts'
import { answerError } from '../conversation/answers.ts'
import { beginTurn, rememberOrder } from '../conversation/history.ts'
import { timeStepMs, toLinesOfBlock, toRequest } from './block-lines.ts'

const texts = defineTexts({
  en: {
    continued: '{who} has continued with:',
    repeated: 'The block runs again',
    notRepeated: 'The block was not run again',
  },
  es: {
    continued: '{who} continuó con:',
    repeated: 'El bloque se ejecuta otra vez',
    notRepeated: 'El bloque no se ejecutó otra vez',
  },
})

export const blockClicks: CardClicks = async (click, locale, services) => {
  const card = await services.outbox.find(click.card)
  return card && findBlockClick(card, click, locale, services)
}

function findBlockClick(card: Card, click: Click, locale: Locale, services: DispatchServices): CardClick | undefined {
  const { block, message } = card
  const isBlockAction = [continueAction, 'confirm', 'cancel'].includes(click.action)
  if (!block || !isBlockAction || !message.actions?.some(({ id }) => id === click.action)) return undefined

  const line = quoteLine(block.lines[0]!)
  const { access } = services
  const own = texts[card.language ?? locale.language]

  async function take(offer: BlockOffer): Promise<void> {
    if (card.onlyTo !== undefined && !access.samePerson(click.identity, card.onlyTo)) {
      throw new UserError('not-yours', { who: access.nameOf(card.onlyTo), line })
    }
    if (click.action === 'cancel') {
      await claimCard(card, click, services)
      return closeCard(card, { title: own.notRepeated, state: 'info' }, services)
    }
    if (services.now() > (offer.expiresAtMs ?? Infinity)) throw new UserError('expired', { line })

    const startedCards = await runLines(card, offer, click, locale, services)
    const started: Card = { ...card, block: { ...offer, startedCards } }
    if (click.action === 'confirm') return closeCard(started, { title: own.repeated, state: 'info' }, services)

    const { actions: _actions, abridged: _abridged, ...dropped } = message
    const text = `${interpolate(own.continued, { who: access.nameOf(click.identity) })}\n${listBlockLines(offer.lines)}`
    await closeCard(started, { ...dropped, text }, services)
  }
  return { line, isRepeatable: true, take: () => take(block) }
}

/** @throws UserError `nothing-waits` if another click was faster */
async function claimCard({ key }: Card, { event }: Click, { conversations }: DispatchServices): Promise<void> {
  if (!(await conversations.claim(key, event))) throw new UserError('nothing-waits')
}

/** This comes last, so that a click which is delivered again after a crash still finds its button. */
async function closeCard(card: Card, message: Message, { outbox }: DispatchServices): Promise<void> {
  const placed = card.thread === undefined ? message : { ...message, thread: card.thread }
  await outbox.put({ ...card, message: placed, order: Math.max(card.order, CardStage.decided) })
}

/** Returns the cards of the lines. They appear where the block was pasted. */
async function runLines(
  card: Card,
  { lines: lineTexts, after = [] }: BlockOffer,
  click: Click,
  locale: Locale,
  services: DispatchServices,
): Promise<string[]> {
  const { event, identity, locales, at = services.now() } = click
  const message: Omit<TypedLine, 'text'> = { event, identity, locales, target: card.target }
  if (card.thread !== undefined) message.thread = card.thread
  const lines = toLinesOfBlock(message, lineTexts).map((line, i) => ({ ...line, at: at + i * timeStepMs }))

  // All lines are read before the card is claimed, so somebody who lacks a role leaves the button to a colleague.
  const orders = await Promise.all(lines.map((line) => readOrder(line, locale, services)))
  if (!(await services.outbox.find(orders[0]!.card))) await refuseReplacedGuests(orders, card, services)
  await claimCard(card, click, services)

  const outcomes = await Promise.all(after.map((key) => readOutcome(key, services)))
  const openCards = outcomes.filter(({ state }) => state === 'open').map((outcome) => outcome.card)

  for (const [i, order] of orders.entries()) {
    if (await wasHandled(order, orders[i + 1], services)) continue

    const line = lines[i]!
    if (openCards.length > 0) order.follows = [...openCards, ...(order.follows ?? [])]
    // As for a typed line, "yes" then answers the line's question.
    await beginTurn(line, { thread: line.thread }, services)
    await rememberOrder(line, order, services)
    await executeOrder(order, services).catch((error) =>
      answerError(error, toRequest(line, locale, services), services),
    )
  }
  return orders.map((order) => order.card)
}

/** After a crash, the block goes on at the last line that has a card, unless that line waits or was dropped. */
async function wasHandled(order: Order, next: Order | undefined, services: DispatchServices): Promise<boolean> {
  const { outbox, pendingOrders } = services
  if (!(await outbox.find(order.card))) return false
  if (next && (await outbox.find(next.card))) return true

  const [pending, decision] = await Promise.all([pendingOrders.find(order.card), pendingOrders.decisionOf(order.card)])
  return pending?.kind === 'wait' || decision?.isDropped === true
}

/**
 * Refuses lines about a guest that has taken the VMID of one that was deleted since the card was shown. A guest that is
 * merely new is accepted, because people often create by hand what a failed line was to create.
 * @throws UserError `another-guest`
 */
async function refuseReplacedGuests(orders: readonly Order[], card: Card, services: DispatchServices): Promise<void> {
  const { seenAtSeconds, cluster } = card
  if (seenAtSeconds === undefined || !cluster) return

  const inCluster = orders.filter((order) => order.cluster === cluster)
  const vmids = (await Promise.all(inCluster.map((order) => readNamedVmids(order, services)))).flat()
  if (vmids.length === 0) return

  const proxmox = services.clusters.get(cluster)
  const resources = await readResources(proxmox)
  const eventsByVmid = await readVmidEvents(proxmox, resources, [...new Set(vmids)])
  const successor = resources.guests.find(({ vmid }) =>
    eventsByVmid.get(vmid)?.some(({ kind, atSeconds }) => kind === 'deleted' && atSeconds > seenAtSeconds),
  )
  if (successor) throw new UserError('another-guest', { vmid: successor.vmid, now: successor.name })
}
