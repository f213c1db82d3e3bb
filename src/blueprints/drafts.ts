import type { Redis } from '../store/redis.ts'
import type { Seal } from '../store/seal.ts'
import { SealedHash } from '../store/sealed-hash.ts'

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

const keepForMs = 30 * 24 * 3600_000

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

  #hash(cluster: string): SealedHash<Draft & { expiresAt?: number }> {
    const key = this.#key(cluster)
    return new SealedHash({ redis: this.#redis, seal: this.#seal, key, cluster, kind: 'ha-draft', purpose: 'ha draft' })
  }

  async list(cluster: string): Promise<Draft[]> {
    const hash = this.#hash(cluster)
    const drafts: Draft[] = []
    for (const { expiresAt = Infinity, ...draft } of await hash.values()) {
      if (expiresAt > Date.now()) drafts.push(draft)
      else await hash.delete(draft.name)
    }
    return drafts.sort((a, b) => a.name.localeCompare(b.name))
  }

  async keep(cluster: string, draft: Draft): Promise<void> {
    // Earlier versions of Quorum let the whole hash expire.
    await this.#redis.persist(this.#key(cluster))
    await this.#hash(cluster).set(draft.name, { ...draft, expiresAt: Date.now() + keepForMs })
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
