/**
 * Delivers the cards in the outbox to one chat platform. The bot calls `startDelivery` once for each platform.
 *
 * The cards of a thread must appear in order, so one BullMQ job works through each thread: it takes the first unsent
 * card, posts or edits its message, marks it as sent, and continues with the next. After an error, the job is retried
 * with a backoff. A rate limit makes the thread wait, but rate-limited progress edits are skipped so that results can
 * overtake them.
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
import { type CardStore, deliveryThreadOf, type StoredCard } from './card-store.ts'
import { type DeliveryJobData, getThreadId } from './delivery-jobs.ts'
import { type BullOutbox, deliveryQueue } from './outbox.ts'

/**
 * Sends cards to one chat platform. `isRetry` means that an earlier attempt may have succeeded, so the sender must
 * search for its message before sending again.
 */
export interface ChatSender {
  readonly platform: string
  /**
   * Posts a card and returns the platform's message ID. A retry's search ignores messages up to `card.replaced`.
   * @param threadRootId the ID of the message that starts the card's thread
   */
  post(card: StoredCard, isRetry: boolean, threadRootId: string | undefined): Promise<string>
  /** Edits the card's message. Returns the message's new ID if it has changed. */
  edit(card: StoredCard, messageId: string, threadRootId: string | undefined): Promise<void> | Promise<string>
  /** Uploads the files of a posted card, on platforms that can't send them together with the text. */
  attach?(card: StoredCard, messageId: string, isRetry: boolean): Promise<void>
  /** Returns the URL of a posted card, or `undefined` if only one user can see it. */
  linkTo?(messageId: string): Promise<string | undefined>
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

type Done = { kind: 'done' }
type RateLimited = { kind: 'throttled'; retryAfterMs: number }
/** The platform will never accept the call, for example because the message or its channel was deleted. */
type Rejected = { kind: 'gone'; reason: string }
/** The only cards left in the thread are rate-limited progress edits. */
type OnlyProgressLeft = { kind: 'only-progress-left'; retryAfterMs: number }

export function startDelivery(options: DeliveryOptions): Worker<DeliveryJobData> {
  const { cards, sender, log, outbox, tempo = 1 } = options
  const delivery = new Delivery(options)
  const processor = (job: Job<DeliveryJobData>, lockToken?: string) => delivery.run(job, lockToken)
  const worker = startQueueWorker(deliveryQueue(sender.platform), options, processor, {
    concurrency: maxParallelDeliveries,
    settings: { backoffStrategy: (attempts) => backoffMs(attempts) / tempo },
    onError: (error) => log.error({ error: error.message }, 'delivery worker'),
  })
  worker.on('failed', (job, error) =>
    log.warn({ ...job?.data, error: error.message }, 'delivery failed, will be tried again'),
  )

  // Regularly queue every thread with unsent cards. A crash between storing a card and queueing its delivery would
  // otherwise strand it.
  const sweeping = options.loops.start({ name: 'redelivery', intervalMs: sweepIntervalMs }, async () => {
    for (const threadId of await cards.listWaitingThreads(sender.platform)) await outbox.queueDelivery(threadId)
  })
  worker.on('closing', () => void sweeping.stop())

  return worker
}

/** Runs the delivery jobs of one platform. All progress is kept in Redis, so any process can continue a job. */
class Delivery {
  readonly #options: DeliveryOptions
  readonly #cards: CardStore
  readonly #sender: ChatSender

  constructor(options: DeliveryOptions) {
    this.#options = options
    this.#cards = options.cards
    this.#sender = options.sender
  }

  async run(job: Job<DeliveryJobData>, lockToken: string | undefined): Promise<void> {
    if ('filesOf' in job.data) {
      const result = await this.#deliverFiles(job.data.filesOf, { isRetry: job.attemptsStarted > 1 })
      if (result.kind === 'done') return
      await this.#delay(job, lockToken, result.retryAfterMs)
    } else {
      const threadId = getThreadId(job.data)
      const result = await this.#deliverThread(threadId)
      if (result.kind === 'done') return
      await this.#delay(job, lockToken, result.retryAfterMs)
      if (result.kind === 'only-progress-left') await this.#holdUntilResult(threadId, job)
    }

    // BullMQ requires this error from a job that has delayed itself. It doesn't count as a failure.
    throw new DelayedError()
  }

  async #delay(job: Job, lockToken: string | undefined, delayMs: number): Promise<void> {
    const { tempo = 1 } = this.#options
    await job.moveToDelayed(Date.now() + delayMs / tempo, lockToken)
  }

  /** Marks a delayed thread that has only progress edits, so that the outbox resumes it once a result is stored. */
  async #holdUntilResult(threadId: string, job: Job): Promise<void> {
    await this.#cards.hold(threadId)
    // Check for a result that was stored just before we set the mark. It didn't resume the job, and would have to wait.
    for (const key of await this.#cards.listWaiting(threadId)) {
      const card = await this.#cards.get(key)
      if (card && !isProgressEdit(card)) await this.#options.outbox.resumeHeldThread(threadId, job)
    }
  }

  /** Sends the thread's cards in order, until none are left or a rate limit makes the thread wait. */
  async #deliverThread(threadId: string): Promise<Done | RateLimited | OnlyProgressLeft> {
    // A skipped card stays first among the unsent ones, so we also have to skip it when we look for the next.
    const skippedEdits: RateLimited[] = []

    while (true) {
      // Wait out any burst of incoming events. Sending would delay their acknowledgements, which have a deadline.
      await burstGate.waitUntilOpen()
      const key = await this.#cards.findNextWaiting(threadId, skippedEdits.length)
      if (key === undefined) break

      const hasReconnected = watchReconnect(this.#options.redis)
      const card = await this.#readOrDiscard(threadId, key)
      if (!card) continue

      const result = await this.#send(card)
      switch (result.kind) {
        case 'done':
          // Send the card again if Redis may have restarted. It could have lost the web chat's message, or reused the
          // version number that we sent for a newer state.
          if (hasReconnected()) await this.#cards.requeue(card)
          break
        case 'throttled':
          if (!isProgressEdit(card)) return result
          skippedEdits.push(result)
          break
        case 'gone':
          await this.#repostOrGiveUp(card, result.reason)
      }
    }

    const lastSkipped = skippedEdits.at(-1)
    if (lastSkipped) return { kind: 'only-progress-left', retryAfterMs: lastSkipped.retryAfterMs }

    await this.#cards.forgetThreadIfEmpty(threadId)
    return { kind: 'done' }
  }

  /**
   * Returns the card. If it has expired, is forged or is waiting in the wrong thread, removes it so that it doesn't
   * block the thread forever, and returns `undefined`.
   */
  async #readOrDiscard(threadId: string, key: string): Promise<StoredCard | undefined> {
    const { log } = this.#options
    const card = await this.#cards.get(key)
    if (!card) {
      const reason = await this.#cards.drop(threadId, key)
      if (reason === 'absent') log.warn({ card: key }, 'a card waited until Redis had forgotten it, so it is not shown')
      if (reason === 'forged') log.error({ card: key }, 'a card was not signed by this installation; not shown')
      return undefined
    }

    if (deliveryThreadOf(card) !== threadId) {
      log.error({ card: key }, 'a card was waiting in another thread; removed from it')
      await this.#cards.removeFromWaiting(threadId, key)
      return undefined
    }
    return card
  }

  /** Posts the card if it has no message yet, and otherwise edits that message. */
  async #send(stored: StoredCard): Promise<Done | RateLimited | Rejected> {
    const card = await this.#present(stored)
    const threadRoot = card.thread === undefined ? undefined : await this.#cards.get(card.thread)
    const messageId = card.posted
    if (messageId === undefined) return this.#post(card, threadRoot?.posted)

    const edit = await trySend(this.#sender.edit(card, messageId, threadRoot?.posted))
    if (edit.kind === 'done') await this.#finish(card, edit.value ?? messageId)
    return edit
  }

  async #post(card: StoredCard, threadRootId: string | undefined): Promise<Done | RateLimited | Rejected> {
    // `posting` is still set if an earlier attempt didn't finish. Its message may exist, unless it was rate-limited.
    const isRetry = card.posting
    if (isRetry && !card.wasThrottled) return this.#resumePost(card, threadRootId)

    await this.#cards.markPosting(card.key)
    const post = await trySend(this.#sender.post(card, isRetry, threadRootId))
    if (post.kind === 'throttled') await this.#cards.markThrottled(card.key)
    if (post.kind === 'done') await this.#finish(card, post.value)
    return post
  }

  /**
   * Posts a card that an earlier attempt may have posted already. If the sender finds that message, it returns its ID
   * and leaves its content as it is, which may be an older state of the card.
   */
  async #resumePost(card: StoredCard, threadRootId: string | undefined): Promise<Done | RateLimited | Rejected> {
    const isRetry = card.posting
    const post = await trySend(this.#sender.post(card, isRetry, threadRootId))
    if (post.kind !== 'done') return post

    // The oldest state that the message can show is the first, or the one at which an earlier message was abandoned.
    const oldestVersion = card.replaced?.version ?? 1
    if (card.version > oldestVersion) {
      // Record only that state as sent. The latest one is then still unsent, so the message is edited next.
      await this.#cards.markSent({ ...card, version: oldestVersion }, post.value)
    } else {
      await this.#finish(card, post.value)
    }
    return post
  }

  /** Queues the card's files and then marks it as sent. In that order, a crash in between can't lose the files. */
  async #finish(card: StoredCard, messageId: string): Promise<void> {
    const { image, files = [] } = card.message
    const hasFiles = image?.url.startsWith('data:') || files.length > 0
    if (hasFiles && this.#sender.attach && !card.attached) await this.#options.outbox.queueFiles(card)
    await this.#cards.markSent(card, messageId)
  }

  /**
   * Handles a card whose message can't be edited or posted. If the message of a result no longer exists, the result is
   * posted again. We give up on progress updates and on rejected posts.
   */
  async #repostOrGiveUp(card: StoredCard, reason: string): Promise<void> {
    const { log } = this.#options
    const { key, target, posted: messageId } = card
    if (messageId !== undefined && !isTransientState(card)) {
      log.warn({ card: key, reason }, 'a message cannot be edited, so its card is posted again')
      return this.#cards.replaceMessage(card, messageId)
    }

    log.warn({ card: key, target, reason }, 'message is gone, its card is not shown any more')
    if (messageId === undefined) await this.#sender.onRefused?.(card, reason)
    await this.#cards.removeFromWaiting(deliveryThreadOf(card), key)

    // Requeue the card if a newer state was stored meanwhile. That may be the result, so it needs its own attempt.
    const newest = await this.#cards.get(key)
    if (newest && newest.version > card.version) await this.#cards.requeue(card)
  }

  async #deliverFiles(key: string, { isRetry }: { isRetry: boolean }): Promise<Done | RateLimited> {
    const card = await this.#cards.get(key)
    if (!card || card.attached) return { kind: 'done' }

    if (card.posted === undefined) {
      // Throw to retry while the card is still waiting. If we've given up on the card, give up on its files too.
      const waiting = await this.#cards.listWaiting(deliveryThreadOf(card))
      if (waiting.includes(key)) throw new Error('the text of the card is not sent yet')
      return { kind: 'done' }
    }

    const upload = await trySend(this.#sender.attach?.(await this.#present(card), card.posted, isRetry))
    if (upload.kind === 'throttled') return upload
    if (upload.kind === 'gone') {
      const details = { card: key, target: card.target, reason: upload.reason }
      this.#options.log.warn(details, 'the files of a card cannot be shown')
    }
    await this.#cards.markAttached(key)
    return { kind: 'done' }
  }

  /** Returns the card as it should be shown, without its hidden buttons and with the `present` option applied. */
  async #present(stored: StoredCard): Promise<StoredCard> {
    const { present } = this.#options
    const card = withoutHiddenButtons(stored)
    return present ? { ...card, message: await present(card) } : card
  }
}

/** Awaits a sender call. Returns the two errors that a plain retry wouldn't fix as results, and throws others. */
async function trySend<T>(sending: T): Promise<{ kind: 'done'; value: Awaited<T> } | RateLimited | Rejected> {
  try {
    return { kind: 'done', value: await sending }
  } catch (error) {
    if (error instanceof Throttled) return { kind: 'throttled', retryAfterMs: error.retryAfterMs }
    if (error instanceof Gone) return { kind: 'gone', reason: error.message }
    throw error
  }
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
