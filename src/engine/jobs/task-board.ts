/**
 * Shares the states of one cluster's Proxmox tasks between processes, so that many waiting jobs need only one poller.
 *
 * A job adds the id of its task (UPID) to the hash `tracked`. The process that holds the lease (`TaskPoller`) reads
 * those tasks from Proxmox, writes their signed states into the hash `states`, and publishes a notice that wakes the
 * job. If that process dies, its lease expires and another one takes over.
 */
import { pause } from '../../core/pause.ts'
import { redact } from '../../core/redact.ts'
import type { TaskBoard, TaskState, TrackedTask } from '../../proxmox/tasks/task-poller.ts'
import { capLeaseLua } from '../store/clock-steps.ts'
import type { RecordCrypto } from '../store/record-crypto.ts'
import type { Redis } from '../store/redis.ts'

/** KEYS lease; ARGV holder ttlMs. */
const leaseScript = `
${capLeaseLua}
local holder = redis.call('GET', KEYS[1])
if holder and holder ~= ARGV[1] then return 0 end
redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
return 1`

/** Stores nothing for a task that nobody waits for any more. KEYS tracked states notice; ARGV upid sealedState. */
const publishScript = `
if redis.call('HEXISTS', KEYS[1], ARGV[1]) == 0 then return 0 end
redis.call('HSET', KEYS[2], ARGV[1], ARGV[2])
return redis.call('PUBLISH', KEYS[3], ARGV[1])`

/** How often to check without a notice, as notices are lost while the connection is down. */
const checkIntervalMs = 2000

export class RedisTaskBoard implements TaskBoard {
  readonly #redis: Redis
  readonly #base: string
  readonly #holder: string
  readonly #recordCrypto: RecordCrypto
  readonly #waiters = new Map<string, Set<() => void>>()
  readonly #onTracked = new Set<() => void>()

  /** `holder` names this process. `subscriber` must be a separate connection, because it listens for notices. */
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
    options.subscriber.on('message', (from: string, notice: string) => {
      if (from !== channel) return

      const callbacks = notice === 'tracked' ? this.#onTracked : this.#waiters.get(notice)
      for (const callback of callbacks ?? []) callback()
    })
  }

  async acquireLease(ttlMs: number): Promise<boolean> {
    return (await this.#redis.eval(leaseScript, 1, `${this.#base}:lease`, this.#holder, ttlMs)) === 1
  }

  async tracked(): Promise<TrackedTask[]> {
    const all = await this.#redis.hgetall(`${this.#base}:tracked`)
    return Object.entries(all).map(([upid, wantsLog]) => ({ upid, wantsLog: wantsLog === '1' }))
  }

  async publish(upid: string, state: TaskState): Promise<void> {
    const keys = [`${this.#base}:tracked`, `${this.#base}:states`, `${this.#base}:notice`]

    // Anyone who may write to a task's log could have written a secret there.
    const redacted: TaskState = { ...state, logTail: state.logTail.map(redact) }
    if (state.exit !== undefined) redacted.exit = redact(state.exit)

    await this.#redis.eval(publishScript, 3, ...keys, upid, this.#recordCrypto.wrap('task', upid, redacted))
  }

  onTracked(callback: () => void): () => void {
    this.#onTracked.add(callback)
    return () => this.#onTracked.delete(callback)
  }

  /**
   * Waits for the end of a task and returns its last state, without `exit` if the node no longer knows the task.
   * Calls `onChange` for every change. Rejects with the reason of the signal when that aborts.
   */
  async follow(upid: string, signal: AbortSignal, onChange: (state: TaskState) => void): Promise<TaskState> {
    await this.#track(upid)

    // A notice about the task ends the pause between two reads early.
    let notice = new AbortController()
    const callback = () => notice.abort()
    const waiters = this.#waiters.get(upid) ?? new Set()
    this.#waiters.set(upid, waiters.add(callback))

    let lastRaw: string | null = null
    try {
      for (;;) {
        signal.throwIfAborted()
        notice = new AbortController()

        const raw = await this.#redis.hget(`${this.#base}:states`, upid)
        const state = raw === lastRaw ? undefined : this.#recordCrypto.unwrap<TaskState>('task', upid, raw)
        if (state) {
          lastRaw = raw
          onChange(state)
          if (!state.running) return state
        }

        await pause(checkIntervalMs, AbortSignal.any([signal, notice.signal]))
        // A process that was frozen while this one took over its job untracks the task when it continues.
        if (!notice.signal.aborted) await this.#track(upid)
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
    const isNew = await this.#redis.hset(`${this.#base}:tracked`, upid, '1')
    if (isNew === 1) await this.#redis.publish(`${this.#base}:notice`, 'tracked')
  }

  async #untrack(upid: string): Promise<void> {
    await this.#redis.multi().hdel(`${this.#base}:tracked`, upid).hdel(`${this.#base}:states`, upid).exec()
  }
}
