/**
 * What the health checks keep in Redis for each cluster: the last report, which findings were announced or snoozed, the
 * scheduled reports ("briefs"), the state of Quorum's API tokens, and the times in which nobody watched.
 *
 * All records are signed with Quorum's key. A brief is stored twice, as a record and as a BullMQ job scheduler, and the
 * two writes are ordered so that a crash between them leaves only a scheduler, which posts nothing.
 */
import type { TokenFault } from '../../cluster/access/token-faults.ts'
import type { Locale } from '../../core/language.ts'
import type { Target } from '../../core/message.ts'
import type { Identity } from '../../core/roles.ts'
import type { RemoteStore } from '../../engine/messaging/remote-answers.ts'
import { openQueue, type Queue } from '../../engine/store/queues.ts'
import { SealedHash } from '../../engine/store/sealed-hash.ts'
import { openSignalStore } from '../watch/signals/signal-store.ts'
import type { ClusterSignals } from '../watch/signals/signals.ts'
import type { UnwatchedPeriod } from '../watch/unwatched.ts'
import type { Report, Snoozes } from './report.ts'

/** A health report that is posted to a channel at fixed times. A channel has at most one for each cluster. */
export interface Brief extends Locale {
  cluster: string
  target: Target
  /** Set if it goes to this person's direct messages, which it does only while they have a role. */
  reader?: Identity | undefined
  /** As it was typed. */
  when: string
  cronPattern: string
}

/** Which findings the channels know. */
export interface Announced {
  /** How often this was stored. The keys of the next cards follow from it. */
  roundCount: number
  lastSeenAtMsById: Record<string, number>
  /** Since when each finding has been held back, because a failure or a job explains it. */
  heldSinceMsById?: Record<string, number>
}

/** Which of Quorum's own tokens do not work. */
export interface TokenState {
  /** A fault is not posted if an incident tells of it. */
  faults: (TokenFault & { isPosted: boolean })[]
  /** The keys of the next cards follow from it. */
  changeCount: number
}

const maxUnwatchedPeriods = 50
/** A record begins with its signature. */
const stampLength = 32

export interface HealthStore {
  /** Milliseconds. In the lab it is the simulated time. */
  now(): number
  report(cluster: string): Promise<Report | undefined>
  /** It changes with the stored report, which can have megabytes. */
  reportStamp(cluster: string): Promise<string>
  saveReport(cluster: string, report: Report): Promise<void>
  announced(cluster: string): Promise<Announced>
  saveAnnounced(cluster: string, announced: Announced): Promise<void>
  tokens(cluster: string): Promise<TokenState>
  saveTokens(cluster: string, state: TokenState): Promise<void>
  /** The latest times in which Quorum did not watch the cluster, oldest first. */
  unwatched(cluster: string): Promise<UnwatchedPeriod[]>
  /** Whether guests answer, as the watcher has last saved it. */
  signals?(cluster: string): Promise<ClusterSignals | undefined>
  snoozes(cluster: string): Promise<Snoozes>
  changeSnoozes(cluster: string, change: (current: Snoozes) => Snoozes): Promise<void>
  briefs(): Promise<Brief[]>
  saveBrief(brief: Brief): Promise<void>
  deleteBrief(brief: Brief): Promise<void>
}

export const briefQueue = 'health-briefs'

/** BullMQ reserves the colon in ids. */
export const briefId = ({ cluster, target }: Brief): string => encodeURIComponent(`${cluster}/${target}`)

/** What people have set is watched for loss. Reports are not, because the next check makes them again. */
export class RedisHealthStore implements HealthStore {
  readonly #installation: RemoteStore
  readonly #snoozes: SealedHash<{ untilMsById: Snoozes }>
  readonly #briefs: SealedHash<Brief>

  constructor(installation: RemoteStore) {
    const { redis, recordCrypto, prefix } = installation
    this.#installation = installation
    this.#snoozes = new SealedHash({
      redis,
      recordCrypto,
      key: `${prefix}:health:snoozes`,
      kind: 'snooze',
      purpose: 'health-snoozes',
    })
    this.#briefs = new SealedHash({
      redis,
      recordCrypto,
      key: `${prefix}:health:briefs`,
      kind: 'brief',
      purpose: 'health-brief',
    })
  }

  signals(cluster: string): Promise<ClusterSignals | undefined> {
    return openSignalStore(this.#installation).read(cluster)
  }

  now(): number {
    return this.#installation.now()
  }

  report(cluster: string): Promise<Report | undefined> {
    return this.#read('health-report', cluster)
  }

  reportStamp(cluster: string): Promise<string> {
    const { redis, prefix } = this.#installation
    return redis.getrange(`${prefix}:health-report:${cluster}`, 0, stampLength - 1)
  }

  saveReport(cluster: string, report: Report): Promise<void> {
    return this.#write('health-report', cluster, report)
  }

  async announced(cluster: string): Promise<Announced> {
    return (await this.#read('health-announced', cluster)) ?? { roundCount: 0, lastSeenAtMsById: {} }
  }

  saveAnnounced(cluster: string, announced: Announced): Promise<void> {
    return this.#write('health-announced', cluster, announced)
  }

  async tokens(cluster: string): Promise<TokenState> {
    return (await this.#read('health-tokens', cluster)) ?? { faults: [], changeCount: 0 }
  }

  saveTokens(cluster: string, state: TokenState): Promise<void> {
    return this.#write('health-tokens', cluster, state)
  }

  async unwatched(cluster: string): Promise<UnwatchedPeriod[]> {
    return (await this.#read<{ periods: UnwatchedPeriod[] }>('health-unwatched', cluster))?.periods ?? []
  }

  /** Replaces the periods that it overlaps, which are earlier states of itself. */
  async saveUnwatched(cluster: string, period: UnwatchedPeriod): Promise<void> {
    const others = (await this.unwatched(cluster)).filter(
      ({ fromMs, untilMs }) => untilMs <= period.fromMs || fromMs >= period.untilMs,
    )
    await this.#write('health-unwatched', cluster, { periods: [...others, period].slice(-maxUnwatchedPeriods) })
  }

  async snoozes(cluster: string): Promise<Snoozes> {
    return (await this.#snoozes.get(cluster))?.untilMsById ?? {}
  }

  async changeSnoozes(cluster: string, change: (current: Snoozes) => Snoozes): Promise<void> {
    await this.#snoozes.update(cluster, (current) => ({ untilMsById: change(current?.untilMsById ?? {}) }))
  }

  briefs(): Promise<Brief[]> {
    return this.#briefs.values()
  }

  /** The scheduler is stored first, because a record without it would be listed but never posted. */
  async saveBrief(brief: Brief): Promise<void> {
    const id = briefId(brief)
    await this.#useQueue((queue) =>
      queue.upsertJobScheduler(id, { pattern: brief.cronPattern, tz: brief.tz }, { name: id }),
    )
    await this.#briefs.set(id, brief)
  }

  async deleteBrief(brief: Brief): Promise<void> {
    await this.#briefs.delete(briefId(brief))
    await this.#useQueue((queue) => queue.removeJobScheduler(briefId(brief)))
  }

  async #useQueue(use: (queue: Queue) => Promise<unknown>): Promise<void> {
    const queue = openQueue(briefQueue, this.#installation, {
      attempts: 3,
      backoff: 60_000,
      removeOnComplete: true,
      removeOnFail: true,
    })
    await use(queue).finally(() => queue.close())
  }

  async #read<T>(purpose: string, cluster: string): Promise<T | undefined> {
    const { redis, recordCrypto, prefix } = this.#installation
    return recordCrypto.unwrap<T>(purpose, cluster, await redis.get(`${prefix}:${purpose}:${cluster}`))
  }

  async #write(purpose: string, cluster: string, value: object): Promise<void> {
    const { redis, recordCrypto, prefix } = this.#installation
    await redis.set(`${prefix}:${purpose}:${cluster}`, recordCrypto.wrap(purpose, cluster, value))
  }
}
