import { z } from 'zod'
import type { RunContext } from '../../core/worker.ts'
import type { updateTexts } from './texts.ts'

export const updateOrder = z.object({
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

export type UpdateContext = RunContext<z.output<typeof updateOrder>, typeof updateTexts.en>

export interface NamedGuest {
  sid: string
  name: string
}

const maxListedCount = 12

export function listBriefly(items: readonly string[], separator = ', '): string {
  const listed = items.slice(0, maxListedCount).join(separator)
  return items.length > maxListedCount ? `${listed} (+${items.length - maxListedCount})` : listed
}

export const listGuests = (guests: readonly NamedGuest[]): string =>
  listBriefly(guests.map(({ name, sid }) => `${name} (${sid})`))
