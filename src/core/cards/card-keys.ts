/**
 * Makes and recognizes the keys of the cards that answer people. The keys are stored, so their bytes must not change.
 *
 *     c-HASH     the card of an order
 *     c-3HASH    that of line 3 of a pasted block, whose first line has c-HASH
 *     r-HASH     a reply to a click, such as a refusal
 *     KEY~ID     a copy of a card, for example in an approver's channel
 *
 * HASH is made from the id of the chat's event, so an event that is delivered twice gets one card.
 */

type Hash = (event: string) => string

export const orderCardKey = (id: string): string => `c-${id}`

export const replyCardKey = (id: string): string => `r-${id}`

export const copyCardKey = (key: string, id: string): string => `${key}~${id}`

/** The key of the card that answers a line. Line 3 of a block has the event `EVENT#3`. */
export function answerCardKey({ event }: { event: string }, { hash }: { hash: Hash }): string {
  const [, message = event, lineNumber = ''] = /^(.+)#(\d{1,2})$/.exec(event) ?? []
  return orderCardKey(`${lineNumber}${hash(message)}`)
}

/** The event of the line with this index in a message. */
export const eventOfLine = (event: string, index: number): string => (index === 0 ? event : `${event}#${index + 1}`)

/** The card of the line that comes `distance` lines after this one in its block. */
export function laterCardOfBlock(key: string, distance: number): string {
  const hash = firstCardOfBlock(key).slice('c-'.length)
  const lineNumber = Number(key.slice('c-'.length, -hash.length) || 1)
  return orderCardKey(`${lineNumber + distance}${hash}`)
}

/** Tells a chat which cards may answer an event, so that it can keep the event's reply token for them. */
export interface CardKeys {
  forLine(event: string): string
  forClick(event: string): string
}

export const createCardKeys = (hash: Hash): CardKeys => ({
  forLine: (event) => orderCardKey(hash(event)),
  forClick: (event) => replyCardKey(hash(event)),
})

export const isOrderCardKey = (key: string): boolean => key.startsWith('c-')

/** Whether a card answers what somebody has just typed or clicked. A copy does not. */
export const isAnswer = ({ key }: { key: string }): boolean => /^[cr]-[^~]*$/.test(key)

export const originalCard = (key: string): string => key.split('~')[0]!

/**
 * A chat knows a pasted block as one message, so it keeps the author and the reply token under the first line's key.
 * Any other key is returned as it is. A hash has twenty characters.
 */
export const firstCardOfBlock = (key: string): string => key.replace(/^c-\d{1,2}(?=[^\W_]{20}$)/, 'c-')
