/**
 * Finds the bot's responses to the last button that the user pressed, so that the message list can scroll to them.
 *
 * The server doesn't say which message responds to a click, so we infer it. For a question or a form, the card itself
 * is edited. Most other buttons get a reply at the end of their thread, which may be far away, and a few get one at the
 * end of the channel.
 */
import { useRef } from 'preact/hooks'
import type { Thread } from '../timeline.ts'
import type { ChatMessage } from '../wire.ts'

export interface Answers {
  /** Starts tracking the responses to a click on this card. */
  expect(cardId: string): void
  /** Returns the responses, oldest first, or `undefined` if no click is tracked or the conversation has moved on. */
  list(): ChatMessage[] | undefined
  forget(): void
}

interface Press {
  card: ChatMessage
  /** The IDs of all messages that existed at the time of the click. */
  earlierIds: ReadonlySet<string>
}

export const listMessages = ({ card, replies }: Thread): Thread['replies'] => [card, ...replies]

export function useAnswers(threads: readonly Thread[]): Answers {
  const press = useRef<Press | undefined>(undefined)
  // Keep the threads in a ref, because observers hold on to the functions from the first render.
  const latestThreads = useRef(threads)
  latestThreads.current = threads

  return {
    expect(cardId) {
      const messages = latestThreads.current.flatMap(listMessages)
      const card = messages.find(({ id }) => id === cardId)
      press.current = card && { card, earlierIds: new Set(messages.map(({ id }) => id)) }
    },
    list: () => press.current && listAnswers(press.current, latestThreads.current),
    forget() {
      press.current = undefined
    },
  }
}

/**
 * Returns the responses to the click: the new or decided cards in its thread, or else the first new card in the
 * channel.
 */
function listAnswers({ card, earlierIds }: Press, threads: readonly Thread[]): ChatMessage[] | undefined {
  const isNew = ({ id }: ChatMessage): boolean => !earlierIds.has(id)
  // The clicked card was waiting for a decision, and has been edited since.
  const isDecided = ({ id, revision }: ChatMessage): boolean =>
    id === card.id && revision > card.revision && card.message.state === 'waiting'

  const clickedThread = threads
    .map(listMessages)
    .find((messages) => messages.some(({ id, replacedIds }) => id === card.id || replacedIds?.includes(card.id)))
  const inThread = clickedThread?.filter((listed) => isNew(listed) || isDecided(listed)) ?? []
  // Skip the older cards that have been loaded since the click.
  const newCards = threads
    .map((thread) => thread.card)
    .filter((other) => isNew(other) && (other.at ?? '') >= (card.at ?? ''))
  const answers = inThread.length > 0 ? inThread : newCards.slice(0, 1)

  // The conversation has moved on if a user has typed something or an unrelated card, such as an incident, has arrived.
  const isUnrelated = (other: ChatMessage): boolean => !answers.includes(other) && !mayComeFromClick(other)
  const hasMovedOn = answers.some(({ author }) => author !== 'quorum') || newCards.some(isUnrelated)
  return hasMovedOn ? undefined : answers
}

/** Returns whether a card is for a command, or is an open request to run one, which "Ask an admin" posts. */
const mayComeFromClick = ({ message: { request, quote, state } }: ChatMessage): boolean =>
  request !== undefined || (quote !== undefined && state === 'waiting')
