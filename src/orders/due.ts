/**
 * Decides whether a scheduled job, such as `vm stop web1 at:22:00`, should still run once it is due.
 *
 * Users agreed to the job's plan hours or days ago. The job runs unless it is late, its plan has changed or it now
 * needs more approvals. In those cases it finishes without changing anything, and a new card asks the requester whether
 * to run it now.
 *
 * The key of that card is derived from the job's card key. A job that restarts after a crash can therefore find its
 * question, so it neither asks twice nor runs without an answer.
 */

import { orderCardKey } from '../core/cards/card-keys.ts'
import { CardStage } from '../core/cards/outbox.ts'
import type { JobPlan } from '../core/command.ts'
import { interpolate } from '../core/language.ts'
import type { Order, OrderedJob } from '../core/order.ts'
import { timestampMarkup } from '../core/time.ts'
import { hasSameEssentials } from './agreed-plan.ts'
import { approvalsNeeded, askToConfirm, type LateQuestion, mayDecideAlone } from './approvals.ts'
import type { DispatchServices } from './events.ts'
import { notifyOfDueQuestion } from './notify.ts'
import { showChange } from './order-card.ts'
import { formatPlanChanges } from './plan-changes.ts'
import { auditOrder } from './planning.ts'
import { describeRequest } from './request.ts'
import { formatDueTime, isLate, maxLateMinutes } from './schedule.ts'
import { scheduleTexts } from './schedule-texts.ts'

/** How long the question stays open. Three days lets a question from Friday night be answered on Monday. */
const answerTimeoutMs = 72 * 3600_000

export type DueJob = OrderedJob & { dueAtMs: number }

export const hasDueTime = (job: OrderedJob): job is DueJob => job.dueAtMs !== undefined

/** `lossy` means that Redis may have lost data since the job was due, so the job may have run without our knowing. */
export type RunHistory = 'complete' | 'lossy'

type Obstacle = keyof typeof scheduleTexts.en.obstacles

/** A job's new plan, and how it differs from the scheduled one (see `listPlanChanges`). */
interface NewPlan {
  plan: JobPlan
  changes: readonly string[]
  /** Names the precautions that didn't succeed while the job was waiting. */
  remark: string | undefined
}

/** Returns the reason why users must decide again before the job runs, or `undefined` if it can go ahead. */
export function findObstacle(
  job: DueJob,
  { plan, changes, remark }: NewPlan,
  history: RunHistory,
  services: DispatchServices,
): Obstacle | undefined {
  if (isLate(job, services.now())) return history === 'lossy' ? 'late-after-loss' : 'late'

  if (changes.length > 0 && !hasSameEssentials(job, plan, services)) return 'changed'
  if (remark !== undefined) return 'precaution'

  const lacksApprovals = approvalsNeeded(job, plan, services) > job.approvedBy.length
  const isDecidedAlone = job.isConfirmed && mayDecideAlone(job, services)
  return lacksApprovals && !isDecidedAlone ? 'approvals' : undefined
}

/**
 * Returns the key of the question's card. It gets a new card, because nobody would notice an edit to a days-old one.
 */
const getQuestionCardKey = ({ card }: Order, { hash }: DispatchServices): string => orderCardKey(hash([card, 'due']))

/**
 * Returns whether the job already asked its question before a crash. If so, only the user's answer may run it,
 * regardless of the current plan.
 */
export const hasAsked = async (job: DueJob, services: DispatchServices): Promise<boolean> =>
  (await services.outbox.find(getQuestionCardKey(job, services))) !== undefined

/**
 * Asks the requester whether the scheduled job should run now, and explains the `obstacle` that stopped it. `order` is
 * the job's order without its scheduled time.
 */
export async function askWhenDue(
  job: DueJob,
  { order, plan, changes, remark, obstacle }: NewPlan & { order: Order; obstacle: Obstacle },
  services: DispatchServices,
): Promise<void> {
  const texts = scheduleTexts[job.language]
  const questionOrder: Order = { ...order, card: getQuestionCardKey(job, services), run: 0, askedAt: services.now() }

  let reason = interpolate(texts.obstacles[obstacle], {
    time: formatDueTime(job.dueAtMs, job),
    minutes: maxLateMinutes,
  })
  if (changes.length > 0) reason += `\n${formatPlanChanges(changes, job)}`

  await auditOrder('asked', questionOrder, services, { changePlan: plan })
  await askToConfirm(questionOrder, plan, services, { remark, question: describeLateQuestion(reason, job, services) })
  await pointToQuestion(job, services)
}

/**
 * Builds the text and expiry time of a question that the user isn't expecting, and which therefore stays open for days.
 */
export function describeLateQuestion(reason: string, order: Order, { now }: DispatchServices): LateQuestion {
  const expiresAt = now() + answerTimeoutMs
  const confirmPrompt = interpolate(scheduleTexts[order.language].confirmNow, {
    asker: describeRequest(order).by,
    until: timestampMarkup(expiresAt, order),
  })
  return { text: `${reason}\n${confirmPrompt}`, expiresAt }
}

/** Closes the job's card and notifies the requester of the new question. */
export async function pointToQuestion(job: DueJob, services: DispatchServices): Promise<void> {
  const { notRunTitle, askedAgain } = scheduleTexts[job.language]
  const title = interpolate(notRunTitle, { title: job.title })
  await showChange(job, { title, state: 'warning', text: askedAgain, job: job.id }, CardStage.final, services)
  await notifyOfDueQuestion({ ...job, card: getQuestionCardKey(job, services) }, job.title, services.outbox)
}
