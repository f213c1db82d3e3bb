/**
 * Reads the part of a channel that the web chat's page needs, for `GET /api/history`: the newest messages, earlier
 * ones, a thread, or what has changed while the page was away.
 *
 * Pages follow the time of posting, as the chat does. A thread's replies are posted after its first message, so a
 * reader who has paged back to that message has the whole thread. Each page also has the older messages without which
 * its own would be shown in the wrong place, such as the card that a reply belongs to.
 */
import type { MessageLinks } from '../../core/cards/message-links.ts'
import type { StoredMessage } from '../../core/message.ts'
import type { ChatMessage, History } from './page/wire.ts'
import type { Reader } from './readers.ts'
import { listReadable, type ReadPorts, readVisible, requireReader } from './visible-messages.ts'

const pageSize = 50
/** How many messages one request searches for a page, if the user may read only some. The page then asks for more. */
const maxSearchedCount = 4 * pageSize
/** A page that has missed more changes than this starts again from the newest messages. */
const maxMissedCount = 4 * pageSize
/** How many cards that wait for a decision are added to the newest page. */
const maxQuestionCount = 5

interface Outline {
  seq: number
  links: ReadonlyMap<string, MessageLinks>
  recentIds: string[]
}

export interface HistoryPorts extends ReadPorts {
  channels: ReadPorts['channels'] & {
    outline(log: string): Promise<Outline>
    read(log: string, ids: readonly string[]): Promise<StoredMessage[]>
    posted(
      log: string,
      beforeMs: number | undefined,
      count: number,
    ): Promise<{ messages: StoredMessage[]; fromMs: number | undefined }>
  }
}

/** With none of these, a request asks for the newest messages. */
interface HistoryQuery {
  /** The `from` of the oldest page that the client has. */
  before?: string | undefined
  /** The ID of any message of a thread, or of an incident. */
  thread?: string | undefined
  /** How far the client has read. */
  resume?: Resume | undefined
}

interface Resume {
  log: string
  seq: number
  /** The message that changed last among those that the client has. */
  known: { id: string; seq: number; at: string }
}

/** One request's view of a channel. */
interface View {
  reader: Reader
  channels: HistoryPorts['channels']
  outline: Outline
  /** Returns the messages that the user may read, as the API shows them. */
  show(messages: StoredMessage[]): Promise<ChatMessage[]>
}

/**
 * @param identity `undefined` without sign-in
 * @throws ApiFault `no-role` if the user has no role in the channel and hasn't typed there
 */
export async function readHistory(
  identity: string | undefined,
  channel: string,
  { before, thread, resume }: HistoryQuery,
  ports: HistoryPorts,
): Promise<History> {
  const reader = await requireReader(identity, channel, ports)
  const { channels } = ports
  const { log } = reader

  const isLost = resume !== undefined && !(await canResume(resume, log, ports))
  if (resume && !isLost) {
    const changes = await readVisible(identity, channel, resume.seq, ports)
    if (changes.messages.length <= maxMissedCount) return { kind: 'changes', ...changes }
  }

  // Read the outline first. The client follows the changes after its `seq`, so it misses none that happen meanwhile.
  const outline = await channels.outline(log)
  const show = (messages: StoredMessage[]) => listReadable(messages, { reader, identity, channel }, ports)
  const view: View = { reader, channels, outline, show }

  const part = thread === undefined ? await readPage(before, view) : await readThread(thread, view)
  return { kind: isLost ? 'lost' : 'part', log, seq: outline.seq, ...part }
}

/** Returns whether the log continues what the client has. It doesn't after a loss of data or a restart of the lab. */
async function canResume({ log: knownLog, known }: Resume, log: string, { channels }: HistoryPorts): Promise<boolean> {
  if (knownLog !== log) return false

  const [stored] = await channels.read(log, [known.id])
  return stored !== undefined && stored.at === known.at && stored.seq >= known.seq
}

async function readPage(before: string | undefined, view: View): Promise<Pick<History, 'messages' | 'from'>> {
  const { reader, channels, outline, show } = view
  const messages: ChatMessage[] = []
  let fromMs = before === undefined ? undefined : Date.parse(before)
  for (let searchedCount = 0; searchedCount < maxSearchedCount; searchedCount += pageSize) {
    const batch = await channels.posted(reader.log, fromMs, pageSize)
    messages.unshift(...(await show(batch.messages)))
    fromMs = batch.fromMs
    if (fromMs === undefined || messages.length >= pageSize) break
  }

  const ownIds = new Set(messages.map(({ id }) => id))
  const openIds = before === undefined ? listOpenIds(outline) : []
  const neededIds = followLinks([...ownIds, ...openIds], outline, 'without-replies')
  const related = await show(await channels.read(reader.log, [...neededIds.difference(ownIds)]))

  const page = { messages: [...related, ...messages] }
  return fromMs === undefined ? page : { ...page, from: new Date(fromMs).toISOString() }
}

/** Lists the cards that the page points to wherever they are: all open incidents, and the latest questions. */
function listOpenIds({ links, recentIds }: Outline): string[] {
  const incidents = links.keys().filter((id) => links.get(id)?.open === 'incident')
  const questions = recentIds.filter((id) => links.get(id)?.open === 'question')
  return [...incidents, ...questions.slice(0, maxQuestionCount)]
}

async function readThread(id: string, { reader, channels, outline, show }: View): Promise<Pick<History, 'messages'>> {
  const incidentCards = outline.links.keys().filter((card) => outline.links.get(card)?.incident === id)
  const ids = followLinks([id, ...incidentCards], outline, 'with-replies')
  return { messages: await show(await channels.read(reader.log, [...ids])) }
}

/** Returns the IDs together with those of the cards that they reply to, replace or are replaced by, and so on. */
function followLinks(ids: string[], { links }: Outline, reach: 'with-replies' | 'without-replies'): Set<string> {
  const neighbours = new Map<string, string[]>()
  const connect = (from: string | undefined, to: string | undefined): void => {
    if (from !== undefined && to !== undefined) neighbours.getOrInsert(from, []).push(to)
  }
  for (const [id, { threadId, replacedBy }] of links) {
    connect(id, threadId)
    connect(id, replacedBy)
    connect(replacedBy, id)
    if (reach === 'with-replies') connect(threadId, id)
  }

  // The loop also visits the IDs that it adds.
  const found = new Set(ids)
  for (const id of found) for (const neighbour of neighbours.get(id) ?? []) found.add(neighbour)
  return found
}
