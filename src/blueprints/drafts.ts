import type { Redis } from '../jobs/redis.ts'
import type { Seal } from '../jobs/seal.ts'
import { SealedHash } from '../jobs/sealed-hash.ts'

/**
 * A node affinity rule without guests. Proxmox VE 9 does not accept such a rule, so it is stored here until a guest
 * uses it.
 */
export interface Draft {
  name: string
  /** Highest priority first. */
  nodes: { node: string; priority: number }[]
  strict: boolean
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

  #hash(cluster: string): SealedHash<Draft> {
    const key = `${this.#prefix}:ha-drafts:${cluster}`
    return new SealedHash({ redis: this.#redis, seal: this.#seal, key, cluster, kind: 'ha-draft', purpose: 'ha draft' })
  }

  async list(cluster: string): Promise<Draft[]> {
    return (await this.#hash(cluster).values()).sort((a, b) => a.name.localeCompare(b.name))
  }

  keep(cluster: string, draft: Draft): Promise<void> {
    return this.#hash(cluster).set(draft.name, draft)
  }

  forget(cluster: string, name: string): Promise<void> {
    return this.#hash(cluster).delete(name)
  }
}

declare module '../core/services.ts' {
  interface Services {
    drafts: Drafts
  }
}
