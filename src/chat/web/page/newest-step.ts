/**
 * Chooses the one button that the web chat highlights as the next step, and hides buttons for steps that are done.
 *
 * Many cards have a main button, and old cards stay in the list. If we highlighted all of them, a new user couldn't
 * tell which one to press next.
 */
import { createContext } from 'preact'
import { useContext } from 'preact/hooks'
import { type Action, lineOfAction, type State } from '../../../core/message.ts'
import { listMessages } from './hooks/use-answers.ts'
import { mapMessages, type Thread } from './timeline.ts'
import type { ChatMessage } from './wire.ts'

export interface NewestStep {
  messageId: string
  actionId: string
  /** A `question` is waiting for the user's answer, while an `offer` only suggests a command. */
  kind: 'question' | 'offer'
}

export const NewestStepContext = createContext<NewestStep | undefined>(undefined)

/** Returns a function that computes the CSS classes for a button of this message. */
export function useButtonClass(messageId: string): (action: Pick<Action, 'id' | 'style'>) => string {
  const step = useContext(NewestStepContext)

  return ({ id, style }) => {
    const classes = ['button']
    if (style === 'danger') classes.push('danger')
    if (step?.messageId === messageId && step.actionId === id) classes.push('newest-step')
    return classes.join(' ')
  }
}

/** The buttons that accept a question. We list their IDs because a dangerous one is styled `danger`, not `primary`. */
const acceptActionIds: ReadonlySet<string> = new Set(['confirm', 'approve', 'form.submit'])

const isMainButton = ({ id, style }: Action): boolean => style === 'primary' || acceptActionIds.has(id)

/** Returns the main button of the newest card that has one, skipping offers that are older than a requested job. */
export function findNewestStep(threads: readonly Thread[]): NewestStep | undefined {
  let hasLaterJob = false

  for (const { id: messageId, message } of listNewestFirst(threads)) {
    const button = message.actions?.find(isMainButton)
    if (button) {
      // Retry and buttons that run a command are mere suggestions. Any other main button answers a question.
      const isOffer = button.id === 'retry' || lineOfAction(button.id) !== undefined
      if (!isOffer) return { messageId, actionId: button.id, kind: 'question' }
      if (!hasLaterJob) return { messageId, actionId: button.id, kind: 'offer' }
    }

    if (message.request && message.job) hasLaterJob = true
  }
  return undefined
}

/** The states of a job that has done its work or is still going to. */
const activeOrDoneStates: ReadonlySet<State> = new Set(['queued', 'running', 'ok', 'warning'])

/**
 * Hides a card's next-step button if a later job runs that command and hasn't failed. The server only removes a button
 * when it is pressed, but the user may also have typed the command or clicked it on another card.
 */
export function withoutTakenSteps(threads: Thread[]): Thread[] {
  const laterCommands = new Set<string>()
  const outdated = new Set<ChatMessage>()
  for (const listed of listNewestFirst(threads)) {
    // `command` is what a job's card ran, such as `cluster join`. `nextStep` is what a card's first button would run.
    const { nextStep, command, state } = listed.message
    if (nextStep !== undefined && laterCommands.has(nextStep)) outdated.add(listed)
    if (command !== undefined && activeOrDoneStates.has(state)) laterCommands.add(command)
  }

  return mapMessages(threads, (listed) => {
    const { message } = listed
    if (!message.actions || !outdated.has(listed)) return listed
    return { ...listed, message: { ...message, actions: message.actions.slice(1) } }
  })
}

/** Lists all messages by time, because a reply in an old thread can be newer than the channel's last card. */
function listNewestFirst(threads: readonly Thread[]): ChatMessage[] {
  return threads
    .flatMap(listMessages)
    .sort((a, b) => (a.at ?? '').localeCompare(b.at ?? ''))
    .reverse()
}
