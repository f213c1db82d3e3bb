/** The `backup unschedule` command, which removes one of Proxmox's scheduled backup jobs. Existing backups are kept. */
import { z } from 'zod'
import { defineCommand, planJob } from '../../src/core/command.ts'
import { pickClockNode } from '../../src/core/evidence/node-liveness.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { shellLine } from '../../src/core/shell.ts'
import { arg } from '../../src/core/values/args.ts'
import backupUnschedule from '../../workers/backups/backup-unschedule.ts'

export default defineCommand({
  aliases: { es: ['desprogramar'] },
  role: 'operator',
  risk: 'endangers',
  // In a pasted block of commands, a job that is already gone counts as removed.
  absentErrors: ['unknown-backup-job'],
  subjects: { changes: ['backup-jobs'] },
  permissions: [readPermissions.cluster, readPermissions.nodes],
  args: z.object({ id: arg.word() }),
  positionals: ['id'],
  text: {
    en: {
      summary: 'Remove a backup job and keep its backups',
      act: 'Remove a backup job',
      args: { id: 'Id of the backup job' },
      strings: {
        title: 'Remove backup job {id} ({schedule}, {storage})',
        click: 'Datacenter, "Backup": select the job, then "Remove"',
        ends: 'Its guests get no new backups from it. Existing backups stay.',
      },
      errors: { 'unknown-backup-job': { says: 'There is no backup job "{given}".', hint: 'backup schedule' } },
    },
    es: {
      summary: 'Quitar un trabajo de respaldo y conservar sus respaldos',
      act: 'Desprogramar respaldos',
      args: { id: 'Id del trabajo de respaldo' },
      strings: {
        title: 'Quitar el trabajo de respaldo {id} ({schedule}, {storage})',
        click: 'Datacenter, «Backup»: selecciona el trabajo, luego «Remove»',
        ends: 'Sus guests dejan de recibir estos respaldos. Los existentes se conservan.',
      },
      errors: { 'unknown-backup-job': 'No hay un trabajo de respaldo «{given}».' },
    },
  },
  phrases: {
    en: ['(delete|cancel|stop|disable) (the backup schedule|the nightly backup)'],
    es: ['eliminar el respaldo diario'],
  },
  examples: [
    { input: 'backup unschedule nightly', plans: 'backup-unschedule' },
    { input: 'backup unschedule other', refuses: 'unknown-backup-job' },
  ],
  async plan(context) {
    const { args, proxmox, translate, signal, userError } = context
    const [jobs, resources] = await Promise.all([proxmox.backupJobs({ signal }), proxmox.resources({ signal })])
    const job = jobs.find(({ id }) => id === args.id)
    if (!job) throw userError('unknown-backup-job', { given: args.id })
    const { id, schedule, storage } = job
    return planJob(backupUnschedule.job({ id }), {
      title: translate('title', { id, schedule, storage }),
      node: pickClockNode(resources),
      fields: [],
      warnings: [translate('ends')],
      explain: { shell: [shellLine`pvesh delete /cluster/backup/${id}`], clicks: [translate('click')] },
      // A confirmation is only valid while `state` stays the same, so omit the next run time, which changes on its own.
      state: { ...job, 'next-run': undefined },
    })
  },
})
