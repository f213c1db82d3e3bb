/**
 * The worker for `drill schedule`. It saves a schedule of recurring drills, which take a node down on purpose to test
 * how the cluster recovers.
 *
 * This changes nothing in Proxmox. It only runs as a job so that it is approved, audited and reported like any other
 * change. `addSchedule` may be called again after a crash, but it gets the same job ID each time.
 */
import { UserError } from '../../src/core/errors.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { nameFaultTarget } from '../../src/features/drills/order.ts'
import { newSchedule } from '../../src/features/drills/schedules/drill-schedule.ts'
import { formatRunTime } from '../../src/features/schedules/describe-run.ts'
import { nextOpenRun } from '../../src/features/schedules/schedule.ts'
import { text } from './drill-schedule.text.ts'

export default defineWorker({
  payload: newSchedule,
  permissions: [],
  locks: () => [],
  text,
  steps: ['keep'],
  async run({ payload, job, step, drills, strings }) {
    const { id } = await step.run('keep', () => drills.addSchedule(job.id, payload))

    async function readBack() {
      const saved = (await drills.schedules(job.cluster)).find((candidate) => candidate.id === id)
      if (!saved) throw new UserError('not-there-after', { what: id })
      return saved
    }
    const schedule = await step.verify('keep', readBack, { key: 'read-back' })

    const nextRunAt = nextOpenRun(schedule, Date.now())
    const next = nextRunAt === undefined ? strings.schedules.none : formatRunTime(schedule, nextRunAt, job)
    return step.finish(schedule, { values: { node: nameFaultTarget(schedule.order), when: schedule.when, id, next } })
  },
})
