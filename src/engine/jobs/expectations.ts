/**
 * Stores expectations: the problems that running jobs cause on purpose and that therefore shouldn't trigger alerts. For
 * example, `node reboot pve2` expects pve2 to go offline.
 *
 * An expectation covers problems that begin between `from` and `until`, and those problems must be resolved by
 * `overBy`. Anything else becomes an incident. The records are signed, so an attacker who can write to Redis can't use
 * them to hide a failure.
 *
 * Each job has its own record, except that shutdowns and starts of the whole cluster share one. That record outlives
 * the shutdown job, because the cluster is meant to stay down until it is started again.
 */
import { type Expectation, type ExpectedChange, findWholeClusterChange } from '../../core/expected.ts'
import type { Keyspace } from '../store/record-crypto.ts'
import { SealedHash } from '../store/sealed-hash.ts'

/**
 * How long an expected problem may still be reported after its job has finished. Proxmox's status lags behind: for
 * example, it checks storages every 10 seconds.
 */
const settleTimeoutMs = 60_000
/**
 * How long a record is kept after its `overBy` time. During this period, a node that a job has shut down is considered
 * to be off on purpose.
 */
const retentionMs = 30 * 24 * 3600_000

/**
 * The hash field that all shutdowns and starts of a cluster share, so that each replaces the previous one in a single
 * write.
 */
const wholeClusterField = 'whole-cluster'
/** Stands in for `Infinity`, which JSON can't represent. A cluster may stay off for any length of time. */
const never = Number.MAX_SAFE_INTEGER

type NewExpectation = Omit<Expectation, 'from' | 'until' | 'overBy'>

const getHashField = (expectation: Expectation): string =>
  findWholeClusterChange(expectation) ? wholeClusterField : expectation.job

/**
 * Returns the whole-cluster record to store when a shutdown or start begins. A shutdown's record never expires. If the
 * cluster is still coming up, the shutdown also keeps expecting the problems that the start expected.
 */
function replaceWholeCluster(before: Expectation | undefined, next: Expectation): Expectation {
  // Only inherit from a previous record that is still in effect, such as that of a shutdown when the start begins.
  const inherited = before && before.until > next.from ? before : undefined
  const running = { ...next, from: inherited?.from ?? next.from, jobEndsAt: next.until }
  if (findWholeClusterChange(next) === 'comes-up') return running

  const kinds = new Set([...next.changes, ...(inherited?.changes ?? [])].flatMap((change) => change.kinds))
  return { ...running, changes: [{ kinds: [...kinds], wholeCluster: 'stays-down' }], until: never, overBy: never }
}

/**
 * Returns the whole-cluster record to store when its job finishes. A failed start gets the same grace period as a
 * successful one, because it may have fixed many problems that the cluster watcher hasn't noticed yet.
 */
function endWholeCluster(expectation: Expectation, now: number): Expectation {
  if (findWholeClusterChange(expectation) === 'stays-down') return { ...expectation, jobEndsAt: now }
  return { ...expectation, jobEndsAt: now, until: now, overBy: now + settleTimeoutMs }
}

/**
 * Returns the guest migrations in an expectation, so that they can be carried over. The cluster watcher only sees a
 * migration a few seconds after it finishes, when the job may have moved on to its next part.
 */
function findMigrations(expectation: Expectation | undefined): ExpectedChange[] {
  const changes = expectation?.changes.filter(({ kinds }) => kinds.includes('guest.moved')) ?? []
  const guests = new Set(changes.flatMap(({ guests = [] }) => guests))
  return guests.size === 0 ? [] : [{ kinds: ['guest.moved'], guests: [...guests] }]
}

export class Expectations {
  readonly #options: Keyspace & { now(): number }
  #lastBegin: Promise<void> = Promise.resolve()

  constructor(options: Keyspace & { now(): number }) {
    this.#options = options
  }

  #hash(cluster: string): SealedHash<Expectation> {
    const { redis, recordCrypto, prefix } = this.#options
    const key = `${prefix}:expected:${cluster}`
    return new SealedHash({ redis, recordCrypto, key, cluster, kind: 'expectation', purpose: 'expected' })
  }

  #save = (expectation: Expectation) => this.#hash(expectation.cluster).set(getHashField(expectation), expectation)

  /**
   * Starts expecting the given changes. This replaces the job's previous expectation, except for its migrations. The
   * expectation expires after `forMs` in case the job never calls `end`.
   */
  begin(expectation: NewExpectation, forMs: number): Promise<void> {
    // Run one call at a time, so that parallel parts of a job don't overwrite each other's migrations.
    const begun = this.#lastBegin.then(() => this.#begin(expectation, forMs))
    this.#lastBegin = begun.catch(() => {})
    return begun
  }

  async #begin(expectation: NewExpectation, forMs: number): Promise<void> {
    const now = this.#options.now()
    if (findWholeClusterChange(expectation)) {
      const next = { ...expectation, from: now, until: now + forMs, overBy: now + forMs }
      await this.#hash(expectation.cluster).update(wholeClusterField, (before) => replaceWholeCluster(before, next))
      return
    }

    // Keep the original start time. After a crash, or in the job's next part, the earlier problems still belong to this
    // job.
    const before = (await this.list(expectation.cluster)).find(({ job }) => job === expectation.job)
    const changes = [...expectation.changes, ...findMigrations(before)]
    await this.#save({ ...expectation, changes, from: before?.from ?? now, until: now + forMs, overBy: now + forMs })
  }

  /**
   * Ends a job's expectation, so that new problems become incidents again. If the job succeeded, the problems that it
   * has caused get another minute to clear.
   */
  async end(cluster: string, job: string, { succeeded }: { succeeded: boolean }): Promise<void> {
    const expectation = (await this.list(cluster)).find((candidate) => candidate.job === job)
    const now = this.#options.now()
    if (!expectation || expectation.until <= now) return
    if (findWholeClusterChange(expectation))
      return this.amendWholeCluster(expectation, endWholeCluster(expectation, now))

    if (!succeeded && expectation.afterFailureMs !== undefined) {
      // Proxmox carries out the command even though the job failed, so keep expecting its effects for a while and treat
      // a node that it shuts down as off on purpose.
      const until = Math.min(expectation.until, now + expectation.afterFailureMs)
      await this.#save({ ...expectation, until, overBy: until, succeeded: true })
      return
    }

    const ended = { ...expectation, until: now, overBy: succeeded ? now + settleTimeoutMs : now }
    await this.#save(succeeded ? { ...ended, succeeded } : ended)
  }

  /** Returns the expectation of the most recent shutdown or start of the whole cluster, if any. */
  findWholeCluster(cluster: string): Promise<Expectation | undefined> {
    return this.#hash(cluster).get(wholeClusterField)
  }

  /**
   * Replaces the whole-cluster record `original` with `amended`, unless a job has started or finished since `original`
   * was read.
   */
  async amendWholeCluster(original: Expectation, amended: Expectation): Promise<void> {
    await this.#hash(original.cluster).update(wholeClusterField, (current) => {
      const isUnchanged = current?.job === original.job && current.jobEndsAt === original.jobEndsAt
      return isUnchanged ? amended : current
    })
  }

  /** Returns the cluster's expectations, including those that have ended. Deletes the ones older than `retentionMs`. */
  async list(cluster: string): Promise<Expectation[]> {
    const hash = this.#hash(cluster)
    const all = await hash.values()
    const outdated = all.filter(({ overBy }) => overBy < this.#options.now() - retentionMs)
    await hash.delete(...outdated.map(getHashField))
    return all.filter((expectation) => !outdated.includes(expectation))
  }
}
