/**
 * Decides which messages of a web chat channel a person may see, for both the list and the event stream. With sign-in,
 * a message with `onlyTo` is for that person alone, and the others need a role in the channel, except a person's own
 * lines and their answers. Without sign-in, all are visible.
 */
import { firstCardOfBlock } from '../../core/cards/card-keys.ts'
import type { ListedMessage, Message } from '../../core/message.ts'
import { ApiFault } from './api-fault.ts'
import type { ChatMessage } from './page/wire.ts'
import { withPlainTimes } from './plain-times.ts'

export interface ReadPorts {
  channels: { after(channel: string, seq: number): Promise<ListedMessage[]> }
  /** Whether this person has a role in the channel. */
  mayRead(identity: string, channel: string): Promise<boolean>
  /** The id of the message that answers what was typed in another one. */
  cardOf(message: string): string
  /** The name that the configuration gives this person. */
  nameOf?(identity: string): string | undefined
  /** A private picture is stored apart from its message. */
  insertPicture?(message: Message): Promise<Message>
}

interface Visible {
  messages: ChatMessage[]
  /** The newest change that was looked at, also if the person may not see it. */
  seq: number
}

/**
 * Reads the messages that have changed after `seq`, as far as `identity` may see them. Without sign-in there is no identity, and all
 * are visible. People without a role in the channel see what they have typed there and its answers, so that `whoami` and `help` work.
 * @throws ApiFault `no-role` if that is nothing
 */
export async function readVisible(
  identity: string | undefined,
  channel: string,
  seq: number,
  { channels, mayRead, cardOf, nameOf, insertPicture }: ReadPorts,
): Promise<Visible> {
  const changed = await channels.after(channel, seq)

  const mayReadAll = identity === undefined || (await mayRead(identity, channel))
  const ownLines = mayReadAll ? [] : (await channels.after(channel, 0)).filter(({ author }) => author === identity)
  if (!mayReadAll && ownLines.length === 0) throw new ApiFault('no-role', { identity, channel })

  const ownIds = new Set(ownLines.flatMap(({ id }) => [id, cardOf(id)]))
  const messages = changed
    .filter(({ id, onlyTo }) => {
      if (onlyTo !== undefined && identity !== undefined) return onlyTo === identity
      return mayReadAll || ownIds.has(firstCardOfBlock(id))
    })
    // Without sign-in only the page knows who is reading, so it is told whose a private picture is.
    .map(({ onlyTo, ...listed }) => (onlyTo !== undefined && listed.message.image ? { ...listed, onlyTo } : listed))
    .map((listed) => withAuthorName(withPlainTimes(listed), nameOf?.(listed.author)))

  for (const listed of messages) {
    if (insertPicture && listed.message.image) listed.message = await insertPicture(listed.message)
  }
  return { messages, seq: changed.at(-1)?.seq ?? seq }
}

const withAuthorName = (listed: ChatMessage, authorName: string | undefined): ChatMessage =>
  authorName === undefined ? listed : { ...listed, authorName }
