/**
 * Writes and reads the turns of a person's conversation in a channel or thread.
 *
 * Events are handled at the same time, and by several processes. So a turn is first stored bare, before any work: a "yes" must
 * not reach past a correction that is still being understood. Its details follow before its answer is shown.
 */

import { answerCardKey } from '../../core/cards/card-keys.ts'
import { conversationLifetimeMs, type Turn } from '../../core/conversation.ts'
import type { Locale } from '../../core/language.ts'
import { offerCode } from '../../core/message.ts'
import type { Order } from '../../core/order.ts'
import { redact } from '../../core/redact.ts'
import type { Click, DispatchServices, TypedLine } from '../../orders/events.ts'
import { writeLine } from '../../syntax/write-line.ts'
import { threadOfAnswer } from '../buttons/command-buttons.ts'
import { splitOptions } from '../resolver/resolve-line.ts'

type ChatEvent = TypedLine | Click
type Details = Omit<Turn, 'card' | 'atMs'>

/** Under this name a channel has the turns of all its people, without their words. No identity looks like it. */
const everybody = '*'

const maxRememberedLength = 500

const toTurn = (event: ChatEvent, details: Details, services: DispatchServices): Turn => ({
  card: answerCardKey(event, services),
  atMs: event.at ?? services.now(),
  ...details,
})

export async function beginTurn(event: ChatEvent, details: Details, services: DispatchServices): Promise<void> {
  const place = toTurn(event, { thread: details.thread }, services)
  await Promise.all([
    remember(event, details, services),
    services.conversations.add({ identity: everybody, target: event.target }, place),
  ])
}

/** Adds to what is known of a turn. A text with a secret is left out, and so is a very long one. */
export async function remember(event: ChatEvent, details: Details, services: DispatchServices): Promise<void> {
  const { sentence = '', line = '', request, ...withoutTexts } = details
  const isFit = [sentence, line, ...(request?.unplaced ?? [])].every(
    (text) => text.length <= maxRememberedLength && redact(text) === text,
  )
  const { identity, target } = event
  await services.conversations.add({ identity, target }, toTurn(event, isFit ? details : withoutTexts, services))
}

/** An exact line is its own sentence. */
export async function rememberOrder(typed: TypedLine, order: Order, services: DispatchServices): Promise<void> {
  const { path, values, cluster, language } = order
  const line = writeLine(services.catalogue.get(path)!, values)
  const sentence = order.dueAtMs === undefined ? line : splitOptions(order.line).sentence
  await remember(typed, { sentence, line, cluster: cluster || undefined, language }, services)
}

/** A button that runs a command counts as its line. The only command of an offer is known from the sentence already. */
export async function rememberClick(clicked: Click, { language }: Locale, services: DispatchServices): Promise<void> {
  const card = await services.outbox.find(clicked.card)
  const button = card?.message.actions?.find(({ id }) => id === clicked.action)
  const line = button?.line
  const isOnlyOffer = card?.message.error?.code === offerCode && (line === undefined || button?.style === 'primary')
  if (!card || (line === undefined && !isOnlyOffer)) return

  const said = isOnlyOffer ? {} : { sentence: line, line, cluster: card.cluster || undefined, language }
  await beginTurn(clicked, { ...said, thread: threadOfAnswer(card), isClick: true }, services)
}

/** The person's turns before this line, the newest first. */
export async function recall(typed: TypedLine, services: DispatchServices): Promise<Turn[]> {
  const turns = await listEarlierTurns(typed.identity, typed, services)
  const isHere = await Promise.all(turns.map((turn) => belongsTo(typed.thread, turn, services)))
  return turns.filter((_, index) => isHere[index])
}

/** Whether nobody has written in this channel or thread since that turn. */
export async function isLatestOfAll(turn: Turn, typed: TypedLine, services: DispatchServices): Promise<boolean> {
  const turns = await listEarlierTurns(everybody, typed, services)
  return turns.find(({ card, thread }) => card === turn.card || thread === typed.thread)?.card === turn.card
}

async function listEarlierTurns(identity: string, typed: TypedLine, services: DispatchServices): Promise<Turn[]> {
  const turnsByCard = new Map<string, Turn>()
  for (const entry of await services.conversations.list({ identity, target: typed.target })) {
    turnsByCard.set(entry.card, { ...turnsByCard.get(entry.card), ...entry })
  }

  // A line that is delivered again must not answer a question that was asked after it.
  const own = toTurn(typed, {}, services)
  return [...turnsByCard.values()]
    .filter(({ card, atMs }) => card !== own.card && atMs <= own.atMs && services.now() - atMs < conversationLifetimeMs)
    .sort((a, b) => a.atMs - b.atMs)
    .reverse()
}

/** A thread goes on from the turn whose answer is its first message. A click can be answered in the channel, wherever its card stands. */
async function belongsTo(thread: string | undefined, turn: Turn, services: DispatchServices): Promise<boolean> {
  if (thread === undefined) return turn.thread === undefined || turn.isClick === true

  const first = turn.thread ?? turn.card
  return thread === first || thread === (await services.threadBelow?.(first))
}
