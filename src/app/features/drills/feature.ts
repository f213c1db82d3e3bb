/**
 * Wires drills (deliberate node failures that test HA) into the bot and worker processes. A drill runs as a job, which
 * is either requested by a user or started by a schedule.
 */
import type { OwnWork } from '../../../core/work/own-work.ts'
import type { DrillServices, Drills } from '../../../features/drills/drills.ts'
import { nextSteps } from '../../../features/drills/next-step/offer-step.ts'
import { drillClicks } from '../../../features/drills/schedules/schedule-cards.ts'
import type { Feature } from '../types.ts'
import { limitDrillsTo, openDrills } from './drills.ts'
import { startDrillReminder } from './reminder.ts'
import { startDrillSchedules } from './schedules.ts'

declare module '../../../core/services.ts' {
  interface Services {
    drills: Drills
  }
}

declare module '../../../core/worker.ts' {
  interface RunServices {
    drills: DrillServices
    work: OwnWork
  }
}

export const drillsFeature = {
  // `nextSteps` adds a button for the next missing setup step to other commands' cards.
  services: ({ runtime, environment }) => ({ drills: openDrills(runtime, environment), nextSteps }),

  jobServices: ({ runtime, environment, lab }) => ({
    drills: openDrills(runtime, { ...environment, lab }),
    work: runtime.work,
  }),

  limitToCluster: (cluster, { drills }, context) => ({ drills: limitDrillsTo(cluster, drills, context) }),

  clicks: () => drillClicks,

  startInWorker({ runtime, config, environment, lab, jobs, jobServices: { drills } }) {
    const schedules = startDrillSchedules(runtime, { config, environment, lab, drills, jobs })
    if (config.drills.remind !== 'weekly') return schedules

    const reminder = startDrillReminder(runtime, drills, { lab, now: Date.now })
    return { close: () => Promise.all([reminder.close(), schedules.close()]) }
  },
} satisfies Feature
