/**
 * Lets one process ask another a question through Redis, when only the other one holds the secret that the answer
 * takes.
 *
 * For example, the bot does not have root's password, so it asks a worker whether root can log in on a node. The
 * question goes into a BullMQ queue. The answer is signed and stored under a key that follows from the question, where
 * the asking process polls for it, and where it is reused until it expires.
 */
import { pause } from '../../core/pause.ts'
import { openQueue, type Queue, startQueueWorker } from '../store/queues.ts'
import type { Keyspace } from '../store/record-crypto.ts'

export interface Topic {
  /** The BullMQ queue in which the questions wait. */
  queue: string
  /** How long an answer is used again. */
  freshMs: number
  /** How long the process that asks waits for an answer. */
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
 * Where in Redis the answer to a question is. It follows from the question, so that nobody can have the answer to one question
 * stored as the answer to another.
 */
const answerKey = ({ queue }: Topic, { prefix, recordCrypto }: RemoteStore, question: unknown): string =>
  `${prefix}:answer:${recordCrypto.name([queue, question])}`

/** Answers the questions of other processes. Answers are signed, so that nobody else who reaches Redis can give one. */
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
      // The process that asked has stopped waiting.
      if (now() - timestamp > topic.waitMs) return
      const key = answerKey(topic, installation, question)
      const dated: DatedAnswer<A> = { at: now(), answer: await answer(question) }
      await redis.set(key, recordCrypto.wrap(topic.queue, key, dated), 'PX', topic.freshMs)
    },
    options,
  )
  return { close: () => worker.close(true) }
}

/** An answer that is further ahead was given before the clock was set back, so its age is unknown. */
const maxHostSkewMs = 5 * 60_000

const questionOptions = { removeOnComplete: true, removeOnFail: true, attempts: 3, backoff: 500 }

/** Asks another process, or uses its last answer while that is fresh. */
export class RemoteAnswers<Q, A> {
  readonly #topic: Topic
  readonly #installation: RemoteStore
  #queue: Queue<QueuedQuestion<Q>> | undefined

  constructor(topic: Topic, installation: RemoteStore) {
    this.#topic = topic
    this.#installation = installation
  }

  /** Undefined when no process has answered in time. `limit` replaces the topic's own. */
  async ask(question: Q, signal?: AbortSignal, limit?: AbortSignal): Promise<A | undefined> {
    const key = answerKey(this.#topic, this.#installation, question)
    const cached = await this.#read(key)
    if (cached) return cached.answer

    // Many processes never ask, so the queue is opened with the first question.
    this.#queue ??= openQueue(this.#topic.queue, this.#installation, questionOptions)

    // The same question of several processes is answered once.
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
