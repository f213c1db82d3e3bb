/**
 * Delivers the cards in the outbox to one chat platform. The bot calls `startDelivery` once for each platform.
 *
 * Cards that must appear in order, such as those of one thread, form a "lane". One BullMQ job works through each lane:
 * it takes the first card, posts or edits its message, marks it as sent, and continues with the next. After an error,
 * the lane is retried with a backoff. A rate limit makes the lane wait, but rate-limited progress edits are skipped so
 * that results can overtake them.
 *
 * A process can die after the platform has accepted a post but before we have stored the message ID. So we first mark
 * the card as `posting`, and the next attempt asks the sender to search for the message before posting another.
 */

import { DelayedError } from 'bullmq'
import { backoffMs } from '../../core/backoff.ts'
import { Gone, isTransientState, Throttled } from '../../core/cards/sending.ts'
import type { Log } from '../../core/log.ts'
import type { Message } from '../../core/message.ts'
import type { Loops } from '../loops/loops.ts'
import { watchReconnect } from '../store/data-loss.ts'
import { type Job, startQueueWorker, type Worker } from '../store/queues.ts'
import type { Redis } from '../store/redis.ts'
import { burstGate } from './burst-gate.ts'
import { type BullOutbox, type CardStore, deliveryQueue, laneOf, type StoredCard } from './outbox.ts'

/**
 * Sends cards to one chat platform. `isRetry` means that an earlier attempt may have succeeded, so the sender must
 * search for its message before sending again.
 */
export interface ChatSender {
  readonly platform: string
  /** Posts a card and returns the platform's message ID. A retry's search ignores messages up to `card.replaced`. */
  post(card: StoredCard, isRetry: boolean, threadRoot: string | undefined): Promise<string>
  /** Edits the card's message. Returns the message's new ID if it has changed. */
  edit(card: StoredCard, posted: string, threadRoot: string | undefined): Promise<void> | Promise<string>
  /** Uploads the files of a posted card, on platforms that can't send them together with the text. */
  attach?(card: StoredCard, posted: string, isRetry: boolean): Promise<void>
  /** Returns the URL of a posted card, or `undefined` if only one user can see it. */
  linkTo?(posted: string): Promise<string | undefined>
  /** Called if the platform permanently rejects a post. The bot reports it elsewhere, or an alert could go unseen. */
  onRefused?(card: StoredCard, reason: string): Promise<void>
}

export interface DeliveryOptions {
  redis: Redis
  prefix: string
  cards: CardStore
  outbox: BullOutbox
  loops: Loops
  sender: ChatSender
  /** Adapts the message to the platform, and inserts private images, which cards only store by ID. */
  present?(card: StoredCard): Promise<Message>
  /** Divides retry and rate-limit delays by this factor, for tests that simulate hours. Defaults to 1. */
  tempo?: number
  log: Pick<Log, 'warn' | 'error'>
}

const sweepIntervalMs = 5_000
const maxParallelDeliveries = 50

/** The data of a delivery job: either a lane with unsent cards, or the key of a card whose files need uploading. */
type Delivery = { lane: string } | { filesOf: string }
/** `progress-throttled` means that the only cards left in the lane are rate-limited progress edits. */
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

  // Regularly queue every open lane. A crash between storing a card and queueing its delivery would otherwise strand
  // it.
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
  // BullMQ requires this error from a job that has delayed itself. It doesn't count as a failure.
  throw new DelayedError()
}

/** Marks a delayed lane that has only progress edits, so that the outbox resumes it as soon as a result is stored. */
async function holdLane(lane: string, jobId: string, { cards, outbox }: DeliveryOptions): Promise<void> {
  await cards.hold(lane)
  // Check for a result that was stored just before we set the mark. It didn't resume the lane, and would have to wait.
  for (const key of await cards.listWaiting(lane)) {
    const card = await cards.get(key)
    if (card && !isProgressEdit(card)) await outbox.resumeHeldLane(lane, jobId)
  }
}

/** Sends the lane's cards in order, until none are left or a rate limit makes the lane wait. */
async function deliverLane(lane: string, options: DeliveryOptions): Promise<Outcome> {
  const { cards, redis } = options
  // The retry delay of each skipped card. Skipped cards stay at the front of the lane, so the length is also our
  // offset.
  const skippedWaitsMs: number[] = []

  while (true) {
    // Wait out any burst of incoming events. Sending would delay their acknowledgements, which have a deadline.
    await burstGate.waitUntilOpen()
    const key = await cards.first(lane, skippedWaitsMs.length)
    if (key === undefined) break

    const hasReconnected = watchReconnect(redis)
    const card = await readOrDiscard(lane, key, options)
    if (!card) continue

    const result = await sendCard(card, options)
    switch (result.kind) {
      case 'done':
        // Send the card again if Redis may have restarted. It could have lost the web chat's message, or reused the
        // version number that we sent for a newer state.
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

/**
 * Returns the card. If it has expired, is forged or is in the wrong lane, removes it so that it doesn't block the lane
 * forever, and returns `undefined`.
 */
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
  // Find the platform's ID for the message that starts the card's thread.
  const threadRoot = card.thread === undefined ? undefined : (await cards.get(card.thread))?.posted
  if (card.posted === undefined) return postCard(card, threadRoot, options)

  const edit = await trySend(sender.edit(card, card.posted, threadRoot))
  if (edit.kind === 'done') await finishCard(card, edit.value ?? card.posted, options)
  return edit
}

async function postCard(
  card: StoredCard,
  threadRoot: string | undefined,
  options: DeliveryOptions,
): Promise<SendResult> {
  const { cards, sender } = options
  // `posting` is still set if an earlier attempt didn't finish, so its message may exist already.
  const mayBePosted = card.posting && !card.wasThrottled
  if (!mayBePosted) await cards.markPosting(card.key)

  const post = await trySend(sender.post(card, card.posting, threadRoot))
  // A rate-limited attempt posted nothing. Record that, so that the next attempt can skip the extra edit described
  // below.
  if (post.kind === 'throttled' && !mayBePosted) await cards.markPosting(card.key, 'throttled')
  if (post.kind !== 'done') return post

  // The sender may have found a message from an earlier attempt, which shows an older state. In that case, mark only
  // the first version as sent, so that the card stays in its lane and is edited next. For a card that is being posted
  // again, the first version is the one at which its old message was abandoned.
  const firstVersion = card.replaced?.version ?? 1
  if (mayBePosted && card.version > firstVersion) await cards.markSent({ ...card, version: firstVersion }, post.value)
  else await finishCard(card, post.value, options)
  return post
}

/** Queues the card's files and then marks it as sent. In that order, a crash in between can't lose the files. */
async function finishCard(card: StoredCard, posted: string, { cards, sender, outbox }: DeliveryOptions): Promise<void> {
  const { image, files = [] } = card.message
  const hasFiles = image?.url.startsWith('data:') || files.length > 0
  if (hasFiles && sender.attach && !card.attached) await outbox.queueFiles(card)
  await cards.markSent(card, posted)
}

/**
 * Handles a card whose message can't be edited or posted. A result whose message is gone (deleted, for example) is
 * posted again. We give up on progress updates and on rejected posts.
 */
async function repostOrGiveUp(card: StoredCard, reason: string, { cards, sender, log }: DeliveryOptions) {
  const { key, target, posted } = card
  if (posted !== undefined && !isTransientState(card)) {
    log.warn({ card: key, reason }, 'a message cannot be edited, so its card is posted again')
    return cards.replaceMessage(card, posted)
  }

  log.warn({ card: key, target, reason }, 'message is gone, its card is not shown any more')
  if (posted === undefined) await sender.onRefused?.(card, reason)
  await cards.removeFromLane(laneOf(card), key)

  // Requeue the card if a newer state was stored in the meantime. That may be the result, so it needs its own attempt.
  const newestVersion = (await cards.get(key))?.version ?? 0
  if (newestVersion > card.version) await cards.requeue(laneOf(card), key)
}

async function deliverFiles(key: string, { attemptsStarted }: Job, options: DeliveryOptions): Promise<Outcome> {
  const { cards, sender, log } = options
  const card = await cards.get(key)
  if (!card || card.attached) return { kind: 'done' }
  if (card.posted === undefined) {
    // Throw to retry while the card is still waiting in its lane. If we've given up on the card, give up on its files
    // too.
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

/** Awaits a sender call. Returns the two errors that a plain retry wouldn't fix as results, and throws others. */
async function trySend<T>(sending: T): Promise<{ kind: 'done'; value: Awaited<T> } | SendFailure> {
  try {
    return { kind: 'done', value: await sending }
  } catch (error) {
    if (error instanceof Throttled) return { kind: 'throttled', retryAfterMs: error.retryAfterMs }
    if (error instanceof Gone) return { kind: 'gone', reason: error.message }
    throw error
  }
}

/** Returns the card as it should be shown, without its hidden buttons and with the `present` option applied. */
async function presentCard(stored: StoredCard, { present }: DeliveryOptions): Promise<StoredCard> {
  const card = withoutHiddenButtons(stored)
  return present ? { ...card, message: await present(card) } : card
}

function withoutHiddenButtons(card: StoredCard): StoredCard {
  const { message, hiddenActions } = card
  if (!hiddenActions || !message.actions) return card

  const actions = message.actions.filter(({ id }) => !hiddenActions.includes(id))
  return { ...card, message: { ...message, actions } }
}

/**
 * Returns whether sending this card would only update the progress in an existing message, so that it can be skipped. A
 * first post never qualifies, because later cards would appear above it or outside its thread.
 */
export const isProgressEdit = (card: StoredCard): boolean => card.posted !== undefined && isTransientState(card)
