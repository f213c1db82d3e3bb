import { useEffect, useRef, useState } from 'preact/hooks'
import { follow, type Link } from '../follow.ts'
import { merge, newestOf, type Timeline } from '../timeline.ts'
import type { ApiError, Listed } from '../wire.ts'

export interface Channel {
  timeline: Timeline
  link: Link
  /** Why the channel cannot be read. */
  fault: ApiError | undefined
  /** The newest message or change of state since the channel was opened, for screen readers. */
  news: Listed | undefined
  /** The id of the first message that was posted while the person did not look. */
  firstUnread: string | undefined
  /** Whether the server has lost messages that the page showed. It is reset by the next answer. */
  isHistoryReplaced: boolean
}

const empty: Channel = {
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
  const [state, set] = useState(empty)
  const reconnect = useRef(() => {})
  useEffect(() => {
    set(empty)
    let newest = readUntil ?? ''
    /** Set while the page is hidden: what is posted later is marked as new when it is shown again. */
    let seenUntil = readUntil
    const noteHidden = () => {
      if (document.visibilityState === 'hidden') seenUntil = newest
    }
    document.addEventListener('visibilitychange', noteHidden)
    const following = follow(channel, {
      onMessages(messages, isFirst) {
        const until = seenUntil
        seenUntil = undefined
        newest = newestOf([{ at: newest }, ...messages])
        const unread = until === undefined ? undefined : firstPosted(messages, until)
        set((before) => {
          const news = isFirst ? undefined : messages.findLast((message) => isNews(message, before.timeline))
          return {
            ...before,
            timeline: merge(before.timeline, messages),
            firstUnread: until === undefined ? before.firstUnread : unread?.id,
            news: news ?? before.news,
            isHistoryReplaced: before.isHistoryReplaced && !news,
          }
        })
      },
      onHistoryReplaced: () => set({ ...empty, isHistoryReplaced: true }),
      onLink: (link) => set((before) => ({ ...before, link })),
      onFault: (fault) => set((before) => ({ ...before, fault })),
    })
    reconnect.current = following.reconnect
    return () => {
      document.removeEventListener('visibilitychange', noteHidden)
      following.stop()
    }
  }, [channel])
  return { ...state, reconnect: () => reconnect.current() }
}

/** The first card that Quorum posted in the channel itself after that time. */
function firstPosted(messages: readonly Listed[], after: string): Listed | undefined {
  const posted = messages.filter(({ at = '', author, threadId }) => author === 'quorum' && !threadId && at > after)
  return posted.sort((a, b) => (a.at ?? '').localeCompare(b.at ?? ''))[0]
}

function isNews(message: Listed, timeline: Timeline): boolean {
  return message.author === 'quorum' && timeline.get(message.id)?.message.state !== message.message.state
}
