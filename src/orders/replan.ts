/**
 * Plans a job again just before its first change, once it holds its locks.
 *
 * The cluster may have changed while the job was queued. For example, another job may already have started the VM that
 * this job was going to start, in which case this job finishes with a message saying so. If the plan has changed and
 * needs confirmation, we ask the users again. If it needs different locks, we queue a new job. Otherwise the job runs
 * with the new plan. Scheduled jobs follow the stricter rules in due.ts, and commands on a local file aren't
 * replanned.
 *
 * Replanning can be repeated after a crash, as long as the job hasn't stored a step. The ID of a replacement job is
 * derived from the order, so it is still only queued once.
 */

import { withoutSummarizedParts } from '../core/cards/plan-summary.ts'
import { type Answer, approvalClasses, type ChangePlan, type JobPlan } from '../core/command.ts'
import { type Order, type OrderedJob, withoutOtherNodes } from '../core/order.ts'
import { takesLocalFile } from '../core/values/args.ts'
import type { OwnWork } from '../core/work/own-work.ts'
import { askToConfirm, type ConfirmOptions } from './approvals.ts'
import { carryOutPlan } from './carry-out.ts'
import { askWhenDue, type DueJob, findObstacle, hasAsked, hasDueTime, pointToQuestion, type RunHistory } from './due.ts'
import type { DispatchServices } from './events.ts'
import { listRootShellLines, readPlanClock } from './job-record.ts'
import { describeSetbacks, listMissedPrecautions } from './missed-precautions.ts'
import { notifyOfChangedPlan } from './notify.ts'
import { listLastingWarnings, planFields } from './order-card.ts'
import { guestsOfJob, pinGuest, refuseReplacedGuests } from './order-guests.ts'
import { listPlanChanges } from './plan-changes.ts'
import { planOrder } from './planning.ts'
import { dueFields } from './schedule.ts'

/** The job fields that a new plan overwrites. `node` and `since` are only recalculated for scheduled jobs. */
export type PlannedJob = Pick<
  OrderedJob,
  'payload' | 'title' | 'shows' | 'lastingWarnings' | 'shellLines' | 'placement'
> &
  Partial<Pick<OrderedJob, 'node' | 'since'>>

/**
 * The result of replanning:
 * - `go`: the job may run with the new plan.
 * - `replaced`: another job runs instead, or the users have been asked again.
 * - `answered`: the command has nothing left to do, and `answer` says why.
 */
export type Replanned = { kind: 'go'; job: PlannedJob } | { kind: 'replaced' } | { kind: 'answered'; answer: Answer }

/**
 * Plans a job again and decides whether it may still run. A scheduled job asks for confirmation if it is late or its
 * plan has changed, even if it originally needed none.
 * @param requireStillRunning throws if the job has been cancelled or lost in the meantime. It is called before we ask
 *   users or queue another job.
 * @param history `lossy` if Redis may have lost the record of an earlier run
 * @throws UserError if the command now rejects the order
 */
export async function replan(
  job: OrderedJob,
  allServices: DispatchServices,
  requireStillRunning: () => Promise<void>,
  history: RunHistory = 'complete',
): Promise<Replanned> {
  const services = { ...allServices, work: withoutJob(allServices.work, job.id) }
  const entry = services.catalogue.get(job.path)
  if (job.plan === undefined || !entry || takesLocalFile(entry.command.args)) return { kind: 'go', job }

  // If a scheduled job already asked for confirmation before a crash, only the user's answer may run it.
  if (hasDueTime(job) && (await hasAsked(job, services))) {
    await pointToQuestion(job, services)
    return { kind: 'replaced' }
  }

  // Check that the job's guests haven't been replaced, and plan again. A single guest is looked up by its VMID.
  const seen = guestsOfJob(job, services.catalogue.worker(job.worker)!)
  await refuseReplacedGuests(job, services, seen)

  const plan = await planOrder(pinGuest(job, seen, services), services)
  if (plan.kind === 'answer') return { kind: 'answered', answer: plan.answer }

  const changes = listPlanChanges(job, plan, job, services)
  const remark = await describeMissedPrecautions(job, services)
  const nextOrder = toNextOrder(job)
  const replaceWithQuestion = async (): Promise<Replanned> => {
    await requireStillRunning()
    await askAgain(nextOrder, plan, { changes, remark }, services)
    await notifyOfChangedPlan(nextOrder, plan.title, services.outbox)
    return { kind: 'replaced' }
  }
  // The change may no longer need a job. For example, an HA group that has lost its last guest is only stored in
  // Quorum.
  if (plan.kind === 'action') return replaceWithQuestion()

  if (hasDueTime(job)) {
    const obstacle = findObstacle(job, { plan, changes, remark }, history, services)
    if (!obstacle) return { kind: 'go', job: await applyPlanToDueJob(job, plan, services) }

    await requireStillRunning()
    await askWhenDue(job, { order: nextOrder, plan, changes, remark, obstacle }, services)
    return { kind: 'replaced' }
  }

  // The job isn't scheduled, so a changed plan only needs asking again if it is risky, users have confirmed it or
  // Quorum proposed it.
  const isRisky = approvalClasses(entry.command, plan).length > 0
  const needsConfirmation = isRisky || job.isConfirmed === true || job.isProposed === true
  if (changes.length > 0 && needsConfirmation) return replaceWithQuestion()
  if (remark !== undefined) return replaceWithQuestion()

  if (!hasSameLocks(job, plan, services)) {
    await requireStillRunning()
    await carryOutPlan(nextOrder, plan, services)
    return { kind: 'replaced' }
  }

  return { kind: 'go', job: applyPlan(job, plan, services) }
}

/**
 * Returns a remark on the precautions that were refused or have failed since users confirmed the job, or `undefined` if
 * there are none.
 */
async function describeMissedPrecautions(job: OrderedJob, services: DispatchServices): Promise<string | undefined> {
  if (!job.isConfirmed || job.shown === undefined) return undefined

  const precautions = await listMissedPrecautions(job, job.shown.atMs, services)
  // A stop command cancels a backup that is in its way, so a cancellation is no reason to ask.
  const missed = precautions.filter(({ state, isSettled }) => !isSettled && state !== 'cancelled')
  return describeSetbacks(missed, job)
}

/** Returns the job's fields for the new plan, keeping the card field that says who confirmed or approved. */
function applyPlan(job: OrderedJob, plan: JobPlan, services: DispatchServices): PlannedJob {
  const strings = services.strings[job.language]
  const decisions = job.shows.filter(({ name }) => name === strings.common.decision)

  const fields = planFields(job.isConfirmed ? withoutSummarizedParts(plan) : plan, strings)
  return {
    payload: plan.job.payload,
    title: plan.running ?? plan.title,
    shows: [...dueFields(job), ...fields, ...decisions],
    lastingWarnings: listLastingWarnings(plan, job),
    shellLines: listRootShellLines(plan),
    placement: plan.placement && withoutOtherNodes(plan.placement),
  }
}

/**
 * Applies the plan to a scheduled job and recalculates `since`, its due time on the node's clock, because that clock
 * may have been adjusted in the meantime. If the node is unchanged we use the earlier of the old and new values, since
 * a job that overlooks its own Proxmox task would start it again.
 */
async function applyPlanToDueJob(job: DueJob, plan: JobPlan, services: DispatchServices): Promise<PlannedJob> {
  const nodeNowSeconds = await readPlanClock(job, plan, services)
  const dueSeconds = nodeNowSeconds - (services.now() - job.dueAtMs) / 1000
  const since = plan.node === job.node ? Math.min(job.since, dueSeconds) : dueSeconds
  return { ...applyPlan(job, plan, services), node: plan.node, since }
}

/**
 * Asks the requester to confirm the changed plan. The bot removes the job's original question only after queuing the
 * job, so that removal can race with this function.
 */
async function askAgain(
  order: Order,
  plan: ChangePlan,
  reasons: ConfirmOptions,
  services: DispatchServices,
): Promise<void> {
  const originalQuestion = await services.pendingOrders.find(order.card)
  await askToConfirm(order, plan, services, { ...reasons, after: originalQuestion })
  if (originalQuestion === undefined) return

  // If the original question was removed in the meantime, saving its replacement has failed. Ask again from scratch.
  const stored = await services.pendingOrders.find(order.card)
  if (stored === undefined) await askToConfirm(order, plan, services, reasons)
}

/**
 * Hides a job from its own plan. For example, a drill is rejected while other jobs are running, and mustn't count
 * itself.
 */
const withoutJob = (work: OwnWork, hiddenId: string): OwnWork => ({
  listUnfinished: async (...query) => (await work.listUnfinished(...query)).filter(({ id }) => id !== hiddenId),
  listRunning: async (...query) => (await work.listRunning(...query)).filter(({ id }) => id !== hiddenId),
  listOrders: async (cluster) => (await work.listOrders(cluster)).filter(({ id }) => id !== hiddenId),
  find: (id) => work.find(id),
  // Also hide newer jobs that place a guest, so that if two jobs choose a node at the same time, only the newer yields.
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

/** Converts a job back into an order for its replacement job, which isn't scheduled and has the next `run` number. */
function toNextOrder({ id: _id, worker: _worker, payload: _payload, plan: _plan, ...job }: OrderedJob): Order {
  const {
    dueAtMs: _dueAtMs,
    shown: _shown,
    essentials: _essentials,
    role: _role,
    title: _title,
    shows: _shows,
    lastingWarnings: _lastingWarnings,
    shellLines: _shellLines,
    node: _node,
    since: _since,
    approvedBy: _by,
    approvedIn: _in,
    ...order
  } = job
  return { ...order, run: (job.run ?? 0) + 1 }
}

/**
 * Returns whether the new plan uses the same worker and locks as the job. A job only holds the locks for the guests and
 * nodes that it was originally planned for.
 */
function hasSameLocks({ worker, payload }: OrderedJob, { job }: JobPlan, { catalogue }: DispatchServices): boolean {
  const listLocks = (payload: unknown) => [...(catalogue.worker(worker)?.locks(payload) ?? [])].sort().join(' ')
  return catalogue.workerName(job.worker) === worker && listLocks(job.payload) === listLocks(payload)
}
