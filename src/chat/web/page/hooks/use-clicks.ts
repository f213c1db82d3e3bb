/**
 * Prevents users from clicking a message's buttons twice.
 *
 * The server only queues a click, and its effect arrives later as an edit or a reply. So we record each sent click
 * along with the message's revision and reply count, and forget it when either of them changes.
 */
import { useState } from 'preact/hooks'
import { usePage } from '../page-context.ts'
import type { ApiError, ChatMessage } from '../wire.ts'

export interface Clicks {
  /** Returns whether to disable the button, because it or a deciding action (such as Confirm) has just been sent. */
  isSent(actionId: string): boolean
  click(actionId: string, values?: Record<string, string>): void
  fault: ApiError | undefined
}

/** The actions that leave the card's other buttons enabled. */
const nonDecidingActions = new Set(['log', 'note'])

/** Tracks a message's clicks. Buttons stay disabled until the message is edited or gets a reply, or the click fails. */
export function useClicks(listed: ChatMessage, replies: number): Clicks {
  const { act } = usePage()
  // Changes when the message is edited or gets a reply, which discards the clicks that we recorded before.
  const moment = `${listed.revision}/${replies}`
  const [sent, setSent] = useState<{ moment: string; ids: string[] }>({ moment, ids: [] })
  const [fault, setFault] = useState<ApiError>()
  const sentIds = sent.moment === moment ? sent.ids : []

  async function send(actionId: string, values?: Record<string, string>): Promise<void> {
    setFault(undefined)
    setSent({ moment, ids: [...sentIds, actionId] })
    const plan = listed.message.actions?.find(({ id }) => id === actionId)?.plan
    const clickError = await act({ messageId: listed.id, actionId, plan, values })
    // A course command is answered further down in the channel, so its card never gets a reply.
    const isCourseCommand = /^run\.(?:learn|aprender|class)\./.test(actionId)
    // A form that is rejected for the same reason again isn't edited, and gets no reply either.
    const mayStayUnchanged = actionId === 'form.submit' && listed.message.error !== undefined
    if (!clickError && !isCourseCommand && !mayStayUnchanged) return

    setFault(clickError)
    setSent({ moment, ids: sentIds })
  }

  return {
    isSent: (actionId) => sentIds.includes(actionId) || sentIds.some((id) => !nonDecidingActions.has(id)),
    click: (actionId, values) => void send(actionId, values),
    fault,
  }
}
