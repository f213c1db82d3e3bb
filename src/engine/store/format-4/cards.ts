/**
 * Converts the stored cards and the web chat's copies of them: each gets one form, offers get their own kind, and the
 * commands on their buttons lose `limit:`. A reply that no chat showed is deleted, and other replies no longer repeat
 * their thread inside their message.
 *
 * A card keeps its version, so it isn't sent again. Its buttons keep their IDs, which Slack and Discord have stored.
 */
import { firstCardOfBlock } from '../../../core/cards/card-keys.ts'
import type { Card } from '../../../core/cards/outbox.ts'
import type { Message, MessageError } from '../../../core/message.ts'
import { channelKeys, type MessageBody } from '../channel-keys.ts'
import type { Conversion, StoreContext } from '../migration.ts'
import { scanKeys } from '../scan.ts'
import { renameLimitInLine } from './command-lines.ts'
import { convertOffer } from './offers.ts'
import { type OldMessage, toOneForm } from './one-form.ts'
import { listSealed, openField, replaceIfChanged } from './signed-records.ts'
import { withoutCountdown } from './timers.ts'

type OldCard = Omit<Card, 'key' | 'stage'> & { message: OldMessage }
type OldBody = MessageBody & { message: OldMessage }

export async function* findCards(context: StoreContext): AsyncGenerator<Conversion> {
  const { redis, prefix } = context
  for await (const record of listSealed<OldCard>('card', context)) {
    const { kind, id, value: card } = record
    if (card.message.isForPrograms) {
      const lane = `${prefix}:lane:${card.target}|${firstCardOfBlock(card.thread ?? id)}`
      yield { kind, id, apply: () => redis.multi().del(`${prefix}:card:${id}`).zrem(lane, id).exec() }
    } else {
      yield* replaceIfChanged(record, convertCard(card))
    }
  }
}

export async function* findChannelMessages(context: StoreContext): AsyncGenerator<Conversion> {
  const { redis, prefix } = context
  for await (const { key, id: name } of scanKeys(redis, `${prefix}:chan:`, 'hash')) {
    if (!name.endsWith(':bodies')) continue

    const channel = name.slice(0, -':bodies'.length)
    for (const [field, sealed] of Object.entries(await redis.hgetall(key))) {
      const stored = { kind: 'message', id: `${channel}/${field}`, key, field, sealed }
      const record = openField<OldBody>(stored, context)
      if (!record) continue

      const { kind, id, value: body } = record
      if (body.message.isForPrograms) yield { kind, id, apply: () => deleteMessage(channel, field, context) }
      else yield* replaceIfChanged(record, convertBody(body))
    }
  }
}

function deleteMessage(channel: string, id: string, { redis, prefix }: StoreContext): Promise<unknown> {
  const { order, bodies, revisions, times } = channelKeys(prefix, channel)
  return redis.multi().zrem(order, id).hdel(bodies, id).hdel(revisions, id).hdel(times, id).exec()
}

function convertBody(old: OldBody): OldBody {
  const body = { ...old, message: convertMessage(old.message) }
  if (old.message.thread !== undefined) body.threadId ??= old.message.thread
  return body
}

function convertCard(old: OldCard): OldCard {
  const { message, offer, block } = old
  const card = { ...old, message: convertMessage(message) }

  if (block) card.block = { ...block, lines: block.lines.map(renameLimitInLine) }
  if (offer?.next) card.offer = { ...offer, next: offer.next.map(renameLimitInLine) }
  return card
}

function convertMessage({ thread: _thread, ...old }: OldMessage): Message {
  // An offer's command is on a hidden button, so convert offers first.
  const message = withoutCountdown(toOneForm(convertOffer(old)))
  const { actions, error, request } = message

  if (actions) {
    message.actions = actions.map((action) =>
      action.line === undefined ? action : { ...action, line: renameLimitInLine(action.line) },
    )
  }
  if (request) message.request = { ...request, line: renameLimitInLine(request.line) }
  if (error) message.error = convertHint(error)

  // The first releases didn't store an incident's state on its card. Only an unresolved one has the button Note.
  const hasButton = (wanted: string): boolean => actions?.some(({ id }) => id === wanted) ?? false
  if (message.incident !== undefined && hasButton('note'))
    message.incidentState ??= hasButton('ack') ? 'open' : 'acknowledged'
  return message
}

/** Converts the commands that an error suggests. The chats find them in the hint by their text. */
function convertHint(error: MessageError): MessageError {
  if (!error.commands) return error

  let { hint } = error
  for (const line of error.commands) hint = hint.replaceAll(line, () => renameLimitInLine(line))
  return { ...error, hint, commands: error.commands.map(renameLimitInLine) }
}
