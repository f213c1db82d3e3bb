/**
 * Manages `trigger_id`s for the fake Slack server. Slack sends one with a user's action, and the app can use it once,
 * soon afterwards, to open a modal.
 *
 * The IDs from `emulate`, the npm package behind our Web API, expire after 2 to 3 s of real time. So we give the app an
 * ID of our own, and exchange it for one of emulate's at the moment it is used.
 */
import { randomUUID } from 'node:crypto'
import { string } from './fields.ts'
import type { Workspace } from './workspace.ts'

export interface Triggers {
  issue(userId: string, viewId?: string): string
  /**
   * Returns emulate's ID for one of ours, always the same, so that emulate rejects a second use. Returns an unknown ID
   * unchanged.
   */
  exchange(triggerId: string): Promise<string>
  /** Returns the ID of the user who caused the trigger, or an empty string if the trigger is unknown. */
  ownerOf(triggerId: string): string
  isExpired(triggerId: string): boolean
}

interface Trigger {
  userId: string
  viewId: string | undefined
  atMs: number
  exchanged?: Promise<string>
}

export function createTriggers(workspace: Workspace, now: () => number, lifetimeMs: number): Triggers {
  const issued = new Map<string, Trigger>()

  async function generate({ userId, viewId }: Trigger): Promise<string> {
    return string((await workspace.call('views.generateTriggerId', { user_id: userId, view_id: viewId })).trigger_id)
  }

  return {
    issue(userId, viewId) {
      const id = randomUUID()
      issued.set(id, { userId, viewId, atMs: now() })
      return id
    },
    async exchange(triggerId) {
      const trigger = issued.get(triggerId)
      if (!trigger) return triggerId

      trigger.exchanged ??= generate(trigger)
      // Register emulate's ID too. The server itself calls emulate with it, and then looks up whose modal that opened.
      issued.set(await trigger.exchanged, trigger)
      return trigger.exchanged
    },
    ownerOf: (triggerId) => issued.get(triggerId)?.userId ?? '',
    isExpired: (triggerId) => now() - (issued.get(triggerId)?.atMs ?? now()) >= lifetimeMs,
  }
}
