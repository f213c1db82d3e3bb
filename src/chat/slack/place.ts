/**
 * The string format in which we store where a card was posted in Slack. Slack identifies a message by its channel and
 * timestamp (`ts`), and a thread by the `ts` of its first message.
 */

import type { SlackClients } from './clients.ts'

export const identityOf = (user: string): string => `slack:${user}`
export const targetOf = (channel: string): string => `slack:${channel}`

export interface MessageLocation {
  channel: string
  /** The message's timestamp. Empty if the card has been replaced and has no message. */
  ts: string
  /** If the message is in a thread, the `ts` of the thread's first message. */
  root?: string | undefined
  /** True for an ephemeral message (`chat.postEphemeral`), which only one user sees and `chat.update` can't edit. */
  isPrivate: boolean
}

/** Formats a location like `C1/1700000000.000100`, followed by `/ROOT` in a thread, or by `/ROOT/p` if private. */
export function formatPlace({ channel, ts, root, isPrivate }: MessageLocation): string {
  if (isPrivate) return `${channel}/${ts}/${root ?? ''}/p`
  return root === undefined ? `${channel}/${ts}` : `${channel}/${ts}/${root}`
}

export function parsePlace(posted: string): MessageLocation {
  const [channel = '', ts = '', root, mark] = posted.split('/')
  return { channel, ts, root: root || undefined, isPrivate: mark === 'p' }
}

/** Returns the API argument that puts a message in the thread of `root`, or an empty object if there is none. */
export const inThread = (root: string | undefined) => (root === undefined ? {} : { thread_ts: root })

const personThreadPrefix = 'slack-ts:'

/** Returns the key for the thread below a user's message. It's used in place of a card's key. */
export const threadKey = (channel: string, ts: string): string => `${personThreadPrefix}${channel}/${ts}`

/**
 * Returns the `ts` of the thread that a card should be posted in, or `undefined` if there is none.
 * @param thread the key of the card that the thread belongs to, or a `threadKey` such as
 *   `slack-ts:C1/1700000000.000100`
 * @param rootPosted the location of the card that the thread belongs to
 */
export function threadOf(thread: string | undefined, rootPosted: string | undefined): string | undefined {
  if (thread?.startsWith(personThreadPrefix)) return thread.slice(thread.indexOf('/') + 1)
  if (rootPosted === undefined) return undefined
  const { ts, root } = parsePlace(rootPosted)
  return root ?? (ts || undefined)
}

/** Fetches the URL of a posted card. Returns `undefined` for an ephemeral message, which has none. */
export async function fetchPermalink(posted: string, client: SlackClients['main']): Promise<string | undefined> {
  const { channel, ts, isPrivate } = parsePlace(posted)
  return isPrivate ? undefined : (await client.chat.getPermalink({ channel, message_ts: ts })).permalink
}
