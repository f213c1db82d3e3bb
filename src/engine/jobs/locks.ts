/**
 * Implements the named Redis locks that keep two jobs from changing the same thing at the same time.
 *
 * Each lock has two keys: a string with the ID of the job that holds the lock, and a sorted set of the jobs that are
 * waiting in line for it. Lua scripts make each check-and-update atomic.
 */
import type { OrderedJob } from '../../core/order.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import type { Redis } from '../store/redis.ts'

/** How long a lock lasts unless it is extended. The expiry keeps an abandoned job from blocking others for long. */
const lockTtlMs = 30_000

/**
 * Acquires the lock if the job holds it, or if it is free and the job is first in line. KEYS: lock, waiters. ARGV:
 * jobId, lockTtlMs.
 */
const acquireScript = `
local holder = redis.call('GET', KEYS[1])
if holder and holder ~= ARGV[1] then return 0 end
if not holder and redis.call('ZRANGE', KEYS[2], 0, 0)[1] ~= ARGV[1] then return 0 end
redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
redis.call('ZREM', KEYS[2], ARGV[1])
return 1`

/** Resets the lock's expiry, or returns 0 if the job doesn't hold it. KEYS: lock. ARGV: jobId, lockTtlMs. */
const extendScript = `
if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
return redis.call('PEXPIRE', KEYS[1], ARGV[2])`

/** Removes the job from the waiters, and deletes the lock if the job holds it. KEYS: lock, waiters. ARGV: jobId. */
const releaseScript = `
redis.call('ZREM', KEYS[2], ARGV[1])
if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('DEL', KEYS[1]) end`

/**
 * Manages named locks such as `main:guest:100`. Jobs get a lock in the order in which they were requested.
 *
 * A lock belongs to the job rather than the process, so a process that resumes the job within 30 seconds of a crash
 * still holds its locks. Waiting doesn't expire: a job that never runs again stays in line until `release` is called
 * for it.
 */
export class Locks {
  readonly #redis: Redis
  readonly #prefix: string

  constructor(redis: Redis, prefix: string) {
    this.#redis = redis
    this.#prefix = prefix
  }

  #lockKey = (name: string) => `${this.#prefix}:lock:${name}`
  #lineKey = (name: string) => `${this.#prefix}:waiters:${name}`

  /**
   * Adds a job to the lock's waiting line, unless it is already there. Must be called before `acquire`.
   * @param requestedAt The job's place in the line, normally a time in milliseconds. The lowest value goes first.
   */
  async joinLine(name: string, jobId: string, requestedAt: number): Promise<void> {
    await this.#redis.zadd(this.#lineKey(name), 'NX', requestedAt, jobId)
  }

  /** Returns the ID of the job that will get the lock next, or `undefined` if no job is waiting. */
  async firstInLine(name: string): Promise<string | undefined> {
    return (await this.#redis.zrange(this.#lineKey(name), 0, '0'))[0]
  }

  /** Tries to acquire the lock without waiting. Returns `false` if another job holds it or is ahead in the line. */
  async acquire(name: string, jobId: string): Promise<boolean> {
    const result = await this.#redis.eval(acquireScript, 2, this.#lockKey(name), this.#lineKey(name), jobId, lockTtlMs)
    return result === 1
  }

  /** Returns the ID of the job that holds the lock, or `undefined` if the lock is free. */
  async holderOf(name: string): Promise<string | undefined> {
    return (await this.#redis.get(this.#lockKey(name))) ?? undefined
  }

  /** Resets the lock's expiry to 30 seconds from now. Returns `false` if the job no longer holds the lock. */
  async extend(name: string, jobId: string): Promise<boolean> {
    return (await this.#redis.eval(extendScript, 1, this.#lockKey(name), jobId, lockTtlMs)) === 1
  }

  /** Releases the lock, or removes the job from its waiting line. Never releases a lock that another job holds. */
  async release(name: string, jobId: string): Promise<void> {
    await this.#redis.eval(releaseScript, 2, this.#lockKey(name), this.#lineKey(name), jobId)
  }
}

/**
 * Returns the names of the locks that the job's worker declares. Returns an empty list if the worker is unknown or the
 * payload is invalid, because such a job can't run and must not break a listing of all jobs.
 */
export function listJobLocks({ worker: name, payload }: OrderedJob, catalogue: Catalogue): string[] {
  const worker = catalogue.worker(name)
  return worker?.payload.safeParse(payload).success ? worker.locks(payload) : []
}
