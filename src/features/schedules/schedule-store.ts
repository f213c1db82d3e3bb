/**
 * Stores the schedules of recurring jobs in Redis, one signed record for each, with its newest runs.
 *
 * A person who cancels a run races with the worker that starts it. Both write their outcome in an atomic update, and
 * the first one stands.
 *
 * A signature prevents forgery, but anyone who can write to Redis could put back an older record. Cancellations are
 * therefore also in the audit trail, which is read before a run starts.
 */
import type { WriteAudit } from '../../core/audit.ts'
import type { Identity } from '../../core/roles.ts'
import type { Keyspace } from '../../engine/store/record-crypto.ts'
import { SealedHash } from '../../engine/store/sealed-hash.ts'
import { nextOpenRun, type RunOutcome, type Schedule, type ScheduledRun, type ScheduleKind } from './schedule.ts'

type ScheduleKey = Pick<Schedule, 'cluster' | 'id'>

/** So many runs of each schedule are remembered. */
const maxRuns = 24
/** If the worker that has reserved a schedule crashes, another one continues after this time. */
export const reserveForMs = 60_000

interface Options extends Keyspace {
  kind: ScheduleKind
  audit: WriteAudit
  /** Notes the end of the audit trail outside of Redis, so that an entry cannot be cut off unnoticed. */
  note(): Promise<void>
  /** Milliseconds since 1970. */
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
    // Schedules of every kind share one record format, whose stored name is `drill-schedule`.
    return new SealedHash({ redis, recordCrypto, key, cluster, kind: 'drill-schedule', purpose })
  }

  /** Adding the same schedule twice changes nothing. */
  async add(schedule: S): Promise<void> {
    await this.#schedules(schedule.cluster).update(schedule.id, (stored) => stored ?? schedule)
  }

  get({ cluster, id }: ScheduleKey): Promise<S | undefined> {
    return this.#schedules(cluster).get(id)
  }

  /** All schedules of a cluster, by their next run; ended ones until a worker has deleted them. */
  async list(cluster: string): Promise<S[]> {
    const now = this.#options.now()
    const next = (schedule: S) => nextOpenRun(schedule, now) ?? Number.POSITIVE_INFINITY
    return (await this.#schedules(cluster).values()).sort((a, b) => next(a) - next(b))
  }

  async delete(key: ScheduleKey): Promise<void> {
    await this.#schedules(key.cluster).delete(key.id)
  }

  /** True for one worker at a time, until `release` or for a minute. */
  async reserve(key: ScheduleKey): Promise<boolean> {
    return (await this.#options.redis.set(this.#reservationKey(key), '1', 'PX', reserveForMs, 'NX')) === 'OK'
  }

  async release(key: ScheduleKey): Promise<void> {
    await this.#options.redis.del(this.#reservationKey(key))
  }

  /** Changes one run of a schedule. Returns what is stored afterwards; undefined: the schedule was deleted. */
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

  /** Decides a run. The first decision stands, and is returned. */
  async saveOutcome(key: ScheduleKey, at: number, outcome: RunOutcome): Promise<RunOutcome | undefined> {
    return (await this.updateRun(key, at, (run) => ({ ...run, outcome: run.outcome ?? outcome })))?.outcome
  }

  /** Cancels the run at this time. It is too late if that is no longer the next open run. */
  async cancelRun(key: ScheduleKey, at: number, by: Identity): Promise<'cancelled' | 'too-late'> {
    const schedule = await this.get(key)
    if (!schedule || nextOpenRun(schedule, this.#options.now()) !== at) return 'too-late'

    await this.#writeAudit(`${this.#options.kind.group} skip`, key, by, `${key.id}@${at}`)
    const outcome = await this.saveOutcome(key, at, { type: 'cancelled', by })
    // A run that waits is reserved. Its announcement must change at once.
    await this.release(key)

    const wasFirstDecision = outcome?.type === 'cancelled' && outcome.by === by
    return wasFirstDecision ? 'cancelled' : 'too-late'
  }

  /** Ends a schedule. A worker then withdraws what was announced. */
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

  async #writeAudit(path: string, { cluster, id }: ScheduleKey, who: Identity, result: string): Promise<void> {
    await this.#options.audit({ kind: 'rejected', who, cluster, path, line: `${path} ${id}`, result })
    await this.#options.note()
  }
}
