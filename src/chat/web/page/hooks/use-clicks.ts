import { useState } from 'preact/hooks'
import { usePage } from '../page-context.ts'
import type { ApiError, Listed } from '../wire.ts'

export interface Clicks {
  /** Whether this action was sent, or another that decides about the card, and the card has not changed since. */
  isSent(actionId: string): boolean
  click(actionId: string, values?: Record<string, string>): void
  fault: ApiError | undefined
}

/** After these the other buttons can still be used. */
const decidesNothing = new Set(['log', 'note'])

/** Each button can be clicked once, until the message changes, gets a reply, or the click has failed. */
export function useClicks(listed: Listed, replies: number): Clicks {
  const { act } = usePage()
  const moment = `${listed.revision}/${replies}`
  const [sent, setSent] = useState<{ moment: string; ids: string[] }>({ moment, ids: [] })
  const [fault, setFault] = useState<ApiError>()
  const ids = sent.moment === moment ? sent.ids : []

  async function send(actionId: string, values?: Record<string, string>): Promise<void> {
    setFault(undefined)
    setSent({ moment, ids: [...ids, actionId] })
    const plan = listed.message.actions?.find(({ id }) => id === actionId)?.plan
    const failed = await act({ messageId: listed.id, actionId, plan, values })
    // The commands of the course are answered below, so their card gets no reply that would free its buttons.
    if (!failed && !/^run\.(?:learn|aprender|class)\./.test(actionId)) return
    setFault(failed)
    setSent({ moment, ids })
  }

  return {
    isSent: (actionId) => ids.includes(actionId) || ids.some((id) => !decidesNothing.has(id)),
    click: (actionId, values) => void send(actionId, values),
    fault,
  }
}
