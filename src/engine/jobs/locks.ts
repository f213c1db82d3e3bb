/**
 * Named locks in Redis with a fair queue. Each has two keys: a string with the id of the job that holds it, and a
 * sorted set of the jobs that wait (its "line"). Lua scripts make each check and change atomic.
 */
import type { OrderedJob } from '../../core/order.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import type { Redis } from '../store/redis.ts'

/** A lock that nobody extends ends after this time, so that a job that is never run again holds up nobody for long. */
const lockTtlMs = 30_000

/** KEYS: lock, line. ARGV: jobId, lockTtlMs. */
const acquireScript = `
local holder = redis.call('GET', KEYS[1])
if holder and holder ~= ARGV[1] then return 0 end
if not holder and redis.call('ZRANGE', KEYS[2], 0, 0)[1] ~= ARGV[1] then return 0 end
redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
redis.call('ZREM', KEYS[2], ARGV[1])
return 1`

/** KEYS: lock. ARGV: jobId, lockTtlMs. */
const extendScript = `
if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
return redis.call('PEXPIRE', KEYS[1], ARGV[2])`

/** KEYS: lock, line. ARGV: jobId. */
const releaseScript = `
redis.call('ZREM', KEYS[2], ARGV[1])
if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('DEL', KEYS[1]) end`

/**
 * Named locks in Redis, such as `main:guest:100`. Jobs get a lock in the order in which they were requested.
 * The owner is the job, not the process: a process that continues the job within 30 seconds after a crash already holds its
 * locks. A job that never runs again stays in line until `release` is called for it.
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

  /** Puts a job into the line for a lock; it keeps its place when this is called again. Required before `acquire`. */
  async joinLine(name: string, jobId: string, requestedAt: number): Promise<void> {
    await this.#redis.zadd(this.#lineKey(name), 'NX', requestedAt, jobId)
  }

  /** The job that gets the lock next. */
  async firstInLine(name: string): Promise<string | undefined> {
    return (await this.#redis.zrange(this.#lineKey(name), 0, '0'))[0]
  }

  /** True if the job now holds the lock. False while another job holds it or is in front of this one. */
  async acquire(name: string, jobId: string): Promise<boolean> {
    const result = await this.#redis.eval(acquireScript, 2, this.#lockKey(name), this.#lineKey(name), jobId, lockTtlMs)
    return result === 1
  }

  /** The job that holds the lock. */
  async holderOf(name: string): Promise<string | undefined> {
    return (await this.#redis.get(this.#lockKey(name))) ?? undefined
  }

  /** Holds the lock for another 30 seconds. False if the job no longer holds it. */
  async extend(name: string, jobId: string): Promise<boolean> {
    return (await this.#redis.eval(extendScript, 1, this.#lockKey(name), jobId, lockTtlMs)) === 1
  }

  /** Gives the lock back, or leaves the line for it. Does nothing to a lock of another job. */
  async release(name: string, jobId: string): Promise<void> {
    await this.#redis.eval(releaseScript, 2, this.#lockKey(name), this.#lineKey(name), jobId)
  }
}

/** The locks that a job's worker declares. A job with an unreadable payload never runs, and must not break a list of all jobs. */
export function listJobLocks({ worker: name, payload }: OrderedJob, catalogue: Catalogue): string[] {
  const worker = catalogue.worker(name)
  return worker?.payload.safeParse(payload).success ? worker.locks(payload) : []
}
