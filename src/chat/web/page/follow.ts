import { errorOf, listMessages, streamUrl } from './api.ts'
import type { ApiError, Listed } from './wire.ts'

export type Link = 'connecting' | 'live' | 'reconnecting'

interface Listener {
  /** New messages and new revisions, oldest first. `isFirst`: they were in the channel before. */
  onMessages(messages: Listed[], isFirst: boolean): void
  /** The server no longer has the messages so far, as after a restart of the lab. Those that it has follow. */
  onHistoryReplaced(): void
  onLink(link: Link): void
  /** Why the channel cannot be read; undefined once it can. */
  onFault(error: ApiError | undefined): void
}

const retryMs = { first: 500, max: 8000 }
/** The server sends a heartbeat every 15 seconds. */
const longestSilenceMs = 40_000

/**
 * Follows a channel by its event stream, without missing anything: whenever the stream opens, what has changed since the last
 * message is fetched, and events wait until it is there. The browser itself resumes a broken stream; one that the server has
 * refused is opened again here. A hidden page has no stream, since a browser opens only six connections to a server.
 */
export function follow(channel: string, listener: Listener): { stop(): void; reconnect(): void } {
  let isStopped = false
  /** The latest change that has arrived. */
  let newest: Listed | undefined
  let isFirst = true
  /** Events that wait for the messages before them. */
  let waiting: Listed[] | undefined = []
  let waitMs = retryMs.first
  let timer: ReturnType<typeof setTimeout> | undefined
  let silenceTimer: ReturnType<typeof setTimeout> | undefined
  let source = open()
  document.addEventListener('visibilitychange', reconnect)

  function open(): EventSource {
    const opened = new EventSource(streamUrl(channel))
    expectHeartbeat()
    for (const type of ['open', 'message', 'heartbeat']) opened.addEventListener(type, expectHeartbeat)
    opened.addEventListener('open', () => void catchUp(opened))
    opened.addEventListener('message', ({ data }) => {
      const message: Listed = JSON.parse(data)
      if (waiting) waiting.push(message)
      else take([message])
    })
    opened.addEventListener('error', () => handleError(opened))
    return opened
  }

  /** A connection can die without an error, for example when a phone changes its network. */
  function expectHeartbeat(): void {
    clearTimeout(silenceTimer)
    silenceTimer = setTimeout(() => {
      listener.onLink('reconnecting')
      reconnect()
    }, longestSilenceMs)
  }

  function reconnect(): void {
    clearTimeout(timer)
    clearTimeout(silenceTimer)
    source.close()
    if (document.visibilityState === 'visible') source = open()
  }

  async function catchUp(opened: EventSource): Promise<void> {
    waiting ??= []
    try {
      // The newest known message is read again: a server that lacks it has another history, with other numbers.
      const known = newest
      const { messages } = await listMessages(channel, known ? known.seq - 1 : 0)
      if (isStopped || source !== opened) return
      if (known && !messages.some(({ id, at }) => id === known.id && at === known.at)) return startOver()

      take([...messages, ...(waiting ?? [])])
      waiting = undefined
      waitMs = retryMs.first
      listener.onFault(undefined)
      if (opened.readyState === EventSource.OPEN) listener.onLink('live')
    } catch (thrown) {
      if (isStopped || source !== opened) return
      listener.onFault(errorOf(thrown))
      if (opened.readyState === EventSource.OPEN) retry(() => void catchUp(opened))
    }
  }

  function startOver(): void {
    newest = undefined
    waiting = []
    isFirst = true
    listener.onHistoryReplaced()
    reconnect()
  }

  function take(messages: Listed[]): void {
    for (const message of messages) if (message.seq > (newest?.seq ?? 0)) newest = message
    listener.onMessages(messages, isFirst)
    isFirst = false
  }

  function handleError(opened: EventSource): void {
    listener.onLink('reconnecting')
    if (opened.readyState !== EventSource.CLOSED) return
    void catchUp(opened) // to learn the reason, which EventSource does not give
    retry(reconnect)
  }

  function retry(action: () => void): void {
    clearTimeout(timer)
    timer = setTimeout(action, waitMs)
    waitMs = Math.min(waitMs * 2, retryMs.max)
  }

  function stop(): void {
    isStopped = true
    clearTimeout(silenceTimer)
    clearTimeout(timer)
    document.removeEventListener('visibilitychange', reconnect)
    source.close()
  }

  return { stop, reconnect }
}
