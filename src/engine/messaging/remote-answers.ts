/**
 * Lets one process ask another a question through Redis, for cases where only the other process has the secret that is
 * needed to answer it.
 *
 * For example, the bot doesn't have root's password, so it asks a worker whether root can log in on a node. The
 * question goes into a BullMQ queue. The answer is signed and stored under a key derived from the question. The asking
 * process polls that key, and the answer is reused until it expires.
 */
import { pause } from '../../core/pause.ts'
import { openQueue, type Queue, startQueueWorker } from '../store/queues.ts'
import type { Keyspace } from '../store/record-crypto.ts'

/** The settings for one kind of question, shared by the asking and the answering process. */
export interface Topic {
  /** The name of the BullMQ queue for these questions. */
  queue: string
  /** How long an answer is cached. */
  freshMs: number
  /** How long the asking process waits for an answer. */
  waitMs: number
  checkIntervalMs: number
}

export interface RemoteStore extends Keyspace {
  now: () => number
}

interface QueuedQuestion<Q> {
  question: Q
}

interface DatedAnswer<A> {
  answer: A
  at: number
}

/**
 * Returns the Redis key for a question's answer. The key is derived from the question, so that nobody can get the
 * answer to one question stored as the answer to another.
 */
const answerKey = ({ queue }: Topic, { prefix, recordCrypto }: RemoteStore, question: unknown): string =>
  `${prefix}:answer:${recordCrypto.name([queue, question])}`

/**
 * Starts a queue worker that answers other processes' questions. The answers are signed, so that someone with access to
 * Redis can't forge them.
 */
export function answerQuestions<Q, A>(
  topic: Topic,
  installation: RemoteStore,
  answer: (question: Q) => Promise<A>,
  options: { concurrency: number; onError(error: Error): void },
): { close(): Promise<void> } {
  const { redis, recordCrypto, now } = installation
  const worker = startQueueWorker<QueuedQuestion<Q>>(
    topic.queue,
    installation,
    async ({ data: { question }, timestamp }) => {
      // Skip the question if the asking process has already stopped waiting.
      if (now() - timestamp > topic.waitMs) return
      const key = answerKey(topic, installation, question)
      const dated: DatedAnswer<A> = { at: now(), answer: await answer(question) }
      await redis.set(key, recordCrypto.wrap(topic.queue, key, dated), 'PX', topic.freshMs)
    },
    options,
  )
  // `true` closes the worker without waiting for the questions that it is answering.
  return { close: () => worker.close(true) }
}

/**
 * How far in the future an answer's timestamp may be, to allow for clock differences between hosts. Beyond that, the
 * answer must predate a clock change, so its age is unknown.
 */
const maxHostSkewMs = 5 * 60_000

const questionOptions = { removeOnComplete: true, removeOnFail: true, attempts: 3, backoff: 500 }

/** The asking side: sends questions to another process, and reuses its answers while they are fresh. */
export class RemoteAnswers<Q, A> {
  readonly #topic: Topic
  readonly #installation: RemoteStore
  #queue: Queue<QueuedQuestion<Q>> | undefined

  constructor(topic: Topic, installation: RemoteStore) {
    this.#topic = topic
    this.#installation = installation
  }

  /**
   * Returns the answer, or `undefined` if no process answered in time or `signal` aborted. If `limit` is passed, it
   * replaces the topic's `waitMs` timeout.
   */
  async ask(question: Q, signal?: AbortSignal, limit?: AbortSignal): Promise<A | undefined> {
    const key = answerKey(this.#topic, this.#installation, question)
    const cached = await this.#read(key)
    if (cached) return cached.answer

    // Open the queue lazily, because many processes never ask a question.
    this.#queue ??= openQueue(this.#topic.queue, this.#installation, questionOptions)

    // Deduplicate by key, so that a question that several processes ask is answered only once.
    await this.#queue.add('ask', { question }, { deduplication: { id: key } })

    const signals = [limit ?? AbortSignal.timeout(this.#topic.waitMs)]
    if (signal) signals.push(signal)
    const timeout = AbortSignal.any(signals)

    while (!timeout.aborted) {
      await pause(this.#topic.checkIntervalMs, timeout)
      const reply = await this.#read(key)
      if (reply) return reply.answer
    }
    return undefined
  }

  async #read(key: string): Promise<DatedAnswer<A> | undefined> {
    const { redis, recordCrypto, now } = this.#installation
    const stored = recordCrypto.unwrap<DatedAnswer<A>>(this.#topic.queue, key, await redis.get(key))
    if (!stored) return undefined

    const ageMs = now() - stored.at
    const isFromFuture = ageMs < -maxHostSkewMs
    return ageMs < this.#topic.freshMs && !isFromFuture ? stored : undefined
  }

  close = async (): Promise<void> => this.#queue?.close()
}
