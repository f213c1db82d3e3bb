/**
 * The outbox for chat cards. Any process can store a card in Redis with `BullOutbox.put`, and the process that is
 * connected to the chat sends it (see delivery.ts). Only the latest state is kept, so updates to 10%, 20% and 30%
 * during a rate limit result in a single edit.
 *
 * The cards of one thread must appear in order, so they wait in a sorted set and are sent one at a time. A card outside
 * a thread counts as the start of its own, and the cards for a pasted block of commands count as one thread.
 * card-store.ts has the data in Redis.
 */
import type { Card, Outbox, PutCondition } from '../../core/cards/outbox.ts'
import { isTransientState } from '../../core/cards/sending.ts'
import type { PressedButton } from '../../core/order.ts'
import { type Job, openQueue, type Queue } from '../store/queues.ts'
import type { RecordCrypto } from '../store/record-crypto.ts'
import type { Redis } from '../store/redis.ts'
import {
  type ButtonVisibility,
  CardStore,
  deliveryThreadOf,
  listButtonIds,
  platformOf,
  type StoredCard,
} from './card-store.ts'
import { type DeliveryJobData, toThreadJob } from './delivery-jobs.ts'

/** How long to delay a file upload. It needs the ID of the card's message, which is usually stored by then. */
const filesDelayMs = 250
/** Retry practically forever, so that each card's latest state is sent even after an outage that lasts hours. */
const jobOptions = { attempts: 100_000, backoff: { type: 'delivery' }, removeOnComplete: true, removeOnFail: true }

export const deliveryQueue = (platform: string) => `deliver-${platform}`

/** Stores cards, and queues the BullMQ jobs that deliver them. */
export class BullOutbox implements Outbox {
  readonly #cards: CardStore
  readonly #queues = new Map<string, Queue<DeliveryJobData>>()
  readonly #installation: { redis: Redis; prefix: string }

  constructor(redis: Redis, prefix: string, recordCrypto: RecordCrypto) {
    this.#cards = new CardStore(redis, prefix, recordCrypto)
    this.#installation = { redis, prefix }
  }

  /** Stores a card and queues its delivery. Returns `false` if a later state of the card is already stored. */
  async put(card: Card, condition?: PutCondition): Promise<boolean> {
    const result = await this.#cards.put(card, condition)
    if (result === 'stored') {
      const threadId = deliveryThreadOf(card)
      const job = await this.queueDelivery(threadId)
      // Deliver results and questions without delay. Only the transient states (queued, running, stale) can wait.
      if (!isTransientState(card)) await this.resumeHeldThread(threadId, job)
    }
    return result !== 'outdated'
  }

  find = (key: string): Promise<StoredCard | undefined> => this.#cards.get(key)

  hideButton(button: PressedButton): Promise<void> {
    return this.#showButtonAs('hidden', button)
  }

  restoreButton(button: PressedButton): Promise<void> {
    return this.#showButtonAs('offered', button)
  }

  async #showButtonAs(visibility: ButtonVisibility, { card: key, action }: PressedButton): Promise<void> {
    const card = await this.#cards.get(key)
    if (!card || !listButtonIds(card).includes(action)) return

    await this.#cards.setButtonVisibility(card, action, visibility)
    await this.queueDelivery(deliveryThreadOf(card))
  }

  /**
   * Queues a delivery job for the thread. Only one job per thread runs at a time, which preserves the order. One more
   * can wait behind it, to pick up states that the running job missed.
   */
  async queueDelivery(threadId: string): Promise<Pick<Job, 'id'>> {
    const queue = this.#queue(platformOf(threadId))
    const { name, data } = toThreadJob(threadId)
    return queue.add(name, data, { deduplication: { id: threadId, keepLastIfActive: true } })
  }

  /** Queues the upload of a card's files as a separate job, so that a failing upload doesn't block the thread. */
  async queueFiles({ key, target }: Card): Promise<void> {
    const queue = this.#queue(platformOf(target))
    await queue.add('files', { filesOf: key }, { deduplication: { id: `files-${key}` }, delay: filesDelayMs })
  }

  /**
   * Ends the delay of a thread's delivery job if it was only holding back progress updates, so that a result doesn't
   * have to wait. Other delays, such as a retry backoff, are left alone.
   */
  async resumeHeldThread(threadId: string, { id: jobId }: Pick<Job, 'id'>): Promise<void> {
    const hold = await this.#cards.releaseHold(threadId)
    if (hold === 'not-held' || jobId === undefined) return

    const job = await this.#queue(platformOf(threadId)).getJob(jobId)
    // `promote` fails if the delay has expired in the meantime, which is fine.
    await job?.promote().catch(() => {})
  }

  #queue(platform: string): Queue<DeliveryJobData> {
    return this.#queues.getOrInsertComputed(platform, () =>
      openQueue(deliveryQueue(platform), this.#installation, jobOptions),
    )
  }

  async close(): Promise<void> {
    await Promise.all([...this.#queues.values()].map((queue) => queue.close()))
  }
}
