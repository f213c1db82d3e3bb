/**
 * Opens BullMQ queues and workers with settings that let one process continue the jobs of another.
 *
 * BullMQ gives a running job a lock in Redis, which its process keeps renewing. When the lock expires, the job is
 * "stalled" and goes to another process. Quorum relies on this after a crash, so a job may stall practically any number
 * of times, and every processor must be safe to run again from the top.
 *
 * The rest of the file covers cases in which BullMQ alone misbehaves: a Redis that refuses writes, a job that one
 * process runs twice at once, a clock that is set back, and writes lost in a reconnect.
 */
import { setTimeout as delay } from 'node:timers/promises'
import {
  DelayedError,
  defaultRepeatStrategy,
  type Job,
  type JobsOptions,
  type Processor,
  Queue,
  Worker,
  type WorkerOptions,
} from 'bullmq'
import { watchClockSetBack } from '../../core/time.ts'
import { keepWaitsCapped } from './clock-steps.ts'
import { watchReconnect } from './data-loss.ts'
import type { Redis } from './redis.ts'
import { findWriteRefusal } from './write-probe.ts'

interface Installation {
  redis: Redis
  prefix: string
  /** How long an unresponsive process keeps its jobs. @default takeover.lockDuration */
  takeoverMs?: number | undefined
}

/**
 * When a process is killed, another one continues its jobs after about 9 s (8.6 to 9.4 measured). With shorter locks, jobs
 * of busy processes were taken over too. A crash is no failure of the job, so BullMQ must never end a job for it.
 */
export const takeover = { lockDuration: 10_000, stalledInterval: 5_000, maxStalledCount: 1_000_000 } as const

/** Opens a BullMQ queue. Errors of its connection are logged where the connection was made. */
export function openQueue<T = unknown>(name: string, { redis, prefix }: Installation, defaults: JobsOptions): Queue<T> {
  const queue = new Queue<T>(name, {
    connection: redis as never,
    prefix,
    defaultJobOptions: defaults,
    // BullMQ asks for the version once. If Redis is away just then, the queue repeats that error for as long as the
    // process lives. `refuseOldServer` checks the version instead.
    skipVersionCheck: true,
  })
  queue.on('error', () => {})
  return queue as Queue<T>
}

const refusalBackoffMs = 1000

/** If Redis refuses to hand out a job, BullMQ asks again without a pause, thousands of times a second. */
class BackoffWorker<T> extends Worker<T> {
  protected override async moveToActive(token: string, name?: string): Promise<Job<T>> {
    try {
      return await super.moveToActive(token, name)
    } catch (error) {
      if (findWriteRefusal(String(error))) await delay(refusalBackoffMs)
      throw error
    }
  }
}

/** Starts a BullMQ worker, which also takes over the jobs of killed processes. */
export function startQueueWorker<T>(
  name: string,
  { redis, prefix, takeoverMs = takeover.lockDuration }: Installation,
  work: Processor<T>,
  options: Pick<WorkerOptions, 'concurrency' | 'settings'> & { onError?(error: Error): void },
): Worker<T> {
  const { onError = () => {}, ...workerOptions } = options
  const timing = { ...takeover, lockDuration: takeoverMs, stalledInterval: Math.round(takeoverMs / 2) }
  const processor = renewNeglectedLocks(work, takeoverMs)

  const worker = new BackoffWorker<T>(name, processor, {
    connection: redis as never,
    prefix,
    ...timing,
    ...workerOptions,
  })
  worker.on('error', onError)
  keepWaitsCapped(worker, redis, takeoverMs)
  return worker
}

/**
 * A process that has lost a job's lock may take the job again while the older run goes on. BullMQ keeps one renewal for each
 * job id and stops it when that run ends, so the newer run would lose its lock too, and so would each one after it.
 * BullMQ also times its renewals by the wall clock, so it makes none for as long as that was set back.
 */
function renewNeglectedLocks<T>(work: Processor<T>, lockMs: number): Processor<T> {
  const newestRuns = new Map<string, Job<T>>()
  return async (job, token) => {
    const id = job.id!
    const isRetaken = newestRuns.has(id)
    newestRuns.set(id, job)
    const wasClockSetBack = watchClockSetBack()

    // Redis renews a lock only for the token that holds it, and a failed renewal is followed by the next.
    const renewal = setInterval(() => {
      if (isRetaken || wasClockSetBack()) job.extendLock(token!, lockMs).catch(() => {})
    }, lockMs / 4).unref()
    try {
      return await work(job, token)
    } finally {
      clearInterval(renewal)
      if (newestRuns.get(id) === job) newestRuns.delete(id)
    }
  }
}

/** Queues a completed job again if Redis may have stored its completion and lost what it wrote before. */
export function repeatAfterReconnect(worker: Worker, redis: Redis): void {
  const reconnects = new WeakMap<Job, () => boolean>()
  worker.on('active', (job) => reconnects.set(job, watchReconnect(redis)))
  worker.on('completed', (job) => {
    if (reconnects.get(job)?.()) job.retry('completed').catch((error) => worker.emit('error', error))
  })
}

/** Puts the running job back into its queue and runs it again after `ms`. Not counted as an attempt. */
export async function postpone(job: Job, token: string | undefined, ms: number): Promise<never> {
  await job.moveToDelayed(Date.now() + ms, token)
  throw new DelayedError()
}

/** The next time of a cron pattern after a moment, in milliseconds. Undefined for an invalid pattern or if there is none. */
export function findNextCronTime({ pattern, tz }: { pattern: string; tz: string }, after: number): number | undefined {
  try {
    return defaultRepeatStrategy(after, { pattern, tz }) || undefined
  } catch {
    return undefined
  }
}

export type { Job, Queue, Worker }
