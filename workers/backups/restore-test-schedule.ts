/**
 * The worker for `backup test schedule`. It saves a schedule for regularly testing that backups can be restored.
 *
 * This changes nothing in Proxmox. It only runs as a job so that it is approved, audited and reported like any other
 * change. `addSchedule` may be called again after a crash, but it never adds two schedules for the same job ID.
 */
import { UserError } from '../../src/core/errors.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { NewTestSchedule } from '../../src/features/restore-tests/restore-tests.ts'
import { text } from './restore-test-schedule.text.ts'

export default defineWorker({
  payload: NewTestSchedule,
  permissions: [],
  locks: () => [],
  text,
  steps: ['keep'],
  async run({ payload, job, step, restoreTests }) {
    const { id, when } = await step.run('keep', () => restoreTests.addSchedule(job.id, payload))

    async function readBack() {
      const schedules = await restoreTests.schedules(job.cluster)
      if (!schedules.some((saved) => saved.id === id)) throw new UserError('not-there-after', { what: id })
      return { values: { when, id } }
    }
    return step.verify('keep', readBack, { key: 'read-back' })
  },
})
