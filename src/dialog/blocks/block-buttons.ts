/**
 * Handles the buttons that run several commands from a "block", a message in which a user pasted multiple commands:
 * - "Continue with the rest" appears when a block has stopped partway.
 * - "Run it again" appears when a block is pasted while it is still running.
 *
 * The commands come from the stored chat card. They run as a new block on behalf of the user who clicked, so that
 * user's role applies, and each command still asks for its own confirmation. Only one click on a card takes effect,
 * even if two users click at the same time.
 */
import { type BlockOffer, type Card, CardStage } from '../../core/cards/outbox.ts'
import { continueAction, quoteLine } from '../../core/cards/rest-of-block.ts'
import { UserError } from '../../core/errors.ts'
import { readResources } from '../../core/guests/find.ts'
import { readVmidEvents } from '../../core/guests/guest-history.ts'
import { defineTexts, interpolate, type Locale } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import type { Order } from '../../core/order.ts'
import type { CardClick, CardClicks, Click, DispatchServices, TypedLine } from '../../orders/events.ts'
import { executeOrder } from '../../orders/flow/execute.ts'
import { readNamedVmids } from '../../orders/order-guests.ts'
import { buildOrder } from '../../orders/read-order.ts'
import { openCluster } from '../../orders/rights.ts'
import { hasEndedBadly, readOutcome } from '../../orders/waiting/order-outcome.ts'
import { parseLine } from '../../syntax/parse-line.ts'
import { replyWithError, toRequest } from '../conversation/answers.ts'
import { addToHistory, rememberOrder } from '../conversation/history.ts'
import { timeStepMs, toLinesOfBlock } from './block-lines.ts'

const texts = defineTexts({
  en: {
    continued: '{who} continued the block',
    repeated: 'The block runs again',
    notRepeated: 'The block was not run again',
  },
  es: {
    continued: '{who} continuó el bloque',
    repeated: 'El bloque se ejecuta otra vez',
    notRepeated: 'El bloque no se ejecutó otra vez',
  },
})

/** Returns the handler for a click, or `undefined` if the click wasn't on one of a block's buttons. */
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
  const strings = texts[card.language ?? locale.language]

  async function take(offer: BlockOffer): Promise<void> {
    if (card.onlyTo !== undefined && !access.samePerson(click.identity, card.onlyTo)) {
      throw new UserError('not-yours', { who: access.nameOf(card.onlyTo), line })
    }
    if (click.action === 'cancel') {
      await claimCard(card, click, services)
      return closeCard(card, { title: strings.notRepeated, state: 'info' }, services)
    }
    if (services.now() > (offer.expiresAtMs ?? Infinity)) throw new UserError('expired', { line })

    const startedCards = await runLines(card, offer, click, locale, services)
    const started: Card = { ...card, block: { ...offer, startedCards } }
    // `confirm` is "Run it again". The card no longer lists the lines, because each now has its own card.
    const who = access.nameOf(click.identity)
    const title = click.action === 'confirm' ? strings.repeated : interpolate(strings.continued, { who })
    await closeCard(started, { title, state: 'info' }, services)
  }
  return { line, isRepeatable: true, take: () => take(block) }
}

/**
 * Claims the card for this click, so that no other click can act on it.
 * @throws UserError `nothing-waits` if another click claimed it first
 */
async function claimCard({ key }: Card, { event }: Click, { conversations }: DispatchServices): Promise<void> {
  if (!(await conversations.claim(key, event))) throw new UserError('nothing-waits')
}

/**
 * Replaces the card's message with a final one. Call this last, so that a click that is redelivered after a crash still
 * finds its button.
 */
async function closeCard(card: Card, message: Message, { outbox }: DispatchServices): Promise<void> {
  // The stage must not go backwards, or the update would be dropped.
  await outbox.put({ ...card, message, stage: Math.max(card.stage, CardStage.decided) })
}

/** Runs the offered commands in order and returns the keys of their cards, which appear where the block was pasted. */
async function runLines(
  card: Card,
  { lines: lineTexts, after = [] }: BlockOffer,
  click: Click,
  locale: Locale,
  services: DispatchServices,
): Promise<string[]> {
  const { event, identity, locales, at = services.now() } = click
  const message: Omit<TypedLine, 'text'> = { event, identity, locales, target: card.target }
  const parsedLines = lineTexts.map((text) => parseLine(text, services.catalogue))
  const lines = toLinesOfBlock(message, parsedLines)
  for (const [i, { typed }] of lines.entries()) typed.at = at + i * timeStepMs

  // Authorize every line before claiming the card. If this user's role isn't enough, a colleague can still
  // use the button.
  const orders = await Promise.all(lines.map((line) => buildOrder(line, locale, services)))
  // Skip this check on a redelivery, since the block's own commands may have replaced a guest by then.
  if (!(await services.outbox.find(orders[0]!.card))) await refuseReplacedGuests(orders, card, services)
  await claimCard(card, click, services)

  // Make the new commands wait for any of the block's earlier commands that haven't finished. Also list those that
  // have succeeded, so that repeated-line.ts doesn't take them for an earlier paste.
  const outcomes = await Promise.all(after.map((key) => readOutcome(key, services)))
  const earlierCards = outcomes.filter((outcome) => !hasEndedBadly(outcome)).map((outcome) => outcome.card)

  for (const [i, order] of orders.entries()) {
    if (await wasHandled(order, orders[i + 1], services)) continue

    const line = lines[i]!
    if (earlierCards.length > 0) order.follows = [...earlierCards, ...(order.follows ?? [])]
    // Record the line in the conversation history as if it had been typed, so that replying "yes" confirms it.
    await addToHistory(line.typed, { thread: line.typed.thread }, services)
    await rememberOrder(line.typed, order, services)
    await executeOrder(order, services).catch((error) =>
      replyWithError(error, toRequest(line, locale, services), services),
    )
  }
  return orders.map((order) => order.card)
}

/**
 * Returns whether a line can be skipped when the click is replayed after a crash. We resume at the last line that has a
 * card, unless that line is waiting for another command or was dropped.
 */
async function wasHandled(order: Order, next: Order | undefined, services: DispatchServices): Promise<boolean> {
  const { outbox, pendingOrders } = services
  if (!(await outbox.find(order.card))) return false
  if (next && (await outbox.find(next.card))) return true

  const [pending, decision] = await Promise.all([pendingOrders.find(order.card), pendingOrders.decisionOf(order.card)])
  return pending?.kind === 'wait' || decision?.isDropped === true
}

/**
 * Throws if a command refers to a VMID whose guest was deleted and replaced after the card was shown. A guest that is
 * simply new is accepted, because users often create by hand what a failed command was meant to create.
 * @throws UserError `another-guest`
 */
async function refuseReplacedGuests(orders: readonly Order[], card: Card, services: DispatchServices): Promise<void> {
  const { seenAtSeconds, cluster } = card
  if (seenAtSeconds === undefined || !cluster) return

  const inCluster = orders.filter((order) => order.cluster === cluster)
  const vmids = (await Promise.all(inCluster.map((order) => readNamedVmids(order, services)))).flat()
  if (vmids.length === 0) return

  const { proxmox } = await openCluster(inCluster[0]!, services, services.clusters)
  const resources = await readResources(proxmox)
  const eventsByVmid = await readVmidEvents(proxmox, resources, [...new Set(vmids)])
  const successor = resources.guests.find(({ vmid }) =>
    eventsByVmid.get(vmid)?.some(({ kind, atSeconds }) => kind === 'deleted' && atSeconds > seenAtSeconds),
  )
  if (successor) throw new UserError('another-guest', { vmid: successor.vmid, now: successor.name })
}
