/**
 * Delivers the cards in the outbox to one chat platform. A card is a message that is edited as its state changes.
 *
 * Cards that must appear in order, such as those of one thread, form a lane. Each lane is one BullMQ job, so lanes are
 * delivered at the same time, and only the newest state of a card is sent. Under a rate limit, edits that only show
 * progress ("passing" states) are skipped for a while, so that they do not hold up results.
 *
 * A process can die after the platform has accepted a post and before its id is stored. So a card is marked as
 * `posting` first, and the next attempt asks the sender to search for the message before it posts another.
 */

import { DelayedError } from 'bullmq'
import { backoffMs } from '../../core/backoff.ts'
import { Gone, isTransientState, Throttled } from '../../core/cards/sending.ts'
import type { Log } from '../../core/log.ts'
import type { Message } from '../../core/message.ts'
import type { Loops } from '../loops/loops.ts'
import { watchReconnect } from '../store/data-loss.ts'
import { type Job, postpone, startQueueWorker, type Worker } from '../store/queues.ts'
import type { Redis } from '../store/redis.ts'
import { burstGate } from './burst-gate.ts'
import { type BullOutbox, type CardStore, deliveryQueue, laneOf, type StoredCard } from './outbox.ts'

/** What a chat platform does to deliver a card. */
export interface ChatSender {
  readonly platform: string
  /**
   * Posts a new message and returns the platform's id of it. `again`: an earlier try may have succeeded although its
   * answer was lost, so search for the message by its key before posting. Only a message that is newer than
   * `card.replaced` counts.
   */
  post(card: StoredCard, again: boolean, threadRoot: string | undefined): Promise<string>
  /** Returns the platform's id if the message has got a new one. */
  edit(card: StoredCard, posted: string, threadRoot: string | undefined): Promise<void> | Promise<string>
  /**
   * Shows the files of a card that has been posted, on platforms where they do not travel with its text. `again`: an earlier
   * try may have succeeded.
   */
  attach?(card: StoredCard, posted: string, again: boolean): Promise<void>
  /** Called when the platform has refused for good to post a card. */
  onRefused?(card: StoredCard, reason: string): Promise<void>
}

export interface DeliveryOptions {
  redis: Redis
  prefix: string
  cards: CardStore
  outbox: BullOutbox
  loops: Loops
  sender: ChatSender
  /** The message of a card as its reader gets it. Absent: as it is stored. */
  present?(card: StoredCard): Promise<Message>
  /** Waits are so many times shorter, for tests that play hours. @default 1 */
  tempo?: number
  log: Pick<Log, 'warn' | 'error'>
}

const sweepIntervalMs = 5_000
const maxParallelDeliveries = 50

/** A lane whose cards have new states, or a card whose files are to be shown. */
type Delivery = { lane: string } | { filesOf: string }

/** Starts the queue worker that delivers the cards of one platform. */
export function startDelivery(options: DeliveryOptions): Worker<Delivery> {
  const { cards, sender, log, outbox, tempo = 1 } = options
  const worker = startQueueWorker<Delivery>(
    deliveryQueue(sender.platform),
    options,
    async (job, token) => {
      try {
        if ('filesOf' in job.data) return await deliverFiles(job.data.filesOf, job.attemptsStarted > 1, options)
        const heldBack = await deliverLane(job.data.lane, options)
        if (heldBack) await delayProgressEdits(job.data.lane, job, token!, heldBack.retryAfterMs, options)
      } catch (error) {
        if (!(error instanceof Throttled)) throw error
        await postpone(job, token, error.retryAfterMs / tempo)
      }
    },
    {
      concurrency: maxParallelDeliveries,
      settings: { backoffStrategy: (attempts) => backoffMs(attempts) / tempo },
      onError: (error) => log.error({ error: error.message }, 'delivery worker'),
    },
  )
  worker.on('failed', (job, error) =>
    log.warn({ ...job?.data, error: error.message }, 'delivery failed, will be tried again'),
  )

  // A crash between storing a card and starting its delivery leaves a lane that nobody delivers.
  const sweeping = options.loops.start({ name: 'redelivery', intervalMs: sweepIntervalMs }, async () => {
    for (const lane of await cards.lanes(sender.platform)) await outbox.wake(lane)
  })
  worker.on('closing', () => void sweeping.stop())

  return worker
}

/** Delays a lane in which only passing states are left. A final state that is stored meanwhile ends the wait. */
async function delayProgressEdits(
  lane: string,
  job: Job,
  token: string,
  ms: number,
  { cards, outbox, tempo = 1 }: DeliveryOptions,
) {
  await job.moveToDelayed(Date.now() + ms / tempo, token)
  await cards.hold(lane)
  // A final state may have been stored before the lane was marked.
  for (const key of await cards.listWaiting(lane)) {
    const card = await cards.get(key)
    if (card && !(card.posted !== undefined && isTransientState(card))) await outbox.hurry(lane, job.id!)
  }
  throw new DelayedError()
}

/** Delivers the cards of a lane. Returns the wait that the platform asks for if passing states are left. */
async function deliverLane(lane: string, options: DeliveryOptions): Promise<Throttled | undefined> {
  const { cards, log } = options
  let heldBack: Throttled | undefined
  for (let skipped = 0; ; ) {
    await burstGate.waitUntilOpen()
    const key = await cards.first(lane, skipped)
    if (key === undefined) break

    const hasReconnected = watchReconnect(options.redis)
    const card = await cards.get(key)
    if (!card) {
      const reason = await cards.drop(lane, key)
      if (reason === 'absent') log.warn({ card: key }, 'a card waited until Redis had forgotten it, so it is not shown')
      if (reason === 'forged') log.error({ card: key }, 'a card was not signed by this installation; not shown')
      continue
    }
    if (laneOf(card) !== lane) {
      // Sending removes a card only from its own lane, so it would be sent forever.
      log.error({ card: key }, 'a card was in the lane of another thread; removed from it')
      await cards.removeFromLane(lane, key)
      continue
    }

    try {
      await deliverCard(card, options)
      // Redis may have lost the message of the web chat, or have given the version that was sent to a newer state.
      if (hasReconnected()) await cards.requeue(lane, key)
    } catch (error) {
      if (error instanceof Throttled && card.posted !== undefined && isTransientState(card)) {
        heldBack = error
        skipped += 1
        continue
      }
      if (!(error instanceof Gone)) throw error
      await handleGoneMessage(card, error, options)
    }
  }

  if (!heldBack) await cards.close(lane)
  return heldBack
}

/** Has the card posted again if its state must arrive, and gives it up otherwise. */
async function handleGoneMessage(card: StoredCard, error: Gone, options: DeliveryOptions): Promise<void> {
  const { cards, sender, log } = options
  const { key, target, posted } = card
  const reason = error.message

  if (posted !== undefined && !isTransientState(card)) {
    log.warn({ card: key, reason }, 'a message cannot be edited, so its card is posted again')
    await cards.replaceMessage(card, posted)
    return
  }

  log.warn({ card: key, target, reason }, 'message is gone, its card is not shown any more')
  if (posted === undefined) await sender.onRefused?.(card, reason)
  await cards.removeGoneCard(card)

  // A state that was stored meanwhile may be the last one, and may reach its reader another way.
  const newestVersion = (await cards.get(key))?.version ?? 0
  if (newestVersion > card.version) await cards.requeue(laneOf(card), key)
}

async function deliverCard(stored: StoredCard, { cards, sender, outbox, present }: DeliveryOptions): Promise<void> {
  const card = { ...stored, message: (await present?.(stored)) ?? stored.message }
  const root = card.thread === undefined ? undefined : (await cards.get(card.thread))?.posted

  let posted: string
  if (card.posted === undefined) {
    const mayBePosted = card.posting && !card.wasThrottled
    if (!mayBePosted) await cards.markPosting(card.key)
    posted = await sender.post(card, card.posting, root).catch(async (error) => {
      if (error instanceof Throttled && !mayBePosted) await cards.markPosting(card.key, 'throttled')
      throw error
    })
    // The message of an earlier try may show the first state: the card stays in its lane and is edited next.
    const firstVersion = card.replaced?.version ?? 1
    if (mayBePosted && card.version > firstVersion) return cards.markSent({ ...card, version: firstVersion }, posted)
  } else {
    posted = (await sender.edit(card, card.posted, root)) ?? card.posted
  }

  // The files are queued before the card counts as sent, so that a crash in between loses no file.
  if (sender.attach && !card.attached && hasFiles(card)) await outbox.attach(card)
  await cards.markSent(card, posted)
}

const hasFiles = ({ message: { image, files } }: StoredCard): boolean =>
  image?.url.startsWith('data:') === true || (files?.length ?? 0) > 0

async function deliverFiles(key: string, again: boolean, options: DeliveryOptions): Promise<void> {
  const { cards, sender, present, log } = options
  const card = await cards.get(key)
  if (!card || card.attached) return
  if (card.posted === undefined) {
    const isWaiting = (await cards.listWaiting(laneOf(card))).includes(key)
    if (isWaiting) throw new Error('the text of the card is not sent yet')
    return
  }
  try {
    await sender.attach?.({ ...card, message: (await present?.(card)) ?? card.message }, card.posted, again)
  } catch (error) {
    if (!(error instanceof Gone)) throw error
    log.warn({ card: key, target: card.target, reason: error.message }, 'the files of a card cannot be shown')
  }
  await cards.markAttached(key)
}
