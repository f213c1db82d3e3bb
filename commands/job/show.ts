/**
 * The `job show` command, which shows a job's state and progress, the locks that it holds or waits for, and its error.
 * Unlike the job's own chat message, this one isn't updated while the job runs.
 */
import { z } from 'zod'
import { asDetail, jobTones } from '../../src/core/cards/marks.ts'
import { type Answer, answer, defineCommand } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { shortJobId } from '../../src/core/job-id.ts'
import { commandButton, optionalField, type State } from '../../src/core/message.ts'
import { formatDuration, timestampMarkup } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'
import type { JobView } from '../../src/core/worker.ts'
import { findJob } from '../../src/orders/job.ts'
import { formatDueTime } from '../../src/orders/schedule.ts'
import { shownTaskId } from '../../src/proxmox/tasks/task-history.ts'
import { toMessageError } from '../../src/syntax/error-message.ts'
import { repairHint, toRefusedLine } from '../../src/syntax/repair-hint.ts'
import { examples, phrases, text } from './show.text.ts'

/** Maps a job's state to the state of the message, which sets its color. */
const messageStateByJobState: Record<JobView['state'], State> = {
  queued: 'queued',
  'waiting-for-lock': 'queued',
  running: 'running',
  retrying: 'running',
  ok: 'ok',
  warning: 'warning',
  failed: 'failed',
  cancelled: 'warning',
}

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  // A user whose role is limited to resource pools can use this too, but only sees the jobs in those pools.
  pools: 'shown',
  scope: 'no-cluster',
  args: z.object({ job: arg.job().optional() }),
  positionals: ['job'],
  text,
  phrases,
  examples,
  async plan({ args, channel, caller, translate, strings, services }) {
    const job = await findJob({ services, caller, channel }, args.job)

    // Lock names start with the cluster's name and a separator, which we leave out.
    const lockName = (name: string) => name.slice(job.cluster.length + 1)
    const waits = job.locks.flatMap(({ owner, name }) =>
      owner === undefined || owner === job.id ? [] : translate('waitsFor', { owner, lock: lockName(name) }),
    )
    const heldLocks = job.locks.filter(({ owner }) => owner === job.id).map(({ name }) => lockName(name))
    // Measure a scheduled job's duration from its due time, unless it finished before then.
    const { createdAt, dueAtMs = createdAt, endedAt = 0 } = job
    const beganAtMs = endedAt < dueAtMs ? createdAt : dueAtMs
    const stateText = job.isScheduled ? translate('scheduled') : strings.jobStates[job.state]
    const ended = job.endedAt !== undefined && {
      at: timestampMarkup(job.endedAt, caller),
      duration: formatDuration((job.endedAt - beganAtMs) / 1000),
    }

    const fields = [
      asDetail({ name: strings.common.job, value: job.id, short: shortJobId(job.id) }),
      { name: strings.labels.status, value: stateText, tone: jobTones[job.state] },
      asDetail({ name: strings.labels.cluster, value: job.cluster }),
      { name: strings.common.asker, value: services.access.nameOf(job.requester) },
      { name: translate('at'), value: timestampMarkup(job.createdAt, caller) },
      ...optionalField(translate('due'), job.dueAtMs && formatDueTime(job.dueAtMs, caller)),
      ...optionalField(translate('took'), ended && translate('tookValue', ended)),
      ...optionalField(translate('place'), job.position?.toString()),
      ...optionalField(translate('waits'), waits.join('\n')),
      ...optionalField(translate('holds'), heldLocks.join(', ')).map(asDetail),
    ]
    if (job.upids.length > 0) {
      const shownIds = job.upids.map(shownTaskId).join(', ')
      fields.push(
        asDetail({ name: translate('tasks'), value: job.upids.join('\n'), short: shownIds }),
        asDetail({ name: translate('log'), value: `job log ${job.id}`, short: `\`job log ${shortJobId(job.id)}\`` }),
      )
    }

    const card: Answer = { title: `${job.title}: ${stateText}`, state: messageStateByJobState[job.state], fields }
    if (job.progress && job.endedAt === undefined) card.progress = job.progress
    if (job.dueAtMs !== undefined && job.endedAt === undefined) {
      card.actions = [commandButton(`job cancel ${job.id}`, strings.actions.cancel)]
    }
    if (job.error) card.error = await describeError(job.error)
    return answer(card)

    /** Formats the job's stored error in the user's language, and adapts its hint to the original command. */
    async function describeError({ code, values, raw }: NonNullable<JobView['error']>) {
      // The order is the stored request that started the job. A command that the hint suggests gets its arguments.
      const order = await services.work.find(job.id)
      const failedCommand = order && toRefusedLine({ ...order, line: order.path }, services.catalogue)
      const workerErrors = services.catalogue.worker(job.worker)?.text[caller.language].errors
      const error = toMessageError(strings, workerErrors, UserError.unchecked(code, values, { raw }), {
        job: job.id,
        command: '',
        line: order?.path ?? '',
      })
      return repairHint(error, failedCommand, services.catalogue).error
    }
  },
})
