/** Keeps the signals of each cluster's guests in one signed record in Redis, for commands and for the next worker. */
import type { RemoteStore } from '../../../engine/messaging/remote-answers.ts'
import type { ClusterSignals, StoredSignals } from './signals.ts'

export interface SignalStore {
  /** There is nothing until a worker has asked the guests of this cluster. */
  read(cluster: string): Promise<ClusterSignals | undefined>
  save(cluster: string, signals: StoredSignals): Promise<void>
}

const purpose = 'guest-signals'
/** The record of a cluster that is no longer watched goes away by itself. */
const retentionSeconds = 90 * 86_400

export function openSignalStore({ redis, prefix, recordCrypto, now }: RemoteStore): SignalStore {
  const getRedisKey = (cluster: string): string => `${prefix}:${purpose}:${cluster}`
  return {
    async read(cluster) {
      const stored = recordCrypto.unwrap<StoredSignals>(purpose, cluster, await redis.get(getRedisKey(cluster)))
      return stored && { ...stored, nowMs: now() + stored.clockOffsetMs }
    },
    async save(cluster, signals) {
      await redis.set(getRedisKey(cluster), recordCrypto.wrap(purpose, cluster, signals), 'EX', retentionSeconds)
    },
  }
}
