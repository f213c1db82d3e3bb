/**
 * When a pasted block of commands stops partway, shows the remaining lines on one card with a button to continue.
 *
 * `orders/waiting/drop-line.ts` drops each line separately. The card of the first dropped line lists them all, and
 * replaces the cards of the others. `dialog/blocks/block-buttons.ts` handles the button.
 */
import { defineTexts, interpolate } from '../language.ts'
import type { Action, Message } from '../message.ts'
import type { Order } from '../order.ts'
import { laterCardOfBlock } from './card-keys.ts'
import type { BlockOffer, Card } from './outbox.ts'
import type { PendingOrders } from './pending-order.ts'

const texts = defineTexts({
  en: {
    stopped: 'The block stopped: {count} lines not run',
    goOn: 'Continue with the rest',
  },
  es: {
    stopped: 'El bloque se detuvo: {count} líneas sin ejecutar',
    goOn: 'Continuar con el resto',
  },
})

export const continueAction = 'run.block.continue'

const maxQuotedLineLength = 150

interface Stores {
  outbox: { find(key: string): Promise<Card | undefined> }
  pendingOrders: Pick<PendingOrders, 'find'>
}

/**
 * Returns the message for a dropped line. The first dropped line of a block lists the remaining lines, and the others
 * are marked as replaced by its card. Outside a block, `dropped` is returned unchanged.
 * @param obstacleCard the card key of the order that caused the line to be dropped
 */
export async function presentRestOfBlock(
  order: Order,
  dropped: Message,
  obstacleCard: string,
  stores: Stores,
): Promise<{ message: Message; block?: BlockOffer }> {
  if (order.laterLines === undefined) return { message: dropped }

  const firstCard = await findFirstDroppedCard(order, obstacleCard, stores)
  if (firstCard !== order.card) return { message: { ...dropped, replacedBy: firstCard } }

  const localTexts = texts[order.language]
  const lines = [order.formLine ?? order.line, ...(await listLinesDroppedWith(order, stores))]
  const title = interpolate(localTexts.stopped, { count: lines.length })

  const continueButton: Action = { id: continueAction, label: localTexts.goOn, style: 'primary' }
  const message: Message = { ...dropped, title, text: listBlockLines(lines), actions: [continueButton] }
  return { message, block: { lines, after: order.follows } }
}

/** Formats command lines as a bulleted list for a card. */
export const listBlockLines = (lines: readonly string[]): string =>
  lines.map((line) => `• \`${quoteLine(line)}\``).join('\n')

/** Prepares a command line for display as inline code. Removes `/pve`, replaces backticks and truncates it. */
export function quoteLine(line: string): string {
  const text = line
    .replace(/^\s*\/pve\s+/i, '')
    .replace(/\s+/g, ' ')
    .replaceAll('`', "'")
  return text.length > maxQuotedLineLength ? `${text.slice(0, maxQuotedLineLength - 1)}…` : text
}

/**
 * Returns the card key of the first line in this run of dropped lines. Walks back through the earlier lines that were
 * dropped, or that will be because they are waiting behind the same obstacle.
 */
async function findFirstDroppedCard(order: Order, obstacleCard: string, stores: Stores): Promise<string> {
  const earlierCards = order.follows ?? []
  const obstacleIndex = earlierCards.indexOf(obstacleCard)

  let firstCard = order.card
  for (const [index, card] of [...earlierCards.entries()].reverse()) {
    // Stop at the start of this block. A continued block also follows the original block's cards, which don't list its
    // lines.
    if (laterCardOfBlock(card, 1) !== firstCard) break

    // Read the pending order before the card, because it is only removed after the card shows that it was dropped.
    const isWaiting = (await stores.pendingOrders.find(card))?.kind === 'wait'
    const stored = await stores.outbox.find(card)
    // The card of a block that was continued no longer has its error.
    const isDropped = stored?.message.error?.code === 'line-dropped' || stored?.block !== undefined
    const willBeDropped = isWaiting && obstacleIndex >= 0 && index > obstacleIndex
    if (!isDropped && !willBeDropped) break
    firstCard = card
  }
  return firstCard
}

/**
 * Returns the later lines of the block, up to the first one that has finished separately, for example because it was
 * cancelled. The lines after that one get their own card.
 */
async function listLinesDroppedWith({ card, laterLines = [] }: Order, { outbox }: Stores): Promise<readonly string[]> {
  const laterCards = await Promise.all(laterLines.map((_, i) => outbox.find(laterCardOfBlock(card, i + 1))))
  const hasFinishedSeparately = (later: Card | undefined): boolean =>
    later !== undefined && !['queued', 'running'].includes(later.message.state) && later.message.replacedBy !== card

  const endedIndex = laterCards.findIndex(hasFinishedSeparately)
  return endedIndex < 0 ? laterLines : laterLines.slice(0, endedIndex)
}
