/**
 * Keeps the page's copy of a channel up to date over an unreliable connection.
 *
 * The server gives every new message and edit in a channel a sequence number (`seq`) and pushes it as a server-sent
 * event. For example, a phone that last saw number 40 and wakes up an hour later opens a new stream, fetches everything
 * from 40 on, and only then delivers the events that arrived in the meantime.
 */
import { listMessages, streamUrl, toApiError } from './api.ts'
import type { ApiError, ChatMessage } from './wire.ts'

export type ConnectionState = 'connecting' | 'live' | 'reconnecting'

interface Listener {
  /** Receives new and edited messages, oldest first. `isFirst` is set for the initial load of existing messages. */
  onMessages(messages: ChatMessage[], isFirst: boolean): void
  /** Called when a card has become private to somebody else. */
  onWithdrawn(id: string): void
  /** Called if the server has lost our messages, e.g. after a lab restart. Its current messages are delivered next. */
  onHistoryReplaced(): void
  /** Called with the current state of the connection. */
  onLink(link: ConnectionState): void
  /** Called with the reason why the channel can't be read, and with `undefined` once it can. */
  onFault(error: ApiError | undefined): void
}

const retryMs = { first: 500, max: 8000 }
/** How long a stream may be silent before we reconnect. The server sends a heartbeat every 15 seconds. */
const maxSilenceMs = 40_000

/**
 * Subscribes to a channel's event stream without missing any change. Whenever the stream opens, we fetch what has
 * changed since the last known message, and buffer events until that fetch completes.
 *
 * The browser resumes a broken stream automatically, but not one that the server rejected, so we reopen those
 * ourselves. We close the stream while the page is hidden, because browsers only allow six connections per server.
 */
export function follow(channel: string, listener: Listener): { stop(): void; reconnect(): void } {
  let isStopped = false
  /** The message with the highest `seq` so far. */
  let newest: ChatMessage | undefined
  let isFirst = true
  /** The events that arrived while we were catching up, or `undefined` once we have caught up. */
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
    eventSource.addEventListener('withdrawn', ({ data: id }) => {
      // Don't look for this card after a reconnect, or its absence would count as a lost history.
      if (newest?.id === id) newest = undefined
      listener.onWithdrawn(id)
    })
    eventSource.addEventListener('error', () => handleError(eventSource))
    return eventSource
  }

  /** Restarts the silence timer. A connection can die without an error, for example when a phone switches networks. */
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

  /** Fetches the messages that we missed, then delivers them along with the buffered events. */
  async function catchUp(eventSource: EventSource): Promise<void> {
    bufferedEvents ??= []
    try {
      // Fetch the last known message again too. If it is missing, the server's history and numbering have been reset.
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
    void catchUp(eventSource) // find out the reason, which EventSource doesn't expose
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
