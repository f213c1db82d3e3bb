/** The job payload of `node update`, and the types and helpers that the files implementing it share. */
import { z } from 'zod'
import { joinFirstNames } from '../../core/cards/name-list.ts'
import type { Language } from '../../core/language.ts'
import type { RunContext } from '../../core/worker.ts'
import type { updateTexts } from './texts.ts'

export const updatePayload = z.object({
  /** The nodes to update, in order. */
  nodes: z.array(z.string()).min(1),
  isSingleNode: z.boolean(),
  /** Whether Quorum runs apt through a root login, instead of asking the user to paste a command. */
  usesRoot: z.boolean(),
  /** Whether guests with local disks may be migrated, which copies those disks. */
  mayCopyDisks: z.boolean(),
  mayReboot: z.boolean(),
  /** The guests that can't migrate and that the user has agreed to shut down with their node. */
  stayingSids: z.array(z.string()),
  /** The nodes that were already offline when the update was confirmed. Losing any other node stops the update. */
  absentNodes: z.array(z.string()).optional(),
  /** The chat command with which the user can continue after a failure. */
  retryLine: z.string(),
})

export type UpdateContext = RunContext<z.output<typeof updatePayload>, typeof updateTexts.en>

export interface GuestLabel {
  /** The guest's ID in HA's format, such as `vm:100`. */
  sid: string
  name: string
}

/** The most guests or packages that we list in one message. */
export const maxListedCount = 12

export const listGuests = (guests: readonly GuestLabel[], language: Language): string =>
  joinFirstNames(
    guests.map(({ name, sid }) => `${name} (${sid})`),
    language,
    maxListedCount,
  )
