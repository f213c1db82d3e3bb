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

/**
 * Sends push notifications from every worker. Each is one queued job, so one worker at a time makes its requests, and
 * another one continues after a crash. Nobody waits for a push server but that job.
 */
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

    this.#worker = startQueueWorker('push', options, (job, token) => this.#work(job, token), { concurrency })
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

  async #work(job: Job, token: string | undefined): Promise<void> {
    const { redis, recordCrypto, now, speed = 1 } = this.#options
    const id = job.id!
    let push = recordCrypto.unwrap<Push>('push', id, await redis.get(this.#key(id)))

    const setBackMs = (push?.storedAtMs ?? 0) - now()
    if (push && setBackMs > clockSlackMs) {
      push = { ...push, queuedAtMs: push.queuedAtMs - setBackMs, notBeforeMs: push.notBeforeMs - setBackMs }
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
