/**
 * Fails a job for which this process has no worker, for example because its bot runs another version of Quorum. Such a
 * job gets no `Run`, so this does the part of job-end.ts that needs no worker, in the same order.
 */

import { CardStage } from '../../core/cards/outbox.ts'
import { UserError } from '../../core/errors.ts'
import type { Message } from '../../core/message.ts'
import { listHiddenButtons } from '../../core/order.ts'
import { notifyOfResult } from '../../orders/notify.ts'
import { toMessageError } from '../../syntax/error-message.ts'
import { repairHint } from '../../syntax/repair-hint.ts'
import { buildJobStatus } from './job-card.ts'
import type { JobRunnerOptions } from './job-runner.ts'
import { type JobRecord, jobCard } from './job-store.ts'

type Dependencies = Pick<JobRunnerOptions, 'catalogue' | 'endedJobs' | 'ports'>

export async function failUnknownJob(record: JobRecord, { catalogue, endedJobs, ports }: Dependencies): Promise<void> {
  const { id, worker, requester, cluster, path, language } = record
  const error = new UserError('unknown-worker', { worker })
  const message: Message = {
    title: record.title,
    state: 'failed',
    fields: record.shows,
    error: repairHint(toMessageError(ports.strings[language], {}, error), undefined, catalogue).error,
  }

  for (const button of listHiddenButtons(record)) await ports.outbox.restoreButton?.(button)
  await ports.audit({ kind: 'ended', who: requester, cluster, path, job: id, result: error.code })
  await ports.outbox.put(jobCard(record, CardStage.final, message))
  await notifyOfResult(record, message, ports.outbox)
  await ports.jobStore.setStatus(id, buildJobStatus({ name: 'failed', error }, ports.now()))
  await endedJobs?.add(id, 'failed')
}
