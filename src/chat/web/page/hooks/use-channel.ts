/**
 * The Preact state of the open channel: its messages, the state of the connection, where the "new messages" line goes,
 * and what a screen reader should announce. follow.ts does the networking.
 */
import { useEffect, useRef, useState } from 'preact/hooks'
import { type ConnectionState, follow } from '../follow.ts'
import { merge, newestOf, type Timeline } from '../timeline.ts'
import type { ApiError, ChatMessage } from '../wire.ts'

export interface Channel {
  timeline: Timeline
  link: ConnectionState
  /** Why the channel cannot be read. */
  fault: ApiError | undefined
  /** The newest message or change of state since the channel was opened, for screen readers. */
  news: ChatMessage | undefined
  /** The id of the first message that was posted while the person did not look. */
  firstUnread: string | undefined
  /** Whether the server has lost messages that the page showed. It is reset by the next answer. */
  isHistoryReplaced: boolean
}

const initialState: Channel = {
  timeline: new Map(),
  link: 'connecting',
  fault: undefined,
  news: undefined,
  firstUnread: undefined,
  isHistoryReplaced: false,
}

/**
 * Follows a channel. `readUntil`: when the newest message that the person has seen there was posted, ISO 8601. `reconnect`
 * reads a channel again that could not be read.
 */
export function useChannel(channel: string, readUntil: string | undefined): Channel & { reconnect(): void } {
  const [state, setState] = useState(initialState)
  const reconnect = useRef(() => {})
  useEffect(() => {
    setState(initialState)
    let newest = readUntil ?? ''
    /** Set while the page is hidden: what is posted later is marked as new when it is shown again. */
    let seenUntil = readUntil
    const handleVisibilityChange = () => {
      if (document.visibilityState === 'hidden') seenUntil = newest
    }
    document.addEventListener('visibilitychange', handleVisibilityChange)
    const subscription = follow(channel, {
      onMessages(messages, isFirst) {
        const until = seenUntil
        seenUntil = undefined
        newest = newestOf([{ at: newest }, ...messages])
        const unread = until === undefined ? undefined : findFirstPostedAfter(messages, until)
        setState((previous) => {
          const news = isFirst ? undefined : messages.findLast((message) => isNews(message, previous.timeline))
          return {
            ...previous,
            timeline: merge(previous.timeline, messages),
            firstUnread: until === undefined ? previous.firstUnread : unread?.id,
            news: news ?? previous.news,
            isHistoryReplaced: previous.isHistoryReplaced && !news,
          }
        })
      },
      onHistoryReplaced: () => setState({ ...initialState, isHistoryReplaced: true }),
      onLink: (link) => setState((previous) => ({ ...previous, link })),
      onFault: (fault) => setState((previous) => ({ ...previous, fault })),
    })
    reconnect.current = subscription.reconnect
    return () => {
      document.removeEventListener('visibilitychange', handleVisibilityChange)
      subscription.stop()
    }
  }, [channel])
  return { ...state, reconnect: () => reconnect.current() }
}

/** The first card that Quorum posted in the channel itself after that time. */
function findFirstPostedAfter(messages: readonly ChatMessage[], after: string): ChatMessage | undefined {
  const posted = messages.filter(
    ({ at = '', author, threadId, message }) => author === 'quorum' && !threadId && !message.replacedBy && at > after,
  )
  return posted.sort((a, b) => (a.at ?? '').localeCompare(b.at ?? ''))[0]
}

function isNews(message: ChatMessage, timeline: Timeline): boolean {
  if (message.message.replacedBy) return false
  return message.author === 'quorum' && timeline.get(message.id)?.message.state !== message.message.state
}
