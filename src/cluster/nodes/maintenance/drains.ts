/** Records which nodes are drained, that is, emptied for maintenance, and which guests are to return to them. */
import { ClusterRecords } from '../../../engine/store/cluster-records.ts'
import type { RecordCrypto } from '../../../engine/store/record-crypto.ts'
import type { Redis } from '../../../engine/store/redis.ts'

/** A node that `node drain` has emptied. It gets no new guests until `node undrain`. */
export interface DrainedNode {
  node: string
  drainedAtMs: number
  /** The guests to migrate back. `seenAtSeconds`, on the clock of Proxmox, tells each from a later guest with the same VMID. */
  guests: { sid: string; name: string; seenAtSeconds: number }[]
}

export interface Drains {
  /** Sorted by the name of the node. */
  list(cluster: string): Promise<DrainedNode[]>
  save(cluster: string, drain: DrainedNode): Promise<void>
  delete(cluster: string, node: string): Promise<void>
}

/** Drains are stored in Redis, because the API has no maintenance mode and cannot read the notes of a node that is off. */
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
