import { askOnCard, planFields, showChange, waitingFor } from '../cards/order-card.ts'
import { CardStage } from '../cards/outbox.ts'
import { describeRequest } from '../cards/request.ts'
import { approvalClasses, type ChangePlan } from '../command.ts'
import type { DispatchServices } from '../events.ts'
import { fill } from '../language.ts'
import type { Message, Target } from '../message.ts'
import type { Words } from '../ports.ts'
import { moment } from '../time.ts'
import { type ApprovalCard, notifyApprovers } from './notify.ts'
import type { Order, PendingOrder } from './order.ts'
import { planHash, planOrder } from './planning.ts'
import { placeOf } from './rights.ts'

/**
 * An order that needs an approval is shown in all channels of its cluster. The key of such a copy is the key of the
 * requester's card, `~`, and a hash.
 */
export const originalCard = (card: string): string => card.split('~')[0]!

const minutesToDecide = ({ decideWithinMs }: DispatchServices): number => Math.round(decideWithinMs / 60_000)

/** Asks the requester to confirm a plan. `after`: the form or the question that this one follows. */
export async function askToConfirm(
  order: Order,
  plan: ChangePlan,
  services: DispatchServices,
  { after, isChanged = false }: { after?: PendingOrder | undefined; isChanged?: boolean } = {},
): Promise<void> {
  const words = services.words[order.language]
  const { actions, say } = words
  const hash = planHash(order, plan, services)
  const pending = { ...waitingFor('confirm', order, services, after), plan: hash }
  const classes = approvalClasses(services.catalogue.commandAt(order.path), plan)
  const asker = describeRequest(order).by
  const text = fill(say.confirmText, { asker, minutes: minutesToDecide(services) })
  const question: Message = {
    title: plan.title,
    state: 'waiting',
    text: isChanged ? `${say.changedText}\n${text}` : text,
    fields: planFields(plan, words),
    actions: [
      {
        id: 'confirm',
        label: actions.confirm,
        style: classes.some((of) => of !== 'endangers') ? 'danger' : 'primary',
        plan: hash,
      },
      { id: 'cancel', label: actions.cancel },
    ],
  }
  await askOnCard(pending, question, services)
}

/** How many people besides the requester must approve: of several classes the strictest counts. */
export const approvalsNeeded = (
  { path }: Order,
  plan: ChangePlan,
  { approvals, catalogue }: DispatchServices,
): number => Math.max(0, ...approvalClasses(catalogue.commandAt(path), plan).map((of) => approvals(of)))

/** Who could approve, as the configuration names them: people and groups that hold the role in one of the channels. */
export function possibleApprovers(order: Order, services: DispatchServices): string[] {
  const { role } = services.catalogue.commandAt(order.path)
  const channels = [order.target, ...otherChannels(order, services)]
  return [
    ...new Set(channels.flatMap((channel) => services.access.whoMay(role, placeOf(order, channel), order.requester))),
  ]
}

const otherChannels = ({ cluster, target }: Order, { channels }: DispatchServices): Target[] =>
  channels.posts(cluster).filter((channel) => channel !== target)

/** Asks for the missing approvals, or asks the requester to confirm a second time if nobody else could approve. */
export async function askForApproval(
  pending: PendingOrder,
  plan: ChangePlan,
  services: DispatchServices,
): Promise<void> {
  const { order, solo } = pending
  const { actions } = services.words[order.language]
  const cancel = { id: 'cancel', label: actions.cancel } as const
  const agreesTo = pending.plan === undefined ? {} : { plan: pending.plan }
  const confirm = { id: 'confirm', label: actions.confirm, style: 'danger', ...agreesTo } as const
  const question = approvalQuestion(pending, order, plan, services)
  const buttons = solo ? [confirm, cancel] : [...question.actions, cancel]
  await showChange(order, { ...question, actions: buttons }, CardStage.waiting, services)
  if (solo) return

  const cards: ApprovalCard[] = [{ order, title: plan.title }]
  for (const copy of copiesOf(pending, services)) {
    const translated = await planInLanguageOf(copy, order, plan, services)
    await showChange(copy, approvalQuestion(pending, copy, translated, services), CardStage.waiting, services)
    cards.push({ order: copy, title: translated.title })
  }
  await notifyApprovers(cards, planHash(order, plan, services), services)
}

function approvalQuestion(pending: PendingOrder, shown: Order, plan: ChangePlan, services: DispatchServices) {
  const words = services.words[shown.language]
  const { actions } = words
  const agreesTo = pending.plan === undefined ? {} : { plan: pending.plan }
  return {
    title: plan.title,
    state: 'waiting',
    text: approvalText(pending, shown, plan, services),
    fields: planFields(plan, words),
    actions: [
      { id: 'approve', label: actions.approve, style: 'danger', ...agreesTo },
      { id: 'reject', label: actions.reject },
    ],
  } satisfies Message
}

function approvalText(
  { order, solo, approvedBy }: PendingOrder,
  shown: Order,
  plan: ChangePlan,
  services: DispatchServices,
): string {
  const { say } = services.words[shown.language]
  const asker = describeRequest(order).by
  const minutes = minutesToDecide(services)
  if (solo) return fill(say.soloText, { asker, time: moment(solo.from, shown), minutes })
  const count = approvalsNeeded(order, plan, services) - approvedBy.length
  const approvers = possibleApprovers(order, services).map((approver) => services.access.nameOf(approver))
  const who = [...new Set(approvers)].join(', ') || say.none
  const { role } = services.catalogue.commandAt(order.path)
  return fill(say.approveText, { asker, count, role, who, minutes })
}

/**
 * The order as it is shown in the cluster's other channels, in each channel's language. The key depends on the plan: when
 * the plan changes, people get a new card, and the old one stays as it was closed.
 */
export function copiesOf({ order, plan }: PendingOrder, services: DispatchServices): Order[] {
  const { thread: _, ...shared } = order
  return otherChannels(order, services).map((target) => ({
    ...shared,
    card: `${order.card}~${services.hash([target, plan])}`,
    target,
    language: services.channels.languageOf(target) ?? order.language,
  }))
}

/** The same plan in another language; in the first one if the cluster has changed meanwhile. */
async function planInLanguageOf(
  { language }: Order,
  order: Order,
  plan: ChangePlan,
  services: DispatchServices,
): Promise<ChangePlan> {
  if (language === order.language) return plan
  const translated = await planOrder({ ...order, language }, services).catch(() => plan)
  const isSame =
    translated.kind !== 'answer' && planHash(order, translated, services) === planHash(order, plan, services)
  return isSame ? translated : plan
}

/** Replaces the question in the other channels by what was decided. */
export async function closeCopies(
  pending: PendingOrder,
  services: DispatchServices,
  messageIn: (words: Words) => Message,
): Promise<void> {
  if (pending.kind !== 'approve' || pending.solo) return
  for (const copy of copiesOf(pending, services)) {
    await showChange(copy, messageIn(services.words[copy.language]), CardStage.decided, services)
  }
}

/**
 * If nobody else could approve, announces in all channels that the requester may confirm a second time, and returns from
 * when on. Undefined: somebody else must approve.
 */
export async function announceSolo(
  { order, version }: PendingOrder,
  plan: ChangePlan,
  services: DispatchServices,
): Promise<number | undefined> {
  const { soloMs, now, channels, hash, outbox } = services
  if (soloMs === undefined || possibleApprovers(order, services).length > 0) return undefined
  const from = now() + soloMs
  const request = describeRequest(order)
  for (const target of [order.target, ...otherChannels(order, services)]) {
    const language = channels.languageOf(target) ?? order.language
    const time = moment(from, { language, tz: order.tz })
    const text = fill(services.words[language].say.soloAnnounced, { asker: request.by, time })
    const message: Message = { title: plan.title, state: 'warning', text, request }
    const key = `solo-${hash([order.card, version, target])}`
    await outbox.put({ key, target, message, language, order: CardStage.final })
  }
  return from
}
