/**
 * Passes reports about the permissions of Proxmox credentials from the worker processes to `quorum doctor` (the
 * self-test), through Redis.
 *
 * Only workers have the credentials that can change a cluster, so `doctor` can't test them itself. Reports expire, so
 * that the result becomes "unknown" after a worker has stopped. They are also signed, so that someone with write access
 * to Redis can't fake a good result.
 */
import { KeyspaceStore } from '../../engine/store/keyspace-store.ts'

/** How long a report is kept: four report intervals, so up to three reports in a row may be lost. */
const reportTtlSeconds = 20 * 60
export const reportIntervalMs = 5 * 60_000

/** The record type that is included in each signature. */
const purpose = 'rights'

/**
 * The credential that a report is about: the token for changes, the token for access management, or the root password.
 */
export type Holder = 'act' | 'access' | 'root'

/** Stores the latest report for each cluster and credential. */
export class RightsReportStore extends KeyspaceStore {
  async post(cluster: string, holder: Holder, report: unknown): Promise<void> {
    const key = this.#key(cluster, holder)
    await this.redis.set(key, this.recordCrypto.wrap(purpose, key, report), 'EX', reportTtlSeconds)
  }

  /** Returns the latest report, or `undefined` if there is none, it has expired, or it wasn't signed with our key. */
  async read<T>(cluster: string, holder: Holder): Promise<T | undefined> {
    const key = this.#key(cluster, holder)
    return this.recordCrypto.unwrap<T>(purpose, key, await this.redis.get(key))
  }

  #key(cluster: string, holder: string): string {
    return `${this.prefix}:rights:${holder}:${cluster}`
  }
}
