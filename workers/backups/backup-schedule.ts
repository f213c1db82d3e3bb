/**
 * Creates a backup job, which is Proxmox's name for a backup schedule. Proxmox runs it with or without Quorum.
 *
 * Its id is the next number after those in use: `quorum-3` after `quorum-2`. Its comment holds the id of this Quorum
 * job. After a crash the backup job is recognized by that comment, so no second one is created.
 */
import { z } from 'zod'
import { backupPermissions } from '../../src/cluster/backups/backups.ts'
import { jobMarker } from '../../src/cluster/guests/create/own-guest.ts'
import { UserError } from '../../src/core/errors.ts'
import { optionalField } from '../../src/core/message.ts'
import { known } from '../../src/core/observed.ts'
import { timestampMarkup } from '../../src/core/time.ts'
import { defineWorker } from '../../src/core/worker.ts'

export default defineWorker({
  payload: z.record(z.string(), z.union([z.string(), z.boolean()]).optional()),
  permissions: [
    ...backupPermissions,
    { path: '/', privileges: ['Sys.Audit', 'Sys.Modify'] },
    { path: '/storage/{storage}', privileges: ['Datastore.Allocate'] },
  ],
  locks: () => ['backup-jobs'],
  text: {
    en: {
      steps: { name: 'Choose an id', create: 'Create the backup job', check: 'Check it' },
      done: 'Backup job {id} scheduled',
    },
    es: {
      steps: { name: 'Elegir un id', create: 'Crear el trabajo de respaldo', check: 'Comprobarlo' },
      done: 'Trabajo de respaldo {id} programado',
    },
  },
  async run({ payload, proxmox, job, runStep, applyOnce, strings }) {
    const comment = jobMarker(job.id)
    const findCreated = async () => (await proxmox.backupJobs()).find((backupJob) => backupJob.comment === comment)

    const id = await runStep('name', async () => {
      const numbers = (await proxmox.backupJobs()).map((backupJob) =>
        Number(/^quorum-(\d+)$/.exec(backupJob.id)?.[1] ?? 0),
      )
      return `quorum-${Math.max(0, ...numbers) + 1}`
    })

    await applyOnce('create', {
      call: 'POST /cluster/backup',
      id,
      isDone: async () => (await findCreated()) !== undefined,
      send: () => proxmox.createBackupJob({ ...payload, id, comment, 'notes-template': '{{guestname}}' }),
    })

    return runStep('check', async () => {
      const created = await findCreated()
      if (!created) throw new UserError('not-there-after', { what: id })

      const nextRunSeconds = created['next-run']
      return {
        verified: known(created.id),
        values: { id: created.id },
        fields: optionalField(strings.guests.nextRun, nextRunSeconds && timestampMarkup(nextRunSeconds * 1000, job)),
      }
    })
  },
})
