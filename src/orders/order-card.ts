/**
 * Shows an order on its card.
 *
 * A line can be handled again after a crash, when people have already answered its question. So every state has a
 * stage, and an earlier stage never replaces a later one. The result `outdated` tells the caller that this has
 * happened.
 */
import { type Card, CardStage, stageOf } from '../core/cards/outbox.ts'
import type { ChangePlan } from '../core/command.ts'
import { isDirectMessage } from '../core/direct-messages.ts'
import { readButtonTimestamp } from '../core/guests/guest-identity.ts'
import { interpolate, type Language } from '../core/language.ts'
import type { Field, Message } from '../core/message.ts'
import type { Approved, Order, PendingOrder } from '../core/order.ts'
import type { Strings } from '../core/ports.ts'
import type { Services } from '../core/services.ts'
import type { DispatchServices } from './events.ts'
import { describeRequest } from './request.ts'
import { dueFields } from './schedule.ts'

/**
 * Shows a message as the newest state of the order's card, unless the card has reached a later state already.
 * @param stage one of `CardStage`
 */
export async function showOnCard(
  order: Order & Pick<Card, 'onlyTo' | 'block'>,
  message: Message,
  stage: number,
  { outbox, clusters }: Pick<DispatchServices, 'outbox' | 'clusters'>,
): Promise<'shown' | 'outdated'> {
  const { card: key, target, thread, language, cluster } = order
  const seenAtSeconds = await readButtonTimestamp(message, () => clusters.get(cluster))

  const card: Card = {
    key,
    target,
    message: { ...message },
    language,
    cluster,
    seenAtSeconds,
    order: stageOf(order, stage),
  }
  if (order.onlyTo !== undefined) card.onlyTo = order.onlyTo
  if (order.block !== undefined) card.block = order.block
  if (order.dueAtMs !== undefined) card.neededAtMs = order.dueAtMs
  if (thread !== undefined) {
    card.thread = thread
    card.message.thread = thread
  }

  const isStored = await outbox.put(card)
  return isStored ? 'shown' : 'outdated'
}

/** Like `showOnCard`, for the card of a change: it names the person and the line. */
export const showChange: typeof showOnCard = (order, message, stage, services) =>
  showOnCard(order, { ...message, request: describeRequest(order) }, stage, services)

export const isInDirectMessage = ({ requester: identity, target }: Order) => isDirectMessage({ identity, target })

/** Makes the order's card ephemeral, unless it is in a direct message anyway. */
export const toRequesterOnly = (order: Order): Order & Pick<Card, 'onlyTo'> =>
  isInDirectMessage(order) ? order : { ...order, onlyTo: order.requester }

const maxTitleLength = 150

/** Turns a typed line into a title of one line and limited length. */
export const shortTitle = (text: string): string => {
  const line = text.replace(/\s+/g, ' ').trim()
  return line.length > maxTitleLength ? `${line.slice(0, maxTitleLength - 1)}…` : line
}

/** The plan's values, then its warnings. */
export const planFields = ({ fields, warnings }: ChangePlan, { common }: Strings): Field[] => [
  ...fields,
  ...warnings.map((value): Field => ({ name: common.warning, value, tone: 'warning' })),
]

/** The card for `--explain`: the plan, and how to do the same by hand. */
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
  /** How the requester confirmed, since nobody else could approve. */
  alone?: 'twice' | 'by-name'
}

/** Who confirmed or approved, for a card whose buttons are gone. */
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

/** An order that now waits for a click. `before`: the question that this one replaces. */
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

/** Stores an order that waits. A line that is delivered again finds it stored, unless a click has changed it since. */
export async function savePending(
  pending: PendingOrder,
  { pendingOrders }: Pick<DispatchServices, 'pendingOrders'>,
): Promise<'stored' | 'outdated'> {
  if (await pendingOrders.save(pending)) return 'stored'

  const stored = await pendingOrders.find(pending.order.card)
  const isSameQuestion = stored?.kind === pending.kind && stored.version === pending.version
  return isSameQuestion ? 'stored' : 'outdated'
}

/** Stores an order that waits and shows the question on its card. */
export async function askOnCard(pending: PendingOrder, question: Message, services: DispatchServices): Promise<void> {
  if ((await savePending(pending, services)) === 'outdated') return

  // The line of a form is not complete yet, so its card does not quote it.
  const show = pending.kind === 'form' ? showOnCard : showChange
  const result = await show(pending.order, question, CardStage.waiting, services)

  // People had decided before this line was delivered again, so nothing waits any more.
  if (result === 'outdated') await services.pendingOrders.remove(pending)
}
