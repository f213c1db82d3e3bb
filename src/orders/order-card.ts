/**
 * Helpers for showing the state of an order (a user's request) on its chat card, and for storing orders that wait for a
 * click.
 *
 * After a crash, a message can be handled again even though users have already answered its question. Every card state
 * therefore has a stage, and an earlier stage never overwrites a later one. The result `outdated` tells the caller that
 * its update was dropped.
 */

import { type Card, CardStage, stageOf } from '../core/cards/outbox.ts'
import type { PendingOrder } from '../core/cards/pending-order.ts'
import { type ChangePlan, type JobPlan, listWarningTexts } from '../core/command.ts'
import { isDirectMessage } from '../core/direct-messages.ts'
import { readButtonTimestamp } from '../core/guests/guest-identity.ts'
import { interpolate, type Language } from '../core/language.ts'
import type { Field, Message } from '../core/message.ts'
import type { Approved, Order, OrderedJob } from '../core/order.ts'
import type { Strings } from '../core/ports.ts'
import type { Services } from '../core/services.ts'
import { findAudience, putReply, type ReplyServices } from './audience.ts'
import type { DispatchServices } from './events.ts'
import { describeRequest } from './request.ts'
import { dueFields } from './schedule.ts'

/**
 * Updates the order's card with `message`, unless the card has already reached a later stage.
 * @param stage a `CardStage` value
 */
export async function showOnCard(
  order: Order & Pick<Card, 'onlyTo' | 'isConfidential' | 'audience' | 'block'>,
  message: Message,
  stage: number,
  services: ReplyServices & Pick<DispatchServices, 'clusters' | 'catalogue'>,
): Promise<'shown' | 'outdated'> {
  const { outbox, clusters, catalogue } = services
  const { card: key, target, thread, language, cluster } = order
  const seenAtSeconds = await readButtonTimestamp(message, () => clusters.withoutNames(cluster))

  const card: Card = {
    key,
    target,
    message: { ...message },
    language,
    cluster,
    seenAtSeconds,
    audience: order.audience ?? findAudience(order, services),
    stage: stageOf(order, stage),
  }
  if (order.onlyTo !== undefined) card.onlyTo = order.onlyTo
  if (order.isConfidential) card.isConfidential = true
  if (order.block !== undefined) card.block = order.block
  if (order.dueAtMs !== undefined) card.neededAtMs = order.dueAtMs
  if (thread !== undefined) card.thread = thread

  const needsNoRole = catalogue.get(order.path)?.command.role === 'anyone'
  const isStored = await (needsNoRole ? putReply(card, order.requester, services) : outbox.put(card))
  return isStored ? 'shown' : 'outdated'
}

/**
 * Like `showOnCard`, but also shows the requester and their command line, unless the message has its own `request`.
 * Used for commands that change something.
 */
export const showChange: typeof showOnCard = (order, message, stage, services) =>
  showOnCard(order, { request: describeRequest(order), ...message }, stage, services)

export const isInDirectMessage = ({ requester: identity, target }: Order) => isDirectMessage({ identity, target })

/** Makes the order's card visible only to the requester, unless it is in a direct message anyway. */
export const toRequesterOnly = (order: Order): Order & Pick<Card, 'onlyTo' | 'isConfidential'> =>
  isInDirectMessage(order) ? order : { ...order, onlyTo: order.requester, isConfidential: true }

const maxTitleLength = 150

/** Collapses a typed message to a single line and truncates it for use as a title. */
export const shortTitle = (text: string): string => {
  const line = text.replace(/\s+/g, ' ').trim()
  return line.length > maxTitleLength ? `${line.slice(0, maxTitleLength - 1)}…` : line
}

/** Returns the order's command line as a title, for a card that has no plan to take one from. */
export const formatLineAsTitle = (order: Order): string => shortTitle(describeRequest(order).line)

/** Returns the plan's fields, followed by one field per warning. */
export const planFields = (plan: ChangePlan, { common }: Strings): Field[] => [
  ...plan.fields,
  ...listWarningTexts(plan).map((value): Field => ({ name: common.warning, value, tone: 'warning' })),
]

/**
 * Returns the warnings that a job's finished card keeps. If users were asked about the plan, they have read them all.
 * Otherwise the job may be over before anyone looks at its card.
 */
export function listLastingWarnings({ warnings }: JobPlan, { isConfirmed }: Pick<OrderedJob, 'isConfirmed'>): string[] {
  return isConfirmed ? [] : warnings.filter((warning) => typeof warning === 'string')
}

/** Returns a result with a field for each of these warnings that it doesn't already have. */
export function withWarnings(result: Message, warnings: readonly string[], { common }: Strings): Message {
  const { text = '', fields = [] } = result
  const shownTexts = [text, ...fields.map(({ value }) => value)]
  const missing = warnings.filter((warning) => !shownTexts.some((shown) => shown.includes(warning)))
  if (missing.length === 0) return result

  return { ...result, fields: [...fields, ...missing.map((value) => ({ name: common.warning, value }))] }
}

/** Builds the card for `--explain`, which shows the plan and how to do the same in a shell or the Proxmox web UI. */
export function explainedCard(order: Order, plan: ChangePlan, strings: Strings): Message {
  const { common } = strings
  const byHand = [
    { name: common.byShell, value: plan.explain.shell.join('\n') },
    { name: common.byClicks, value: plan.explain.clicks.map((click, i) => `${i + 1}. ${click}`).join('\n') },
  ]
  return {
    title: interpolate(common.wouldRun, { title: plan.title }),
    state: 'info',
    text: common.explainText,
    fields: [...dueFields(order), ...planFields(plan, strings), ...byHand].filter(({ value }) => value !== ''),
  }
}

export interface Agreement extends Approved {
  /** Set if nobody else could approve, so the requester either confirmed twice or typed the target's name. */
  alone?: 'twice' | 'by-name'
}

/** Builds the field that says who confirmed or approved, for a card whose buttons have been removed. */
export function agreementField(
  { approvedBy, alone }: Agreement,
  { requester, language }: { requester: string; language: Language },
  { access, strings }: Services,
): Field {
  const { common } = strings[language]
  if (approvedBy.length > 0) {
    const who = approvedBy.map((identity) => access.nameOf(identity)).join(', ')
    return { name: common.decision, value: interpolate(common.approvedBy, { who }) }
  }

  const text = alone ? { twice: common.soloConfirmed, 'by-name': common.soloNameConfirmed }[alone] : common.confirmedBy
  return { name: common.decision, value: interpolate(text, { who: access.nameOf(requester) }) }
}

/**
 * Creates the record of an order that waits for a click.
 * @param before the pending order that this one replaces, if any
 */
export const createPendingOrder = (
  kind: PendingOrder['kind'],
  order: Order,
  { now, decisionTimeoutMs }: DispatchServices,
  before?: PendingOrder,
): PendingOrder => ({
  kind,
  order,
  approvedBy: [],
  expiresAt: now() + decisionTimeoutMs,
  version: (before?.version ?? 0) + 1,
})

/**
 * Stores a pending order. If a redelivered message finds the same version already stored, that also counts as `stored`.
 * Returns `outdated` if a click has changed the order in the meantime.
 */
export async function savePending(
  pending: PendingOrder,
  { pendingOrders }: Pick<DispatchServices, 'pendingOrders'>,
): Promise<'stored' | 'outdated'> {
  if (await pendingOrders.save(pending)) return 'stored'

  const stored = await pendingOrders.find(pending.order.card)
  const isSameQuestion = stored?.kind === pending.kind && stored.version === pending.version
  return isSameQuestion ? 'stored' : 'outdated'
}

/** Stores a pending order and shows its question on the order's card. */
export async function askOnCard(pending: PendingOrder, question: Message, services: DispatchServices): Promise<void> {
  if ((await savePending(pending, services)) === 'outdated') return

  // A form's command line is still incomplete, so its card doesn't quote it.
  const show = pending.kind === 'form' ? showOnCard : showChange
  const result = await show(pending.order, question, CardStage.waiting, services)

  // This message was redelivered after users had already decided, so remove the pending order again.
  if (result === 'outdated') await services.pendingOrders.remove(pending)
}
