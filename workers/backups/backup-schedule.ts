import { z } from 'zod'
import { backupNeeds } from '../../src/cluster/backups/backups.ts'
import { jobMarker } from '../../src/cluster/guests/create/create-guest.ts'
import { Refused } from '../../src/core/errors.ts'
import { optionalField } from '../../src/core/message.ts'
import { known } from '../../src/core/observed.ts'
import { moment } from '../../src/core/time.ts'
import { defineWorker } from '../../src/core/worker.ts'

/** Creates a backup job of Proxmox, which runs it by its schedule, with or without Quorum. */
export default defineWorker({
  payload: z.record(z.string(), z.union([z.string(), z.boolean()]).optional()),
  needs: [
    ...backupNeeds,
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
  async run({ payload, proxmox, job, step, change, words }) {
    const comment = jobMarker(job.id)
    const findCreated = async () => (await proxmox.backupJobs()).find((backupJob) => backupJob.comment === comment)

    const id = await step('name', async () => {
      const numbers = (await proxmox.backupJobs()).map((backupJob) =>
        Number(/^quorum-(\d+)$/.exec(backupJob.id)?.[1] ?? 0),
      )
      return `quorum-${Math.max(0, ...numbers) + 1}`
    })

    await change('create', {
      call: 'POST /cluster/backup',
      id,
      isDone: async () => (await findCreated()) !== undefined,
      send: () => proxmox.createBackupJob({ ...payload, id, comment, 'notes-template': '{{guestname}}' }),
    })

    return step('check', async () => {
      const created = await findCreated()
      if (!created) throw new Refused('not-there-after', { what: id })

      const nextRunSeconds = created['next-run']
      return {
        verified: known(created.id),
        values: { id: created.id },
        fields: optionalField(words.guests.nextRun, nextRunSeconds && moment(nextRunSeconds * 1000, job)),
      }
    })
  },
})
