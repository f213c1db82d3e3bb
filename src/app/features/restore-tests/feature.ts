/**
 * Connects restore tests to the processes. A restore test boots a temporary copy of a backup, to prove that it works. It
 * runs as a job, which a person orders or a schedule starts.
 */
import { approveSchedule } from '../../../features/drills/schedules/schedule.ts'
import { planScheduledTest } from '../../../features/restore-tests/plan-test.ts'
import type { RestoreTestServices, RestoreTests } from '../../../features/restore-tests/restore-tests.ts'
import { RestoreTestStore } from '../../../features/restore-tests/store.ts'
import type { Runtime } from '../../runtime.ts'
import type { Feature, ProcessContext } from '../types.ts'
import { watchLeftCopies } from './left-copies.ts'
import { openTestSchedules, startTestSchedules } from './schedules.ts'

declare module '../../../core/services.ts' {
  interface Services {
    restoreTests: RestoreTests
  }
}

declare module '../../../core/worker.ts' {
  interface RunServices {
    restoreTests: RestoreTestServices
  }
}

export const restoreTestsFeature = {
  services: ({ runtime }) => ({ restoreTests: openRestoreTests(runtime) }),

  jobServices: (context) => ({ restoreTests: openJobServices(context) }),

  startInWorker(context) {
    const watching = watchLeftCopies(context)
    const schedules = startTestSchedules(context)
    return { close: () => Promise.all([watching.stop(), schedules.close()]) }
  },
} satisfies Feature

function openRestoreTests(runtime: Runtime): RestoreTests {
  const schedules = openTestSchedules(runtime)
  return {
    store: new RestoreTestStore(runtime.queueRedis, runtime.prefix, runtime.recordCrypto),
    // Ended ones are stored until a worker has deleted them.
    schedules: async (cluster) => (await schedules.list(cluster)).filter(({ endsAt }) => endsAt > Date.now()),
    endSchedule: (schedule, by) => schedules.end(schedule, by),
  }
}

function openJobServices({ runtime, services }: ProcessContext): RestoreTestServices {
  return {
    ...services.restoreTests,
    planTest: (context, vmid, timeoutSeconds) => planScheduledTest(services, context, vmid, timeoutSeconds),
    async addSchedule(job, ordered) {
      const record = await runtime.runs.record(job)
      if (!record) throw new Error(`${job} is not a job of this installation`)

      const id = runtime.recordCrypto.name(['restore-test-schedule', job]).slice(0, 6).toLowerCase()
      const schedule = approveSchedule(ordered, id, record)
      await openTestSchedules(runtime).add(schedule)
      return schedule
    },
  }
}
