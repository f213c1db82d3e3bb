/**
 * Shares the states of one cluster's Proxmox tasks between processes, so that one poller serves all waiting jobs.
 *
 * A job adds its task's ID (UPID) to the Redis hash `tracked`. The `TaskPoller` of the process that holds the lease
 * queries Proxmox for those tasks, writes their signed states to the hash `states`, and publishes a notification that
 * wakes the job. If that process dies, its lease expires and another process takes over.
 */
import { pause } from '../../core/pause.ts'
import { redact } from '../../core/redact.ts'
import type { TaskState, TrackedTask, TrackedTasks } from '../../proxmox/tasks/task-poller.ts'
import { capLeaseLua } from '../store/clock-steps.ts'
import type { RecordCrypto } from '../store/record-crypto.ts'
import type { Redis } from '../store/redis.ts'
import { releaseLease } from '../store/release-lease.ts'

/** Acquires or renews the polling lease. Returns 0 if another process holds it. KEYS: lease. ARGV: holder, ttlMs. */
const leaseScript = `
${capLeaseLua}
local holder = redis.call('GET', KEYS[1])
if holder and holder ~= ARGV[1] then return 0 end
redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
return 1`

/**
 * Stores a task's state and notifies the waiting jobs. Does nothing if the task is no longer tracked. KEYS: tracked,
 * states, notice. ARGV: upid, sealedState.
 */
const publishScript = `
if redis.call('HEXISTS', KEYS[1], ARGV[1]) == 0 then return 0 end
redis.call('HSET', KEYS[2], ARGV[1], ARGV[2])
return redis.call('PUBLISH', KEYS[3], ARGV[1])`

/** How often we check a task without being notified, because notifications are lost while the connection is down. */
const checkIntervalMs = 2000

export class RedisTrackedTasks implements TrackedTasks {
  readonly #redis: Redis
  readonly #base: string
  readonly #holder: string
  readonly #recordCrypto: RecordCrypto
  /** The callbacks that wake each `follow` call, by UPID. */
  readonly #waiters = new Map<string, Set<() => void>>()
  readonly #onTracked = new Set<() => void>()

  /**
   * `holder` identifies this process. `subscriber` must be a separate Redis connection, because it is used for pub/sub.
   */
  constructor(options: {
    redis: Redis
    subscriber: Redis
    prefix: string
    recordCrypto: RecordCrypto
    cluster: string
    holder: string
  }) {
    this.#redis = options.redis
    this.#base = `${options.prefix}:tasks:${options.cluster}`
    this.#holder = options.holder
    this.#recordCrypto = options.recordCrypto

    const channel = `${this.#base}:notice`
    options.subscriber.subscribe(channel).catch(() => {})
    options.subscriber.on('message', (messageChannel: string, notice: string) => {
      if (messageChannel !== channel) return

      // The message is either `tracked` (a task was added) or the UPID of a task whose state was published.
      const callbacks = notice === 'tracked' ? this.#onTracked : this.#waiters.get(notice)
      for (const callback of callbacks ?? []) callback()
    })
  }

  async acquireLease(ttlMs: number): Promise<boolean> {
    return (await this.#redis.eval(leaseScript, 1, `${this.#base}:lease`, this.#holder, ttlMs)) === 1
  }

  /** Lets another process poll at once, instead of after the lease has expired. */
  async releaseLease(): Promise<void> {
    await releaseLease(this.#redis, `${this.#base}:lease`, this.#holder)
  }

  async tracked(): Promise<TrackedTask[]> {
    const trackedByUpid = await this.#redis.hgetall(`${this.#base}:tracked`)
    return Object.entries(trackedByUpid).map(([upid, wantsLog]) => ({ upid, wantsLog: wantsLog === '1' }))
  }

  async publish(upid: string, state: TaskState): Promise<void> {
    const keys = [`${this.#base}:tracked`, `${this.#base}:states`, `${this.#base}:notice`]

    // Redact the log, because anyone who can write to a task's log could have put a secret there.
    const redacted: TaskState = { ...state, logTail: state.logTail.map(redact) }
    if (state.exit !== undefined) redacted.exit = redact(state.exit)

    await this.#redis.eval(publishScript, 3, ...keys, upid, this.#recordCrypto.wrap('task', upid, redacted))
  }

  onTracked(callback: () => void): () => void {
    this.#onTracked.add(callback)
    return () => this.#onTracked.delete(callback)
  }

  /**
   * Waits for a task to finish and returns its final state, which has no `exit` if the node no longer knows the task.
   * Calls `onChange` on every change. If `signal` aborts, rejects with its reason.
   */
  async follow(upid: string, signal: AbortSignal, onChange: (state: TaskState) => void): Promise<TaskState> {
    await this.#track(upid)

    // A notification about the task aborts this controller, which cuts the pause between two checks short.
    let wakeUp = new AbortController()
    const callback = () => wakeUp.abort()
    const waiters = this.#waiters.get(upid) ?? new Set()
    this.#waiters.set(upid, waiters.add(callback))

    let lastRaw: string | null = null
    try {
      for (;;) {
        signal.throwIfAborted()
        wakeUp = new AbortController()

        const raw = await this.#redis.hget(`${this.#base}:states`, upid)
        // Ignore a state that we have already seen, or whose signature is invalid.
        const state = raw === lastRaw ? undefined : this.#recordCrypto.unwrap<TaskState>('task', upid, raw)
        if (state) {
          lastRaw = raw
          onChange(state)
          if (!state.running) return state
        }

        await pause(checkIntervalMs, AbortSignal.any([signal, wakeUp.signal]))
        // Track the task again in case it was removed. If we took this job over from a frozen process, that process
        // untracks the task when it wakes up.
        if (!wakeUp.signal.aborted) await this.#track(upid)
      }
    } finally {
      waiters.delete(callback)
      if (waiters.size === 0) {
        this.#waiters.delete(upid)
        await this.#untrack(upid).catch(() => {})
      }
    }
  }

  async #track(upid: string): Promise<void> {
    // The value `1` asks the poller for the task's log too. `HSET` returns 1 if the task wasn't tracked before.
    const isNew = await this.#redis.hset(`${this.#base}:tracked`, upid, '1')
    if (isNew === 1) await this.#redis.publish(`${this.#base}:notice`, 'tracked')
  }

  async #untrack(upid: string): Promise<void> {
    await this.#redis.multi().hdel(`${this.#base}:tracked`, upid).hdel(`${this.#base}:states`, upid).exec()
  }
}
