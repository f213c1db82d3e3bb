/**
 * The `job cancel` command, which removes a job from the queue or stops a running job from making further changes.
 *
 * For a job that has already started, we can only request the cancellation, so the reply doesn't claim that the job has
 * stopped. The worker process either stops the current Proxmox task or waits for it to finish, and the job's own chat
 * message shows the result.
 */
import { z } from 'zod'
import { defineCommand, planAction } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { shortJobId } from '../../src/core/job-id.ts'
import { shellLine } from '../../src/core/shell.ts'
import { arg } from '../../src/core/values/args.ts'
import { findJob, requireJobOperator } from '../../src/orders/job.ts'
import { examples, phrases, text } from './cancel.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  // A user whose role is limited to resource pools can use this too, but only on the jobs in those pools.
  pools: 'shown',
  scope: 'no-cluster',
  args: z.object({ job: arg.job() }),
  positionals: ['job'],
  text,
  phrases,
  examples,
  async plan({ args, channel, caller, translate, strings, services, path }) {
    const lookup = { services, caller, channel }
    const job = await findJob(lookup, args.job)
    await requireJobOperator(lookup, job, path)
    if (job.endedAt !== undefined) throw new UserError('already-ended', { job: job.id })

    const { common } = strings
    const title = translate('title', { title: job.title })
    // List the job's Proxmox tasks for `--explain`, which shows how to stop them by hand.
    const stoppableUpids = services.catalogue.worker(job.worker)?.onCancel === 'finish-task' ? [] : job.upids
    // Extract the node and type from each Proxmox task ID, whose format is
    // `UPID:node:pid:pstart:starttime:type:id:user:`.
    const tasks = stoppableUpids.map((upid) => ({
      upid,
      node: upid.split(':')[1] ?? '',
      type: upid.split(':')[5] ?? '',
    }))

    return planAction({
      title,
      fields: [{ name: common.job, value: job.id, short: shortJobId(job.id) }],
      explain: {
        shell: tasks.map(({ upid, node }) => shellLine`pvesh delete /nodes/${node}/tasks/${upid}`),
        clicks: tasks.map(({ type, node }) => translate('clickTask', { type, node })),
      },
      async act() {
        const result = await services.jobs.cancel(job.id, caller.identity)
        if (result === 'ended') throw new UserError('already-ended', { job: job.id })
        if (result === 'left-queue')
          return { state: 'ok', title, text: translate(job.isScheduled ? 'unscheduled' : 'leftQueue'), job: job.id }

        // The job has started. `finishing` means that its current step can't be stopped.
        const text = `${common.cancelling[result]} ${translate('seeCard')}`
        if (result !== 'finishing') return { state: 'ok', title, text, job: job.id }
        return { state: 'warning', title: translate('unstoppableTitle', { title: job.title }), text, job: job.id }
      },
    })
  },
})
