/**
 * Keeps a person from clicking the buttons of a message twice. The server only queues a click, and its effect arrives
 * later as an edit or a reply. So the sent clicks are remembered together with the message's revision and number of
 * replies, and stop counting when either changes.
 */
import { useState } from 'preact/hooks'
import { usePage } from '../page-context.ts'
import type { ApiError, ChatMessage } from '../wire.ts'

export interface Clicks {
  /** Whether this action was sent, or another that decides about the card, and the card has not changed since. */
  isSent(actionId: string): boolean
  click(actionId: string, values?: Record<string, string>): void
  fault: ApiError | undefined
}

/** After these the other buttons can still be used. */
const nonDecidingActions = new Set(['log', 'note'])

/** Each button can be clicked once, until the message changes, gets a reply, or the click has failed. */
export function useClicks(listed: ChatMessage, replies: number): Clicks {
  const { act } = usePage()
  const moment = `${listed.revision}/${replies}`
  const [sent, setSent] = useState<{ moment: string; ids: string[] }>({ moment, ids: [] })
  const [fault, setFault] = useState<ApiError>()
  const sentIds = sent.moment === moment ? sent.ids : []

  async function send(actionId: string, values?: Record<string, string>): Promise<void> {
    setFault(undefined)
    setSent({ moment, ids: [...sentIds, actionId] })
    const plan = listed.message.actions?.find(({ id }) => id === actionId)?.plan
    const clickError = await act({ messageId: listed.id, actionId, plan, values })
    // The commands of the course are answered below, so their card gets no reply that would free its buttons.
    if (!clickError && !/^run\.(?:learn|aprender|class)\./.test(actionId)) return
    setFault(clickError)
    setSent({ moment, ids: sentIds })
  }

  return {
    isSent: (actionId) => sentIds.includes(actionId) || sentIds.some((id) => !nonDecidingActions.has(id)),
    click: (actionId, values) => void send(actionId, values),
    fault,
  }
}
