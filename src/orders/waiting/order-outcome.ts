/**
 * Works out whether an order is still in progress or how it finished, for the sake of other orders that wait for it.
 * This only uses Quorum's stored state and sends no requests to Proxmox.
 *
 * Orders are identified by the key of their chat card, because one order may go through several confirmations and jobs,
 * or finish without any.
 */

import type { PendingOrder } from '../../core/cards/pending-order.ts'
import { isDirectMessage } from '../../core/direct-messages.ts'
import { asksBack, type CardLink } from '../../core/message.ts'
import type { OwnJob } from '../../core/work/own-work.ts'
import { awaitsAnswer } from '../../core/work/queue-place.ts'
import type { JobView } from '../../core/worker.ts'
import type { DispatchServices } from '../events.ts'
import { shortTitle } from '../order-card.ts'
import { tryReadLine } from '../read-order.ts'

export interface OrderOutcome {
  card: string
  /**
   * `open` means not finished yet, and `refused` means that the order never started. An order that was dropped,
   * rejected or left to expire is reported as `cancelled`.
   */
  state: 'open' | 'done' | 'refused' | 'failed' | 'cancelled'
  /** The order's command line, shortened for display. Falls back to the title of its card. */
  line: string
  /** Empty if neither the order nor its job is stored. */
  requester: string
  /** The order's command, such as `vm stop`, if known. */
  path: string | undefined
  /** The stored order, if it is still waiting for a user or for other work. */
  pending: PendingOrder | undefined
  /** The order's most recent job, if it has one. */
  job: OwnJob | undefined
  /** A link to the order's card, or `undefined` if there is no card yet. */
  link: CardLink | undefined
  /** Whether the card is in the requester's direct messages. */
  isDirect: boolean
  /** Whether the order is waiting for a user to fill in a form, confirm or approve. */
  isQuestion: boolean
  /** False if the order's job is running and can't be stopped, or if a user has already asked to cancel it. */
  isCancellable: boolean
}

export const hasEndedBadly = ({ state }: OrderOutcome): boolean => state !== 'open' && state !== 'done'

export const readOutcomes = (cards: readonly string[], services: DispatchServices): Promise<OrderOutcome[]> =>
  Promise.all(cards.map((card) => readOutcome(card, services)))

export async function readOutcome(card: string, services: DispatchServices): Promise<OrderOutcome> {
  const outcome = await readOutcomeOnce(card, services)
  // Read a cancelled order again, in case we just missed its replacement. When a job's plan has changed, the job stores
  // a new confirmation or job and then finishes as cancelled.
  return outcome.state === 'cancelled' ? readOutcomeOnce(card, services) : outcome
}

async function readOutcomeOnce(card: string, services: DispatchServices): Promise<OrderOutcome> {
  const { pendingOrders, jobs, work, outbox, catalogue, now } = services
  const pending = await pendingOrders.find(card)
  const [decision, job, storedCard] = await Promise.all([
    pendingOrders.decisionOf(card),
    jobs.ofCard(card),
    outbox.find(card),
  ])
  const message = storedCard?.message
  const jobDetails = job && (await work.find(job.id))
  const isCancelRequested = jobDetails?.cancelledBy !== undefined

  function determineState(): OrderOutcome['state'] {
    // Take the state from the first source that has one: the pending order, the user's decision, the job, then the
    // card.
    if (pending) return pending.expiresAt < now() ? 'cancelled' : 'open'
    if (decision?.isDropped) return 'cancelled'
    // A job that completed despite a cancel request finishes with a warning. Treat it as cancelled, because the user no
    // longer wants the commands that were to follow it.
    if (job?.state === 'warning' && isCancelRequested) return 'cancelled'
    // The job was replaced by a new confirmation, which then succeeded without needing another job.
    if (job?.state === 'cancelled' && message?.state === 'ok' && message.job === undefined) return 'done'
    if (job) return toOrderState(job)

    // With no job and no result on the card, the command is still being processed.
    if (!message || message.state === 'running' || message.state === 'queued') return 'open'
    // An offer, or an error on a card that names no job, means that the order never started.
    const isRefusal =
      message.state === 'refused' || asksBack(message) || (message.error !== undefined && message.job === undefined)
    return isRefusal ? 'refused' : 'done'
  }

  // Replace backticks, because the line is shown as inline code.
  const line = shortTitle(message?.request?.line ?? storedCard?.block?.lines[0] ?? message?.title ?? '…').replaceAll(
    '`',
    "'",
  )
  const isStoppable = job?.state !== 'running' || catalogue.worker(job.worker)?.onCancel !== 'finish-task'
  const requester = pending?.order.requester ?? job?.requester ?? ''
  return {
    card,
    state: determineState(),
    line,
    requester,
    path: pending?.order.path ?? jobDetails?.path ?? tryReadLine(line, catalogue)?.entry.path,
    pending,
    job: jobDetails,
    link: storedCard && { card, target: storedCard.target, thread: storedCard.thread },
    isDirect: storedCard !== undefined && isDirectMessage({ identity: requester, target: storedCard.target }),
    isQuestion: pending !== undefined && awaitsAnswer(pending),
    isCancellable: isStoppable && !isCancelRequested,
  }
}

/**
 * Converts a job's state to an order state. A scheduled job is treated as done.
 *
 * A job stores its state before it shows its result, so a command that the user types after seeing that result never
 * waits for the job.
 */
function toOrderState({ state, isScheduled }: JobView): OrderOutcome['state'] {
  if (state === 'failed' || state === 'cancelled') return state
  return state === 'ok' || state === 'warning' || isScheduled ? 'done' : 'open'
}
