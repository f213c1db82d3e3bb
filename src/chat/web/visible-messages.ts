/** Lists the messages of a web chat channel that a user may read. Used by the lists and the event stream. */
import type { Message, StoredMessage } from '../../core/message.ts'
import { ApiFault } from './api-fault.ts'
import type { ChatMessage } from './page/wire.ts'
import { withPlainTimes } from './plain-times.ts'
import { openReader, type Reader, type ReaderPorts } from './readers.ts'

export interface ReadPorts extends ReaderPorts {
  channels: { after(log: string, seq: number): Promise<StoredMessage[]> }
  /** Returns the user's display name from the configuration, if there is one. */
  nameOf?(identity: string): string | undefined
  /** Returns the message with its private image filled in. Private images are stored separately from messages. */
  insertPicture?(message: Message): Promise<Message>
  /** Returns the message with the buttons that this user sees. `identity` is `undefined` without sign-in. */
  chooseButtons?(stored: StoredMessage, identity: string | undefined): Promise<Message>
}

interface VisibleChanges {
  messages: ChatMessage[]
  /** The IDs of the cards that the user could read until an edit made them private, such as a progress note. */
  withdrawn: string[]
  /** The log that was read. Each log has its own sequence numbers. */
  log: string
  /** The sequence number of the newest change that was read, even if the user may not see that change. */
  seq: number
}

/**
 * Returns the messages that changed after `seq` and that the user may see.
 * @param identity `undefined` if sign-in is disabled
 * @throws ApiFault `no-role` if the user has no role in the channel and hasn't typed there
 */
export async function readVisible(
  identity: string | undefined,
  channel: string,
  seq: number,
  ports: ReadPorts,
): Promise<VisibleChanges> {
  const reader = await requireReader(identity, channel, ports)
  const changed = await ports.channels.after(reader.log, seq)
  const messages = await listReadable(changed, { reader, identity, channel }, ports)

  const withdrawn: string[] = []
  for (const stored of changed) if (await isWithdrawn(stored, reader)) withdrawn.push(stored.id)
  return { messages, withdrawn, log: reader.log, seq: changed.at(-1)?.seq ?? seq }
}

/** @throws ApiFault `no-role` if the user has no role in the channel and hasn't typed there */
export async function requireReader(identity: string | undefined, channel: string, ports: ReadPorts): Promise<Reader> {
  const reader = await openReader(identity, channel, ports)
  if (identity !== undefined && !(await mayOpen(reader, ports))) throw new ApiFault('no-role', { identity, channel })
  return reader
}

/** Returns those of the messages that the user may read, in the form that the API returns. */
export async function listReadable(
  messages: readonly StoredMessage[],
  { reader, identity, channel }: { reader: Reader; identity: string | undefined; channel: string },
  ports: ReadPorts,
): Promise<ChatMessage[]> {
  const readable: ChatMessage[] = []
  for (const stored of messages) {
    if (await reader.mayRead(stored)) readable.push(await present({ ...stored, channel }, identity, ports))
  }
  return readable
}

async function mayOpen({ standing, log, mayRead }: Reader, { channels }: ReadPorts): Promise<boolean> {
  if (standing !== 'outsider') return standing !== 'barred'

  const isReadable = await Promise.all((await channels.after(log, 0)).map(mayRead))
  return isReadable.includes(true)
}

async function isWithdrawn(stored: StoredMessage, reader: Reader): Promise<boolean> {
  const { onlyTo, ...shared } = stored
  if (onlyTo === undefined || stored.revision === 1) return false
  return !(await reader.mayRead(stored)) && reader.mayRead(shared)
}

/** Converts a stored message to the form that the API returns. */
async function present(stored: StoredMessage, identity: string | undefined, ports: ReadPorts): Promise<ChatMessage> {
  const { nameOf, insertPicture, chooseButtons } = ports
  const { onlyTo, audience: _audience, typedIn: _typedIn, ...listed } = stored
  if (chooseButtons) listed.message = await chooseButtons(stored, identity)
  listed.message = withoutButtonUsers(listed.message)

  const { image } = listed.message
  // Strip `onlyTo` except on private images. Without sign-in only the page knows who is reading, so it needs the field
  // to decide whether to show the image.
  const shown: ChatMessage = withPlainTimes(onlyTo !== undefined && image ? { ...listed, onlyTo } : listed)

  const authorName = nameOf?.(listed.author)
  if (authorName !== undefined) shown.authorName = authorName
  if (insertPicture && image) shown.message = await insertPicture(shown.message)
  return shown
}

/** Removes `offeredTo` from the buttons, because it names accounts that the reader may not know of. */
function withoutButtonUsers(message: Message): Message {
  if (!message.actions) return message
  return { ...message, actions: message.actions.map(({ offeredTo: _offeredTo, ...action }) => action) }
}
