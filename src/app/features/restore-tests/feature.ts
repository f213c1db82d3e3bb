/**
 * Wires restore tests into the bot and worker processes. A restore test boots a temporary copy of a backup to prove
 * that the backup works. It runs as a job, which is either requested by a user or started by a schedule.
 */
import { planScheduledTest } from '../../../features/restore-tests/plan-test.ts'
import type { RestoreTestServices, RestoreTests } from '../../../features/restore-tests/restore-tests.ts'
import { type NewTestSchedule, testScheduleKind } from '../../../features/restore-tests/restore-tests.ts'
import { RestoreTestStore } from '../../../features/restore-tests/store.ts'
import type { Runtime } from '../../runtime.ts'
import { openScheduleServices } from '../scheduled-runs.ts'
import type { Feature } from '../types.ts'
import { watchLeftCopies } from './left-copies.ts'
import { startTestSchedules } from './schedules.ts'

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

  jobServices: ({ runtime, services }): { restoreTests: RestoreTestServices } => ({
    restoreTests: { ...openRestoreTests(runtime), planTest: (...args) => planScheduledTest(services, ...args) },
  }),

  startInWorker(context) {
    const cleanupLoop = watchLeftCopies(context)
    const schedules = startTestSchedules(context)
    return { close: () => Promise.all([cleanupLoop.stop(), schedules.close()]) }
  },
} satisfies Feature

function openRestoreTests(runtime: Runtime) {
  const store = new RestoreTestStore(runtime.queueRedis, runtime.prefix, runtime.recordCrypto)
  return { store, ...openScheduleServices<NewTestSchedule>(runtime, testScheduleKind) }
}
