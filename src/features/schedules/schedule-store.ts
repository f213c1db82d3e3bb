/**
 * Stores the schedules of recurring jobs (HA drills and restore tests) in Redis. Each schedule is one signed record
 * that includes its most recent runs.
 *
 * A user who cancels a run races with the worker that starts it. Both write their outcome with an atomic update, and
 * the first one wins.
 *
 * The signature prevents forgery, but anyone with write access to Redis could put back an older record. We therefore
 * also log cancellations in the audit trail, which is checked before a run starts.
 */
import type { WriteAudit } from '../../core/audit.ts'
import type { Identity } from '../../core/roles.ts'
import type { Keyspace } from '../../engine/store/record-crypto.ts'
import { SealedHash } from '../../engine/store/sealed-hash.ts'
import { nextOpenRun, type RunOutcome, type Schedule, type ScheduledRun, type ScheduleKind } from './schedule.ts'

type ScheduleKey = Pick<Schedule, 'cluster' | 'id'>

/** How many runs we keep for each schedule. */
const maxRuns = 24
/** How long a reservation lasts. If its worker crashes, another one takes over after this time. */
export const reserveForMs = 60_000

interface Options extends Keyspace {
  kind: ScheduleKind
  audit: WriteAudit
  /** Records the audit trail's latest position outside Redis, so that truncating the trail would be noticed. */
  note(): Promise<void>
  /** Returns the current Unix time in milliseconds. */
  now(): number
}

export class ScheduleStore<S extends Schedule> {
  readonly #options: Options

  constructor(options: Options) {
    this.#options = options
  }

  #key = (cluster: string) => `${this.#options.prefix}:${this.#options.kind.name}-schedules:${cluster}`
  #reservationKey = ({ cluster, id }: ScheduleKey) => `${this.#key(cluster)}:reserved:${id}`

  #schedules(cluster: string): SealedHash<S> {
    const { redis, recordCrypto } = this.#options
    const key = this.#key(cluster)
    const purpose = `${this.#options.kind.name}-schedule`
    // All kinds of schedule share one record format, which is stored under the name `drill-schedule`.
    return new SealedHash({ redis, recordCrypto, key, cluster, kind: 'drill-schedule', purpose })
  }

  /** Adds a schedule, unless one with the same ID already exists. */
  async add(schedule: S): Promise<void> {
    await this.#schedules(schedule.cluster).update(schedule.id, (stored) => stored ?? schedule)
  }

  get({ cluster, id }: ScheduleKey): Promise<S | undefined> {
    return this.#schedules(cluster).get(id)
  }

  /** Returns a cluster's schedules, sorted by their next run. Includes ended ones until a worker deletes them. */
  async list(cluster: string): Promise<S[]> {
    const now = this.#options.now()
    const next = (schedule: S) => nextOpenRun(schedule, now) ?? Number.POSITIVE_INFINITY
    return (await this.#schedules(cluster).values()).sort((a, b) => next(a) - next(b))
  }

  async delete(key: ScheduleKey): Promise<void> {
    await this.#schedules(key.cluster).delete(key.id)
  }

  /** Tries to reserve a schedule until `release` is called or a minute has passed. Returns `false` if it is taken. */
  async reserve(key: ScheduleKey): Promise<boolean> {
    return (await this.#options.redis.set(this.#reservationKey(key), '1', 'PX', reserveForMs, 'NX')) === 'OK'
  }

  async release(key: ScheduleKey): Promise<void> {
    await this.#options.redis.del(this.#reservationKey(key))
  }

  /**
   * Atomically updates the run that is due at `at`, creating it if necessary. Returns the stored run, or `undefined` if
   * the schedule has been deleted.
   */
  async updateRun(
    key: ScheduleKey,
    at: number,
    change: (run: ScheduledRun) => ScheduledRun,
  ): Promise<ScheduledRun | undefined> {
    const schedule = await this.#update(key, (current) => {
      const run = change(current.runs.find((stored) => stored.at === at) ?? { at })
      const others = current.runs.filter((stored) => stored.at !== at)
      return { ...current, runs: [run, ...others].sort((a, b) => b.at - a.at).slice(0, maxRuns) }
    })
    return schedule?.runs.find((stored) => stored.at === at)
  }

  /** Stores a run's outcome unless it already has one. Returns the outcome that is in effect. */
  async saveOutcome(key: ScheduleKey, at: number, outcome: RunOutcome): Promise<RunOutcome | undefined> {
    return (await this.updateRun(key, at, (run) => ({ ...run, outcome: run.outcome ?? outcome })))?.outcome
  }

  /** Cancels the run that is due at `at`. Returns `too-late` if that is no longer the next undecided run. */
  async cancelRun(key: ScheduleKey, at: number, by: Identity): Promise<'cancelled' | 'too-late'> {
    const schedule = await this.get(key)
    if (!schedule || nextOpenRun(schedule, this.#options.now()) !== at) return 'too-late'

    await this.#writeAudit(`${this.#options.kind.group} skip`, key, by, `${key.id}@${at}`)
    const outcome = await this.saveOutcome(key, at, { type: 'cancelled', by })
    // A waiting run keeps its schedule reserved. Release it, so that a worker updates the announcement right away.
    await this.release(key)

    const wasFirstDecision = outcome?.type === 'cancelled' && outcome.by === by
    return wasFirstDecision ? 'cancelled' : 'too-late'
  }

  /** Ends a schedule early. A worker then cancels any announced run and deletes the schedule. */
  async end(key: ScheduleKey, by: Identity): Promise<'ended' | 'not-found'> {
    const schedule = await this.get(key)
    if (!schedule) return 'not-found'

    await this.#writeAudit(`${this.#options.kind.group} unschedule`, key, by, key.id)
    await this.#update(key, (stored) => ({ ...stored, endsAt: this.#options.now(), removedBy: by }))
    await this.release(key)
    return 'ended'
  }

  #update({ cluster, id }: ScheduleKey, change: (schedule: S) => S) {
    return this.#schedules(cluster).update(id, (stored) => stored && change(stored))
  }

  /**
   * Logs a cancellation. The check before each run looks for `rejected` entries whose `result` is the schedule's ID
   * (all runs) or `<id>@<due time>` (one run).
   */
  async #writeAudit(path: string, { cluster, id }: ScheduleKey, who: Identity, result: string): Promise<void> {
    await this.#options.audit({ kind: 'rejected', who, cluster, path, line: `${path} ${id}`, result })
    await this.#options.note()
  }
}
