/**
 * The worker for `backup schedule`. It creates a "backup job", which is Proxmox's name for a backup schedule. Proxmox
 * then runs the backups itself, whether or not Quorum is running.
 *
 * Backup jobs are numbered after the highest ID in use, so `quorum-3` follows `quorum-2`. We put the ID of this Quorum
 * job in the backup job's comment. After a crash, we recognize the backup job by that comment and don't create a second
 * one.
 */
import { z } from 'zod'
import { backupPermissions } from '../../src/cluster/backups/backups.ts'
import { jobMarker } from '../../src/cluster/guests/create/own-guest.ts'
import { UserError } from '../../src/core/errors.ts'
import { optionalField } from '../../src/core/message.ts'
import { timestampMarkup } from '../../src/core/time.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { text } from './backup-schedule.text.ts'

export default defineWorker({
  // The backup job's settings, as Proxmox API parameters.
  payload: z.record(z.string(), z.union([z.string(), z.boolean()]).optional()),
  permissions: [
    ...backupPermissions,
    { path: '/', privileges: ['Sys.Audit', 'Sys.Modify'] },
    { path: '/storage/{storage}', privileges: ['Datastore.Allocate'] },
  ],
  locks: () => ['backup-jobs'],
  text,
  steps: ['name', 'create', 'check'],
  async run({ payload, proxmox, job, step, strings }) {
    const comment = jobMarker(job.id)
    const findCreated = async () => (await proxmox.backupJobs()).find((backupJob) => backupJob.comment === comment)

    const id = await step.run('name', async () => {
      const usedNumbers = (await proxmox.backupJobs()).map((backupJob) =>
        Number(/^quorum-(\d+)$/.exec(backupJob.id)?.[1] ?? 0),
      )
      return `quorum-${Math.max(0, ...usedNumbers) + 1}`
    })

    await step.change('create', {
      call: 'POST /cluster/backup',
      id,
      isDone: async () => (await findCreated()) !== undefined,
      send: () => proxmox.createBackupJob({ ...payload, id, comment, 'notes-template': '{{guestname}}' }),
    })

    return step.verify('check', async () => {
      const created = await findCreated()
      if (!created) throw new UserError('not-there-after', { what: id })

      const nextRunSeconds = created['next-run']
      return {
        values: { id: created.id },
        fields: optionalField(strings.guests.nextRun, nextRunSeconds && timestampMarkup(nextRunSeconds * 1000, job)),
      }
    })
  },
})
