/**
 * Asks people to agree to a risky plan: the requester confirms it, and then others approve it if the configuration says
 * so.
 *
 * The question is shown on the card of the order. A request for approval is also copied to the cluster's other
 * channels, each in its language. If nobody else could approve, the configuration may let the requester decide alone
 * ("solo"): by typing the name of the target (typed-name.ts), or by confirming again after an announced wait
 * (solo-wait.ts).
 *
 * The buttons Confirm and Approve carry the hash of the plan on their card. decisions.ts takes the clicks.
 */

import { copyCardKey } from '../core/cards/card-keys.ts'
import { CardStage } from '../core/cards/outbox.ts'
import { type AbridgedPlan, abridgePlan, type Summarized } from '../core/cards/plan-summary.ts'
import { approvalClasses, type ChangePlan } from '../core/command.ts'
import { isDirectMessage } from '../core/direct-messages.ts'
import { interpolate, type Language } from '../core/language.ts'
import type { Action, Message, Target } from '../core/message.ts'
import { bestEffort } from '../core/observed.ts'
import { type Order, type PendingOrder, settlePlacement } from '../core/order.ts'
import type { Strings } from '../core/ports.ts'
import { timestampMarkup } from '../core/time.ts'
import { planHash } from './agreed-plan.ts'
import { describeCountdown, startCountdown } from './countdown.ts'
import type { DispatchServices } from './events.ts'
import { type ApprovalCard, notifyApprovers } from './notify.ts'
import { askOnCard, createPendingOrder, planFields, showChange } from './order-card.ts'
import { planOrder } from './planning.ts'
import { describeRequest } from './request.ts'
import { toRoleScope } from './rights.ts'
import { dueFields } from './schedule.ts'
import { closeWaitNote, scheduleWaitEnd } from './solo-wait.ts'
import { findTargetName, nameField } from './typed-name.ts'

const minutesToDecide = ({ decisionTimeoutMs }: DispatchServices): number => Math.round(decisionTimeoutMs / 60_000)

/** For a question that nobody is waiting for: why it is asked, and until when it stays open (milliseconds). */
export interface LateQuestion {
  text: string
  expiresAt: number
}

export interface ConfirmOptions {
  /** The form or the question that this one replaces. */
  after?: PendingOrder | undefined
  /** The plan is no longer the one that people were asked about. */
  isChanged?: boolean
  /** What people should know before they answer. The card begins with it. */
  remark?: string
  question?: LateQuestion
}

export async function askToConfirm(
  order: Order,
  plan: ChangePlan,
  services: DispatchServices,
  { after, isChanged = false, remark, question }: ConfirmOptions = {},
): Promise<void> {
  const strings = services.strings[order.language]
  const { actions, common } = strings
  const hash = planHash(order, plan, services)
  const pending = { ...createPendingOrder('confirm', order, services, after), plan: hash, questionAt: services.now() }
  if (plan.kind === 'run' && plan.placement)
    pending.order = { ...pending.order, placement: settlePlacement(plan.placement) }
  if (question) pending.expiresAt = question.expiresAt

  const caller = describeRequest(order).by
  const hasCountdown = services.countdowns?.paths.includes(order.path) && approvalsNeeded(order, plan, services) === 0
  const usualText = hasCountdown
    ? describeCountdown(pending)
    : interpolate(common.confirmText, { asker: caller, minutes: minutesToDecide(services) })
  const sentences = [question?.text ?? usualText]
  if (isChanged) sentences.unshift(common.changedText)
  if (remark) sentences.unshift(remark)
  const agree = confirmButton(order, plan, services)
  const cancel: Action = { id: 'cancel', label: actions.cancel }
  const message: Message = {
    title: plan.title,
    state: 'waiting',
    text: sentences.join('\n'),
    fields: [...dueFields(order), ...planFields(plan, strings)],
    actions: [agree, cancel],
  }

  if (needsTypedName(order, plan, services)) {
    const name = await findTargetName(order, plan, services)
    pending.nameToType = name
    message.text += `\n${interpolate(common.soloNameText, { name })}`
    message.form = { id: order.card, fields: [nameField(name, strings)] }
    message.actions = [{ ...agree, id: 'form.submit' }, cancel]
  }

  const abridged = abridgeQuestion(order, plan, services)
  if (abridged) {
    // A question that is asked again begins with the reason for that.
    const parts = isChanged || remark || question ? [message.text, abridged.text] : [abridged.text, message.text]
    message.abridged = { text: parts.join('\n\n').trim(), fields: [...dueFields(order), ...abridged.fields] }
  }

  await askOnCard(pending, message, services)
  if (hasCountdown) await startCountdown(pending, services)
}

/** What the requester sees of a plan that has a summary. It ends with the approvals that their click will ask for. */
export function abridgeQuestion(order: Order, plan: ChangePlan, services: DispatchServices): AbridgedPlan | undefined {
  const abridged = abridgePlan(plan)
  const count = approvalsNeeded(order, plan, services)
  if (!abridged || count === 0 || mayDecideAlone(order, services)) return abridged

  const { common } = services.strings[order.language]
  const approval = count === 1 ? common.needsApproval : interpolate(common.needsApprovals, { count })
  return { ...abridged, text: `${abridged.text}\n${approval}` }
}

/** The button with which the requester agrees to exactly this plan. */
export function confirmButton(order: Order, plan: Summarized<ChangePlan>, services: DispatchServices): Action {
  const classes = approvalClasses(services.catalogue.commandAt(order.path), plan)
  const style = classes.some((approvalClass) => approvalClass !== 'endangers') ? 'danger' : 'primary'
  const label = plan.summary?.confirmLabel ?? services.strings[order.language].actions.confirm
  return { id: 'confirm', label, style, plan: planHash(order, plan, services) }
}

/** How many people besides the requester must approve: of several classes the strictest counts. */
export function approvalsNeeded({ path }: Order, plan: ChangePlan, { approvals, catalogue }: DispatchServices): number {
  const classes = approvalClasses(catalogue.commandAt(path), plan)
  return Math.max(0, ...classes.map((approvalClass) => approvals(approvalClass)))
}

/** Who could approve, as the configuration names them: people and groups that hold the role in one of the channels. */
export function possibleApprovers(order: Order, services: DispatchServices): string[] {
  const { role } = services.catalogue.commandAt(order.path)
  const channels = [order.target, ...otherChannels(order, services)]
  const approvers = channels.flatMap((channel) =>
    services.access.whoMay(role, toRoleScope(order, channel), order.requester),
  )
  return [...new Set(approvers)]
}

export const nameApprovers = (order: Order, services: DispatchServices): string[] =>
  possibleApprovers(order, services).map((approver) => services.access.nameOf(approver))

/** Where the configuration allows it, a requester whom nobody could approve needs no approval. */
export const mayDecideAlone = (order: Order, services: DispatchServices): boolean =>
  (services.isSoloByName === true || services.soloMs !== undefined) && possibleApprovers(order, services).length === 0

/** Whether the name of the target takes the place of both the confirmation and the approvals. */
export const needsTypedName = (order: Order, plan: ChangePlan, services: DispatchServices): boolean =>
  services.isSoloByName === true && approvalsNeeded(order, plan, services) > 0 && mayDecideAlone(order, services)

const otherChannels = ({ cluster, target }: Order, { channels }: DispatchServices): Target[] =>
  channels.posts(cluster).filter((channel) => channel !== target)

/**
 * The next version of a confirmed order, which waits for approvals. The wait of a requester who decides alone begins here.
 * @param event the click that has confirmed it
 */
export async function openApproval(
  confirmed: PendingOrder,
  plan: ChangePlan,
  event: string,
  services: DispatchServices,
): Promise<PendingOrder> {
  const next: PendingOrder = { ...confirmed, kind: 'approve', version: confirmed.version + 1 }
  if (mayDecideAlone(confirmed.order, services))
    next.solo = { from: await announceSolo(confirmed, plan, services), event }
  next.expiresAt = (next.solo?.from ?? services.now()) + services.decisionTimeoutMs
  return next
}

/** Asks for the approvals of a plan that its requester has confirmed on an offer, without showing them the question again. */
export async function askToApproveOffer(order: Order, plan: ChangePlan, services: DispatchServices): Promise<void> {
  const { pendingOrders } = services
  // The click on the offer may be delivered again.
  const [stored, decision] = await Promise.all([pendingOrders.find(order.card), pendingOrders.decisionOf(order.card)])
  if (decision || stored?.kind === 'confirm') return

  const confirmed = {
    ...createPendingOrder('confirm', order, services),
    plan: planHash(order, plan, services),
    questionAt: services.now(),
    version: 0,
  }
  const pending = stored ?? (await openApproval(confirmed, plan, order.card, services))
  if (stored || (await pendingOrders.save(pending))) await askForApproval(pending, plan, services)
}

/** Asks for the missing approvals, or asks the requester to confirm a second time if nobody else could approve. */
export async function askForApproval(
  pending: PendingOrder,
  plan: ChangePlan,
  services: DispatchServices,
): Promise<void> {
  const { order, solo } = pending
  const { actions } = services.strings[order.language]
  const cancel = { id: 'cancel', label: actions.cancel } as const
  const question = approvalQuestion(pending, order, plan, services)

  if (solo) {
    const confirm = agreeButton('confirm', actions.confirm, pending)
    await showChange(order, { ...question, actions: [confirm, cancel] }, CardStage.waiting, services)
    return scheduleWaitEnd(pending, solo.from, services)
  }

  await showChange(order, { ...question, actions: [...question.actions, cancel] }, CardStage.waiting, services)

  const cards: ApprovalCard[] = [{ order, title: plan.title }]
  for (const copy of listCopies(pending, services)) {
    const translated = await planInLanguageOf(copy, order, plan, services)
    await showChange(copy, approvalQuestion(pending, copy, translated, services), CardStage.waiting, services)
    cards.push({ order: copy, title: translated.title })
  }

  await notifyApprovers(cards, planHash(order, plan, services), services)
}

/** The button carries the hash of its plan, so that a click on an old card cannot agree to a new plan. */
function agreeButton(id: 'confirm' | 'approve', label: string, { plan }: PendingOrder): Action {
  const button: Action = { id, label, style: 'danger' }
  if (plan !== undefined) button.plan = plan
  return button
}

/** @param shownOrder the order itself, or its copy for another channel */
function approvalQuestion(pending: PendingOrder, shownOrder: Order, plan: ChangePlan, services: DispatchServices) {
  const strings = services.strings[shownOrder.language]
  const { actions } = strings

  const question: Message & { actions: Action[] } = {
    title: plan.title,
    state: 'waiting',
    text: approvalText(pending, shownOrder, plan, services),
    fields: [...dueFields(shownOrder), ...planFields(plan, strings)],
    actions: [agreeButton('approve', actions.approve, pending), { id: 'reject', label: actions.reject }],
  }

  const abridged = abridgePlan(plan)
  if (abridged) {
    const text = `${abridged.text}\n\n${question.text}`.trim()
    question.abridged = { text, fields: [...dueFields(shownOrder), ...abridged.fields] }
  }
  return question
}

function approvalText(
  { order, solo, approvedBy }: PendingOrder,
  shownOrder: Order,
  plan: ChangePlan,
  services: DispatchServices,
): string {
  const { common } = services.strings[shownOrder.language]
  const caller = describeRequest(order).by
  const minutes = minutesToDecide(services)
  if (solo)
    return interpolate(common.soloText, { asker: caller, time: timestampMarkup(solo.from, shownOrder), minutes })

  const count = approvalsNeeded(order, plan, services) - approvedBy.length
  const who = [...new Set(nameApprovers(order, services))].join(', ') || common.none
  const { role } = services.catalogue.commandAt(order.path)
  return interpolate(common.approveText, { asker: caller, count, role, who, minutes })
}

/**
 * The order as it is shown in the cluster's other channels, in each channel's language. The key depends on the plan: when
 * the plan changes, people get a new card, and the old one stays as it was closed.
 */
export function listCopies({ order, plan }: PendingOrder, services: DispatchServices): Order[] {
  const { thread: _thread, ...withoutThread } = order
  return otherChannels(order, services).map((target) => ({
    ...withoutThread,
    card: copyCardKey(order.card, services.hash([target, plan])),
    target,
    language: services.channels.languageOf(target) ?? order.language,
  }))
}

/** Plans again in the language of a copy. If the cluster has changed meanwhile, the first plan is shown untranslated. */
async function planInLanguageOf(
  { language }: Order,
  order: Order,
  plan: ChangePlan,
  services: DispatchServices,
): Promise<ChangePlan> {
  if (language === order.language) return plan

  const translated = await bestEffort(
    planOrder({ ...order, language }, services),
    'the same plan is shown untranslated',
    plan,
  )
  const isSame =
    translated.kind !== 'answer' && planHash(order, translated, services) === planHash(order, plan, services)
  return isSame ? translated : plan
}

/**
 * Replaces the question in the other channels by what was decided. A requester who waited has a note instead.
 * @param stage `CardStage.waiting` lets the same plan ask there again
 */
export async function closeCopies(
  pending: PendingOrder,
  services: DispatchServices,
  messageIn: (strings: Strings) => Message,
  stage: number = CardStage.decided,
): Promise<void> {
  if (pending.solo) return closeWaitNote(pending, services)
  if (pending.kind !== 'approve') return

  for (const copy of listCopies(pending, services)) {
    await showChange(copy, messageIn(services.strings[copy.language]), stage, services)
  }
}

/** Announces in all channels that the requester may confirm a second time. Returns from when on, in milliseconds. */
async function announceSolo(pending: PendingOrder, plan: ChangePlan, services: DispatchServices): Promise<number> {
  const { order } = pending
  const from = services.now() + (services.soloMs ?? 0)

  await announce(pending, plan, [order.target, ...otherChannels(order, services)], services, (asker, language) => {
    const time = timestampMarkup(from, { language, tz: order.tz })
    return interpolate(services.strings[language].common.soloAnnounced, { asker, time })
  })
  return from
}

/** Tells the channels that do not have the order's card, so that no decision without an approval stays private. */
export const announceTypedName = (pending: PendingOrder, plan: ChangePlan, services: DispatchServices): Promise<void> =>
  announce(pending, plan, otherChannels(pending.order, services), services, (who, language) =>
    interpolate(services.strings[language].common.soloNameConfirmed, { who }),
  )

async function announce(
  { order, version }: PendingOrder,
  { title }: ChangePlan,
  targets: readonly Target[],
  { channels, hash, outbox }: DispatchServices,
  textIn: (requesterName: string, language: Language) => string,
): Promise<void> {
  const request = describeRequest(order)

  // In the requester's direct messages nobody else would read it.
  for (const target of targets.filter((channel) => !isDirectMessage({ identity: order.requester, target: channel }))) {
    const language = channels.languageOf(target) ?? order.language
    const message: Message = { title, state: 'warning', text: textIn(request.by, language), request }
    const key = `solo-${hash([order.card, version, target])}`
    await outbox.put({ key, target, message, language, order: CardStage.final })
  }
}
