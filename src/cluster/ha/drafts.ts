/**
 * Stores the HA groups that Proxmox VE 9 can't store itself. That version replaced groups with node affinity rules, and
 * rejects a rule without guests. So a group that is created empty, or loses its last guest, is kept in Redis as a
 * "draft" until a guest joins it.
 */
import { ClusterRecords } from '../../engine/store/cluster-records.ts'
import type { RecordCrypto } from '../../engine/store/record-crypto.ts'
import type { Redis } from '../../engine/store/redis.ts'

/**
 * The parts of an HA group that Proxmox VE 9 has no place for: the whole group while it has no guests, and its failback
 * setting, which rules don't have. If a rule with this name exists, its nodes and strictness take precedence.
 */
export interface GroupDraft {
  name: string
  /** The group's nodes, highest priority first. */
  nodes: { node: string; priority: number }[]
  strict: boolean
  /** Set if the rule selected all nodes except `nodes`, so that it does so again when it is recreated. */
  avoidsNodes?: true | undefined
  /**
   * Whether failback is turned off for guests that join the group. If absent, the group's guests show it, and a
   * group without guests fails back.
   */
  nofailback?: boolean
}

/** A draft whose failback setting has been decided. */
export type SavedDraft = GroupDraft & { nofailback: boolean }

export interface Drafts {
  /** Returns the cluster's drafts, sorted by name. */
  list(cluster: string): Promise<GroupDraft[]>
  /** Saves a draft, replacing any with the same name. */
  keep(cluster: string, draft: GroupDraft): Promise<void>
  forget(cluster: string, name: string): Promise<void>
}

/** Stores the drafts in Redis, signed so that they can't be forged. */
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

  keep(cluster: string, draft: GroupDraft): Promise<void> {
    return this.save(cluster, draft)
  }

  forget(cluster: string, name: string): Promise<void> {
    return this.delete(cluster, name)
  }
}
