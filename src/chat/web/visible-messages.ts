/**
 * Decides which messages in a web chat channel a user may see. Used by both the message list and the event stream.
 *
 * If sign-in is disabled, all messages are visible. Otherwise a message with `onlyTo` is only visible to that user, and
 * the rest require a role in the channel. A user without a role still sees their own messages and the bot's replies to
 * them, so that `whoami` and `help` work.
 */
import { firstCardOfBlock } from '../../core/cards/card-keys.ts'
import type { ListedMessage, Message } from '../../core/message.ts'
import { ApiFault } from './api-fault.ts'
import type { ChatMessage } from './page/wire.ts'
import { withPlainTimes } from './plain-times.ts'

export interface ReadPorts {
  channels: { after(channel: string, seq: number): Promise<ListedMessage[]> }
  /** Returns whether the user has a role in the channel. */
  mayRead(identity: string, channel: string): Promise<boolean>
  /** Returns the ID of the card that replies to the user message with this ID. */
  cardOf(message: string): string
  /** Returns the user's display name from the configuration, if there is one. */
  nameOf?(identity: string): string | undefined
  /** Returns the message with its private image filled in. Private images are stored separately from messages. */
  insertPicture?(message: Message): Promise<Message>
}

interface VisibleChanges {
  messages: ChatMessage[]
  /** The sequence number of the newest change that was read, even if the user may not see that change. */
  seq: number
}

/**
 * Returns the messages that changed after `seq` and that the user may see.
 * @param identity `undefined` if sign-in is disabled
 * @throws ApiFault `no-role` if the user has no role in the channel and hasn't posted there
 */
export async function readVisible(
  identity: string | undefined,
  channel: string,
  seq: number,
  { channels, mayRead, cardOf, nameOf, insertPicture }: ReadPorts,
): Promise<VisibleChanges> {
  const changed = await channels.after(channel, seq)

  const mayReadAll = identity === undefined || (await mayRead(identity, channel))
  // A user without a role only sees their own messages and the replies to them, so search the whole history for those.
  const userMessages = mayReadAll ? [] : (await channels.after(channel, 0)).filter(({ author }) => author === identity)
  if (!mayReadAll && userMessages.length === 0) throw new ApiFault('no-role', { identity, channel })

  const userMessageAndReplyIds = new Set(userMessages.flatMap(({ id }) => [id, cardOf(id)]))
  const messages = changed
    .filter(({ id, onlyTo }) => {
      if (onlyTo !== undefined && identity !== undefined) return onlyTo === identity
      // A message with several commands gets one card per command. `firstCardOfBlock` maps each to the ID of the first.
      return mayReadAll || userMessageAndReplyIds.has(firstCardOfBlock(id))
    })
    // Strip `onlyTo` except on private images. Without sign-in only the page knows who is reading, so it needs the
    // field to decide whether to show the image.
    .map(({ onlyTo, ...listed }) => (onlyTo !== undefined && listed.message.image ? { ...listed, onlyTo } : listed))
    .map((listed) => withAuthorName(withPlainTimes(listed), nameOf?.(listed.author)))

  for (const listed of messages) {
    if (insertPicture && listed.message.image) listed.message = await insertPicture(listed.message)
  }
  return { messages, seq: changed.at(-1)?.seq ?? seq }
}

const withAuthorName = (listed: ChatMessage, authorName: string | undefined): ChatMessage =>
  authorName === undefined ? listed : { ...listed, authorName }
