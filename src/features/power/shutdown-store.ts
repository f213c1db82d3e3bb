/**
 * Stores the record of each cluster's latest shutdown, which `cluster start` needs to restore the cluster. It is kept
 * in Redis because a cluster that is off can't be queried.
 */
import { ClusterRecords } from '../../engine/store/cluster-records.ts'
import type { RecordCrypto } from '../../engine/store/record-crypto.ts'
import type { Redis } from '../../engine/store/redis.ts'
import type { ShutdownRecord } from './shutdown-record.ts'

/** Holds one record per cluster. All records have the same name, so saving one replaces the previous. */
export class ShutdownStore extends ClusterRecords<ShutdownRecord> {
  constructor(redis: Redis, prefix: string, recordCrypto: RecordCrypto) {
    super({
      redis,
      recordCrypto,
      keyPrefix: `${prefix}:shutdown`,
      kind: 'shutdown',
      purpose: 'shutdown',
      getName: () => 'newest',
    })
  }

  async readNewest(cluster: string): Promise<ShutdownRecord | undefined> {
    const [newest] = await this.list(cluster)
    return newest
  }
}
