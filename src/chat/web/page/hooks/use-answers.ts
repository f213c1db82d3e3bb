/**
 * Finds the messages that answer the last pressed button, so that the list can bring them into view.
 *
 * The server does not say which message answers a click. A question or a form is answered on its own card. Most other
 * buttons are answered at the end of their thread, which may be far away, and a few at the end of the channel.
 */
import { useRef } from 'preact/hooks'
import type { Thread } from '../timeline.ts'
import type { ChatMessage } from '../wire.ts'

export interface Answers {
  /** Begins to look for the answers to a button of this card. */
  expect(cardId: string): void
  /** Oldest first. Undefined if no click counts any more. */
  list(): ChatMessage[] | undefined
  forget(): void
}

interface Press {
  card: ChatMessage
  earlierIds: ReadonlySet<string>
}

export const listMessages = ({ card, replies }: Thread): Thread['replies'] => [card, ...replies]

export function useAnswers(threads: readonly Thread[]): Answers {
  const press = useRef<Press | undefined>(undefined)
  // Observers keep the functions of the first rendering.
  const shown = useRef(threads)
  shown.current = threads

  return {
    expect(cardId) {
      const messages = shown.current.flatMap(listMessages)
      const card = messages.find(({ id }) => id === cardId)
      press.current = card && { card, earlierIds: new Set(messages.map(({ id }) => id)) }
    },
    list: () => press.current && listAnswers(press.current, shown.current),
    forget() {
      press.current = undefined
    },
  }
}

function listAnswers({ card, earlierIds }: Press, threads: readonly Thread[]): ChatMessage[] | undefined {
  const isNew = ({ id }: ChatMessage): boolean => !earlierIds.has(id)
  const isDecided = ({ id, revision }: ChatMessage): boolean =>
    id === card.id && revision > card.revision && card.message.state === 'waiting'

  const ownThread = threads
    .map(listMessages)
    .find((messages) => messages.some(({ id, formerIds }) => id === card.id || formerIds?.includes(card.id)))
  const inThread = ownThread?.filter((listed) => isNew(listed) || isDecided(listed)) ?? []
  const newCards = threads.map((thread) => thread.card).filter(isNew)
  const answers = inThread.length > 0 ? inThread : newCards.slice(0, 1)

  // After a typed line or unasked news, such as an incident, the conversation has moved on. A card with a request does
  // not count, because the click itself may have posted it, as "Ask an admin" does.
  const isNews = (other: ChatMessage): boolean => !answers.includes(other) && other.message.request === undefined
  const hasMovedOn = answers.some(({ author }) => author !== 'quorum') || newCards.some(isNews)
  return hasMovedOn ? undefined : answers
}
