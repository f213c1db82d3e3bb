/**
 * Remembers which direct messages were sent about an incident, so that we can edit them when the incident changes and
 * match replies to it. The records are signed, so write access to Redis isn't enough to forge one.
 */
import type { Identity } from '../../../core/roles.ts'
import type { Keyspace } from '../../../engine/store/record-crypto.ts'

interface Recipient {
  person: string
  /** The person's chat account that received the message. */
  identity: Identity
}

/** A direct message that shows an incident to someone on call. `key` identifies the chat message. */
export interface PageCard extends Recipient {
  key: string
}

/** How long Redis keeps the records of sent on-call notifications. */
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

/** Returns the direct messages that were sent about an incident. Skips records with an invalid signature. */
export async function readPageCards(incidentId: string, store: Keyspace): Promise<PageCard[]> {
  const sealedByKey = await store.redis.hgetall(toRedisKey(incidentId, store))
  return Object.entries(sealedByKey).flatMap(([key, sealed]) => {
    const recipient = store.recordCrypto.unwrap<Recipient>('oncall-shown', key, sealed)
    return recipient ? [{ ...recipient, key }] : []
  })
}
