/**
 * Mentions the people who must notice something: approvers of a request, and the requester of a job that has ended.
 *
 * Chat platforms notify nobody when a card is edited, so each notification is a new message in the card's
 * thread. Its key is made of the card and the reason, so repeating a call after a crash notifies nobody twice.
 */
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

/** `slack:*` and `discord:*` stand for everybody, who is never mentioned. The web chat has no notifications. */
export function canMention(identity: Identity, target: Target): boolean {
  const [platform] = target.split(':')
  return platform !== 'web' && identity.startsWith(`${platform}:`) && !identity.endsWith('*')
}

interface Notification {
  /** What people are notified of. The same reason on the same card is one message, also after a crash. */
  reason: string
  people: readonly Identity[]
  message: Message
}

/** Mentions people in a new message below the card of an order, because an edit of the card notifies nobody. */
async function notify(order: Order, { reason, people, message }: Notification, outbox: Outbox): Promise<void> {
  const { card, target, thread = card, language } = order
  const mentions = people.filter((identity) => canMention(identity, target))
  if (mentions.length === 0) return

  const key = `n-${card}.${reason}`
  await outbox.put({ key, target, thread, language, mentions, message: { ...message, thread }, order: CardStage.final })
}

/** A card that asks for an approval: that of the requester, or its copy in another channel. */
export interface ApprovalCard {
  order: Order
  title: string
}

/**
 * Notifies each person who could approve once, below the first card that they may approve on.
 * @param planHash a changed plan needs new approvals, so people are notified again
 */
export async function notifyApprovers(
  cards: readonly ApprovalCard[],
  planHash: string,
  { access, catalogue, channels, clusterNames, outbox }: DispatchServices,
): Promise<void> {
  // The requester may have asked in a direct message, which no approver sees, so configured channels come first.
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

    const caller = describeRequest(order).by
    const request = interpolate(texts[order.language].approve, { asker: caller, title })
    const message: Message = { title: nameClusterInTitle(request, order.cluster, clusterNames), state: 'info' }
    await notify(order, { reason: `approve-${planHash}`, people, message }, outbox)
  }
}

/** Notifies the requester that their job has not begun, since its plan is no longer the one that they confirmed. */
export function notifyOfChangedPlan(order: Order, title: string, outbox: Outbox): Promise<void> {
  const message: Message = { title: interpolate(texts[order.language].confirmAgain, { title }), state: 'info' }
  return notify(order, { reason: `changed-${order.run}`, people: [order.requester], message }, outbox)
}

/** After this time the requester has probably stopped looking at the card. */
export const unwatchedAfterMs = 60_000

/** Notifies the requester if an order that has long waited for other work now asks a question, or has not run. */
export async function notifyAfterWait(order: Order, { outbox, now }: DispatchServices): Promise<void> {
  const shown = now() - order.askedAt < unwatchedAfterMs ? undefined : (await outbox.find(order.card))?.message
  // People see one card for all dropped lines of a block, so the hidden cards notify nobody.
  if (!shown || shown.replacedBy !== undefined || (shown.state !== 'waiting' && !shown.error)) return

  const question = interpolate(texts[order.language].answer, { title: shown.title })
  const message: Message = shown.error
    ? { title: shown.title, state: 'warning', text: shown.error.says }
    : { title: question, state: 'info' }
  await notify(order, { reason: 'waited', people: [order.requester], message }, outbox)
}

export function notifyOfDueQuestion(order: Order, title: string, outbox: Outbox): Promise<void> {
  const message: Message = {
    title: interpolate(scheduleTexts[order.language].needsConfirmation, { title }),
    state: 'info',
  }
  return notify(order, { reason: 'due', people: [order.requester], message }, outbox)
}

const getDueNoteKey = ({ card }: Order): string => `n-${card}.due`

/** The card of a scheduled job may be days old and far up in the channel, so a new message says what has become of it. */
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

  const card: Card = { key: getDueNoteKey(job), target, language, message: note, order: stage }
  if (thread !== undefined) {
    card.thread = thread
    note.thread = thread
  }
  await outbox.put(card)
}

/** Says that a scheduled job has started. It does nothing for any other. */
export function announceDueStart(job: OrderedJob, outbox: Outbox): Promise<void> {
  const title = interpolate(scheduleTexts[job.language].startedTitle, { title: job.title })
  return showDueNote(job, { title, state: 'info' }, CardStage.running, outbox)
}

export async function notifyOfResult(job: OrderedJob, result: Message, outbox: Outbox): Promise<void> {
  const { title, state, error } = result
  const message: Message = { title, state }
  if (state === 'failed') message.title = interpolate(texts[job.language].failed, { title })
  if (error) message.text = error.says

  await showDueNote(job, { ...message, text: message.text ?? result.text ?? '' }, CardStage.final, outbox)

  const newestCard = job.dueAtMs === undefined ? job.card : getDueNoteKey(job)
  const notification = { reason: `ended-${job.run ?? 0}`, people: [job.requester], message }
  await notify({ ...job, thread: job.thread ?? newestCard }, notification, outbox)
}
