/**
 * Removes the time limit that 0.1.0 put on each cluster's hash of HA drafts. A draft is an HA group without guests,
 * which must last until somebody deletes it.
 */
import type { Conversion, StoreContext } from '../migration.ts'
import { scanKeys } from '../scan.ts'

export async function* findExpiringDrafts(context: Pick<StoreContext, 'redis' | 'prefix'>): AsyncGenerator<Conversion> {
  const { redis, prefix } = context
  for await (const { key, id } of scanKeys(redis, `${prefix}:ha-drafts:`, 'hash')) {
    if ((await redis.pttl(key)) > 0) yield { kind: 'ha-draft', id, apply: () => redis.persist(key) }
  }
}
