/**
 * Plans a job once more, when it holds its locks and right before its first change.
 *
 * The cluster may have changed while the job waited. For example, another job may have started the VM that this one was
 * to start; the job then ends with that answer. A changed plan that needs a confirmation is shown to people again, and
 * one that needs other locks is queued as a new job. Otherwise the job runs as it is planned now. A scheduled job
 * follows the stricter rules of due.ts, and a command with `isPlannedOnce` is not planned again.
 *
 * This can run again after a crash, as long as the job has stored no step. The id of a replacing job follows from the
 * order, so there is still only one.
 */

import { type Answer, approvalClasses, type ChangePlan, type RunPlan } from '../core/command.ts'
import { requireSameGuests } from '../core/guests/guest-identity.ts'
import { type Field, forPrograms } from '../core/message.ts'
import { type Order, type OrderedJob, settlePlacement } from '../core/order.ts'
import type { OwnWork } from '../core/work/own-work.ts'
import { isAgreedPlan } from './agreed-plan.ts'
import { askToConfirm } from './approvals.ts'
import { carryOutPlan, listRootShellLines, readPlanClock } from './carry-out.ts'
import {
  askWhenDue,
  type DueJob,
  findObstacle,
  hasAsked,
  hasDueTime,
  planOnAgreedNode,
  pointToQuestion,
  type RunHistory,
} from './due.ts'
import type { DispatchServices } from './events.ts'
import { notifyOfChangedPlan } from './notify.ts'
import { planFields } from './order-card.ts'
import { guestsOfJob, pinGuest } from './order-guests.ts'
import { planOrder } from './planning.ts'
import { dueFields } from './schedule.ts'

/** What a plan decides about a job. One with a time is also dated again. */
export type PlannedJob = Pick<OrderedJob, 'payload' | 'title' | 'shows' | 'shellLines' | 'placement'> &
  Partial<Pick<OrderedJob, 'node' | 'since'>>

/**
 * `go`: the job may run, as it is planned now. `replaced`: another job runs instead, or people are asked again. `answered`: the
 * command has nothing to do any more.
 */
export type Replanned = { kind: 'go'; job: PlannedJob } | { kind: 'replaced' } | { kind: 'answered'; answer: Answer }

/**
 * A scheduled job whose plan has changed asks even if it needed no confirmation. It also asks if it is late.
 * @param requireStillRunning throws if the job was cancelled or lost meanwhile. It is called before people are asked
 * or another job starts.
 * @throws UserError as the command does
 */
export async function replan(
  job: OrderedJob,
  allServices: DispatchServices,
  requireStillRunning: () => Promise<void>,
  history: RunHistory = 'complete',
): Promise<Replanned> {
  const services = { ...allServices, work: withoutJob(allServices.work, job.id) }
  const entry = services.catalogue.get(job.path)
  if (job.plan === undefined || !entry || entry.command.isPlannedOnce) return { kind: 'go', job }

  if (hasDueTime(job) && (await hasAsked(job, services))) {
    await pointToQuestion(job, services)
    return { kind: 'replaced' }
  }

  const seen = guestsOfJob(job, services.catalogue.worker(job.worker)!)
  await requireSameGuests(services.clusters.get(job.cluster), seen)

  const plan = await planOrder(pinGuest(job, seen, services), services)
  if (plan.kind === 'answer') return { kind: 'answered', answer: plan.answer }

  const nextOrder = toNextOrder(job)
  const replaceByQuestion = async (): Promise<Replanned> => {
    await requireStillRunning()
    await askAgain(nextOrder, plan, services)
    await notifyOfChangedPlan(nextOrder, plan.title, services.outbox)
    return { kind: 'replaced' }
  }
  // The change may need no job any more: an HA group that has lost its last guest is only stored in Quorum.
  if (plan.kind === 'act') return replaceByQuestion()

  if (hasDueTime(job)) {
    const obstacle = findObstacle(job, plan, history, services)
    if (!obstacle) return { kind: 'go', job: await dateDueJob(job, plan, services) }

    const onAgreedNode = obstacle === 'changed' ? await planOnAgreedNode(job, services) : undefined
    if (onAgreedNode && !findObstacle(job, onAgreedNode, history, services)) {
      return { kind: 'go', job: await dateDueJob(job, onAgreedNode, services) }
    }

    await requireStillRunning()
    await askWhenDue(job, { order: nextOrder, plan, obstacle }, services)
    return { kind: 'replaced' }
  }

  const hasChanged = !isAgreedPlan(plan, job.plan, job, services)
  const needsConfirmation = approvalClasses(entry.command, plan).length > 0 || job.isProposed === true
  if (hasChanged && needsConfirmation) return replaceByQuestion()

  if (!hasSameLocks(job, plan, services)) {
    await requireStillRunning()
    await carryOutPlan(nextOrder, plan, services)
    return { kind: 'replaced' }
  }

  return { kind: 'go', job: applyPlan(job, plan, services) }
}

function applyPlan(job: OrderedJob, plan: RunPlan, services: DispatchServices): PlannedJob {
  const strings = services.strings[job.language]
  const decisions = job.shows.filter(({ name }) => name === strings.common.decision)
  const fields = [...dueFields(job), ...planFields(plan, strings), ...decisions]

  // A plan with a summary is long, and its warnings were read with the question. They would push the progress off a phone.
  const isRead = ({ name }: Field): boolean =>
    job.isConfirmed === true && 'summary' in plan && name === strings.common.warning
  return {
    payload: plan.job.payload,
    title: plan.running ?? plan.title,
    shows: fields.map((field) => (isRead(field) ? forPrograms(field) : field)),
    shellLines: listRootShellLines(plan),
    placement: settlePlacement(plan.placement),
  }
}

/**
 * The node's clock may have been set since the order, so the due time is converted to it again. The earlier of the two results
 * counts, because a job that overlooks its own task would repeat it.
 */
async function dateDueJob(job: DueJob, plan: RunPlan, services: DispatchServices): Promise<PlannedJob> {
  const nodeNowSeconds = await readPlanClock(job, plan, services)
  const dueSeconds = nodeNowSeconds - (services.now() - job.dueAtMs) / 1000
  const since = plan.node === job.node ? Math.min(job.since, dueSeconds) : dueSeconds
  return { ...applyPlan(job, plan, services), node: plan.node, since }
}

/** The bot removes the question that started a job after it has queued the job, so that can happen at any moment here. */
async function askAgain(order: Order, plan: ChangePlan, services: DispatchServices): Promise<void> {
  const answered = await services.pendingOrders.find(order.card)
  await askToConfirm(order, plan, services, { after: answered, isChanged: true })
  if (answered === undefined) return

  // A question that was meant to replace a removed one is not stored.
  const stored = await services.pendingOrders.find(order.card)
  if (stored === undefined) await askToConfirm(order, plan, services, { isChanged: true })
}

/** Hides a job from its own plan: a drill is refused while other jobs run, and must not count itself. */
const withoutJob = (work: OwnWork, hiddenId: string): OwnWork => ({
  listUnfinished: async (...query) => (await work.listUnfinished(...query)).filter(({ id }) => id !== hiddenId),
  listRunning: async (...query) => (await work.listRunning(...query)).filter(({ id }) => id !== hiddenId),
  listOrders: async (cluster) => (await work.listOrders(cluster)).filter(({ id }) => id !== hiddenId),
  find: (id) => work.find(id),
  // Of two jobs that choose a node at the same moment, only the later one gives way.
  async listCurrent(cluster) {
    const jobs = await work.listCurrent(cluster)
    const ownIndex = jobs.findIndex(({ id }) => id === hiddenId)
    return jobs.filter(({ placement }, i) => ownIndex < 0 || i < ownIndex || (i > ownIndex && !placement))
  },
  listEnded: (...query) => work.listEnded(...query),
  findByTask: (...query) => work.findByTask(...query),
  readSteps: (id) => work.readSteps(id),
  listOutages: (cluster) => work.listOutages(cluster),
})

/** The order of a job, for its next job, which does not wait for a time. */
function toNextOrder({ id: _id, worker: _worker, payload: _payload, plan: _plan, ...job }: OrderedJob): Order {
  const {
    dueAtMs: _dueAtMs,
    essentials: _essentials,
    role: _role,
    title: _title,
    shows: _shows,
    shellLines: _shellLines,
    node: _node,
    since: _since,
    approvedBy: _by,
    approvedIn: _in,
    ...order
  } = job
  return { ...order, run: (job.run ?? 0) + 1 }
}

/** A job holds the locks for the guests and nodes that it was ordered for; another choice needs others. */
function hasSameLocks({ worker, payload }: OrderedJob, { job }: RunPlan, { catalogue }: DispatchServices): boolean {
  const listLocks = (payload: unknown) => [...(catalogue.worker(worker)?.locks(payload) ?? [])].sort().join(' ')
  return catalogue.workerName(job.worker) === worker && listLocks(job.payload) === listLocks(payload)
}
