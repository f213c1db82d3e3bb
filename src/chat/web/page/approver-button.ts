/**
 * Adds a "Speak as …" button to the refusal to approve one's own request.
 *
 * In the lab, one person plays the whole team, so "ask a colleague" would be a dead end. The button exists only in the
 * page, because only the page knows whom the person speaks as.
 */
import type { Action, Message } from '../../../core/message.ts'
import { listMessages } from './hooks/use-answers.ts'
import { labPeople } from './settings.ts'
import { mapMessages, type Thread } from './timeline.ts'

const actionPrefix = 'run.speak-as.'

/** Returns the threads unchanged if nothing waits for approval, or if `user` can approve already. */
export function withApproverButton(threads: Thread[], user: string, speakAsLabel: string): Thread[] {
  const messages = threads.flatMap(listMessages)
  const refusal = messages.findLast(({ message }) => message.error?.code === 'own-approval')
  if (!refusal || !messages.some(({ message }) => awaitsApproval(message))) return threads

  // The refusal's hint lists the people who can approve.
  const hintWords = refusal.message.error!.hint.split(/[\s,]+/)
  const approvers = labPeople.filter((person) => hintWords.includes(person))
  const [approver] = approvers
  if (approver === undefined || approvers.includes(user)) return threads

  const button: Action = { id: `${actionPrefix}${approver}`, label: `${speakAsLabel} ${approver}`, style: 'primary' }
  const message: Message = { ...refusal.message, actions: [button] }
  return mapMessages(threads, (listed) => (listed === refusal ? { ...listed, message } : listed))
}

/** Returns the person to speak as if the action is that of the button above, and otherwise undefined. */
export function readApprover(actionId: string): string | undefined {
  return actionId.startsWith(actionPrefix) ? actionId.slice(actionPrefix.length) : undefined
}

const awaitsApproval = ({ actions }: Message): boolean => actions?.some(({ id }) => id === 'approve') ?? false
