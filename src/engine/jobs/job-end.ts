/**
 * Finishes a job: stops and cleans up what a failed or cancelled job has left behind, reports the result, and releases
 * the job's locks.
 *
 * The order of the writes matters, because the process can die between any two of them. We only mark the job as
 * finished once its card is in the outbox. After a crash before that point, the next process replays the job from its
 * stored steps and shows the card, so no job finishes without a result in the chat.
 */

import { LostJob } from '../../core/errors.ts'
import { readButtonTimestamp } from '../../core/guests/guest-identity.ts'
import type { MessageError } from '../../core/message.ts'
import { listHiddenButtons } from '../../core/order.ts'
import type { Identity } from '../../core/roles.ts'
import { notifyOfResult, unwatchedAfterMs } from '../../orders/notify.ts'
import { watchReconnect } from '../store/data-loss.ts'
import { wholeJob } from './cancellation.ts'
import { buildJobCard, buildJobStatus, explainError } from './job-card.ts'
import type { JobRunnerOptions } from './job-runner.ts'
import type { EndState, JobState } from './job-state.ts'
import type { JobRecord } from './job-store.ts'
import { describeUnknownLeftovers } from './leftovers.ts'
import type { Run } from './run.ts'

type Dependencies = Pick<JobRunnerOptions, 'catalogue' | 'endedJobs' | 'jobs' | 'log' | 'ports' | 'report'>

/** Records the job's result in the audit trail, on its card and in a file on this host, then releases its locks. */
export async function endJob(state: EndState, run: Run, dependencies: Dependencies): Promise<void> {
  const { catalogue, ports, log } = dependencies
  const { id } = run.record

  // If a button started this job and the job didn't succeed, show that button again. Do this before publishing the
  // job's card, because clicking Retry there hides the button again.
  const isUnsuccessful = state.name === 'failed' || state.name === 'cancelled'
  if (isUnsuccessful) {
    for (const button of listHiddenButtons(run.record)) await ports.outbox.restoreButton?.(button)
  }

  switch (state.name) {
    case 'ok':
    case 'warning':
      await run.endExpectation({ succeeded: true })
      await auditEnd(run, { result: state.name }, dependencies)
      await showState(state, run, dependencies)
      break
    case 'failed': {
      // A cancelled job can still fail, so stop or wait for the tasks that it has left running.
      if (run.cancellation.isRequested) await run.tasks.settleAll()
      await run.endExpectation({ succeeded: false })
      const { record, card } = run
      const strings = ports.strings[record.language]
      await cleanUp(run, dependencies, explainError(state.error, { record, card, catalogue, strings }))
      const left = await run.leftovers()
      await auditEnd(run, { result: state.error.code }, dependencies)
      await showState(state, run, dependencies, { left })
      break
    }
    case 'cancelled': {
      const by = await ports.jobStore.read<Identity>(id, 'cancel')
      // Stop or wait for the remaining tasks. Those whose result stays unknown are listed with the leftovers.
      const problems = (await run.tasks.settleAll()).map((error) => describeUnknownLeftovers(error, run.scope))
      await cleanUp(run, dependencies)
      const left = [...problems, await run.leftovers()].join('\n')
      await run.requireOwner()
      await run.endExpectation({ succeeded: false })
      await auditEnd(run, { result: 'cancelled', who: by }, dependencies)
      await showState(state, run, dependencies, { left, by })
      break
    }
    case 'plan-changed':
      // Leave the card alone. It now shows the order's next job, or a new request for confirmation or approval.
      await auditEnd(run, { result: 'plan-changed' }, dependencies)
      await ports.jobStore.setStatus(id, { state: 'cancelled', endedAt: ports.now() }, run.scope.token)
      break
    case 'ended-before':
      log.error({ job: id, state: state.as }, 'an ended job was queued again; it was not run')
      await ports.audit({ kind: 'forged', job: id, result: 'ended-before' })
      await showState(state, run, dependencies)
      break
  }

  await rememberEnd(state, run.record, dependencies)
  await dependencies.jobs.releaseLocks(run.record)
}

/**
 * Runs the worker's cleanup. A failure is only logged, so that the job still finishes and its card lists what is left
 * on the cluster. `LostJob` (another process has taken over the job) is rethrown.
 */
async function cleanUp(run: Run, { log }: Dependencies, failure?: MessageError): Promise<void> {
  try {
    await run.cleanUp(failure)
  } catch (error) {
    if (error instanceof LostJob) throw error
    log.error({ job: run.record.id, error: String(error) }, 'a job could not clean up')
  }
}

/** Records the job's result in a file on this host, where an attacker who can write to Redis can't change it. */
async function rememberEnd(state: EndState, { id }: JobRecord, { endedJobs, report }: Dependencies): Promise<void> {
  await endedJobs?.add(id, getResultName(state)).catch((error) => report(error, { job: id }))
}

function getResultName(state: EndState): string {
  if (state.name === 'ended-before') return state.as
  return state.name === 'plan-changed' ? 'cancelled' : state.name
}

/**
 * Records the job's result in the audit trail. If the entry can't be written, reports the error instead of throwing, so
 * that the result is still shown.
 */
async function auditEnd(
  run: Run,
  { result, who = run.record.requester }: { result: string; who?: Identity | undefined },
  { ports, report }: Dependencies,
): Promise<void> {
  const { id } = run.record
  const upids = await ports.jobStore.upids(id)
  await run.writes.audit('ended', { who, result, upids }).catch((error) => report(error, { job: id, result }))
}

/** Shows the job's state on its card and in job lists, and notifies the requester if necessary. */
export async function showState(
  state: Parameters<typeof buildJobCard>[0],
  run: Run,
  { catalogue, ports }: Pick<Dependencies, 'catalogue' | 'ports'>,
  { left = '', by }: { left?: string; by?: Identity | undefined } = {},
): Promise<void> {
  const { record, card } = run
  const strings = ports.strings[record.language]
  const cancelledBy = by === undefined ? strings.common.unknown : ports.nameOf(by)

  card.end()
  const builtCard = buildJobCard(state, {
    record,
    card,
    catalogue,
    strings,
    left,
    cancelledBy,
    hasStoppedNothing: run.cancellation.hasSent(wholeJob) && !run.tasks.hasStoppedTask,
    taskWarnings: [...run.tasks.stopFailures, ...run.tasks.takeWarnings()],
  })
  if (hasSucceeded(state) && ports.offerNextStep)
    builtCard.message = await ports.offerNextStep(builtCard.message, record)
  // Record the cluster's time, so that a later click can detect that a button's guest has been replaced since.
  builtCard.seenAtSeconds = await readButtonTimestamp(builtCard.message, run.scope.proxmox)

  const publishCard = async (): Promise<void> => {
    await ports.outbox.put(builtCard)
    if (isWorthNotifying(state, record, ports.now(), by)) await notifyOfResult(record, builtCard.message, ports.outbox)
  }

  const progress = card.progress && { progress: card.progress }
  const status = { ...progress, ...buildJobStatus(state, ports.now()) }
  const { endedAt, ...outcome } = status
  const hasReconnected = watchReconnect(ports.jobStore.redis)

  // Store the result before publishing the card, because users react to the card immediately. Store `endedAt` last, so
  // that the card is published again if we crash before then.
  if (endedAt !== undefined) await ports.jobStore.setStatus(record.id, outcome, run.scope.token)
  await publishCard()
  await ports.jobStore.setStatus(record.id, status, run.scope.token)

  // If we had to reconnect, Redis may have lost the card but stored `endedAt`, and nothing would show the result later.
  if (hasReconnected()) await publishCard()
}

const hasSucceeded = ({ name }: Pick<JobState, 'name'>): boolean => name === 'ok' || name === 'warning'

/**
 * Returns whether to send the requester a notification about this state. They only notice a card update if they happen
 * to be watching.
 */
function isWorthNotifying({ name }: JobState, record: JobRecord, nowMs: number, cancelledBy?: Identity): boolean {
  if (name === 'failed') return true
  if (name === 'cancelled') return cancelledBy !== record.requester || record.dueAtMs !== undefined

  if (!hasSucceeded({ name })) return false
  if (record.dueAtMs !== undefined) return true

  // A job without a plan was started by a drill schedule, so no user is waiting for it.
  const isOrderedByPerson = record.plan !== undefined
  return isOrderedByPerson && nowMs - record.createdAt >= unwatchedAfterMs
}
