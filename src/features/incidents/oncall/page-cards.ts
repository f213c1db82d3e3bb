/**
 * Remembers which direct messages show an incident, so that they can be edited when it changes, and replies to them can
 * be matched with it. The records are signed, so write access to Redis is not enough to forge one.
 */
import type { Identity } from '../../../core/roles.ts'
import type { Keyspace } from '../../../engine/store/record-crypto.ts'

interface Recipient {
  person: string
  identity: Identity
}

/** A direct message that shows an incident to somebody on call. */
export interface PageCard extends Recipient {
  key: string
}

export const keepPagesSeconds = 30 * 24 * 3600

const toRedisKey = (incidentId: string, { prefix }: Keyspace): string => `${prefix}:oncall:shown:${incidentId}`

export async function addPageCard(
  incidentId: string,
  { key, person, identity }: PageCard,
  store: Keyspace,
): Promise<void> {
  const { redis, recordCrypto } = store
  await redis.hset(toRedisKey(incidentId, store), key, recordCrypto.wrap('oncall-shown', key, { person, identity }))
  await redis.expire(toRedisKey(incidentId, store), keepPagesSeconds)
}

export async function readPageCards(incidentId: string, store: Keyspace): Promise<PageCard[]> {
  const sealedByKey = await store.redis.hgetall(toRedisKey(incidentId, store))
  return Object.entries(sealedByKey).flatMap(([key, sealed]) => {
    const recipient = store.recordCrypto.unwrap<Recipient>('oncall-shown', key, sealed)
    return recipient ? [{ ...recipient, key }] : []
  })
}
