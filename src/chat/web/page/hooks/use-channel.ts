/**
 * Holds the state of the open channel: its messages, the connection state, the position of the "new messages" divider,
 * and what screen readers should announce. The networking is in follow.ts.
 */
import { useEffect, useRef, useState } from 'preact/hooks'
import { type ConnectionState, follow } from '../follow.ts'
import { merge, newestOf, type Timeline } from '../timeline.ts'
import type { ApiError, ChatMessage } from '../wire.ts'

export interface Channel {
  timeline: Timeline
  link: ConnectionState
  /** Why the channel can't be read, or `undefined` if it can. */
  fault: ApiError | undefined
  /** The latest new message or state change since the channel was opened, for screen readers. */
  news: ChatMessage | undefined
  /** The ID of the first card that was posted while the user was away. */
  firstUnread: string | undefined
  /** Whether the server has lost messages that the page was showing. Cleared by the bot's next message. */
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
 * Subscribes to a channel. Call the returned `reconnect` to retry a channel that couldn't be read.
 * @param readUntil the post time (ISO 8601) of the newest message that the user has seen in the channel
 */
export function useChannel(channel: string, readUntil: string | undefined): Channel & { reconnect(): void } {
  const [state, setState] = useState(initialState)
  const reconnect = useRef(() => {})
  useEffect(() => {
    setState(initialState)
    let newest = readUntil ?? ''
    /** Messages after this time in the next batch count as unread. Set initially and whenever the page is hidden. */
    let seenUntil = readUntil
    const handleVisibilityChange = () => {
      if (document.visibilityState === 'hidden') seenUntil = newest
    }
    document.addEventListener('visibilitychange', handleVisibilityChange)
    const subscription = follow(channel, {
      onMessages(messages, isFirst) {
        // Only the first batch after opening the channel or returning to the page moves the "new messages" divider.
        const until = seenUntil
        seenUntil = undefined
        newest = newestOf([{ at: newest }, ...messages])
        const unread = until === undefined ? undefined : findFirstPostedAfter(messages, until)
        setState((previous) => {
          const news = isFirst ? undefined : messages.findLast((message) => shouldAnnounce(message, previous.timeline))
          return {
            ...previous,
            timeline: merge(previous.timeline, messages),
            firstUnread: until === undefined ? previous.firstUnread : unread?.id,
            news: news ?? previous.news,
            isHistoryReplaced: previous.isHistoryReplaced && !news,
          }
        })
      },
      onWithdrawn(id) {
        const without = (timeline: Timeline): Timeline => new Map([...timeline].filter(([key]) => key !== id))
        setState((previous) => ({ ...previous, timeline: without(previous.timeline) }))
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

/** Returns the bot's first top-level card that was posted after the given time. */
function findFirstPostedAfter(messages: readonly ChatMessage[], after: string): ChatMessage | undefined {
  const posted = messages.filter(
    ({ at = '', author, threadId, message }) => author === 'quorum' && !threadId && !message.replacedBy && at > after,
  )
  return posted.sort((a, b) => (a.at ?? '').localeCompare(b.at ?? ''))[0]
}

/** Returns whether to announce the message: it is from the bot, and is either new or has changed state. */
function shouldAnnounce(message: ChatMessage, timeline: Timeline): boolean {
  if (message.message.replacedBy) return false
  return message.author === 'quorum' && timeline.get(message.id)?.message.state !== message.message.state
}
