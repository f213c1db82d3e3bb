import type { ChangePlan } from '../command.ts'
import type { DispatchServices } from '../events.ts'
import { dateButtons } from '../guests/guest-identity.ts'
import { fill, type Language } from '../language.ts'
import type { Field, Message } from '../message.ts'
import type { Approved, Order, PendingOrder } from '../orders/order.ts'
import type { Words } from '../ports.ts'
import type { Services } from '../services.ts'
import { CardStage, stageOf } from './outbox.ts'
import { describeRequest } from './request.ts'

/**
 * Shows a message as the newest state of the order's card. False: the card has reached a later state already, so that
 * nothing was changed.
 * @param stage one of `CardStage`
 */
export async function showOnCard(
  order: Order,
  message: Message,
  stage: number,
  { outbox, clusters }: Pick<DispatchServices, 'outbox' | 'clusters'>,
): Promise<boolean> {
  const { card, target, thread, language, cluster } = order
  const inThread = thread === undefined ? {} : { thread }
  const shown = { ...message, ...inThread }
  const seenAtSeconds = await dateButtons(message, () => clusters.get(cluster))
  return outbox.put({
    key: card,
    target,
    ...inThread,
    message: shown,
    language,
    cluster,
    seenAtSeconds,
    order: stageOf(order, stage),
  })
}

/** Like `showOnCard`, for the card of a change: it names the person and the line. */
export const showChange: typeof showOnCard = (order, message, stage, services) =>
  showOnCard(order, { ...message, request: describeRequest(order) }, stage, services)

/** A line as a title: without line breaks, at most 150 characters. */
export const shortTitle = (text: string): string => {
  const line = text.replace(/\s+/g, ' ').trim()
  return line.length > 150 ? `${line.slice(0, 149)}…` : line
}

/** The plan's values, then its warnings. */
export const planFields = ({ shows, warnings }: ChangePlan, { say }: Words): Field[] => [
  ...shows,
  ...warnings.map((value): Field => ({ name: say.warning, value, tone: 'warning' })),
]

/** The card for `--explain`: the plan, and how to do the same by hand. */
export function explainedCard(plan: ChangePlan, words: Words): Message {
  const { say } = words
  const byHand = [
    { name: say.byShell, value: plan.explain.shell.join('\n') },
    { name: say.byClicks, value: plan.explain.clicks.map((click, i) => `${i + 1}. ${click}`).join('\n') },
  ]
  return {
    title: fill(say.wouldRun, { title: plan.title }),
    state: 'info',
    text: say.explainText,
    fields: [...planFields(plan, words), ...byHand].filter(({ value }) => value !== ''),
  }
}

/** Who agreed to an order. `isAlone`: the requester confirmed twice, since nobody else could approve. */
export interface Agreement extends Approved {
  isAlone?: true
}

/** Who confirmed or approved, for a card whose buttons are gone. */
export function agreementField(
  { approvedBy, isAlone }: Agreement,
  { requester, language }: { requester: string; language: Language },
  { access, words }: Services,
): Field {
  const { say } = words[language]
  const who = (approvedBy.length > 0 ? approvedBy : [requester]).map((identity) => access.nameOf(identity)).join(', ')
  const text = approvedBy.length > 0 ? say.approvedBy : isAlone ? say.soloConfirmed : say.confirmedBy
  return { name: say.decision, value: fill(text, { who }) }
}

/** An order that now waits for a click. `before`: the question that this one replaces. */
export const waitingFor = (
  kind: PendingOrder['kind'],
  order: Order,
  { now, decideWithinMs }: DispatchServices,
  before?: PendingOrder,
): PendingOrder => ({
  kind,
  order,
  approvedBy: [],
  expiresAt: now() + decideWithinMs,
  version: (before?.version ?? 0) + 1,
})

/** Stores an order that waits, unless a redelivery finds it stored. False: a click has changed it since. */
export async function savePending(
  pending: PendingOrder,
  { pendingOrders }: Pick<DispatchServices, 'pendingOrders'>,
): Promise<boolean> {
  if (await pendingOrders.save(pending)) return true
  const stored = await pendingOrders.find(pending.order.card)
  return stored?.kind === pending.kind && stored.version === pending.version
}

/** Stores an order that waits and shows the question on its card. */
export async function askOnCard(pending: PendingOrder, question: Message, services: DispatchServices): Promise<void> {
  if (!(await savePending(pending, services))) return
  // The line of a form is not complete yet.
  const show = pending.kind === 'form' ? showOnCard : showChange
  const isAsked = await show(pending.order, question, CardStage.waiting, services)
  // The card is past this question: people had decided before this line was delivered again.
  if (!isAsked) await services.pendingOrders.remove(pending)
}
