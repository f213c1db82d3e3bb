/**
 * Notifies users by mentioning them, for example when a request needs their approval or their job has finished.
 *
 * Chat platforms don't notify anyone when a message is edited, so each notification is a new message in the card's
 * thread. Its key is derived from the card and the reason, so repeating a call after a crash doesn't notify anyone
 * twice.
 */
import { audienceOf } from '../core/cards/audience.ts'
import { type Card, CardStage, type Outbox } from '../core/cards/outbox.ts'
import { defineTexts, interpolate } from '../core/language.ts'
import { commandButton, type Message, type Target } from '../core/message.ts'
import type { Order, OrderedJob } from '../core/order.ts'
import type { Identity } from '../core/roles.ts'
import type { DispatchServices } from './events.ts'
import { nameClusterInTitle } from './name-cluster.ts'
import { describeRequest } from './request.ts'
import { toRoleScope } from './rights.ts'
import { formatDueTime } from './schedule.ts'
import { scheduleTexts } from './schedule-texts.ts'

const texts = defineTexts({
  en: {
    approve: '{asker} needs your approval: {title}',
    confirmAgain: 'The plan has changed and needs your confirmation: {title}',
    answer: 'Needs your answer now: {title}',
    failed: 'Failed: {title}',
  },
  es: {
    approve: '{asker} necesita tu aprobación: {title}',
    confirmAgain: 'El plan cambió y necesita tu confirmación: {title}',
    answer: 'Ahora necesita tu respuesta: {title}',
    failed: 'Falló: {title}',
  },
})

/**
 * Returns whether the account can be mentioned in this channel, which must be on the same platform. We never mention
 * the wildcards `slack:*` and `discord:*`, which mean everyone, and the web chat has no notifications.
 */
export function canMention(identity: Identity, target: Target): boolean {
  const [platform] = target.split(':')
  return platform !== 'web' && identity.startsWith(`${platform}:`) && !identity.endsWith('*')
}

interface Notification {
  /** Identifies what the notification is about. Each card gets one message per reason, even after a crash. */
  reason: string
  people: readonly Identity[]
  message: Message
}

/** Posts a message that mentions the users in the thread of an order's card. Does nothing if none can be mentioned. */
async function notify(order: Order, { reason, people, message }: Notification, outbox: Outbox): Promise<void> {
  // Reply in the thread that the card is in, or else start one below the card.
  const { card, target, thread = card, language } = order
  const mentions = people.filter((identity) => canMention(identity, target))
  if (mentions.length === 0) return

  const key = `n-${card}.${reason}`
  const audience = audienceOf(order)
  await outbox.put({
    key,
    target,
    thread,
    language,
    mentions,
    audience,
    message,
    stage: CardStage.final,
  })
}

/** A card that asks for approval: either the requester's card or a copy of it in another channel. */
export interface ApprovalCard {
  order: Order
  title: string
}

/**
 * Notifies each possible approver once, below the first card on which they may approve.
 * @param planHash is part of the notification's key, because a changed plan needs new approvals and a new notification
 */
export async function notifyApprovers(
  cards: readonly ApprovalCard[],
  planHash: string,
  { access, catalogue, channels, clusterNames, outbox }: DispatchServices,
): Promise<void> {
  // Try the cluster's configured channels first. The requester may have used a direct message, which approvers can't
  // see.
  const isConfigured = ({ order }: ApprovalCard): boolean => channels.posts(order.cluster).includes(order.target)
  const ranked = cards.toSorted((a, b) => Number(isConfigured(b)) - Number(isConfigured(a)))
  const notified: Identity[] = []

  for (const { order, title } of ranked) {
    const { role } = catalogue.commandAt(order.path)
    const approvers = access.whoMay(role, toRoleScope(order, order.target), order.requester)
    const people: Identity[] = []
    for (const account of approvers.flatMap((who) => access.accountsOf(who))) {
      if (!canMention(account, order.target) || notified.some((other) => access.samePerson(other, account))) continue
      notified.push(account)
      people.push(account)
    }

    const requesterName = describeRequest(order).by
    const request = interpolate(texts[order.language].approve, { asker: requesterName, title })
    const message: Message = { title: nameClusterInTitle(request, order.cluster, clusterNames), state: 'info' }
    await notify(order, { reason: `approve-${planHash}`, people, message }, outbox)
  }
}

/** Notifies the requester that their job hasn't started, because its plan differs from the one they confirmed. */
export function notifyOfChangedPlan(order: Order, title: string, outbox: Outbox): Promise<void> {
  const message: Message = { title: interpolate(texts[order.language].confirmAgain, { title }), state: 'info' }
  return notify(order, { reason: `changed-${order.run}`, people: [order.requester], message }, outbox)
}

/** How long until we assume that the requester is no longer watching the card. */
export const unwatchedAfterMs = 60_000

/**
 * Notifies the requester if an order that was waiting for other work now needs their answer or has failed to run. Does
 * nothing if the order is so recent that they are probably still watching.
 */
export async function notifyAfterWait(order: Order, { outbox, now }: DispatchServices): Promise<void> {
  const cardMessage = now() - order.askedAt < unwatchedAfterMs ? undefined : (await outbox.find(order.card))?.message
  // Skip hidden cards. When several pasted commands are dropped, users see a single card for all of them.
  if (!cardMessage || cardMessage.replacedBy !== undefined || (cardMessage.state !== 'waiting' && !cardMessage.error))
    return

  const question = interpolate(texts[order.language].answer, { title: cardMessage.title })
  const message: Message = cardMessage.error
    ? { title: cardMessage.title, state: 'warning', text: cardMessage.error.says }
    : { title: question, state: 'info' }
  await notify(order, { reason: 'waited', people: [order.requester], message }, outbox)
}

/** Notifies the requester that their scheduled job didn't start and needs a new confirmation. */
export function notifyOfDueQuestion(order: Order, title: string, outbox: Outbox): Promise<void> {
  const message: Message = {
    title: interpolate(scheduleTexts[order.language].needsConfirmation, { title }),
    state: 'info',
  }
  return notify(order, { reason: 'due', people: [order.requester], message }, outbox)
}

const getDueNoteKey = ({ card }: Order): string => `n-${card}.due`

/**
 * Posts or updates a separate message with the status of a scheduled job, because the job's own card may be days old
 * and far up in the channel. Does nothing for a job that wasn't scheduled.
 */
async function showDueNote(job: OrderedJob, message: Message, stage: number, outbox: Outbox): Promise<void> {
  const { id, target, thread, language, dueAtMs } = job
  if (dueAtMs === undefined) return

  const { wasScheduled, showJob } = scheduleTexts[language]
  const sentences = [message.text, interpolate(wasScheduled, { time: formatDueTime(dueAtMs, job) })]
  const note: Message = {
    ...message,
    text: sentences.filter(Boolean).join('\n'),
    request: describeRequest(job),
    actions: [commandButton(`job show ${id}`, showJob)],
  }

  const card: Card = {
    key: getDueNoteKey(job),
    target,
    language,
    audience: audienceOf(job),
    message: note,
    stage,
  }
  if (thread !== undefined) card.thread = thread
  await outbox.put(card)
}

/** Announces that a scheduled job has started. Does nothing for other jobs. */
export function announceDueStart(job: OrderedJob, outbox: Outbox): Promise<void> {
  const title = interpolate(scheduleTexts[job.language].startedTitle, { title: job.title })
  return showDueNote(job, { title, state: 'info' }, CardStage.running, outbox)
}

export const titleFailure = ({ title, language }: OrderedJob): string => interpolate(texts[language].failed, { title })

/** Notifies the requester of a job's result. For a scheduled job, also shows the result in its status message. */
export async function notifyOfResult(job: OrderedJob, result: Message, outbox: Outbox): Promise<void> {
  const { title, state, error } = result
  const message: Message = { title, state }
  if (state === 'failed') message.title = titleFailure(job)
  if (error) message.text = error.says

  await showDueNote(job, { ...message, text: message.text ?? result.text ?? '' }, CardStage.final, outbox)

  // For a scheduled job, put the mention below the status message, since the job's own card may be days old.
  const newestCard = job.dueAtMs === undefined ? job.card : getDueNoteKey(job)
  const notification = { reason: `ended-${job.run ?? 0}`, people: [job.requester], message }
  await notify({ ...job, thread: job.thread ?? newestCard }, notification, outbox)
}
