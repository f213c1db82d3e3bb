import { z } from 'zod'
import { defineCommand, run } from '../../src/core/command.ts'
import { Refused } from '../../src/core/errors.ts'
import { someNode } from '../../src/core/evidence/node-liveness.ts'
import { reads } from '../../src/core/needs.ts'
import { shellLine } from '../../src/core/shell.ts'
import { arg } from '../../src/core/values/args.ts'
import backupUnschedule from '../../workers/backups/backup-unschedule.ts'

/** Removes a backup job of Proxmox. */
export default defineCommand({
  aliases: { es: ['desprogramar'] },
  role: 'operator',
  risk: 'endangers',
  needs: [reads.cluster, reads.nodes],
  args: z.object({ id: arg.word() }),
  positionals: ['id'],
  text: {
    en: {
      summary: 'Remove a backup job and keep its backups',
      args: { id: 'Id of the backup job' },
      words: {
        title: 'Remove backup job {id} ({schedule}, {storage})',
        click: 'Datacenter, "Backup": select the job, then "Remove"',
        ends: 'Its guests get no new backups from it. Existing backups stay.',
      },
      refusals: { 'unknown-backup-job': { says: 'There is no backup job "{given}".', hint: 'backup schedule' } },
    },
    es: {
      summary: 'Quitar un trabajo de respaldo y conservar sus respaldos',
      args: { id: 'Id del trabajo de respaldo' },
      words: {
        title: 'Quitar el trabajo de respaldo {id} ({schedule}, {storage})',
        click: 'Datacenter, «Backup»: selecciona el trabajo, luego «Remove»',
        ends: 'Sus guests dejan de recibir estos respaldos. Los existentes se conservan.',
      },
      refusals: { 'unknown-backup-job': { says: 'No hay un trabajo de respaldo «{given}».', hint: 'backup schedule' } },
    },
  },
  phrases: {
    en: ['(delete|cancel|stop|disable) (the backup schedule|the nightly backup)'],
    es: ['eliminar el respaldo diario'],
  },
  examples: [
    { say: 'backup unschedule nightly', plans: 'backup-unschedule' },
    { say: 'backup unschedule other', refuses: 'unknown-backup-job' },
  ],
  async plan(context) {
    const { args, proxmox, say, signal } = context
    const [jobs, resources] = await Promise.all([proxmox.backupJobs({ signal }), proxmox.resources({ signal })])
    const job = jobs.find(({ id }) => id === args.id)
    if (!job) throw new Refused('unknown-backup-job', { given: args.id })
    const { id, schedule, storage } = job
    return run(backupUnschedule.job({ id }), {
      title: say('title', { id, schedule, storage }),
      node: someNode(resources),
      shows: [],
      warnings: [say('ends')],
      explain: { shell: [shellLine`pvesh delete /cluster/backup/${id}`], clicks: [say('click')] },
      state: { ...job, 'next-run': undefined },
    })
  },
})
