/**
 * The `trigger_id` with which an app opens a dialog, once and only soon after what a person did. Those of emulate expire after 2 to
 * 3 s of real time, so the app gets one of the stand-in, which is exchanged for one of emulate when it is used.
 */
import { randomUUID } from 'node:crypto'
import { string } from './fields.ts'
import type { Workspace } from './workspace.ts'

export interface Triggers {
  issue(userId: string, viewId?: string): string
  /** The same id each time, so that emulate refuses a second use. An unknown id is returned as it is. */
  exchange(triggerId: string): Promise<string>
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
      // The stand-in itself calls emulate with the new id, and then records whose dialog it is.
      issued.set(await trigger.exchanged, trigger)
      return trigger.exchanged
    },
    ownerOf: (triggerId) => issued.get(triggerId)?.userId ?? '',
    isExpired: (triggerId) => now() - (issued.get(triggerId)?.atMs ?? now()) >= lifetimeMs,
  }
}
