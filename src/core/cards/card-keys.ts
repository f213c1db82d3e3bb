/**
 * Builds and parses the keys of the cards that respond to users. These keys are stored, so their format must not
 * change.
 *
 *     c-HASH     the card of an order
 *     c-3HASH    the card of line 3 of a pasted block of commands, whose first line has c-HASH
 *     r-HASH     a reply to a click, such as an error message
 *     KEY~ID     a copy of a card, for example in an approver's channel
 *
 * HASH is derived from the chat's event ID, so an event that is delivered twice gets only one card.
 */

type Hash = (event: string) => string

export const orderCardKey = (id: string): string => `c-${id}`

export const replyCardKey = (id: string): string => `r-${id}`

export const copyCardKey = (key: string, id: string): string => `${key}~${id}`

/** Returns the key of the card that responds to a command. Line 3 of a pasted block has the event ID `EVENT#3`. */
export function answerCardKey({ event }: { event: string }, { hash }: { hash: Hash }): string {
  const [, messageEvent = event, lineNumber = ''] = /^(.+)#(\d{1,2})$/.exec(event) ?? []
  return orderCardKey(`${lineNumber}${hash(messageEvent)}`)
}

/** Returns the event ID for the line at `index` (from 0) of a message. The first line uses the message's own ID. */
export const eventOfLine = (event: string, index: number): string => (index === 0 ? event : `${event}#${index + 1}`)

/** Returns the key of the card for the line that comes `distance` lines after this card's line in its block. */
export function laterCardOfBlock(key: string, distance: number): string {
  const hash = firstCardOfBlock(key).slice('c-'.length)
  const lineNumber = Number(key.slice('c-'.length, -hash.length) || 1)
  return orderCardKey(`${lineNumber + distance}${hash}`)
}

/** Lets a chat adapter predict which cards may respond to an event, so that it can keep the reply token for them. */
export interface CardKeys {
  forLine(event: string): string
  forClick(event: string): string
}

export const createCardKeys = (hash: Hash): CardKeys => ({
  forLine: (event) => orderCardKey(hash(event)),
  forClick: (event) => replyCardKey(hash(event)),
})

export const isOrderCardKey = (key: string): boolean => key.startsWith('c-')

/** Returns whether a card responds directly to something that a user typed or clicked. Copies don't count. */
export const isAnswer = ({ key }: { key: string }): boolean => /^[cr]-[^~]*$/.test(key)

/** Returns the key of the card that this one is a copy of, or the same key if it isn't a copy. */
export const originalCard = (key: string): string => key.split('~')[0]!

/**
 * Returns the key of the first card of a pasted block, such as `c-HASH` for `c-3HASH`. Other keys are returned
 * unchanged. The line number can be told apart from the hash because a hash has 20 characters.
 *
 * To a chat adapter the block is one message, so it stores the author and the reply token under this key.
 */
export const firstCardOfBlock = (key: string): string => key.replace(/^c-\d{1,2}(?=[^\W_]{20}$)/, 'c-')
