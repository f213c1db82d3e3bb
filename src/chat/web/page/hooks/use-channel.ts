/**
 * Holds the state of the open channel: its messages, the connection state, the position of the "new messages" divider,
 * and what screen readers should announce. The networking is in follow.ts.
 */
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { type ConnectionState, Subscription } from '../follow.ts'
import { merge, newestOf, type Timeline } from '../timeline.ts'
import type { ApiError, ChatMessage } from '../wire.ts'

export interface Channel {
  /** The messages that have been loaded. Those before `from` are only the ones that something newer refers to. */
  timeline: Timeline
  /** The time (ISO 8601) from which the timeline has every message, or `undefined` if there are no earlier ones. */
  from: string | undefined
  /** The IDs for which a whole thread has been loaded. */
  loadedThreads: readonly string[]
  link: ConnectionState
  /** Why the channel can't be read, or `undefined` if it can. */
  fault: ApiError | undefined
  /** The latest new message or state change since the channel was opened, for screen readers. */
  news: ChatMessage | undefined
  /** The post times (ISO 8601) of the last message before the user was away, and of the newest when they returned. */
  away: { after: string; until: string } | undefined
  /** Whether the server has lost messages that the page was showing. Cleared by the bot's next message. */
  isHistoryReplaced: boolean
}

const initialState: Channel = {
  timeline: new Map(),
  from: undefined,
  loadedThreads: [],
  link: 'connecting',
  fault: undefined,
  news: undefined,
  away: undefined,
  isHistoryReplaced: false,
}

interface OpenChannel extends Channel {
  /** The ID of the first card that was posted while the user was away. */
  firstUnread: string | undefined
  /** Retries a channel that couldn't be read. */
  reconnect(): void
  loadEarlier(): void
}

/**
 * Subscribes to a channel.
 * @param readUntil the post time (ISO 8601) of the newest message that the user has seen in the channel
 * @param thread the ID of a thread to load as a whole
 */
export function useChannel(channel: string, readUntil: string | undefined, thread?: string): OpenChannel {
  const [state, setState] = useState(initialState)
  const subscription = useRef<Subscription | undefined>(undefined)
  useEffect(() => {
    const update = (change: (previous: Channel) => Partial<Channel>): void =>
      setState((previous) => ({ ...previous, ...change(previous) }))
    const unread = new UnreadTracker(readUntil)
    setState(initialState)
    document.addEventListener('visibilitychange', unread.handleVisibilityChange)

    subscription.current = new Subscription(channel, {
      onNewest({ kind, messages, from }) {
        const timeline = merge(new Map(), messages)
        const moved = unread.take(messages)
        update(() => ({ timeline, from, loadedThreads: [], isHistoryReplaced: kind === 'lost', ...moved }))
      },
      onEarlier: ({ messages, from }) => update(({ timeline }) => ({ timeline: merge(timeline, messages), from })),
      onThread: (id, messages) =>
        update(({ timeline, loadedThreads }) => ({
          timeline: merge(timeline, messages),
          loadedThreads: [...loadedThreads, id],
        })),
      onChanges(messages) {
        const moved = unread.take(messages)
        update((previous) => {
          const news = messages.findLast((message) => shouldAnnounce(message, previous.timeline))
          return {
            timeline: messages.length === 0 ? previous.timeline : merge(previous.timeline, messages),
            news: news ?? previous.news,
            isHistoryReplaced: previous.isHistoryReplaced && !news,
            ...moved,
          }
        })
      },
      onWithdrawn: (id) =>
        update(({ timeline }) => ({ timeline: new Map([...timeline].filter(([key]) => key !== id)) })),
      onLink: (link) => update(() => ({ link })),
      onFault: (fault) => update(() => ({ fault })),
    })
    return () => {
      document.removeEventListener('visibilitychange', unread.handleVisibilityChange)
      subscription.current?.stop()
    }
  }, [channel])

  useEffect(() => {
    if (thread !== undefined && state.link === 'live') void subscription.current?.loadThread(thread)
  }, [thread, state.link, state.from])

  return {
    ...state,
    firstUnread: useMemo(() => findFirstUnread(state), [state.timeline, state.away]),
    reconnect: () => subscription.current?.reconnect(),
    loadEarlier: () => void subscription.current?.loadEarlier(),
  }
}

/** Works out which messages were posted while the user was away. */
class UnreadTracker {
  #newest: string
  /** Messages after this time in the next batch count as unread. Set initially and whenever the page is hidden. */
  #seenUntil: string | undefined

  constructor(readUntil: string | undefined) {
    this.#newest = readUntil ?? ''
    this.#seenUntil = readUntil
  }

  readonly handleVisibilityChange = (): void => {
    if (document.visibilityState === 'hidden') this.#seenUntil = this.#newest
  }

  /** Notes a batch. Only the first one after opening the channel or returning to the page moves the divider. */
  take(messages: readonly ChatMessage[]): Partial<Channel> {
    const after = this.#seenUntil
    this.#seenUntil = undefined
    this.#newest = newestOf([{ at: this.#newest }, ...messages])
    return after === undefined ? {} : { away: { after, until: this.#newest } }
  }
}

/** Returns the bot's first top-level card that was posted while the user was away, once the page has reached it. */
function findFirstUnread({ timeline, away, from = '' }: Channel): string | undefined {
  if (!away || from > away.after) return undefined

  const isUnread = ({ at = '', author, threadId, message }: ChatMessage): boolean =>
    author === 'quorum' && !threadId && !message.replacedBy && at > away.after && at <= away.until
  return [...timeline.values()].find(isUnread)?.id
}

/** Returns whether to announce the message: it is from the bot, and is either new or has changed state. */
function shouldAnnounce(message: ChatMessage, timeline: Timeline): boolean {
  if (message.message.replacedBy) return false
  return message.author === 'quorum' && timeline.get(message.id)?.message.state !== message.message.state
}
