/**
 * Names the cards that answer a pasted block: if that of its first line is `c-HASH`, that of its third is `c-3HASH`.
 *
 * A chat knows only the one message, with its author and the token for a private answer. From the key alone it finds
 * these for a later line too, and the outbox delivers the cards of a block in order.
 */

/** The key of the card that answers an event. Line 3 of a block has the event `EVENT#3`. */
export function nameAnswerCard(event: string, hash: (value: string) => string): string {
  const [, message = event, lineNumber = ''] = /^(.+)#(\d{1,2})$/.exec(event) ?? []
  return `c-${lineNumber}${hash(message)}`
}

/** Any card that answers no later line of a block is its own first card. A hash has twenty characters. */
export const firstCardOfBlock = (card: string): string => card.replace(/^c-\d{1,2}(?=[^\W_]{20}$)/, 'c-')
