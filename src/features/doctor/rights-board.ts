/**
 * Passes reports on the permissions of Proxmox credentials from the workers to `quorum doctor`, through Redis.
 *
 * Only workers have the credentials that can change a cluster, so `doctor` cannot test these itself. Reports expire, so
 * that a stopped worker shows as unknown, and are signed, so that write access to Redis cannot fake a good result.
 */
import { KeyspaceStore } from '../../engine/store/keyspace-store.ts'

/** Three reports may be lost before the last one expires. */
const reportTtlSeconds = 20 * 60
export const reportIntervalMs = 5 * 60_000

const purpose = 'rights'

/** The token or password that a report is about. */
export type Holder = 'act' | 'access' | 'root'

/** Keeps the newest report for each cluster and credential. */
export class RightsReportStore extends KeyspaceStore {
  async post(cluster: string, holder: Holder, report: unknown): Promise<void> {
    const key = this.#key(cluster, holder)
    await this.redis.set(key, this.recordCrypto.wrap(purpose, key, report), 'EX', reportTtlSeconds)
  }

  /** Undefined when there is no recent report that this installation has signed. */
  async read<T>(cluster: string, holder: Holder): Promise<T | undefined> {
    const key = this.#key(cluster, holder)
    return this.recordCrypto.unwrap<T>(purpose, key, await this.redis.get(key))
  }

  #key(cluster: string, holder: string): string {
    return `${this.prefix}:rights:${holder}:${cluster}`
  }
}
