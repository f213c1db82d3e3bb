/**
 * Asks users to agree to a risky plan. The requester confirms it first, and then other users approve it if the
 * configuration requires that.
 *
 * The question is shown on the order's chat card. An approval request is also copied to the cluster's other channels,
 * each in its own language. If nobody else could approve, the configuration may let the requester decide alone
 * ("solo"), either by typing the target's name (typed-name.ts) or by confirming again after an announced wait
 * (solo-wait.ts).
 *
 * The Confirm and Approve buttons carry the hash of the plan shown on their card. flow/decisions.ts handles the clicks.
 */

import { copyCardKey } from '../core/cards/card-keys.ts'
import { CardStage } from '../core/cards/outbox.ts'
import type { PendingOrder } from '../core/cards/pending-order.ts'
import { describeSummary, type PlanDescription, type Summarized } from '../core/cards/plan-summary.ts'
import { approvalClasses, type ChangePlan } from '../core/command.ts'
import { isDirectMessage } from '../core/direct-messages.ts'
import { defineTexts, interpolate, type Language } from '../core/language.ts'
import type { Action, ButtonUsers, Message, Target } from '../core/message.ts'
import { bestEffort } from '../core/observed.ts'
import type { Order } from '../core/order.ts'
import type { Strings } from '../core/ports.ts'
import { timestampMarkup } from '../core/time.ts'
import { planHash } from './agreed-plan.ts'
import { findAudience } from './audience.ts'
import type { DispatchServices } from './events.ts'
import { type ApprovalCard, notifyApprovers } from './notify.ts'
import { askOnCard, createPendingOrder, planFields, showChange } from './order-card.ts'
import { formatPlanChanges, toShownPlan } from './plan-changes.ts'
import { planOrder } from './planning.ts'
import { describeRequest } from './request.ts'
import { toRoleScope } from './rights.ts'
import { dueFields } from './schedule.ts'
import { closeWaitNote, scheduleWaitEnd } from './solo-wait.ts'
import { findTargetName, nameField } from './typed-name.ts'

const texts = defineTexts({
  en: {
    confirm: 'Expires in {minutes} min.',
    approve: 'Approvals still needed: {count}, from {who}. Expires in {minutes} min.',
  },
  es: {
    confirm: 'Plazo para confirmar: {minutes} min.',
    approve: 'Aprobaciones que faltan: {count}, de {who}. Vence en {minutes} min.',
  },
})

const minutesToDecide = ({ decisionTimeoutMs }: DispatchServices): number => Math.round(decisionTimeoutMs / 60_000)

/**
 * A question that the user isn't expecting, such as one about a scheduled job. `text` explains why we are asking, and
 * `expiresAt` is in milliseconds since the epoch.
 */
export interface LateQuestion {
  text: string
  expiresAt: number
}

export interface ConfirmOptions {
  /** The form or question that this confirmation replaces. */
  after?: PendingOrder | undefined
  /** How the plan has changed since users last saw it, from `listPlanChanges`. */
  changes?: readonly string[]
  /** Something the user should know before answering. It is shown at the start of the card's text. */
  remark?: string | undefined
  /** Replaces the default text and expiry time. */
  question?: LateQuestion
}

/** Stores the order as pending and shows its plan on the card, with buttons to confirm or cancel. */
export async function askToConfirm(
  order: Order,
  plan: ChangePlan,
  services: DispatchServices,
  { after, changes = [], remark, question }: ConfirmOptions = {},
): Promise<void> {
  const strings = services.strings[order.language]
  const { actions, common } = strings
  const isChanged = changes.length > 0
  const shown = toShownPlan(order, plan, services)
  const pending: PendingOrder = {
    ...createPendingOrder('confirm', { ...order, defaults: plan.defaults }, services, after),
    // A new warning leaves the plan's hash as it was, but a second click on the old button mustn't accept that warning.
    plan: isChanged ? services.hash([shown.hash, changes]) : shown.hash,
    shown,
    questionAt: services.now(),
  }
  if (remark) pending.remark = remark
  if (question) pending.expiresAt = question.expiresAt

  const defaultText = interpolate(texts[order.language].confirm, { minutes: minutesToDecide(services) })
  const sentences = [question?.text ?? defaultText]
  if (isChanged) sentences.unshift(common.changedText, formatPlanChanges(changes, order))
  if (remark) sentences.unshift(remark)
  const offeredTo = { user: order.requester }
  const agree: Action = { ...confirmButton(order, plan, services), plan: pending.plan!, offeredTo }
  const cancel: Action = { id: 'cancel', label: actions.cancel, offeredTo }
  const { text: summary, fields } = describePlanToRequester(order, plan, services)
  const message: Message = {
    title: plan.title,
    state: 'waiting',
    fields: [...dueFields(order), ...fields],
    actions: [agree, cancel],
  }

  // If nobody else could approve, turn the card into a form that asks for the target's name.
  if (needsTypedName(order, plan, services)) {
    const name = await findTargetName(order, plan, services)
    pending.nameToType = name
    sentences.push(interpolate(common.soloNameText, { name }))
    message.form = { id: order.card, fields: [nameField(name, strings)] }
    message.actions = [{ ...agree, id: 'form.submit' }, cancel]
  }

  // If we are asking again, put the reason for that before the summary.
  const request = sentences.join('\n')
  const paragraphs = isChanged || remark || question ? [request, summary] : [summary, request]
  message.text = paragraphs.join('\n\n').trim()

  await askOnCard(pending, message, services)
}

/** Returns a plan's summary with the fields that it doesn't replace, or all fields and no text if there is none. */
const describePlan = (plan: ChangePlan, strings: Strings): PlanDescription =>
  describeSummary(plan) ?? { text: '', fields: planFields(plan, strings) }

/** Like `describePlan`, but if other users have to approve, a summary ends by saying how many. */
export function describePlanToRequester(order: Order, plan: ChangePlan, services: DispatchServices): PlanDescription {
  const strings = services.strings[order.language]
  const { text, fields } = describePlan(plan, strings)
  const count = approvalsNeeded(order, plan, services)
  if (text === '' || count === 0 || mayDecideAlone(order, services)) return { text, fields }

  const approval = count === 1 ? strings.common.needsApproval : interpolate(strings.common.needsApprovals, { count })
  return { text: `${text}\n${approval}`, fields }
}

/** Builds the Confirm button. It carries the plan's hash, so that it confirms only this exact plan. */
export function confirmButton(order: Order, plan: Summarized<ChangePlan>, services: DispatchServices): Action {
  const classes = approvalClasses(services.catalogue.commandAt(order.path), plan)
  // Use the warning style if the plan destroys something, is a drill or changes access rights.
  const style = classes.some((approvalClass) => approvalClass !== 'endangers') ? 'danger' : 'primary'
  const label = plan.summary?.confirmLabel ?? services.strings[order.language].actions.confirm
  return { id: 'confirm', label, style, plan: planHash(order, plan, services) }
}

/**
 * Returns how many users besides the requester must approve. If the plan falls into several approval classes, the
 * strictest one applies.
 */
export function approvalsNeeded({ path }: Order, plan: ChangePlan, { approvals, catalogue }: DispatchServices): number {
  const classes = approvalClasses(catalogue.commandAt(path), plan)
  return Math.max(0, ...classes.map((approvalClass) => approvals(approvalClass)))
}

/**
 * Returns the users and groups, as written in the configuration, that could approve the order because they have the
 * required role in one of the channels. The requester is excluded.
 */
function possibleApprovers(order: Order, services: DispatchServices): string[] {
  const { role } = services.catalogue.commandAt(order.path)
  const channels = [order.target, ...otherChannels(order, services)]
  const approvers = channels.flatMap((channel) =>
    services.access.whoMay(role, toRoleScope(order, channel), order.requester),
  )
  return [...new Set(approvers)]
}

export const nameApprovers = (order: Order, services: DispatchServices): string =>
  services.access.joinNames(possibleApprovers(order, services))

/**
 * Returns whether the requester may proceed without approval: the configuration allows it, and nobody else could
 * approve.
 */
export const mayDecideAlone = (order: Order, services: DispatchServices): boolean =>
  (services.isSoloByName === true || services.soloMs !== undefined) && possibleApprovers(order, services).length === 0

/**
 * Returns whether the requester must type the target's name, which replaces both the confirmation and the approvals.
 */
export const needsTypedName = (order: Order, plan: ChangePlan, services: DispatchServices): boolean =>
  services.isSoloByName === true && approvalsNeeded(order, plan, services) > 0 && mayDecideAlone(order, services)

const otherChannels = ({ cluster, target }: Order, { channels }: DispatchServices): Target[] =>
  channels.posts(cluster).filter((channel) => channel !== target)

/**
 * Returns the next version of a confirmed order, which waits for approvals. If the requester may decide alone, this
 * also starts and announces their waiting period.
 * @param event The ID of the click that confirmed the order.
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

/** Requests approvals for a plan that the requester already confirmed on an offer card, without asking them again. */
export async function askToApproveOffer(order: Order, plan: ChangePlan, services: DispatchServices): Promise<void> {
  const { pendingOrders } = services
  // The click on the offer may be delivered more than once, so check what has already been stored.
  const [stored, decision] = await Promise.all([pendingOrders.find(order.card), pendingOrders.decisionOf(order.card)])
  if (decision || stored?.kind === 'confirm') return

  // This version is never stored. It only lets `openApproval` produce version 1, which waits for approvals.
  const confirmed = {
    ...createPendingOrder('confirm', order, services),
    plan: planHash(order, plan, services),
    shown: toShownPlan(order, plan, services),
    questionAt: services.now(),
    version: 0,
  }
  const pending = stored ?? (await openApproval(confirmed, plan, order.card, services))
  if (stored || (await pendingOrders.save(pending))) await askForApproval(pending, plan, services)
}

/**
 * Asks for the remaining approvals on the order's card and in the cluster's other channels. If nobody else could
 * approve, asks the requester to confirm a second time instead.
 */
export async function askForApproval(
  pending: PendingOrder,
  plan: ChangePlan,
  services: DispatchServices,
): Promise<void> {
  const { order, solo } = pending
  const { actions } = services.strings[order.language]
  const offeredTo = { user: order.requester }
  const cancel: Action = { id: 'cancel', label: actions.cancel, offeredTo }
  const question = approvalQuestion(pending, order, plan, services)

  if (solo) {
    const confirm = { ...agreeButton('confirm', actions.confirm, pending), offeredTo }
    await showChange(order, { ...question, actions: [confirm, cancel] }, CardStage.waiting, services)
    return scheduleWaitEnd(pending, solo.from, services)
  }

  await showChange(order, { ...question, actions: [...question.actions, cancel] }, CardStage.waiting, services)

  // Copy the question to the other channels, each in its own language, and then notify the approvers.
  const cards: ApprovalCard[] = [{ order, title: plan.title }]
  for (const copy of listRequestsInOtherChannels(pending, services)) {
    const translated = await planInLanguageOf(copy, order, plan, services)
    await showChange(copy, approvalQuestion(pending, copy, translated, services), CardStage.waiting, services)
    cards.push({ order: copy, title: translated.title })
  }

  await notifyApprovers(cards, pending.plan!, services)
}

/** Builds a button that carries the plan's hash, so that a click on an outdated card can't agree to a newer plan. */
function agreeButton(id: 'confirm' | 'approve', label: string, { plan }: PendingOrder): Action {
  const button: Action = { id, label, style: 'danger' }
  if (plan !== undefined) button.plan = plan
  return button
}

/**
 * Builds the message that asks for approval.
 * @param shownOrder The order itself, or its copy for another channel.
 */
function approvalQuestion(pending: PendingOrder, shownOrder: Order, plan: ChangePlan, services: DispatchServices) {
  const strings = services.strings[shownOrder.language]
  const { actions } = strings
  const request = approvalText(pending, shownOrder, plan, services)
  // Approvers must also know what the requester was told, such as that a backup was refused.
  const text = pending.remark === undefined ? request : `${pending.remark}\n${request}`

  const { text: summary, fields } = describePlan(plan, strings)

  const { role } = services.catalogue.commandAt(pending.order.path)
  const offeredTo: ButtonUsers = { except: pending.order.requester }
  if (role !== 'anyone') offeredTo.role = role

  const question: Message & { actions: Action[] } = {
    title: plan.title,
    state: 'waiting',
    text: `${summary}\n\n${text}`.trim(),
    fields: [...dueFields(shownOrder), ...fields],
    actions: [
      { ...agreeButton('approve', actions.approve, pending), offeredTo },
      { id: 'reject', label: actions.reject, offeredTo },
    ],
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
  const requesterName = describeRequest(order).by
  const minutes = minutesToDecide(services)
  if (solo)
    return interpolate(common.soloText, { asker: requesterName, time: timestampMarkup(solo.from, shownOrder), minutes })

  const count = approvalsNeeded(order, plan, services) - approvedBy.length
  const { access } = services
  const missing = possibleApprovers(order, services).filter(
    (approver) => !access.accountsOf(approver).some((account) => approvedBy.includes(account)),
  )
  const who = access.joinNames(missing) || common.none
  return interpolate(texts[shownOrder.language].approve, { count, who, minutes })
}

/**
 * Returns a copy of the order for each of the cluster's other channels, in that channel's language. The card key
 * depends on the plan's hash, so a changed plan gets a new card and the old card stays closed.
 */
export function listRequestsInOtherChannels({ order, plan }: PendingOrder, services: DispatchServices): Order[] {
  const { thread: _thread, ...withoutThread } = order
  return otherChannels(order, services).map((target) => ({
    ...withoutThread,
    card: copyCardKey(order.card, services.hash([target, plan])),
    target,
    language: services.channels.languageOf(target) ?? order.language,
  }))
}

/**
 * Rebuilds the plan in the language of a copy. Falls back to the untranslated plan if planning fails or the cluster has
 * changed in the meantime.
 */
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

/** Builds a card's message in the language of its readers. */
type BuildMessage = (strings: Strings, language: Language) => Message

/**
 * Replaces the approval requests in the other channels with the outcome. A solo decision has no such copies, so its
 * note about the waiting period is closed instead.
 * @param stage Pass `CardStage.waiting` if the same plan may need to ask on these cards again.
 */
export async function closeRequestsInOtherChannels(
  pending: PendingOrder,
  services: DispatchServices,
  buildMessage: BuildMessage,
  stage: number = CardStage.decided,
): Promise<void> {
  if (pending.solo) return closeWaitNote(pending, services)
  if (pending.kind !== 'approve') return

  for (const copy of listRequestsInOtherChannels(pending, services)) {
    await showChange(copy, buildMessage(services.strings[copy.language], copy.language), stage, services)
  }
}

/**
 * Announces in all channels that the requester will be able to confirm a second time. Returns the time from which they
 * can, in milliseconds since the epoch.
 */
async function announceSolo(pending: PendingOrder, plan: ChangePlan, services: DispatchServices): Promise<number> {
  const { order } = pending
  const from = services.now() + (services.soloMs ?? 0)

  await announce(pending, plan, [order.target, ...otherChannels(order, services)], services, (asker, language) => {
    const time = timestampMarkup(from, { language, tz: order.tz })
    return interpolate(services.strings[language].common.soloAnnounced, { asker, time })
  })
  return from
}

/**
 * Announces in the cluster's other channels that the requester confirmed by typing the target's name, so that a
 * decision without approval never stays private.
 */
export const announceTypedName = (pending: PendingOrder, plan: ChangePlan, services: DispatchServices): Promise<void> =>
  announce(pending, plan, otherChannels(pending.order, services), services, (who, language) =>
    interpolate(services.strings[language].common.soloNameConfirmed, { who }),
  )

async function announce(
  { order, version }: PendingOrder,
  { title }: ChangePlan,
  targets: readonly Target[],
  services: DispatchServices,
  buildText: (requesterName: string, language: Language) => string,
): Promise<void> {
  const { channels, hash, outbox } = services
  const audience = findAudience(order, services)
  const request = describeRequest(order)

  // Skip the requester's direct messages, where nobody else would see the announcement.
  for (const target of targets.filter((channel) => !isDirectMessage({ identity: order.requester, target: channel }))) {
    const language = channels.languageOf(target) ?? order.language
    const message: Message = { title, state: 'warning', text: buildText(request.by, language), request }
    const key = `solo-${hash([order.card, version, target])}`
    await outbox.put({ key, target, audience, message, language, stage: CardStage.final })
  }
}

/** Shows the outcome on the requester's card and on its copies in other channels. */
export async function closeCards(
  pending: PendingOrder,
  services: DispatchServices,
  buildMessage: BuildMessage,
): Promise<void> {
  const { order } = pending
  await showChange(order, buildMessage(services.strings[order.language], order.language), CardStage.decided, services)
  await closeRequestsInOtherChannels(pending, services, buildMessage)
}
