/**
 * Stores the results of the checks that detect hung guests (probes and guest agent pings) in Redis, as one signed
 * record per cluster. The monitor saves it, commands read it, and the next worker process resumes from it after a
 * restart.
 */
import type { RemoteStore } from '../../../engine/messaging/remote-answers.ts'
import type { ClusterSignals, StoredSignals } from './signals.ts'

export interface SignalStore {
  /** Returns the saved results with the current time on Proxmox's clock, or `undefined` if none have been saved. */
  read(cluster: string): Promise<ClusterSignals | undefined>
  save(cluster: string, signals: StoredSignals): Promise<void>
}

/** Identifies this kind of record, both in the Redis key and in the signature. */
const purpose = 'guest-signals'
/** Records expire after 90 days without a save, which cleans up after clusters that are no longer monitored. */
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
