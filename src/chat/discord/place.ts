/**
 * The text in which Quorum stores where a card was posted in Discord, such as `123/456` for message 456 in channel 123.
 * It stays in Redis across upgrades, so the format must not change.
 */

/** Where a card is in Discord. It is stored with the card as `CHANNEL/MESSAGE`. */
export interface MessageLocation {
  channel: string
  message: string
  /** The message is not the card, but says that a direct message was refused. */
  isNotice: boolean
}

/** Stands for the channel of a message that was shown to one person alone. */
export const ephemeral = 'ephemeral'

export const asNotice = (posted: string): string => `${posted}/notice`

export function parsePlace(posted: string): MessageLocation {
  const [channel = '', message = '', mark] = posted.split('/')
  return { channel, message, isNotice: mark === 'notice' }
}

const threadPrefix = 'discord-thread:'

/** The thread or forum post in which a command was typed, in the form of a card's key. */
export const threadKey = (id: string): string => threadPrefix + id

/** The inverse of `threadKey`; undefined for the thread of a card. */
export const threadIdOf = (thread: string | undefined): string | undefined =>
  thread?.startsWith(threadPrefix) ? thread.slice(threadPrefix.length) : undefined
