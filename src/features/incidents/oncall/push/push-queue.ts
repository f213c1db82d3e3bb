/**
 * Sends push notifications to phones in the background, so that a slow push server doesn't delay other alerts.
 *
 * Each notification is one BullMQ job plus a signed Redis record that holds its state. The job advances the state one
 * step at a time (see `push-steps.ts`), saves it after each step, and postpones itself when it has to wait.
 *
 * After a crash, another worker repeats the step that wasn't saved, so a message can be sent twice with the same ID. We
 * keep the records of finished notifications, so adding one again sends nothing.
 */
import { clockSlackMs } from '../../../../core/time.ts'
import {
  type Job,
  openQueue,
  postpone,
  type Queue,
  startQueueWorker,
  type Worker,
} from '../../../../engine/store/queues.ts'
import type { Redis } from '../../../../engine/store/redis.ts'
import { keepPagesSeconds } from '../page-cards.ts'
import { type Push, requestGapMs, type StepOptions, takeStep } from './push-steps.ts'

interface Options extends StepOptions {
  redis: Redis
  prefix: string
  /** How many times faster than real time the `now` clock runs. For tests. */
  speed?: number
}

/** Set high, so that jobs waiting on an unresponsive server don't take up all the slots. */
const concurrency = 100

/** The queue of push notifications. Every worker process has an instance, and a job runs in one of them at a time. */
export class PushQueue {
  readonly #options: Options
  readonly #queue: Queue
  readonly #worker: Worker

  constructor(options: Options) {
    this.#options = options
    this.#queue = openQueue('push', options, {
      removeOnComplete: true,
      removeOnFail: true,
      // These attempts cover Redis errors. Errors from a push server are retried by the steps themselves.
      attempts: 1000,
      backoff: { type: 'fixed', delay: requestGapMs },
    })

    this.#worker = startQueueWorker('push', options, (job, token) => this.#processJob(job, token), { concurrency })
    this.#worker.on('failed', (_job, err) => options.log.warn({ err }, 'a push notification is tried again'))
  }

  /**
   * Queues a notification.
   * @param once a deduplication key. Adding the same key and service again, from any worker, sends nothing new.
   */
  async add({ cause, person, service }: Pick<Push, 'cause' | 'person' | 'service'>, once: string): Promise<void> {
    const { redis, recordCrypto, now } = this.#options
    const id = `p${recordCrypto.name(['push', once, service])}`
    const queuedAtMs = now()
    const push: Push = { id, cause, person, service, state: 'sending', queuedAtMs, notBeforeMs: 0, failedAttempts: 0 }

    await redis.set(this.#key(id), recordCrypto.wrap('push', id, push), 'EX', keepPagesSeconds, 'NX')
    await this.#queue.add('push', {}, { jobId: id })
  }

  async #processJob(job: Job, token: string | undefined): Promise<void> {
    const { redis, recordCrypto, now, speed = 1 } = this.#options
    const id = job.id!
    let push = recordCrypto.unwrap<Push>('push', id, await redis.get(this.#key(id)))

    // If the record was saved in the future, the clock has been set back, so shift its times back too.
    const clockSetBackMs = (push?.storedAtMs ?? 0) - now()
    if (push && clockSetBackMs > clockSlackMs) {
      push = { ...push, queuedAtMs: push.queuedAtMs - clockSetBackMs, notBeforeMs: push.notBeforeMs - clockSetBackMs }
      await this.#store(push)
    }

    while (push && push.state !== 'finished') {
      const waitMs = push.notBeforeMs - now()
      // `postpone` throws, which ends this run. BullMQ runs the job again after the delay.
      if (waitMs > 0) await postpone(job, token, Math.ceil(waitMs / speed))

      // Save a delay before the request, so that if we crash during it, the next worker doesn't retry too soon.
      await this.#store({ ...push, notBeforeMs: now() + requestGapMs })
      push = await takeStep(push, this.#options)
      await this.#store(push)
    }
  }

  async #store(push: Push): Promise<void> {
    const { redis, recordCrypto, now } = this.#options
    const sealed = recordCrypto.wrap('push', push.id, { ...push, storedAtMs: now() })
    await redis.set(this.#key(push.id), sealed, 'EX', keepPagesSeconds)
  }

  #key = (id: string) => `${this.#options.prefix}:oncall:push:${id}`

  async close(): Promise<void> {
    await this.#worker.close(true)
    await this.#queue.close()
  }
}
