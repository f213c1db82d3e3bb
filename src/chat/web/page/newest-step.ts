/**
 * Chooses the one button that the web chat highlights, and removes the buttons of steps that have been taken.
 *
 * Many cards have a main button, and they stay in the list. If all of them were highlighted, a newcomer could not tell
 * which one to press next.
 */
import { createContext } from 'preact'
import { useContext } from 'preact/hooks'
import { type Action, forPeople, lineOfAction, type State, withHiddenActions } from '../../../core/message.ts'
import { listMessages } from './hooks/use-answers.ts'
import { mapMessages, type Thread } from './timeline.ts'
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

/**
 * The buttons that agree to a question. They are listed because a dangerous one has the style `danger`, not `primary`.
 */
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

/** A job in one of these states has done its step or is still going to. */
const takingStates: ReadonlySet<State> = new Set(['queued', 'running', 'ok', 'warning'])

/**
 * Removes a card's next step if a later job runs that command and has not failed. The server removes only a button that
 * was pressed, but the step can also be typed, or taken on another card.
 */
export function withoutTakenSteps(threads: Thread[]): Thread[] {
  const laterCommands = new Set<string>()
  const outdated = new Set<ChatMessage>()
  for (const listed of listNewestFirst(threads)) {
    const { nextStep, command, state } = listed.message
    if (nextStep !== undefined && laterCommands.has(nextStep)) outdated.add(listed)
    if (command !== undefined && takingStates.has(state)) laterCommands.add(command)
  }

  return mapMessages(threads, (listed) => {
    const step = listed.message.actions?.[0]
    return step && outdated.has(listed) ? { ...listed, message: withHiddenActions(listed.message, [step.id]) } : listed
  })
}

/** Sorts by time, because a reply in an old thread can be newer than the last card of the channel. */
function listNewestFirst(threads: readonly Thread[]): ChatMessage[] {
  return threads
    .flatMap(listMessages)
    .sort((a, b) => (a.at ?? '').localeCompare(b.at ?? ''))
    .reverse()
}
