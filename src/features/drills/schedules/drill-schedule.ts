import { z } from 'zod'
import { type Schedule, type ScheduleKind, scheduleTimes } from '../../schedules/schedule.ts'
import { drillOrder } from '../order.ts'

/** What people approved. A run that would do more is skipped. */
const approvedEffects = z.object({
  /** The guests that are affected, and how. */
  predictions: z.array(
    z.object({
      sid: z.string(),
      name: z.string(),
      outcome: z.string(),
      to: z.string().optional(),
      possibleTargets: z.array(z.string()).optional(),
    }),
  ),
  /** Codes of the checks that warned. */
  warnings: z.array(z.string()),
})
export type ApprovedEffects = z.output<typeof approvedEffects>

/** A drill schedule as it is ordered. */
export const newSchedule = scheduleTimes.extend({ order: drillOrder, approved: approvedEffects })
export type NewSchedule = z.output<typeof newSchedule>

export interface DrillSchedule extends Schedule, NewSchedule {}

export const drillScheduleKind: ScheduleKind = { name: 'drill', group: 'drill' }
