/**
 * Remembers who was alerted about an incident and by which way, so that they can be told the same way when it ends.
 *
 * Editing the alert isn't enough, because an edit makes no sound, and a push notification can't be edited at all. The
 * records are signed, so write access to Redis isn't enough to get an incident's messages.
 */
import type { Message } from '../../../core/message.ts'
import type { Identity } from '../../../core/roles.ts'
import type { Keyspace } from '../../../engine/store/record-crypto.ts'
import { describeState, wholeIncidentCard } from '../cards/incident-card.ts'
import type { RenderContext } from '../cards/incident-lines.ts'
import type { Incident } from '../incidents.ts'
import { keepPagesSeconds } from './page-cards.ts'
import type { PushService } from './push/push.ts'

export interface Alerted {
  person: string
  /** The account that got a direct message, or the service that sent a push notification. */
  way: Identity | PushService
  /** The ID of the newest page that went this way. If a reopened incident pages again, its next end is told too. */
  page: string
}

const toRedisKey = (incidentId: string, { prefix }: Keyspace): string => `${prefix}:oncall:alerted:${incidentId}`

/** Records an alert. It replaces any earlier one that reached the same account or phone. */
export async function addAlerted(incidentId: string, alerted: Alerted, store: Keyspace): Promise<void> {
  const { redis, recordCrypto } = store
  const key = toRedisKey(incidentId, store)
  // An account is unique without the person, whom the rotation and the `page` command may call by different names.
  const field = recordCrypto.name(alerted.way.includes(':') ? [alerted.way] : [alerted.way, alerted.person])
  const sealed = recordCrypto.wrap('oncall-alerted', `${incidentId} ${field}`, alerted)
  await redis.multi().hset(key, field, sealed).expire(key, keepPagesSeconds).exec()
}

/** Returns the alerts that were sent about an incident. Skips records with an invalid signature. */
export async function readAlerted(incidentId: string, store: Keyspace): Promise<Alerted[]> {
  const sealedByField = await store.redis.hgetall(toRedisKey(incidentId, store))
  return Object.entries(sealedByField).flatMap(
    ([field, sealed]) => store.recordCrypto.unwrap<Alerted>('oncall-alerted', `${incidentId} ${field}`, sealed) ?? [],
  )
}

/** Builds the message that a resolved incident has ended. It has the result from the card, without its details. */
export function writeEndMessage(incident: Incident, context: RenderContext): Message {
  const { title, state, text } = wholeIncidentCard(incident, context)
  const status = { name: context.strings.incidents.fields.state, value: describeState(incident, context) }
  const message: Message = { title, state, fields: [status] }
  if (text) message.text = text
  return message
}
