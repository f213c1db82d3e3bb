/**
 * Shows the lines of a pasted block that were not run as one card, with one button that continues with them.
 *
 * orders/waiting/drop-line.ts drops each line by itself, and programs read an answer for each. People see only the card
 * of the first dropped line, which lists them all. dialog/blocks/block-buttons.ts takes the click.
 */
import { defineTexts } from '../language.ts'
import type { Action, Message } from '../message.ts'
import type { Order, PendingOrders } from '../order.ts'
import { redact, redactedPlaceholder } from '../redact.ts'
import { laterCardOfBlock } from './card-keys.ts'
import type { BlockOffer, Card } from './outbox.ts'

const texts = defineTexts({
  en: {
    rest: 'The block has stopped. Not run:',
    goOn: 'Continue with the rest',
    hasSecret: 'One of these lines holds a secret, so paste them again to continue.',
  },
  es: {
    rest: 'El bloque se detuvo. No se ejecutó:',
    goOn: 'Continuar con el resto',
    hasSecret: 'Una de estas líneas contiene un secreto, así que pégalas de nuevo para continuar.',
  },
})

export const continueAction = 'run.block.continue'

const maxListedLength = 150

interface Stores {
  outbox: { find(key: string): Promise<Card | undefined> }
  pendingOrders: Pick<PendingOrders, 'find'>
}

/**
 * Adapts the card of a dropped line to its block. A line outside a block keeps its message.
 * @param obstacleCard the card of the work that has stopped the line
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

  const own = texts[order.language]
  const lines = [redact(order.formLine ?? order.line), ...(await listLinesDroppedWith(order, stores))]
  const text = `${own.rest}\n${listBlockLines(lines)}`
  if (lines.some((line) => line.includes(redactedPlaceholder))) {
    return { message: { ...dropped, abridged: { text: `${text}\n${own.hasSecret}`, actions: [] } } }
  }

  // Programs keep the button that runs this line alone, in its place.
  const goOn: Action = { id: continueAction, label: own.goOn, style: 'primary' }
  const actions = [...(dropped.actions ?? []), goOn]
  return {
    message: { ...dropped, text, actions, abridged: { text, actions: [goOn] } },
    block: { lines, after: order.follows },
  }
}

/** Lists lines for a card, each in a row of its own. */
export const listBlockLines = (lines: readonly string[]): string =>
  lines.map((line) => `• \`${quoteLine(line)}\``).join('\n')

/** Shortens a line, and removes what would end the code marks around it. */
export function quoteLine(line: string): string {
  const text = redact(line)
    .replace(/^\s*\/pve\s+/i, '')
    .replace(/\s+/g, ' ')
    .replaceAll('`', "'")
  return text.length > maxListedLength ? `${text.slice(0, maxListedLength - 1)}…` : text
}

/** Walks back through the lines that were dropped, or that still wait behind the same obstacle and so will be. */
async function findFirstDroppedCard(order: Order, obstacleCard: string, stores: Stores): Promise<string> {
  const earlierCards = order.follows ?? []
  const obstacleIndex = earlierCards.indexOf(obstacleCard)

  let firstCard = order.card
  for (const [index, card] of [...earlierCards.entries()].reverse()) {
    // A continued block also follows cards of the original block, which do not list its lines.
    if (laterCardOfBlock(card, 1) !== firstCard) break

    // The pending order is read first, because it is removed only after its card shows that it was dropped.
    const isWaiting = (await stores.pendingOrders.find(card))?.kind === 'wait'
    const isDropped = (await stores.outbox.find(card))?.message.error?.code === 'line-dropped'
    const willBeDropped = isWaiting && obstacleIndex >= 0 && index > obstacleIndex
    if (!isDropped && !willBeDropped) break
    firstCard = card
  }
  return firstCard
}

/**
 * Lists the later lines up to one that has ended by itself, as after its Cancel. The lines behind that have their own
 * card.
 */
async function listLinesDroppedWith({ card, laterLines = [] }: Order, { outbox }: Stores): Promise<readonly string[]> {
  const laterCards = await Promise.all(laterLines.map((_, i) => outbox.find(laterCardOfBlock(card, i + 1))))
  const hasEndedByItself = (later: Card | undefined): boolean =>
    later !== undefined && !['queued', 'running'].includes(later.message.state) && later.message.replacedBy !== card

  const endedIndex = laterCards.findIndex(hasEndedByItself)
  return endedIndex < 0 ? laterLines : laterLines.slice(0, endedIndex)
}
