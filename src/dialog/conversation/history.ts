/**
 * Stores and retrieves a user's recent messages and clicks ("turns") in a channel or thread, so that we can understand
 * follow-ups such as "yes" or "reboot it".
 *
 * Events are handled concurrently and by several processes, so a turn is written in two stages. `addToHistory` records
 * that it exists before any other work, which stops a "yes" from confirming a request while a correction to it is still
 * being parsed. `remember` adds the details before the reply is shown. The entries are merged when the history is read.
 */

import { answerCardKey } from '../../core/cards/card-keys.ts'
import { conversationLifetimeMs, type Turn } from '../../core/conversation.ts'
import type { Locale } from '../../core/language.ts'
import type { Order } from '../../core/order.ts'
import type { Click, DispatchServices, TypedLine } from '../../orders/events.ts'
import { writeLine } from '../../syntax/write-line.ts'
import { threadOfAnswer } from '../buttons/command-buttons.ts'
import { splitOptions } from '../resolver/resolve-line.ts'

type ChatEvent = TypedLine | Click
type Details = Omit<Turn, 'card' | 'atMs'>

/**
 * The pseudo-identity under which we record all users' turns in a channel, without their text. No real identity is `*`.
 */
const everybody = '*'

const maxRememberedLength = 500

const toTurn = (event: ChatEvent, details: Details, services: DispatchServices): Turn => ({
  card: answerCardKey(event, services),
  atMs: event.at ?? services.now(),
  ...details,
})

/** Records a new turn in both the user's history and the channel's. */
export async function addToHistory(event: ChatEvent, details: Details, services: DispatchServices): Promise<void> {
  const channelTurn = toTurn(event, { thread: details.thread }, services)
  await Promise.all([
    remember(event, details, services),
    services.conversations.add({ identity: everybody, target: event.target }, channelTurn),
  ])
}

/** Adds details to a turn. Its texts are omitted if any of them is very long. */
export async function remember(event: ChatEvent, details: Details, services: DispatchServices): Promise<void> {
  const { sentence = '', line = '', request, ...withoutTexts } = details
  const canStoreTexts = [sentence, line, ...(request?.unplaced ?? [])].every(
    (text) => text.length <= maxRememberedLength,
  )
  const { identity, target } = event
  await services.conversations.add(
    { identity, target },
    toTurn(event, canStoreTexts ? details : withoutTexts, services),
  )
}

/** Adds the details of an exact command to its turn. The command line also serves as the turn's sentence. */
export async function rememberOrder(typed: TypedLine, order: Order, services: DispatchServices): Promise<void> {
  const { path, values, cluster, language } = order
  const line = writeLine(services.catalogue.get(path)!, values)
  const sentence = order.dueAtMs === undefined ? line : splitOptions(order.line).sentence
  await remember(typed, { sentence, line, cluster: cluster || undefined, language }, services)
}

/**
 * Records a click on a command button as if the user had typed the command. If the click accepts the single command
 * that we proposed, we store no text, because the earlier turn already has it.
 */
export async function rememberClick(clicked: Click, { language }: Locale, services: DispatchServices): Promise<void> {
  const card = await services.outbox.find(clicked.card)
  const button = card?.message.actions?.find(({ id }) => id === clicked.action)
  const line = button?.line
  // An offer's other command buttons are alternatives to the proposed command.
  const isAboutProposal = line === undefined || button?.id === 'confirm' || button?.style === 'primary'
  const isOnlyOffer = card?.message.kind === 'offer' && isAboutProposal
  if (!card || (line === undefined && !isOnlyOffer)) return

  const commandDetails = isOnlyOffer ? {} : { sentence: line, line, cluster: card.cluster || undefined, language }
  await addToHistory(clicked, { ...commandDetails, thread: threadOfAnswer(card), isClick: true }, services)
}

/** Returns the user's earlier turns in the message's channel or thread, newest first. */
export async function recall(typed: TypedLine, services: DispatchServices): Promise<Turn[]> {
  const turns = await listEarlierTurns(typed.identity, typed, services)
  const isHere = await Promise.all(turns.map((turn) => belongsTo(typed.thread, turn, services)))
  return turns.filter((_, index) => isHere[index])
}

/** Returns whether no one has written in this channel or thread since `turn`. */
export async function isLatestOfAll(turn: Turn, typed: TypedLine, services: DispatchServices): Promise<boolean> {
  const turns = await listEarlierTurns(everybody, typed, services)
  return turns.find(({ card, thread }) => card === turn.card || thread === typed.thread)?.card === turn.card
}

async function listEarlierTurns(identity: string, typed: TypedLine, services: DispatchServices): Promise<Turn[]> {
  // Merge the entries that belong to the same turn.
  const turnsByCard = new Map<string, Turn>()
  for (const entry of await services.conversations.list({ identity, target: typed.target })) {
    turnsByCard.set(entry.card, { ...turnsByCard.get(entry.card), ...entry })
  }

  // Exclude later turns, so that a redelivered message can't answer a question that was asked after it.
  const currentTurn = toTurn(typed, {}, services)
  return [...turnsByCard.values()]
    .filter(
      ({ card, atMs }) =>
        card !== currentTurn.card && atMs <= currentTurn.atMs && services.now() - atMs < conversationLifetimeMs,
    )
    .sort((a, b) => a.atMs - b.atMs)
    .reverse()
}

/**
 * Returns whether a turn belongs to `thread`, or to the main channel if that is `undefined`. A thread includes the turn
 * whose reply started it. A click also counts in the main channel, wherever its card is.
 */
async function belongsTo(thread: string | undefined, turn: Turn, services: DispatchServices): Promise<boolean> {
  if (thread === undefined) return turn.thread === undefined || turn.isClick === true

  // A thread is identified by the key of its first card, or by the chat platform's own ID for it (`threadBelow`).
  const first = turn.thread ?? turn.card
  return thread === first || thread === (await services.threadBelow?.(first))
}
