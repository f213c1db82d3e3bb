/**
 * Loads a channel's messages as the page needs them, and keeps them up to date over an unreliable connection.
 *
 * The server gives every new message and edit in a channel a sequence number (`seq`). We fetch the newest messages
 * once, and follow the changes after their number as server-sent events. A phone that last saw number 40 and wakes up
 * an hour later fetches what has changed since 40, and opens a new stream from there.
 */
import { getHistory, streamUrl, toApiError } from './api.ts'
import type { ApiError, ChatMessage, History } from './wire.ts'

export type ConnectionState = 'connecting' | 'live' | 'reconnecting'

interface Listener {
  /** Receives the newest messages, which replace all that the page has. */
  onNewest(page: History): void
  /** Receives the messages before those that the page has. */
  onEarlier(page: History): void
  /** Receives the whole thread that `id` belongs to. */
  onThread(id: string, messages: ChatMessage[]): void
  /** Receives new and edited messages, oldest change first. */
  onChanges(messages: ChatMessage[]): void
  /** Called when a card has become private to somebody else. */
  onWithdrawn(id: string): void
  /** Called with the current state of the connection. */
  onLink(link: ConnectionState): void
  /** Called with the reason why the channel can't be read, and with `undefined` once it can. */
  onFault(error: ApiError | undefined): void
}

/** What the page has of a channel. A new object replaces it whenever we start from the newest messages. */
interface Loaded {
  log: string
  /** The number of the newest change that we have read. */
  seq: number
  /** The time from which we have every message, or `undefined` if there are no earlier ones. */
  from: string | undefined
  /** The message that changed last, by which the server recognizes its own history. */
  newest?: ChatMessage | undefined
  /** The IDs of the messages that we have, and of those that the server has already searched for. */
  searchedIds: Set<string>
  /** The requests for threads and earlier pages, by their query, so that each is sent once. */
  requests: Map<string, Promise<void>>
}

const retryMs = { first: 500, max: 8000 }
/** How long the server may be silent before we reconnect. It sends a heartbeat every 15 seconds. */
const maxSilenceMs = 40_000

/** Follows one channel. The public methods are bound, because they are callbacks. */
export class Subscription {
  readonly #channel: string
  readonly #listener: Listener
  #loaded: Loaded | undefined
  #source: EventSource | undefined
  /** Counts the connections, so that we can ignore a late response to an earlier one. */
  #connectionCount = 0
  #retryDelayMs = retryMs.first
  /** Runs until the next attempt to connect, or until the server has been silent for too long. */
  #timer: ReturnType<typeof setTimeout> | undefined

  constructor(channel: string, listener: Listener) {
    this.#channel = channel
    this.#listener = listener
    document.addEventListener('visibilitychange', this.reconnect)
    this.reconnect()
  }

  /** Reconnects. A hidden page stays disconnected, because browsers only allow six connections per server. */
  readonly reconnect = (): void => {
    this.#disconnect()
    if (document.visibilityState === 'visible') void this.#connect()
  }

  stop(): void {
    document.removeEventListener('visibilitychange', this.reconnect)
    this.#disconnect()
    this.#loaded = undefined
  }

  /** Fetches the page before the messages that we have, if there is one. */
  async loadEarlier(): Promise<void> {
    await this.#loadPart({ before: this.#loaded?.from ?? '' }, (page, loaded) => {
      loaded.from = page.from
      this.#listener.onEarlier(page)
    })
  }

  /** Fetches a thread, unless we have the whole channel. */
  loadThread(id: string): Promise<void> {
    return this.#loadPart({ thread: id }, ({ messages }) => this.#listener.onThread(id, messages))
  }

  async #loadPart(query: Record<string, string>, deliver: (part: History, loaded: Loaded) => void): Promise<void> {
    const loaded = this.#loaded
    if (loaded?.from === undefined) return

    const key = JSON.stringify(query)
    const load = async (): Promise<void> => {
      const part = await getHistory(this.#channel, query).catch(() => undefined)
      if (loaded !== this.#loaded) return
      if (part) {
        noteSearched(part.messages, loaded)
        return deliver(part, loaded)
      }
      // Reconnecting reports the reason, and the page asks again once it is live.
      loaded.requests.delete(key)
      this.#retry()
    }
    if (!loaded.requests.has(key)) loaded.requests.set(key, load())
    await loaded.requests.get(key)
  }

  async #connect(): Promise<void> {
    const connection = this.#connectionCount
    this.#expectHeartbeat()
    const history = await getHistory(this.#channel, describeResume(this.#loaded)).catch(toApiError)
    if (connection !== this.#connectionCount) return

    if ('code' in history) {
      this.#listener.onFault(history)
      return this.#retry()
    }
    this.#listener.onFault(undefined)
    const loaded = history.kind === 'changes' && this.#loaded ? this.#loaded : this.#startFrom(history)
    if (history.kind === 'changes') this.#deliverChanges(history.messages, loaded)
    for (const id of history.withdrawn ?? []) this.#listener.onWithdrawn(id)
    loaded.seq = history.seq
    this.#openStream(loaded)
  }

  #startFrom(page: History): Loaded {
    const { log, seq, from, messages } = page
    this.#loaded = { log, seq, from, searchedIds: new Set(), requests: new Map() }
    noteSearched(messages, this.#loaded)
    this.#listener.onNewest(page)
    return this.#loaded
  }

  #openStream(loaded: Loaded): void {
    const source = new EventSource(streamUrl(this.#channel, loaded.seq))
    this.#source = source
    for (const type of ['open', 'message', 'heartbeat']) source.addEventListener(type, () => this.#expectHeartbeat())
    source.addEventListener('open', () => this.#listener.onLink('live'))
    // Keep backing off until the connection has lasted for a while.
    source.addEventListener('heartbeat', () => {
      this.#retryDelayMs = retryMs.first
    })
    source.addEventListener('message', ({ data }) => {
      const message: ChatMessage = JSON.parse(data)
      loaded.seq = message.seq
      this.#deliverChanges([message], loaded)
    })
    source.addEventListener('withdrawn', ({ data: id }) => this.#listener.onWithdrawn(id))
    // Don't let the browser resume the stream by itself, because the server may have another history by then.
    source.addEventListener('error', () => this.#retry())
  }

  /** Delivers a reply to a card that we don't have only after its thread, or it would appear as a card of its own. */
  #deliverChanges(messages: ChatMessage[], loaded: Loaded): void {
    for (const message of messages) note(message, loaded)

    const placed: ChatMessage[] = []
    for (const message of messages) {
      const { threadId } = message
      if (threadId === undefined || loaded.from === undefined || loaded.searchedIds.has(threadId)) placed.push(message)
      else void this.loadThread(threadId).then(() => loaded === this.#loaded && this.#listener.onChanges([message]))
    }
    this.#listener.onChanges(placed)
  }

  /** Restarts the silence timer. A connection can die without an error, for example when a phone switches networks. */
  #expectHeartbeat(): void {
    clearTimeout(this.#timer)
    this.#timer = setTimeout(() => {
      this.#listener.onLink('reconnecting')
      this.reconnect()
    }, maxSilenceMs)
  }

  #retry(): void {
    this.#disconnect()
    this.#listener.onLink('reconnecting')
    this.#timer = setTimeout(this.reconnect, this.#retryDelayMs)
    this.#retryDelayMs = Math.min(this.#retryDelayMs * 2, retryMs.max)
  }

  #disconnect(): void {
    this.#connectionCount++
    clearTimeout(this.#timer)
    this.#source?.close()
  }
}

function note(message: ChatMessage, loaded: Loaded): void {
  loaded.searchedIds.add(message.id)
  if (message.seq > (loaded.newest?.seq ?? 0)) loaded.newest = message
}

/** Notes the messages of a page or thread. The server has added the cards that they reply to, if there are any. */
function noteSearched(messages: ChatMessage[], loaded: Loaded): void {
  for (const message of messages) {
    note(message, loaded)
    if (message.threadId !== undefined) loaded.searchedIds.add(message.threadId)
  }
}

/** Returns the query for what has changed since we last read, or for the newest messages if we have none. */
function describeResume(loaded: Loaded | undefined): Record<string, string> {
  if (!loaded?.newest) return {}

  const { id, seq, at } = loaded.newest
  return { resume: JSON.stringify({ log: loaded.log, seq: loaded.seq, known: { id, seq, at } }) }
}
