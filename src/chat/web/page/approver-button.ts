/**
 * Adds a "Speak as …" button to the error that users get when they try to approve their own request.
 *
 * In the lab (Quorum running against a simulated cluster), one person plays the whole team, so "ask a colleague" would
 * be a dead end. The page adds the button rather than the server, because only the page knows which user is selected.
 */
import type { Action, Message } from '../../../core/message.ts'
import { listMessages } from './hooks/use-answers.ts'
import { labPeople } from './settings.ts'
import { mapMessages, type Thread } from './timeline.ts'

const actionPrefix = 'run.speak-as.'

/**
 * Adds the button to the latest `own-approval` error. Returns the threads unchanged if nothing is awaiting approval, or
 * if `user` is already an approver.
 */
export function withApproverButton(threads: Thread[], user: string, speakAsLabel: string): Thread[] {
  const messages = threads.flatMap(listMessages)
  const refusal = messages.findLast(({ message }) => message.error?.code === 'own-approval')
  if (!refusal || !messages.some(({ message }) => awaitsApproval(message))) return threads

  // The error's hint lists the users who can approve.
  const hintWords = refusal.message.error!.hint.split(/[\s,]+/)
  const approvers = labPeople.filter((person) => hintWords.includes(person))
  const [approver] = approvers
  if (approver === undefined || approvers.includes(user)) return threads

  const button: Action = { id: `${actionPrefix}${approver}`, label: `${speakAsLabel} ${approver}`, style: 'primary' }
  const message: Message = { ...refusal.message, actions: [button] }
  return mapMessages(threads, (listed) => (listed === refusal ? { ...listed, message } : listed))
}

/** Returns the user to switch to if the action ID belongs to a "Speak as …" button, and `undefined` otherwise. */
export function readApprover(actionId: string): string | undefined {
  return actionId.startsWith(actionPrefix) ? actionId.slice(actionPrefix.length) : undefined
}

const awaitsApproval = ({ actions }: Message): boolean => actions?.some(({ id }) => id === 'approve') ?? false
