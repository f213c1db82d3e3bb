/** The `backup unschedule` command, which removes one of Proxmox's scheduled backup jobs. Existing backups are kept. */
import { z } from 'zod'
import { defineCommand, planJob } from '../../src/core/command.ts'
import { pickClockNode } from '../../src/core/evidence/node-liveness.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { shellLine } from '../../src/core/shell.ts'
import { arg } from '../../src/core/values/args.ts'
import backupUnschedule from '../../workers/backups/backup-unschedule.ts'
import { examples, phrases, text } from './unschedule.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'endangers',
  subjects: { changes: ['backup-jobs'] },
  permissions: [readPermissions.cluster, readPermissions.nodes],
  workers: [backupUnschedule],
  args: z.object({ id: arg.word() }),
  positionals: ['id'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, proxmox, translate, signal, userError } = context
    const [jobs, resources] = await Promise.all([proxmox.backupJobs({ signal }), proxmox.resources({ signal })])
    const job = jobs.find(({ id }) => id === args.id)
    // In a pasted block of commands, a job that is already gone counts as removed.
    if (!job) throw userError('unknown-backup-job', { given: args.id }).withAlreadyDone()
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
