import type { Redis } from '../../../engine/store/redis.ts'
import type { Seal } from '../../../engine/store/seal.ts'
import { SealedHash } from '../../../engine/store/sealed-hash.ts'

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
export class RedisDrains implements Drains {
  readonly #redis: Redis
  readonly #prefix: string
  readonly #seal: Seal

  constructor(redis: Redis, prefix: string, seal: Seal) {
    this.#redis = redis
    this.#prefix = prefix
    this.#seal = seal
  }

  #hash(cluster: string): SealedHash<DrainedNode> {
    const key = `${this.#prefix}:drains:${cluster}`
    return new SealedHash({ redis: this.#redis, seal: this.#seal, key, cluster, kind: 'drain', purpose: 'drain' })
  }

  async list(cluster: string): Promise<DrainedNode[]> {
    return (await this.#hash(cluster).values()).sort((a, b) => a.node.localeCompare(b.node))
  }

  save(cluster: string, drain: DrainedNode): Promise<void> {
    return this.#hash(cluster).set(drain.node, drain)
  }

  delete(cluster: string, node: string): Promise<void> {
    return this.#hash(cluster).delete(node)
  }
}
