import { planFields } from '../cards/order-card.ts'
import { type Answer, approvalClasses, type RunPlan } from '../command.ts'
import type { DispatchServices } from '../events.ts'
import { requireSameGuests } from '../guests/guest-identity.ts'
import { guestsOfJob, pinGuest } from '../guests/order-guests.ts'
import type { Jobs } from '../services.ts'
import { isAgreedPlan } from './agreed-plan.ts'
import { askToConfirm } from './approvals.ts'
import { startJob } from './execute.ts'
import { notifyOfChangedPlan } from './notify.ts'
import type { Order, OrderedJob } from './order.ts'
import { planOrder } from './planning.ts'

/** What a plan decides about a job. */
export type PlannedJob = Pick<OrderedJob, 'payload' | 'title' | 'shows'>

/**
 * `go`: the job may run, as it is planned now. `replaced`: another job runs instead, or people are asked again. `answered`: the
 * command has nothing to do any more.
 */
export type Replanned = { kind: 'go'; job: PlannedJob } | { kind: 'replaced' } | { kind: 'answered'; answer: Answer }

/**
 * Plans a job again when it holds its locks, right before its first change: others may have changed the cluster since. What
 * somebody has confirmed or approved is done only as they saw it; if the plan differs by now, they are asked again.
 * @param mayGoOn throws if the job was cancelled or lost meanwhile; called before people are asked or another job starts
 * @throws Refused as the command does
 */
export async function replan(
  job: OrderedJob,
  allServices: DispatchServices,
  mayGoOn: () => Promise<void>,
): Promise<Replanned> {
  const services = { ...allServices, jobs: withoutJob(allServices.jobs, job.id) }
  const entry = services.catalogue.get(job.path)
  if (job.plan === undefined || !entry || entry.command.isPlannedOnce) return { kind: 'go', job }

  const seen = guestsOfJob(job, services.catalogue.worker(job.worker)!)
  await requireSameGuests(services.clusters.get(job.cluster), seen)

  const plan = await planOrder(pinGuest(job, seen, services), services)
  if (plan.kind === 'answer') return { kind: 'answered', answer: plan.answer }
  if (plan.kind === 'act') throw new Error(`${job.path} plans no job any more`)

  const nextOrder = orderAgain(job)
  const hasChanged = !isAgreedPlan(plan, job.plan, job, services)
  const needsConfirmation = approvalClasses(entry.command, plan).length > 0
  if (hasChanged && needsConfirmation) {
    await mayGoOn()
    await askAgain(nextOrder, plan, services)
    await notifyOfChangedPlan(nextOrder, plan.title, services.outbox)
    return { kind: 'replaced' }
  }

  if (!hasSameLocks(job, plan, services)) {
    await mayGoOn()
    await startJob(nextOrder, plan, services)
    return { kind: 'replaced' }
  }

  const words = services.words[job.language]
  const decisions = job.shows.filter(({ name }) => name === words.say.decision)
  const shows = [...planFields(plan, words), ...decisions]
  return { kind: 'go', job: { payload: plan.job.payload, title: plan.running ?? plan.title, shows } }
}

/** The bot removes the question that started a job after it has queued the job, so that can happen at any moment here. */
async function askAgain(order: Order, plan: RunPlan, services: DispatchServices): Promise<void> {
  const answered = await services.pendingOrders.find(order.card)
  await askToConfirm(order, plan, services, { after: answered, isChanged: true })
  if (answered === undefined) return

  // A question that was meant to replace a removed one is not stored.
  const stored = await services.pendingOrders.find(order.card)
  if (stored === undefined) await askToConfirm(order, plan, services, { isChanged: true })
}

/** Hides a job from its own plan: a drill is refused while other jobs run, and must not count itself. */
const withoutJob = (jobs: Jobs, hiddenId: string): Jobs => ({
  list: async (filter) => (await jobs.list(filter)).filter((job) => job.id !== hiddenId),
  get: (id) => jobs.get(id),
  ofCard: (card) => jobs.ofCard(card),
  log: (id, most) => jobs.log(id, most),
  cancel: (id, by) => jobs.cancel(id, by),
  retry: (id, by, once) => jobs.retry(id, by, once),
})

/** The order of a job, for its next job. */
function orderAgain({ id: _id, worker: _worker, payload: _payload, plan: _plan, ...job }: OrderedJob): Order {
  const {
    role: _role,
    title: _title,
    shows: _shows,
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
