/**
 * Sends push notifications to phones in the background, so that a slow push server delays no other alert.
 *
 * Each notification is one BullMQ job and one signed record in Redis with its state. The job takes a step, stores the
 * record, and is postponed when it has to wait. After a crash, another worker repeats the step that was not stored, so
 * a message can be sent twice, with the same id. A finished record is kept, so adding the notification again sends
 * nothing.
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
  /** How many times faster than real time `now` runs, for tests. */
  speed?: number
}

/** Servers that do not answer must not use up the places of those that do. */
const concurrency = 100

/** Every worker has one, and each job runs in one worker at a time. */
export class PushQueue {
  readonly #options: Options
  readonly #queue: Queue
  readonly #worker: Worker

  constructor(options: Options) {
    this.#options = options
    this.#queue = openQueue('push', options, {
      removeOnComplete: true,
      removeOnFail: true,
      // These attempts are for errors of Redis. The steps retry those of a push server themselves.
      attempts: 1000,
      backoff: { type: 'fixed', delay: requestGapMs },
    })

    this.#worker = startQueueWorker('push', options, (job, token) => this.#processJob(job, token), { concurrency })
    this.#worker.on('failed', (_job, err) => options.log.warn({ err }, 'a push notification is tried again'))
  }

  /** @param once the same value queues nothing new for the same service, whenever and in whichever worker */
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

    const clockSetBackMs = (push?.storedAtMs ?? 0) - now()
    if (push && clockSetBackMs > clockSlackMs) {
      push = { ...push, queuedAtMs: push.queuedAtMs - clockSetBackMs, notBeforeMs: push.notBeforeMs - clockSetBackMs }
      await this.#store(push)
    }

    while (push && push.state !== 'finished') {
      const waitMs = push.notBeforeMs - now()
      if (waitMs > 0) await postpone(job, token, Math.ceil(waitMs / speed))

      // If this process dies during the request, the next one still leaves the gap.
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
