/**
 * Stores HA groups that Proxmox VE 9 cannot hold. It has replaced groups with node affinity rules and refuses a rule
 * without guests. So a group that is created empty, or loses its last guest, lives in Redis as a "draft" until a guest
 * joins it.
 */
import { ClusterRecords } from '../../engine/store/cluster-records.ts'
import type { RecordCrypto } from '../../engine/store/record-crypto.ts'
import type { Redis } from '../../engine/store/redis.ts'

/**
 * What Proxmox VE 9 cannot store of an HA group: it accepts no node affinity rule without guests, and has no failback
 * setting for a rule. While a rule of this name exists, the nodes and strictness of that rule count.
 */
export interface GroupDraft {
  name: string
  /** Highest priority first. */
  nodes: { node: string; priority: number }[]
  strict: boolean
  /** The rule meant all nodes except `nodes`, and will again. */
  avoidsNodes?: true | undefined
  /** Guests that join get their failback disabled. @default false */
  nofailback?: boolean
}

/** A draft as this release stores it. */
export type SavedDraft = GroupDraft & { nofailback: boolean }

export interface Drafts {
  /** Sorted by name. */
  list(cluster: string): Promise<GroupDraft[]>
  keep(cluster: string, draft: GroupDraft): Promise<void>
  forget(cluster: string, name: string): Promise<void>
}

/** Stores the drafts in Redis, signed so that they cannot be forged. */
export class RedisDrafts extends ClusterRecords<GroupDraft> implements Drafts {
  constructor(redis: Redis, prefix: string, recordCrypto: RecordCrypto) {
    super({
      redis,
      recordCrypto,
      keyPrefix: `${prefix}:ha-drafts`,
      kind: 'ha-draft',
      purpose: 'ha draft',
      getName: (draft) => draft.name,
    })
  }

  async keep(cluster: string, draft: GroupDraft): Promise<void> {
    // A hash that an earlier release of Quorum has written may have an expiry, which would delete all drafts.
    await this.removeExpiry(cluster)
    await this.save(cluster, draft)
  }

  forget(cluster: string, name: string): Promise<void> {
    return this.delete(cluster, name)
  }
}
