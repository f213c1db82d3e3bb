/**
 * The worker for `backup unschedule`. It removes a "backup job", which is Proxmox's name for a backup schedule. The
 * backups that were already made are kept.
 *
 * After a crash, we list the backup jobs again and only send the request if this one still exists.
 */
import { z } from 'zod'
import { defineWorker } from '../../src/core/worker.ts'
import { text } from './backup-unschedule.text.ts'

export default defineWorker({
  payload: z.object({ id: z.string() }),
  permissions: [{ path: '/', privileges: ['Sys.Audit', 'Sys.Modify'] }],
  locks: () => ['backup-jobs'],
  text,
  steps: ['remove', 'check'],
  async run({ payload: { id }, proxmox, step, userError }) {
    const isDone = async () => (await proxmox.backupJobs()).every((job) => job.id !== id)
    await step.change('remove', {
      call: 'DELETE /cluster/backup/{id}',
      id,
      isDone,
      send: () => proxmox.deleteBackupJob(id),
    })

    const isRemoved = await step.verify('check', isDone)
    if (!isRemoved) throw userError('still-scheduled', { id })
    return step.finish(isRemoved, { values: { id } })
  },
})
