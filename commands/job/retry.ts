/**
 * The `job retry` command, which runs a failed or cancelled job again. The new job shows its progress in the chat
 * message of the original job.
 */
import { z } from 'zod'
import { defineCommand, planAction } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { shortJobId } from '../../src/core/job-id.ts'
import { arg } from '../../src/core/values/args.ts'
import { findJob, requireJobOperator } from '../../src/orders/job.ts'
import { examples, phrases, text } from './retry.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  pools: 'shown',
  scope: 'no-cluster',
  args: z.object({ job: arg.job() }),
  positionals: ['job'],
  text,
  phrases,
  examples,
  async plan({ args, channel, caller, translate, strings, services, path, userError }) {
    const lookup = { services, caller, channel }
    const job = await findJob(lookup, args.job)
    await requireJobOperator(lookup, job, path)

    if (job.endedAt === undefined) throw new UserError('not-ended', { job: job.id })
    if (job.state === 'ok') throw userError('went-well', { job: job.id })

    const title = translate('title', { title: job.title })
    return planAction({
      title,
      fields: [{ name: strings.common.job, value: job.id, short: shortJobId(job.id) }],
      // Retrying has no equivalent in Proxmox, so `--explain` has nothing to show.
      explain: { shell: [], clicks: [] },
      async act() {
        // `retry` returns `undefined` unless the job failed or was cancelled.
        const newJob = await services.jobs.retry(job.id, caller.identity)
        if (!newJob && job.state === 'warning') throw userError('ended-with-warning', { job: job.id })
        if (!newJob) throw new UserError('not-ended', { job: job.id })
        return { state: 'ok', title, text: translate('again', { id: shortJobId(newJob.id) }), job: newJob.id }
      },
    })
  },
})
