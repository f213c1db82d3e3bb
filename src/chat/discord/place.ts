/**
 * The string format in which we store where a card was posted in Discord, such as `123/456` for message 456 in channel
 * 123. These strings stay in Redis across upgrades, so the format must not change.
 */

/** The location of a card's message, parsed from `CHANNEL/MESSAGE`. */
export interface MessageLocation {
  channel: string
  message: string
  /** True if the message isn't the card itself, but a notice that a direct message couldn't be delivered. */
  isNotice: boolean
}

/** The placeholder channel for an ephemeral message, which only one user can see. */
export const ephemeral = 'ephemeral'

export const asNotice = (posted: string): string => `${posted}/notice`

export function parsePlace(posted: string): MessageLocation {
  const [channel = '', message = '', mark] = posted.split('/')
  return { channel, message, isNotice: mark === 'notice' }
}

const threadPrefix = 'discord-thread:'

/** Returns the key for a thread or forum post in which a command was typed. It's used in place of a card's key. */
export const threadKey = (id: string): string => threadPrefix + id

/** The inverse of `threadKey`. Returns `undefined` for a thread that belongs to a card. */
export const threadIdOf = (thread: string | undefined): string | undefined =>
  thread?.startsWith(threadPrefix) ? thread.slice(threadPrefix.length) : undefined
