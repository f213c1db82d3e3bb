/**
 * The string format in which we store where a card was posted in Slack. Slack identifies a message by its channel and
 * timestamp (`ts`), and a thread by the `ts` of its first message.
 */

import type { SlackClients } from './clients.ts'

export const identityOf = (user: string): string => `slack:${user}`
export const targetOf = (channel: string): string => `slack:${channel}`

/** Returns whether this is a direct message channel. Slack's IDs for those start with `D`. */
export const isDirectChannel = (channel: string): boolean => channel.startsWith('D')

interface LocationParts {
  channel: string
  ts: string | undefined
  root: string | undefined
  isEphemeral: boolean
}

/** Where a card's message is. */
export class MessageLocation {
  readonly channel: string
  /** The message's timestamp. Empty unless `hasMessage`. */
  readonly ts: string
  /** If the message is in a thread, the `ts` of the thread's first message. */
  readonly root: string | undefined
  /** True for an ephemeral message (`chat.postEphemeral`), which only one user sees and `chat.update` can't edit. */
  readonly isEphemeral: boolean

  constructor({ channel, ts = '', root, isEphemeral }: LocationParts) {
    this.channel = channel
    this.ts = ts
    this.root = root
    this.isEphemeral = isEphemeral
  }

  /**
   * Returns the location of a card whose message was removed or never posted. It keeps the channel and thread, so that
   * replies still go there. It counts as ephemeral, because there is nothing to edit, link to or attach files to.
   */
  static withoutMessage({ channel, root }: Pick<LocationParts, 'channel' | 'root'>): MessageLocation {
    return new MessageLocation({ channel, ts: undefined, root, isEphemeral: true })
  }

  static parse(messageId: string): MessageLocation {
    const [channel = '', ts, root, mark] = messageId.split('/')
    return new MessageLocation({ channel, ts, root: root || undefined, isEphemeral: mark === 'p' })
  }

  /** Formats the location like `C1/1700000000.000100`, followed by `/ROOT` in a thread, or `/ROOT/p` if ephemeral. */
  toMessageId(): string {
    const { channel, ts, root } = this
    if (this.isEphemeral) return `${channel}/${ts}/${root ?? ''}/p`
    return root === undefined ? `${channel}/${ts}` : `${channel}/${ts}/${root}`
  }

  get hasMessage(): boolean {
    return this.ts !== ''
  }

  get isInDirectMessages(): boolean {
    return isDirectChannel(this.channel)
  }

  /** The thread for replies to the message: the one that it is in, or else a new one below it. */
  get threadForReplies(): string {
    return this.root ?? this.ts
  }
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
 * @param threadRootId the location of the card that the thread belongs to
 */
export function threadOf(thread: string | undefined, threadRootId: string | undefined): string | undefined {
  if (thread?.startsWith(personThreadPrefix)) return thread.slice(thread.indexOf('/') + 1)
  if (threadRootId === undefined) return undefined
  return MessageLocation.parse(threadRootId).threadForReplies || undefined
}

/** Fetches the URL of a posted card. Returns `undefined` for an ephemeral message, which has none. */
export async function fetchPermalink(posted: string, client: SlackClients['main']): Promise<string | undefined> {
  const { channel, ts, isEphemeral } = MessageLocation.parse(posted)
  return isEphemeral ? undefined : (await client.chat.getPermalink({ channel, message_ts: ts })).permalink
}
