import { z } from 'zod'
import { joinFirstNames } from '../../core/cards/name-list.ts'
import type { Language } from '../../core/language.ts'
import type { RunContext } from '../../core/worker.ts'
import type { updateTexts } from './texts.ts'

export const updatePayload = z.object({
  /** In the order in which they are updated. */
  nodes: z.array(z.string()).min(1),
  isSingleNode: z.boolean(),
  usesRoot: z.boolean(),
  mayCopyDisks: z.boolean(),
  mayReboot: z.boolean(),
  /** The guests that cannot migrate, and that people have agreed to shut down with their node. */
  stayingSids: z.array(z.string()),
  /** The nodes that were offline when people agreed. The loss of any other stops the update. */
  absentNodes: z.array(z.string()).optional(),
  /** The chat command that continues after a failure. */
  retryLine: z.string(),
})

export type UpdateContext = RunContext<z.output<typeof updatePayload>, typeof updateTexts.en>

export interface GuestLabel {
  sid: string
  name: string
}

export const maxListedCount = 12

export const listGuests = (guests: readonly GuestLabel[], language: Language): string =>
  joinFirstNames(
    guests.map(({ name, sid }) => `${name} (${sid})`),
    language,
    maxListedCount,
  )
