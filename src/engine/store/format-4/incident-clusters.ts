/**
 * Lists the clusters that have incidents in the set `incidents:clusters`, which format 4 didn't have. The incident
 * store needs that set to find the open incidents of all clusters.
 */
import type { Conversion, StoreContext } from '../migration.ts'
import { scanKeys } from '../scan.ts'

export async function* findIncidentClusters({ redis, prefix }: StoreContext): AsyncGenerator<Conversion> {
  const key = `${prefix}:incidents:clusters`
  for await (const { id } of scanKeys(redis, `${prefix}:incidents:live:`, 'set')) {
    const isListed = (await redis.sismember(key, id)) === 1
    if (!isListed) yield { kind: 'incident-cluster', id, apply: () => redis.sadd(key, id) }
  }
}
