/**
 * Connects drills to the processes. A drill makes one part of a cluster fail on purpose, such as a node, and measures how long
 * the guests are away. It runs as a job, which a person orders or a schedule starts.
 */
import type { DrillServices, Drills } from '../../../features/drills/drills.ts'
import { nextSteps } from '../../../features/drills/next-step/offer-step.ts'
import { drillClicks } from '../../../features/drills/schedules/schedule-cards.ts'
import type { Feature } from '../types.ts'
import { openDrillSchedules, openDrills } from './drills.ts'
import { limitDrillsTo } from './limit-to-cluster.ts'
import { startScheduleManager } from './schedules.ts'

declare module '../../../core/services.ts' {
  interface Services {
    drills: Drills
  }
}

declare module '../../../core/worker.ts' {
  interface RunServices {
    drills: DrillServices
  }
}

export const drillsFeature = {
  services: ({ runtime, environment }) => ({
    drills: openDrills(runtime, openDrillSchedules(runtime), environment),
    nextSteps,
  }),

  jobServices: ({ runtime, environment, lab }) => ({
    drills: openDrills(runtime, openDrillSchedules(runtime), { ...environment, lab }),
  }),

  limitToCluster: (cluster, { drills }, { runtime, environment, clients }) => ({
    drills: limitDrillsTo(cluster, drills, runtime, { clients, labControl: environment.labControl }),
  }),

  clicks: () => drillClicks,

  startInWorker({ runtime, config, environment, lab, jobs, jobServices: { drills } }) {
    const schedules = openDrillSchedules(runtime)
    return startScheduleManager(runtime, { config, environment, lab, schedules, drills, jobs })
  },
} satisfies Feature
