/**
 * Keeps the newest 200 drill reports of each cluster in Redis, and two flags for each running drill.
 *
 * A drill that cannot bring its node back asks a person for help, and waits. The first flag says that it has asked.
 * Only then can somebody set the second, which says that the node is handled and ends the wait. Both expire after a
 * day.
 */
import type { Identity } from '../../../core/roles.ts'
import type { RecordCrypto } from '../../../engine/store/record-crypto.ts'
import type { Redis } from '../../../engine/store/redis.ts'
import { SealedHash } from '../../../engine/store/sealed-hash.ts'
import type { DrillReport } from './report.ts'

const reportsPerCluster = 200
const handledForSeconds = 24 * 3600

/**
 * All entries are signed, so write access to Redis is not enough to forge a successful drill or to end one.
 */
export class ReportStore {
  readonly #redis: Redis
  readonly #prefix: string
  readonly #recordCrypto: RecordCrypto

  constructor(redis: Redis, prefix: string, recordCrypto: RecordCrypto) {
    this.#redis = redis
    this.#prefix = prefix
    this.#recordCrypto = recordCrypto
  }

  #helpAskedKey = (drill: string) => `${this.#prefix}:drill-asked:${drill}`
  #handledKey = (drill: string) => `${this.#prefix}:drill-seen-to:${drill}`

  #reports(cluster: string): SealedHash<DrillReport> {
    const key = `${this.#prefix}:drills:${cluster}`
    return new SealedHash({
      redis: this.#redis,
      recordCrypto: this.#recordCrypto,
      key,
      cluster,
      kind: 'drill-report',
      purpose: 'drill',
    })
  }

  async save(report: DrillReport): Promise<void> {
    const reports = this.#reports(report.cluster)
    await reports.set(report.id, report)
    const excess = (await this.list(report.cluster)).slice(reportsPerCluster)
    await reports.delete(...excess.map(({ id }) => id))
  }

  /** Newest first. */
  async list(cluster: string): Promise<DrillReport[]> {
    return (await this.#reports(cluster).values()).sort((a, b) => b.startedAt - a.startedAt)
  }

  async noteHelpAsked(drill: string): Promise<void> {
    const value = this.#recordCrypto.wrap('drill-asked', drill, true)
    await this.#redis.set(this.#helpAskedKey(drill), value, 'EX', handledForSeconds)
  }

  async markHandled(drill: string, by: Identity): Promise<'marked' | 'not-asked'> {
    const wasAsked = this.#recordCrypto.unwrap<true>(
      'drill-asked',
      drill,
      await this.#redis.get(this.#helpAskedKey(drill)),
    )
    if (!wasAsked) return 'not-asked'

    await this.#redis.set(
      this.#handledKey(drill),
      this.#recordCrypto.wrap('drill-seen-to', drill, by),
      'EX',
      handledForSeconds,
    )
    return 'marked'
  }

  async handledBy(drill: string): Promise<Identity | undefined> {
    return this.#recordCrypto.unwrap<Identity>('drill-seen-to', drill, await this.#redis.get(this.#handledKey(drill)))
  }
}
