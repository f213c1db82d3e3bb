import { known } from '../../src/core/observed.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { nameFaultTarget } from '../../src/features/drills/order.ts'
import { newSchedule, nextOpenRun } from '../../src/features/drills/schedules/schedule.ts'
import { formatRunTime } from '../../src/features/drills/schedules/schedule-cards.ts'

/** Adds a drill schedule as it was approved. It is a job so that it is approved, audited and reported like any other change. */
export default defineWorker({
  payload: newSchedule,
  permissions: [],
  locks: () => [],
  text: {
    en: {
      steps: { keep: 'Save the schedule' },
      done: 'Drills on {node} are scheduled ({when}): {id}, next on {next}',
    },
    es: {
      steps: { keep: 'Guardar el programa' },
      done: 'Simulacros en {node} programados ({when}): {id}, el próximo el {next}',
    },
  },
  async run({ payload, job, runStep, drills, strings }) {
    const added = await runStep('keep', () => drills.addSchedule(job.id, payload))
    const { id, when, order } = added
    const at = nextOpenRun(added, Date.now())
    const next = at === undefined ? strings.ha.drill.schedule.none : formatRunTime(added, at, job)
    return { verified: known(id), values: { node: nameFaultTarget(order), when, id, next } }
  },
})
