/**
 * Tells how far an order has come, for the orders that wait for it. It sends nothing to Proxmox.
 *
 * An order is known by its card, because it may pass through several questions and jobs, or end without any.
 */
import { isDirectMessage } from '../../core/direct-messages.ts'
import type { CardLink } from '../../core/message.ts'
import type { PendingOrder } from '../../core/order.ts'
import type { OwnJob } from '../../core/work/own-work.ts'
import { awaitsAnswer } from '../../core/work/queue-place.ts'
import type { JobView } from '../../core/worker.ts'
import type { DispatchServices } from '../events.ts'
import { shortTitle } from '../order-card.ts'
import { tryReadLine } from '../read-order.ts'

export interface OrderOutcome {
  card: string
  /** A `refused` order has not begun. One that was dropped, rejected or left to expire counts as `cancelled`. */
  state: 'open' | 'done' | 'refused' | 'failed' | 'cancelled'
  /** Its line, or else the title of its card. */
  line: string
  /** Its command, if that is known. */
  path: string | undefined
  pending: PendingOrder | undefined
  /** Its newest job. */
  job: OwnJob | undefined
  /** Where its card is shown, once it has one. */
  link: CardLink | undefined
  /** Whether that card is in its requester's direct messages. */
  isDirect: boolean
  /** It waits for people. */
  isQuestion: boolean
  /** A cancel would stop its job, and nobody has asked for one yet. */
  isCancellable: boolean
}

export const hasEndedBadly = ({ state }: OrderOutcome): boolean => state !== 'open' && state !== 'done'

export const readOutcomes = (cards: readonly string[], services: DispatchServices): Promise<OrderOutcome[]> =>
  Promise.all(cards.map((card) => readOutcome(card, services)))

export async function readOutcome(card: string, services: DispatchServices): Promise<OrderOutcome> {
  const outcome = await readOnce(card, services)
  // A job whose plan has changed ends as cancelled, right after it has stored the question or job that replaces it.
  return outcome.state === 'cancelled' ? readOnce(card, services) : outcome
}

async function readOnce(card: string, services: DispatchServices): Promise<OrderOutcome> {
  const { pendingOrders, jobs, work, outbox, catalogue, now } = services
  const pending = await pendingOrders.find(card)
  const [decision, job, shown] = await Promise.all([
    pendingOrders.decisionOf(card),
    jobs.ofCard(card),
    outbox.find(card),
  ])
  const message = shown?.message
  const ownJob = job && (await work.find(job.id))
  const isCancelRequested = ownJob?.cancelledBy !== undefined

  function judge(): OrderOutcome['state'] {
    if (pending) return pending.expiresAt < now() ? 'cancelled' : 'open'
    if (decision?.isDropped) return 'cancelled'
    // A job that has reached its result despite a cancel ends as a warning. Nobody wants what was to follow it.
    if (job?.state === 'warning' && isCancelRequested) return 'cancelled'
    // The question that has replaced a job may have ended without another one.
    if (job?.state === 'cancelled' && message?.state === 'ok' && message.job === undefined) return 'done'
    if (job) return judgeJob(job)

    // Its line is still being read.
    if (!message || message.state === 'running' || message.state === 'queued') return 'open'
    const isRefusal = message.state === 'refused' || (message.error !== undefined && message.job === undefined)
    return isRefusal ? 'refused' : 'done'
  }

  const line = shortTitle(message?.request?.line ?? message?.title ?? '…').replaceAll('`', "'")
  const isStoppable = job?.state !== 'running' || !catalogue.worker(job.worker)?.unstoppable
  const requester = pending?.order.requester ?? job?.requester ?? ''
  return {
    card,
    state: judge(),
    line,
    path: pending?.order.path ?? ownJob?.path ?? tryReadLine(line, catalogue)?.entry.path,
    pending,
    job: ownJob,
    link: shown && { card, target: shown.target, thread: shown.thread },
    isDirect: shown !== undefined && isDirectMessage({ identity: requester, target: shown.target }),
    isQuestion: pending !== undefined && awaitsAnswer(pending),
    isCancellable: isStoppable && !isCancelRequested,
  }
}

/** A job stores its state before it shows its result, so the line that answers that card never waits for it. */
function judgeJob({ state, isScheduled }: JobView): OrderOutcome['state'] {
  if (state === 'failed' || state === 'cancelled') return state
  return state === 'ok' || state === 'warning' || isScheduled ? 'done' : 'open'
}
