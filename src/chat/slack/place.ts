/**
 * The text in which Quorum stores where a card was posted in Slack. Slack identifies a message by its channel and its
 * timestamp, `ts`, and a thread by the `ts` of its first message.
 */

import type { SlackClients } from './clients.ts'

export const identityOf = (user: string): string => `slack:${user}`
export const targetOf = (channel: string): string => `slack:${channel}`

export interface MessageLocation {
  channel: string
  /** Empty if the card has been replaced, and has no message. */
  ts: string
  /** The first message of the thread that it is in. */
  root?: string | undefined
  /** Shown to one person alone (`chat.postEphemeral`), which nobody can edit. */
  isPrivate: boolean
}

/** `C1/1700000000.000100`, with `/ROOT` in a thread and `/ROOT/p` if private. */
export function formatPlace({ channel, ts, root, isPrivate }: MessageLocation): string {
  if (isPrivate) return `${channel}/${ts}/${root ?? ''}/p`
  return root === undefined ? `${channel}/${ts}` : `${channel}/${ts}/${root}`
}

export function parsePlace(posted: string): MessageLocation {
  const [channel = '', ts = '', root, mark] = posted.split('/')
  return { channel, ts, root: root || undefined, isPrivate: mark === 'p' }
}

/** The argument that puts a message into a thread, if there is one. */
export const inThread = (root: string | undefined) => (root === undefined ? {} : { thread_ts: root })

const personThreadPrefix = 'slack-ts:'

/** The thread below a message of a person, in the form of a card's key. */
export const threadKey = (channel: string, ts: string): string => `${personThreadPrefix}${channel}/${ts}`

/** The first message of the thread for a card. `rootPosted`: the place of the card that the thread belongs to. */
export function threadOf(thread: string | undefined, rootPosted: string | undefined): string | undefined {
  if (thread?.startsWith(personThreadPrefix)) return thread.slice(thread.indexOf('/') + 1)
  if (rootPosted === undefined) return undefined
  const { ts, root } = parsePlace(rootPosted)
  return root ?? (ts || undefined)
}

/** Asks Slack for the address of a posted card. An ephemeral message has none. */
export async function fetchPermalink(posted: string, client: SlackClients['main']): Promise<string | undefined> {
  const { channel, ts, isPrivate } = parsePlace(posted)
  return isPrivate ? undefined : (await client.chat.getPermalink({ channel, message_ts: ts })).permalink
}
