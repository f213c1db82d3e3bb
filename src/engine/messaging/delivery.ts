/**
 * Delivers the cards in the outbox to one chat platform. The bot starts one delivery for each platform.
 *
 * Cards that must appear in order, such as those of one thread, form a lane. Each lane is one BullMQ job, which takes the
 * first card, posts or edits its message, marks it as sent, and goes on to the next. An error retries the lane with a
 * backoff. Under a rate limit the lane waits, but edits that only show progress are skipped, so that results overtake them.
 *
 * A process can die after the platform has accepted a post and before its id is stored. So a card is marked as
 * `posting` first, and the next attempt asks the sender to search for the message before it posts another.
 */

import { DelayedError } from 'bullmq'
import { backoffMs } from '../../core/backoff.ts'
import { Gone, isTransientState, Throttled } from '../../core/cards/sending.ts'
import type { Log } from '../../core/log.ts'
import { type Message, withHiddenActions } from '../../core/message.ts'
import type { Loops } from '../loops/loops.ts'
import { watchReconnect } from '../store/data-loss.ts'
import { type Job, startQueueWorker, type Worker } from '../store/queues.ts'
import type { Redis } from '../store/redis.ts'
import { burstGate } from './burst-gate.ts'
import { type BullOutbox, type CardStore, deliveryQueue, laneOf, type StoredCard } from './outbox.ts'

/** `isRetry`: an earlier attempt may have succeeded, so the sender must search for its message before sending again. */
export interface ChatSender {
  readonly platform: string
  /** Returns the platform's id of the new message. A retry ignores messages up to `card.replaced`. */
  post(card: StoredCard, isRetry: boolean, threadRoot: string | undefined): Promise<string>
  /** Returns the platform's id if the message has got a new one. */
  edit(card: StoredCard, posted: string, threadRoot: string | undefined): Promise<void> | Promise<string>
  /** Shows the files of a posted card, on platforms where they do not travel with its text. */
  attach?(card: StoredCard, posted: string, isRetry: boolean): Promise<void>
  /** Returns the address of a posted card, unless only one person can see it. */
  linkTo?(posted: string): Promise<string | undefined>
  /** Called when the platform has refused a post for good. The bot reports that elsewhere, or an alert could go unseen. */
  onRefused?(card: StoredCard, reason: string): Promise<void>
}

export interface DeliveryOptions {
  redis: Redis
  prefix: string
  cards: CardStore
  outbox: BullOutbox
  loops: Loops
  sender: ChatSender
  /** The bot adapts the message to the platform here, and inserts private pictures, of which a card stores only an id. */
  present?(card: StoredCard): Promise<Message>
  /** Waits are so many times shorter, for tests that play hours. @default 1 */
  tempo?: number
  log: Pick<Log, 'warn' | 'error'>
}

const sweepIntervalMs = 5_000
const maxParallelDeliveries = 50

/** A lane whose cards have new states, or a card whose files are to be shown. */
type Delivery = { lane: string } | { filesOf: string }
type Outcome = { kind: 'done' } | { kind: 'throttled' | 'progress-throttled'; retryAfterMs: number }
type SendFailure = { kind: 'throttled'; retryAfterMs: number } | { kind: 'gone'; reason: string }
type SendResult = { kind: 'done' } | SendFailure

export function startDelivery(options: DeliveryOptions): Worker<Delivery> {
  const { cards, sender, log, outbox, tempo = 1 } = options
  const processor = (job: Job<Delivery>, token?: string) => runDelivery(job, token, options)
  const worker = startQueueWorker(deliveryQueue(sender.platform), options, processor, {
    concurrency: maxParallelDeliveries,
    settings: { backoffStrategy: (attempts) => backoffMs(attempts) / tempo },
    onError: (error) => log.error({ error: error.message }, 'delivery worker'),
  })
  worker.on('failed', (job, error) =>
    log.warn({ ...job?.data, error: error.message }, 'delivery failed, will be tried again'),
  )

  // A crash between storing a card and queueing its delivery leaves a lane that nobody delivers.
  const sweeping = options.loops.start({ name: 'redelivery', intervalMs: sweepIntervalMs }, async () => {
    for (const lane of await cards.lanes(sender.platform)) await outbox.queueLane(lane)
  })
  worker.on('closing', () => void sweeping.stop())

  return worker
}

async function runDelivery(job: Job<Delivery>, token: string | undefined, options: DeliveryOptions): Promise<void> {
  const { data } = job
  const outcome = await ('lane' in data ? deliverLane(data.lane, options) : deliverFiles(data.filesOf, job, options))
  if (outcome.kind === 'done') return

  await job.moveToDelayed(Date.now() + outcome.retryAfterMs / (options.tempo ?? 1), token)
  if (outcome.kind === 'progress-throttled' && 'lane' in data) await holdLane(data.lane, job.id!, options)
  // BullMQ requires this error from a job that has delayed itself. It does not count as a failure.
  throw new DelayedError()
}

/** Marks a delayed lane in which only progress waits, so that the outbox resumes it as soon as a result is stored. */
async function holdLane(lane: string, jobId: string, { cards, outbox }: DeliveryOptions): Promise<void> {
  await cards.hold(lane)
  // A result that was stored just before the mark has not resumed the lane, and would sit out the delay.
  for (const key of await cards.listWaiting(lane)) {
    const card = await cards.get(key)
    if (card && !isProgressEdit(card)) await outbox.resumeHeldLane(lane, jobId)
  }
}

async function deliverLane(lane: string, options: DeliveryOptions): Promise<Outcome> {
  const { cards, redis } = options
  // A sent card leaves the lane, but a skipped one stays at its front. This has the wait of each skipped card.
  const skippedWaitsMs: number[] = []

  while (true) {
    // During a burst of incoming events, sending would delay their acknowledgements, which have a deadline.
    await burstGate.waitUntilOpen()
    const key = await cards.first(lane, skippedWaitsMs.length)
    if (key === undefined) break

    const hasReconnected = watchReconnect(redis)
    const card = await readOrDiscard(lane, key, options)
    if (!card) continue

    const result = await sendCard(card, options)
    switch (result.kind) {
      case 'done':
        // A restarted Redis may have lost the web chat's message, or have given the sent version to a newer state.
        if (hasReconnected()) await cards.requeue(lane, key)
        break
      case 'throttled':
        if (!isProgressEdit(card)) return result
        skippedWaitsMs.push(result.retryAfterMs)
        break
      case 'gone':
        await repostOrGiveUp(card, result.reason, options)
    }
  }

  if (skippedWaitsMs.length > 0) return { kind: 'progress-throttled', retryAfterMs: skippedWaitsMs.at(-1)! }
  await cards.closeLaneIfEmpty(lane)
  return { kind: 'done' }
}

/** A card that has expired, is forged or is in the wrong lane is taken out, or it would block the lane forever. */
async function readOrDiscard(lane: string, key: string, { cards, log }: DeliveryOptions) {
  const card = await cards.get(key)
  if (card && laneOf(card) === lane) return card

  if (card) {
    log.error({ card: key }, 'a card was in the lane of another thread; removed from it')
    await cards.removeFromLane(lane, key)
  } else {
    const reason = await cards.drop(lane, key)
    if (reason === 'absent') log.warn({ card: key }, 'a card waited until Redis had forgotten it, so it is not shown')
    if (reason === 'forged') log.error({ card: key }, 'a card was not signed by this installation; not shown')
  }
  return undefined
}

async function sendCard(stored: StoredCard, options: DeliveryOptions): Promise<SendResult> {
  const { cards, sender } = options
  const card = await presentCard(stored, options)
  const root = card.thread === undefined ? undefined : (await cards.get(card.thread))?.posted
  if (card.posted === undefined) return postCard(card, root, options)

  const edit = await trySend(sender.edit(card, card.posted, root))
  if (edit.kind === 'done') await finishCard(card, edit.value ?? card.posted, options)
  return edit
}

async function postCard(card: StoredCard, root: string | undefined, options: DeliveryOptions): Promise<SendResult> {
  const { cards, sender } = options
  const mayBePosted = card.posting && !card.wasThrottled
  if (!mayBePosted) await cards.markPosting(card.key)

  const post = await trySend(sender.post(card, card.posting, root))
  // A throttled attempt has posted nothing. Noting that spares the next attempt the extra edit below.
  if (post.kind === 'throttled' && !mayBePosted) await cards.markPosting(card.key, 'throttled')
  if (post.kind !== 'done') return post

  // The sender may have found the message of an earlier attempt, which shows an older state. Marking only the first
  // version as sent keeps the card in its lane, so that it is edited next.
  const firstVersion = card.replaced?.version ?? 1
  if (mayBePosted && card.version > firstVersion) await cards.markSent({ ...card, version: firstVersion }, post.value)
  else await finishCard(card, post.value, options)
  return post
}

/** The files are queued before the card counts as sent, so that a crash in between loses no file. */
async function finishCard(card: StoredCard, posted: string, { cards, sender, outbox }: DeliveryOptions): Promise<void> {
  const { image, files = [] } = card.message
  const hasFiles = image?.url.startsWith('data:') || files.length > 0
  if (hasFiles && sender.attach && !card.attached) await outbox.queueFiles(card)
  await cards.markSent(card, posted)
}

/** A result whose message was deleted, for example, gets a new message. Progress and a refused post are given up. */
async function repostOrGiveUp(card: StoredCard, reason: string, { cards, sender, log }: DeliveryOptions) {
  const { key, target, posted } = card
  if (posted !== undefined && !isTransientState(card)) {
    log.warn({ card: key, reason }, 'a message cannot be edited, so its card is posted again')
    return cards.replaceMessage(card, posted)
  }

  log.warn({ card: key, target, reason }, 'message is gone, its card is not shown any more')
  if (posted === undefined) await sender.onRefused?.(card, reason)
  await cards.removeFromLane(laneOf(card), key)

  // A state that was stored meanwhile has just left the lane too. It may be the result, so it gets its own attempt.
  const newestVersion = (await cards.get(key))?.version ?? 0
  if (newestVersion > card.version) await cards.requeue(laneOf(card), key)
}

async function deliverFiles(key: string, { attemptsStarted }: Job, options: DeliveryOptions): Promise<Outcome> {
  const { cards, sender, log } = options
  const card = await cards.get(key)
  if (!card || card.attached) return { kind: 'done' }
  if (card.posted === undefined) {
    // While the card waits in its lane, its files are retried. If it has been given up, so are they.
    if ((await cards.listWaiting(laneOf(card))).includes(key)) throw new Error('the text of the card is not sent yet')
    return { kind: 'done' }
  }

  const upload = await trySend(sender.attach?.(await presentCard(card, options), card.posted, attemptsStarted > 1))
  if (upload.kind === 'throttled') return upload
  if (upload.kind === 'gone')
    log.warn({ card: key, target: card.target, reason: upload.reason }, 'the files of a card cannot be shown')
  await cards.markAttached(key)
  return { kind: 'done' }
}

/** Names the two failures of a sender that a plain retry would not fix. */
async function trySend<T>(sending: T): Promise<{ kind: 'done'; value: Awaited<T> } | SendFailure> {
  try {
    return { kind: 'done', value: await sending }
  } catch (error) {
    if (error instanceof Throttled) return { kind: 'throttled', retryAfterMs: error.retryAfterMs }
    if (error instanceof Gone) return { kind: 'gone', reason: error.message }
    throw error
  }
}

async function presentCard(stored: StoredCard, { present }: DeliveryOptions): Promise<StoredCard> {
  const { message, hiddenActions } = stored
  const card = hiddenActions ? { ...stored, message: withHiddenActions(message, hiddenActions) } : stored
  return present ? { ...card, message: await present(card) } : card
}

/** A first post is never skipped, even if it shows progress: later cards would appear above it or outside its thread. */
export const isProgressEdit = (card: StoredCard): boolean => card.posted !== undefined && isTransientState(card)
