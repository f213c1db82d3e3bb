/**
 * Stores the problems that running jobs cause on purpose, so that they alert nobody. For example, `node reboot pve2`
 * expects pve2 to go offline.
 *
 * An expectation covers events between `from` and `until`, and the problems that they begin must have ended by
 * `overBy`. Anything else becomes an incident. The records are signed, so that nobody who can write to Redis can hide a
 * failure.
 *
 * Each job has one record. Shutdowns and starts of the whole cluster share one instead: it outlasts the shutdown job,
 * because the cluster stays down on purpose until it is started.
 */
import { type Expectation, type ExpectedChange, findWholeClusterChange } from '../../core/expected.ts'
import type { Keyspace } from '../store/record-crypto.ts'
import { SealedHash } from '../store/sealed-hash.ts'

/** How long a problem that a job has caused and ended may still be reported: Proxmox checks storages every 10 s. */
const settleTimeoutMs = 60_000
/** For so long, a node that was shut down by a job counts as off on purpose. */
const retentionMs = 30 * 24 * 3600_000

/** The shutdowns and starts of a cluster share one record, so that each replaces the one before in a single write. */
const wholeClusterField = 'whole-cluster'
/** Stands for infinity, which JSON lacks. A cluster may stay off for any length of time. */
const never = Number.MAX_SAFE_INTEGER

type NewExpectation = Omit<Expectation, 'from' | 'until' | 'overBy'>

const getHashField = (expectation: Expectation): string =>
  findWholeClusterChange(expectation) ? wholeClusterField : expectation.job

/** A shutdown of a cluster that is still coming up goes on expecting what the start did. */
function replaceWholeCluster(before: Expectation | undefined, next: Expectation): Expectation {
  const inherited = before && before.until > next.from ? before : undefined
  const running = { ...next, from: inherited?.from ?? next.from, jobEndsAt: next.until }
  if (findWholeClusterChange(next) === 'comes-up') return running

  const kinds = new Set([...next.changes, ...(inherited?.changes ?? [])].flatMap((change) => change.kinds))
  return { ...running, changes: [{ kinds: [...kinds], wholeCluster: 'stays-down' }], until: never, overBy: never }
}

/** A start that fails may have repaired much, which the watcher has not seen yet, so it gets the same time as a success. */
function endWholeCluster(expectation: Expectation, now: number): Expectation {
  if (findWholeClusterChange(expectation) === 'stays-down') return { ...expectation, jobEndsAt: now }
  return { ...expectation, jobEndsAt: now, until: now, overBy: now + settleTimeoutMs }
}

/** The watcher sees a migration some seconds after its end, when the job may have gone on to its next part. */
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

  /** Replaces what the same job expected before, except migrations. Ends by itself after `forMs`, in case the job never does. */
  begin(expectation: NewExpectation, forMs: number): Promise<void> {
    // The parallel parts of a job would otherwise overwrite each other's migrations.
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

    // After a crash, or in the next part of a job, what was caused before still belongs to the job.
    const before = (await this.list(expectation.cluster)).find(({ job }) => job === expectation.job)
    const changes = [...expectation.changes, ...findMigrations(before)]
    await this.#save({ ...expectation, changes, from: before?.from ?? now, until: now + forMs, overBy: now + forMs })
  }

  /** From now on new problems are incidents. After a success, those that the job has caused get a minute to disappear. */
  async end(cluster: string, job: string, { succeeded }: { succeeded: boolean }): Promise<void> {
    const expectation = (await this.list(cluster)).find((candidate) => candidate.job === job)
    const now = this.#options.now()
    if (!expectation || expectation.until <= now) return
    if (findWholeClusterChange(expectation))
      return this.amendWholeCluster(expectation, endWholeCluster(expectation, now))

    if (!succeeded && expectation.afterFailureMs !== undefined) {
      // Proxmox carries out the job's command all the same, so a node that was shut down stays off on purpose.
      const until = Math.min(expectation.until, now + expectation.afterFailureMs)
      await this.#save({ ...expectation, until, overBy: until, succeeded: true })
      return
    }

    const ended = { ...expectation, until: now, overBy: succeeded ? now + settleTimeoutMs : now }
    await this.#save(succeeded ? { ...ended, succeeded } : ended)
  }

  /** What the newest shutdown or start of the whole cluster expects. */
  findWholeCluster(cluster: string): Promise<Expectation | undefined> {
    return this.#hash(cluster).get(wholeClusterField)
  }

  /** Stores `amended`, unless a job has begun or ended since `read` was read. */
  async amendWholeCluster(read: Expectation, amended: Expectation): Promise<void> {
    await this.#hash(read.cluster).update(wholeClusterField, (current) => {
      const isUnchanged = current?.job === read.job && current.jobEndsAt === read.jobEndsAt
      return isUnchanged ? amended : current
    })
  }

  async list(cluster: string): Promise<Expectation[]> {
    const hash = this.#hash(cluster)
    const all = await hash.values()
    const outdated = all.filter(({ overBy }) => overBy < this.#options.now() - retentionMs)
    await hash.delete(...outdated.map(getHashField))
    return all.filter((expectation) => !outdated.includes(expectation))
  }
}
