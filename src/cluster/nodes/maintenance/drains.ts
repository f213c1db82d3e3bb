/** Records which nodes are drained (emptied for maintenance), and which guests should return to them afterwards. */
import { ClusterRecords } from '../../../engine/store/cluster-records.ts'
import type { RecordCrypto } from '../../../engine/store/record-crypto.ts'
import type { Redis } from '../../../engine/store/redis.ts'

/** A node that was emptied by `node drain`. It receives no new guests until `node undrain`. */
export interface DrainedNode {
  node: string
  drainedAtMs: number
  /**
   * The guests to migrate back. VMIDs can be reused, so `seenAtSeconds` (on Proxmox's clock) lets us tell each guest
   * from a later one with the same VMID.
   */
  guests: { sid: string; name: string; seenAtSeconds: number }[]
}

export interface Drains {
  /** Returns the cluster's drained nodes, sorted by name. */
  list(cluster: string): Promise<DrainedNode[]>
  save(cluster: string, drain: DrainedNode): Promise<void>
  delete(cluster: string, node: string): Promise<void>
}

/** Stores drains in Redis, because the Proxmox API has no maintenance mode and can't read an offline node's notes. */
export class RedisDrains extends ClusterRecords<DrainedNode> implements Drains {
  constructor(redis: Redis, prefix: string, recordCrypto: RecordCrypto) {
    super({
      redis,
      recordCrypto,
      keyPrefix: `${prefix}:drains`,
      kind: 'drain',
      purpose: 'drain',
      getName: (drain) => drain.node,
    })
  }
}
