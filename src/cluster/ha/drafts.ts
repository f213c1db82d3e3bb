import type { Redis } from '../../engine/store/redis.ts'
import type { Seal } from '../../engine/store/seal.ts'
import { SealedHash } from '../../engine/store/sealed-hash.ts'

/**
 * What Proxmox VE 9 cannot store of an HA group: it accepts no node affinity rule without guests, and has no failback
 * setting for a rule. While a rule of this name exists, the nodes and strictness of that rule count.
 */
export interface Draft {
  name: string
  /** Highest priority first. */
  nodes: { node: string; priority: number }[]
  strict: boolean
  /** Guests that join get their failback disabled. @default false */
  nofailback?: boolean
}

export interface Drafts {
  /** Sorted by name. */
  list(cluster: string): Promise<Draft[]>
  keep(cluster: string, draft: Draft): Promise<void>
  forget(cluster: string, name: string): Promise<void>
}

/** Stores the drafts in Redis, signed so that they cannot be forged. */
export class RedisDrafts implements Drafts {
  readonly #redis: Redis
  readonly #prefix: string
  readonly #seal: Seal

  constructor(redis: Redis, prefix: string, seal: Seal) {
    this.#redis = redis
    this.#prefix = prefix
    this.#seal = seal
  }

  #key = (cluster: string) => `${this.#prefix}:ha-drafts:${cluster}`

  #hash(cluster: string): SealedHash<Draft> {
    const key = this.#key(cluster)
    return new SealedHash({ redis: this.#redis, seal: this.#seal, key, cluster, kind: 'ha-draft', purpose: 'ha draft' })
  }

  async list(cluster: string): Promise<Draft[]> {
    const drafts = await this.#hash(cluster).values()
    return drafts.sort((a, b) => a.name.localeCompare(b.name))
  }

  async keep(cluster: string, draft: Draft): Promise<void> {
    // Earlier versions of Quorum let the whole hash expire.
    await this.#redis.persist(this.#key(cluster))
    await this.#hash(cluster).set(draft.name, draft)
  }

  forget(cluster: string, name: string): Promise<void> {
    return this.#hash(cluster).delete(name)
  }
}
