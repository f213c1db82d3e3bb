/**
 * Keeps the page's copy of a channel up to date over an unreliable connection.
 *
 * The server numbers every new message and edit in a channel (`seq`) and pushes them as server-sent events. For
 * example, a phone that has seen number 40 and wakes up an hour later opens a new stream, fetches everything from 40
 * on, and only then passes on the events that arrived meanwhile.
 */
import { listMessages, streamUrl, toApiError } from './api.ts'
import type { ApiError, ChatMessage } from './wire.ts'

export type ConnectionState = 'connecting' | 'live' | 'reconnecting'

interface Listener {
  /** New messages and new revisions, oldest first. `isFirst`: they were in the channel before. */
  onMessages(messages: ChatMessage[], isFirst: boolean): void
  /** The server no longer has the messages so far, as after a restart of the lab. Those that it has follow. */
  onHistoryReplaced(): void
  onLink(link: ConnectionState): void
  /** Why the channel cannot be read; undefined once it can. */
  onFault(error: ApiError | undefined): void
}

const retryMs = { first: 500, max: 8000 }
/** The server sends a heartbeat every 15 seconds. */
const maxSilenceMs = 40_000

/**
 * Follows a channel by its event stream, without missing anything: whenever the stream opens, what has changed since the last
 * message is fetched, and events wait until it is there. The browser itself resumes a broken stream; one that the server has
 * refused is opened again here. A hidden page has no stream, since a browser opens only six connections to a server.
 */
export function follow(channel: string, listener: Listener): { stop(): void; reconnect(): void } {
  let isStopped = false
  /** The latest change that has arrived. */
  let newest: ChatMessage | undefined
  let isFirst = true
  /** Events that wait for the messages before them. */
  let bufferedEvents: ChatMessage[] | undefined = []
  let retryDelayMs = retryMs.first
  let retryTimer: ReturnType<typeof setTimeout> | undefined
  let silenceTimer: ReturnType<typeof setTimeout> | undefined
  let source = open()
  document.addEventListener('visibilitychange', reconnect)

  function open(): EventSource {
    const eventSource = new EventSource(streamUrl(channel))
    expectHeartbeat()
    for (const type of ['open', 'message', 'heartbeat']) eventSource.addEventListener(type, expectHeartbeat)
    eventSource.addEventListener('open', () => void catchUp(eventSource))
    eventSource.addEventListener('message', ({ data }) => {
      const message: ChatMessage = JSON.parse(data)
      if (bufferedEvents) bufferedEvents.push(message)
      else deliver([message])
    })
    eventSource.addEventListener('error', () => handleError(eventSource))
    return eventSource
  }

  /** A connection can die without an error, for example when a phone changes its network. */
  function expectHeartbeat(): void {
    clearTimeout(silenceTimer)
    silenceTimer = setTimeout(() => {
      listener.onLink('reconnecting')
      reconnect()
    }, maxSilenceMs)
  }

  function reconnect(): void {
    clearTimeout(retryTimer)
    clearTimeout(silenceTimer)
    source.close()
    if (document.visibilityState === 'visible') source = open()
  }

  async function catchUp(eventSource: EventSource): Promise<void> {
    bufferedEvents ??= []
    try {
      // The newest known message is read again: a server that lacks it has another history, with other numbers.
      const lastKnown = newest
      const { messages } = await listMessages(channel, lastKnown ? lastKnown.seq - 1 : 0)
      if (isStopped || source !== eventSource) return
      if (lastKnown && !messages.some(({ id, at }) => id === lastKnown.id && at === lastKnown.at)) return startOver()

      deliver([...messages, ...(bufferedEvents ?? [])])
      bufferedEvents = undefined
      retryDelayMs = retryMs.first
      listener.onFault(undefined)
      if (eventSource.readyState === EventSource.OPEN) listener.onLink('live')
    } catch (thrown) {
      if (isStopped || source !== eventSource) return
      listener.onFault(toApiError(thrown))
      if (eventSource.readyState === EventSource.OPEN) retry(() => void catchUp(eventSource))
    }
  }

  function startOver(): void {
    newest = undefined
    bufferedEvents = []
    isFirst = true
    listener.onHistoryReplaced()
    reconnect()
  }

  function deliver(messages: ChatMessage[]): void {
    for (const message of messages) if (message.seq > (newest?.seq ?? 0)) newest = message
    listener.onMessages(messages, isFirst)
    isFirst = false
  }

  function handleError(eventSource: EventSource): void {
    listener.onLink('reconnecting')
    if (eventSource.readyState !== EventSource.CLOSED) return
    void catchUp(eventSource) // to learn the reason, which EventSource does not give
    retry(reconnect)
  }

  function retry(action: () => void): void {
    clearTimeout(retryTimer)
    retryTimer = setTimeout(action, retryDelayMs)
    retryDelayMs = Math.min(retryDelayMs * 2, retryMs.max)
  }

  function stop(): void {
    isStopped = true
    clearTimeout(silenceTimer)
    clearTimeout(retryTimer)
    document.removeEventListener('visibilitychange', reconnect)
    source.close()
  }

  return { stop, reconnect }
}
