/**
 * Builds the chat card of an order that is waiting for other work. If that work is an unanswered question (a form,
 * confirmation or approval), this file also lists the waiting orders on the question's card.
 */

import { CardStage, stageOf } from '../../core/cards/outbox.ts'
import type { PendingOrder } from '../../core/cards/pending-order.ts'
import { quoteLine } from '../../core/cards/rest-of-block.ts'
import type { UserError } from '../../core/errors.ts'
import { defineTexts, interpolate } from '../../core/language.ts'
import { type Action, commandButton, type Field, type Message } from '../../core/message.ts'
import { jobIdOf, type Order } from '../../core/order.ts'
import { toMessageError } from '../../syntax/error-message.ts'
import { spellLine } from '../../syntax/spell-line.ts'
import type { DispatchServices } from '../events.ts'
import { agreementField, shortTitle } from '../order-card.ts'
import { describeRequest, hideOthersArguments } from '../request.ts'
import { type OrderOutcome, readOutcomes } from './order-outcome.ts'

const texts = defineTexts({
  en: {
    title: 'Waiting: {line}',
    waitsFor: 'Waits for',
    waitsForAnswer: 'Waits for an answer to',
    refusedNow: 'Without that, it would be refused: {says}',
    runNow: 'Run now',
    cancelJob: 'Cancel {command} and go on',
    heldLines: 'Waiting for this answer',
  },
  es: {
    title: 'En espera: {line}',
    waitsFor: 'Espera a',
    waitsForAnswer: 'Espera la respuesta a',
    refusedNow: 'Sin eso, se rechazaría: {says}',
    runNow: 'Ejecutar ahora',
    cancelJob: 'Cancelar {command} y seguir',
    heldLines: 'Esperan esta respuesta',
  },
})

/** The most dependencies that a waiting order's card lists. */
const maxListedDependencies = 3
/** With "Run now" and Cancel, this makes four buttons. */
const maxCancelJobButtons = 2
/** The most waiting commands that a question's card lists. */
const maxHeldLines = 10

/** Action ID of the "Run now" button, which lets an order continue without waiting for a question to be answered. */
export const runNowAction = 'run.wait.now'

/** Returns whether the command stops a guest, a node or the cluster. Users may need these commands in an emergency. */
export const isStopCommand = (path: string): boolean => / (?:stop|shutdown)$/.test(path)

/**
 * Returns the ID that the order's job will have, or `undefined` if the order doesn't change a cluster. The ID is known
 * before planning, so it can be used to track or cancel a change that is still waiting.
 */
export function findComingJobId(order: Order, { catalogue }: DispatchServices): string | undefined {
  const command = catalogue.get(order.path)?.command
  const isChange = command !== undefined && command.risk !== 'reads' && command.scope === 'cluster' && !order.explain
  return isChange ? jobIdOf(order) : undefined
}

/**
 * Builds the card that shows what an order is waiting for, with buttons to cancel it or let it continue.
 * @param awaited The work that the order waits for. Unanswered questions come last.
 * @param refusal The error that the order would get if it ran without that work.
 */
export function buildWaitingCard(
  { order, heldBy = [], answer }: PendingOrder,
  awaited: readonly OrderOutcome[],
  refusal: UserError | undefined,
  services: DispatchServices,
): Message {
  const localized = texts[order.language]
  const strings = services.strings[order.language]
  const listed = awaited.slice(-maxListedDependencies)

  const fields = listed.map((outcome) => linkField(outcome, order))
  if (answer) {
    const approvedBy = answer.action === 'approve' ? [answer.identity] : []
    fields.push(agreementField({ approvedBy }, order, services))
  }

  const cancel: Action = { id: 'cancel', label: strings.actions.cancel }
  const unblockButtons = listCancelJobButtons(order, awaited, services).slice(0, maxCancelJobButtons)
  // Offer "Run now" only if an unanswered question is holding the order up.
  if (heldBy.length > 0)
    unblockButtons.push({ id: runNowAction, label: localized.runNow, offeredTo: { user: order.requester } })

  const message: Message = {
    title: interpolate(localized.title, { line: shortTitle(describeRequest(order).line) }),
    state: 'queued',
    fields,
    actions: [...unblockButtons, cancel],
  }
  if (refusal) {
    const { errors } = services.catalogue.commandAt(order.path).text[order.language]
    const { says } = toMessageError(strings, errors, refusal, { command: order.path })
    message.text = interpolate(localized.refusedNow, { says })
  }
  const job = findComingJobId(order, services)
  if (job !== undefined) message.job = job
  return message
}

/** Returns the keys of the work that a waiting order's card should list, given the work that has ended. */
export function listShownWork({ waitsFor = [], heldBy = [] }: PendingOrder, ended: readonly OrderOutcome[]): string[] {
  const others = waitsFor.filter((key) => !heldBy.includes(key) && !ended.some(({ card }) => card === key))
  return [...others, ...heldBy].slice(-maxListedDependencies)
}

/** Replaces the work that a waiting order's card lists with that of these cards. */
export async function showAwaitedWork(
  { order }: PendingOrder,
  keys: readonly string[],
  services: DispatchServices,
): Promise<void> {
  const { outbox } = services
  const card = await outbox.find(order.card)
  if (card?.message.state !== 'queued' || card.stage !== stageOf(order, CardStage.waiting)) return

  const { waitsFor, waitsForAnswer } = texts[order.language]
  const awaited = await hideOthersArguments(await readOutcomes(keys, services), order, services)
  const otherFields = (card.message.fields ?? []).filter(({ name }) => name !== waitsFor && name !== waitsForAnswer)
  const fields = [...awaited.map((outcome) => linkField(outcome, order)), ...otherFields]
  if (JSON.stringify(fields) === JSON.stringify(card.message.fields)) return

  // Only write if the card is unchanged, because the order may have been resumed since we read it.
  await outbox.put({ ...card, message: { ...card.message, fields } }, { ifVersion: card.version })
}

function linkField({ line, link, isDirect, isQuestion }: OrderOutcome, { language, target }: Order): Field {
  const { waitsFor, waitsForAnswer } = texts[language]
  const field: Field = { name: isQuestion ? waitsForAnswer : waitsFor, value: line }
  // Only link to a direct message from within the same conversation, because readers elsewhere couldn't open it.
  if (link && (!isDirect || link.target === target)) field.link = link
  return field
}

/**
 * Returns buttons that cancel the work that a stop command is waiting for. Other commands get none. The buttons run
 * `job cancel`, so the usual permissions apply.
 */
function listCancelJobButtons(order: Order, awaited: readonly OrderOutcome[], services: DispatchServices): Action[] {
  if (!isStopCommand(order.path)) return []

  return awaited.flatMap(({ card, path, job, pending, isQuestion, isCancellable }) => {
    // A command that is itself waiting has no job yet, but can be cancelled by the ID that its job will have.
    const id = pending ? findComingJobId(pending.order, services) : job?.id
    if (id === undefined || path === undefined || isQuestion || !isCancellable) return []
    // Skip earlier commands of the order's own pasted block, because cancelling one would drop the order too.
    if (order.follows?.includes(card)) return []

    const command = spellLine(path, order.language, services.catalogue)
    return commandButton(`job cancel ${id}`, interpolate(texts[order.language].cancelJob, { command }))
  })
}

/**
 * Updates the card of an unanswered question to list the orders that are waiting for the answer. Removes the list if
 * `held` is empty.
 */
export async function showHeldLines(
  question: PendingOrder,
  held: readonly PendingOrder[],
  services: DispatchServices,
): Promise<void> {
  const { outbox } = services
  const card = await outbox.find(question.order.card)
  if (card?.message.state !== 'waiting') return

  const name = texts[question.order.language].heldLines
  const listed = held.slice(0, maxHeldLines).map(({ order }) => ({ ...order, line: describeRequest(order).line }))
  const lines = await hideOthersArguments(listed, question.order, services)
  const value = lines.map(({ line }) => `\`${quoteLine(line)}\``).join('\n')
  const shownValue = card.message.fields?.find((field) => field.name === name)?.value ?? ''
  if (value === shownValue) return

  const others = (card.message.fields ?? []).filter((field) => field.name !== name)
  const message = { ...card.message, fields: held.length > 0 ? [...others, { name, value }] : others }
  // Only write if the card is unchanged, because a click may have replaced the question since we read it.
  await outbox.put({ ...card, message }, { ifVersion: card.version })
}
