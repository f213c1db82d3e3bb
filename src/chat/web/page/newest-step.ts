/**
 * Chooses the one button that the web chat highlights.
 *
 * Many cards have a main button, and they stay in the list. If all of them were highlighted, a newcomer could not tell
 * which one to press next.
 */
import { createContext } from 'preact'
import { useContext } from 'preact/hooks'
import { type Action, forPeople, lineOfAction } from '../../../core/message.ts'
import { listMessages } from './hooks/use-answers.ts'
import type { Thread } from './timeline.ts'
import type { ChatMessage } from './wire.ts'

export interface NewestStep {
  messageId: string
  actionId: string
  /** A `question` waits for an answer. An `offer` only suggests a command. */
  kind: 'question' | 'offer'
}

export const NewestStepContext = createContext<NewestStep | undefined>(undefined)

/** Returns a function that gives the CSS classes for a button of this message. */
export function useButtonClass(messageId: string): (action: Pick<Action, 'id' | 'style'>) => string {
  const step = useContext(NewestStepContext)

  return ({ id, style }) => {
    const classes = ['button']
    if (style === 'danger') classes.push('danger')
    if (step?.messageId === messageId && step.actionId === id) classes.push('newest-step')
    return classes.join(' ')
  }
}

/** These buttons are red if the change is dangerous, but they are still the main button of their question. */
const agreeingActions: ReadonlySet<string> = new Set(['confirm', 'approve', 'form.submit'])

const isMainButton = ({ id, style }: Action): boolean => style === 'primary' || agreeingActions.has(id)

/** Returns the main button of the newest card that has one. An offer no longer counts once a later change has begun. */
export function findNewestStep(threads: readonly Thread[]): NewestStep | undefined {
  let hasLaterChange = false

  for (const { id: messageId, message } of listNewestFirst(threads)) {
    const button = forPeople(message).actions?.find(isMainButton)
    if (button) {
      const isOffer = button.id === 'retry' || lineOfAction(button.id) !== undefined
      if (!isOffer) return { messageId, actionId: button.id, kind: 'question' }
      if (!hasLaterChange) return { messageId, actionId: button.id, kind: 'offer' }
    }

    if (message.request && message.job) hasLaterChange = true
  }
  return undefined
}

/** Sorts by time, because a reply in an old thread can be newer than the last card of the channel. */
function listNewestFirst(threads: readonly Thread[]): ChatMessage[] {
  return threads
    .flatMap(listMessages)
    .sort((a, b) => (a.at ?? '').localeCompare(b.at ?? ''))
    .reverse()
}
