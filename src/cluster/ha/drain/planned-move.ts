/** The schema and types of a planned guest migration, as stored in the payload of drain, undrain and failback jobs. */
import { z } from 'zod'

/** The migration of one guest. The fields are documented on `Move` in `drain.ts`. */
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
