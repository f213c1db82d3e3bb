/**
 * Decides whether a scheduled job, such as `vm stop web1 at:22:00`, still runs when its time has come.
 *
 * People agreed to its plan hours or days ago. It runs unless it is late, its plan has changed, or it needs more
 * approvals by now. In those cases the job ends without a change, and a new card asks the requester whether to run it
 * now.
 *
 * The key of that card follows from the job's own. So a job that is started again after a crash finds its question, and
 * neither asks twice nor runs without an answer.
 */

import { orderCardKey } from '../core/cards/card-keys.ts'
import { CardStage } from '../core/cards/outbox.ts'
import type { RunPlan } from '../core/command.ts'
import { UserError } from '../core/errors.ts'
import { interpolate } from '../core/language.ts'
import type { Order, OrderedJob } from '../core/order.ts'
import { timestampMarkup } from '../core/time.ts'
import { hasSameEssentials, isAgreedPlan, listChangedEssentials } from './agreed-plan.ts'
import { approvalsNeeded, askToConfirm, type LateQuestion, mayDecideAlone } from './approvals.ts'
import type { DispatchServices } from './events.ts'
import { notifyOfDueQuestion } from './notify.ts'
import { planFields, showChange } from './order-card.ts'
import { auditOrder, planOrder } from './planning.ts'
import { describeRequest } from './request.ts'
import { formatDueTime, isLate, maxLateMinutes } from './schedule.ts'
import { scheduleTexts } from './schedule-texts.ts'

/** A question from Friday night can still be answered on Monday. */
const answerTimeoutMs = 72 * 3600_000

export type DueJob = OrderedJob & { dueAtMs: number }

export const hasDueTime = (job: OrderedJob): job is DueJob => job.dueAtMs !== undefined

/** `lossy`: Redis may have lost data since the job was due, and with it the record of a run. */
export type RunHistory = 'complete' | 'lossy'

type Obstacle = keyof typeof scheduleTexts.en.obstacles

/** Why people must decide again before this job runs. Undefined if they need not. */
export function findObstacle(
  job: DueJob,
  plan: RunPlan,
  history: RunHistory,
  services: DispatchServices,
): Obstacle | undefined {
  if (isLate(job, services.now())) return history === 'lossy' ? 'late-after-loss' : 'late'

  if (!hasSameEssentials(job, plan, services) && !isAgreedPlan(plan, job.plan, job, services)) return 'changed'

  const lacksApprovals = approvalsNeeded(job, plan, services) > job.approvedBy.length
  const isDecidedAlone = job.isConfirmed && mayDecideAlone(job, services)
  return lacksApprovals && !isDecidedAlone ? 'approvals' : undefined
}

/**
 * A new guest goes to the node with the most free memory, which changes by itself. This plans a job for the node that its card
 * names. Undefined if the person chose the node, or if that node has a refusal or a new warning by now.
 */
export async function planOnAgreedNode(job: DueJob, services: DispatchServices): Promise<RunPlan | undefined> {
  const { args } = services.catalogue.commandAt(job.path)
  const createsGuest = services.catalogue.worker(job.worker)?.hasActed !== undefined
  if (!createsGuest || !('node' in args.shape) || job.values.node !== undefined) return undefined

  const plan = await planOrder({ ...job, values: { ...job.values, node: job.node } }, services).catch((error) => {
    if (error instanceof UserError) return undefined
    throw error
  })
  if (plan?.kind !== 'run') return undefined

  const hasNewWarning = plan.warnings.some((warning) => !job.shows.some(({ value }) => value === warning))
  return hasNewWarning ? undefined : plan
}

/** The question gets a card of its own, because nobody looks at one from days ago. */
const getQuestionCardKey = ({ card }: Order, { hash }: DispatchServices): string => orderCardKey(hash([card, 'due']))

/** Whether the job has asked before a crash. Then only the answer may run it, whatever the plan is by now. */
export const hasAsked = async (job: DueJob, services: DispatchServices): Promise<boolean> =>
  (await services.outbox.find(getQuestionCardKey(job, services))) !== undefined

/**
 * Asks the requester whether to do now what was scheduled.
 * @param order the job's order without its time
 */
export async function askWhenDue(
  job: DueJob,
  { order, plan, obstacle }: { order: Order; plan: RunPlan; obstacle: Obstacle },
  services: DispatchServices,
): Promise<void> {
  const texts = scheduleTexts[job.language]
  const questionOrder: Order = { ...order, card: getQuestionCardKey(job, services), run: 0, askedAt: services.now() }

  let reason = interpolate(texts.obstacles[obstacle], {
    time: formatDueTime(job.dueAtMs, job),
    minutes: maxLateMinutes,
  })
  const changes = obstacle === 'changed' ? listChanges(job, plan, services) : []
  if (changes.length > 0) reason += ` ${interpolate(texts.changes, { changes: changes.join(', ') })}`

  await auditOrder('asked', questionOrder, services, { changePlan: plan })
  await askToConfirm(questionOrder, plan, services, { question: describeLateQuestion(reason, job, services) })
  await pointToQuestion(job, services)
}

/** Words a question that nobody is waiting for, and that therefore stays open for days. */
export function describeLateQuestion(reason: string, order: Order, { now }: DispatchServices): LateQuestion {
  const expiresAt = now() + answerTimeoutMs
  const offer = interpolate(scheduleTexts[order.language].confirmNow, {
    asker: describeRequest(order).by,
    until: timestampMarkup(expiresAt, order),
  })
  return { text: `${reason}\n${offer}`, expiresAt }
}

/** What differs since the order: the essentials of the plan, or else the fields of its card. */
function listChanges(job: DueJob, plan: RunPlan, services: DispatchServices): string[] {
  const essentials = listChangedEssentials(job, plan, services)
  if (essentials.length > 0) return essentials

  const fields = planFields(plan, services.strings[job.language])
  const changed = fields.filter(({ name, value }) => !job.shows.some((old) => old.name === name && old.value === value))
  return [...new Set(changed.map(({ name }) => name))]
}

/** Closes the card of the job, and notifies its requester of the question. */
export async function pointToQuestion(job: DueJob, services: DispatchServices): Promise<void> {
  const { notRunTitle, askedAgain } = scheduleTexts[job.language]
  const title = interpolate(notRunTitle, { title: job.title })
  await showChange(job, { title, state: 'warning', text: askedAgain, job: job.id }, CardStage.final, services)
  await notifyOfDueQuestion({ ...job, card: getQuestionCardKey(job, services) }, job.title, services.outbox)
}
