/**
 * Saves a schedule of restore tests.
 *
 * It changes nothing in Proxmox, and is a job only so that it is approved, audited and reported like any other change.
 * A crash can repeat `addSchedule`, which gets the same job id each time.
 */
import { known } from '../../src/core/observed.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { NewTestSchedule } from '../../src/features/restore-tests/restore-tests.ts'

export default defineWorker({
  payload: NewTestSchedule,
  permissions: [],
  locks: () => [],
  text: {
    en: { steps: { keep: 'Save the schedule' }, done: 'Restore tests scheduled ({when}): {id}' },
    es: { steps: { keep: 'Guardar el programa' }, done: 'Pruebas de restauración programadas ({when}): {id}' },
  },
  async run({ payload, job, runStep, restoreTests }) {
    const { id, when } = await runStep('keep', () => restoreTests.addSchedule(job.id, payload))
    return { verified: known(id), values: { when, id } }
  },
})
