/** The schemas and types of a drill schedule, which regularly makes a node fail on purpose to test HA. */
import { z } from 'zod'
import { type Schedule, type ScheduleKind, scheduleTimes } from '../../schedules/schedule.ts'
import { drillOrder } from '../order.ts'

/** The effects that were approved for the schedule. A run that would have further effects is skipped. */
const approvedEffects = z.object({
  /** The affected guests, and what will happen to each. */
  predictions: z.array(
    z.object({
      sid: z.string(),
      name: z.string(),
      outcome: z.string(),
      to: z.string().optional(),
      possibleTargets: z.array(z.string()).optional(),
    }),
  ),
  /** The codes of the safety checks that gave a warning. */
  warnings: z.array(z.string()),
})
export type ApprovedEffects = z.output<typeof approvedEffects>

/** A request for a new schedule: when to run, which drill (`order`), and the approved effects. */
export const newSchedule = scheduleTimes.extend({ order: drillOrder, approved: approvedEffects })
export type NewSchedule = z.output<typeof newSchedule>

export interface DrillSchedule extends Schedule, NewSchedule {}

export const drillScheduleKind: ScheduleKind = { name: 'drill', group: 'drill' }
