import { z } from 'zod'

/** The migration of one guest by `node drain` or `node undrain`. */
export const moveSchema = z.object({
  sid: z.string(),
  name: z.string(),
  target: z.string(),
  ha: z.boolean(),
  running: z.boolean(),
  localDisks: z.boolean(),
})

export type PlannedMove = z.output<typeof moveSchema>

export type MoveFromNode = PlannedMove & { source: string }
