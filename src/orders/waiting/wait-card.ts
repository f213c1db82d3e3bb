/**
 * Writes the card of an order that waits for other work, and lists such orders on the card of the question that holds
 * them.
 */
import { quoteLine } from '../../core/cards/rest-of-block.ts'
import type { UserError } from '../../core/errors.ts'
import { shortJobId } from '../../core/job-id.ts'
import { defineTexts, interpolate } from '../../core/language.ts'
import {
  type Abridged,
  type Action,
  commandButton,
  type Field,
  type Message,
  rewriteFields,
} from '../../core/message.ts'
import { jobIdOf, type Order, type PendingOrder } from '../../core/order.ts'
import { toMessageError } from '../../syntax/error-message.ts'
import { spellLine } from '../../syntax/spell-line.ts'
import type { DispatchServices } from '../events.ts'
import { agreementField, shortTitle } from '../order-card.ts'
import { describeRequest } from '../request.ts'
import type { OrderOutcome } from './order-outcome.ts'

const texts = defineTexts({
  en: {
    title: 'Waiting: {line}',
    forLine: 'Waits for `{line}`.',
    forJob: 'Waits for `{line}` (job {job}).',
    forQuestion: 'Waits for `{line}`, whose card asks a question.',
    waitsFor: 'Waits for',
    waitsForAnswer: 'Waits for an answer to',
    refusedNow: 'Without that, it would be refused: {says}',
    runNow: 'Run now',
    cancelJob: 'Cancel {command} and go on',
    heldLines: 'Waiting for this answer',
  },
  es: {
    title: 'En espera: {line}',
    forLine: 'Espera a `{line}`.',
    forJob: 'Espera a `{line}` (trabajo {job}).',
    forQuestion: 'Espera a `{line}`, cuya tarjeta tiene una pregunta.',
    waitsFor: 'Espera a',
    waitsForAnswer: 'Espera la respuesta a',
    refusedNow: 'Sin eso, se rechazaría: {says}',
    runNow: 'Ejecutar ahora',
    cancelJob: 'Cancelar {command} y seguir',
    heldLines: 'Esperan esta respuesta',
  },
})

const maxNamedDependencies = 3
const maxHeldLines = 10

/** The button that lets an order go on without the question that holds it. */
export const runNowAction = 'run.wait.now'

/** Whether the command stops a guest, a node or the cluster, which people do in an emergency. */
export const isStopCommand = (path: string): boolean => / (?:stop|shutdown)$/.test(path)

/** Programs follow and cancel a change by the id of its job, which is known before it is planned. */
export function findComingJobId(order: Order, { catalogue }: DispatchServices): string | undefined {
  const command = catalogue.get(order.path)?.command
  const isChange = command !== undefined && command.risk !== 'reads' && command.cluster !== false && !order.explain
  return isChange ? jobIdOf(order) : undefined
}

/**
 * @param awaited what the order waits for, with the questions that hold it last
 * @param refusal what the order would get without the awaited work
 */
export function buildWaitingCard(
  { order, heldBy = [], answer }: PendingOrder,
  awaited: readonly OrderOutcome[],
  refusal: UserError | undefined,
  services: DispatchServices,
): Message {
  const own = texts[order.language]
  const strings = services.strings[order.language]
  const named = awaited.slice(-maxNamedDependencies)

  const remarks: string[] = []
  if (refusal) {
    const { errors } = services.catalogue.commandAt(order.path).text[order.language]
    const { says } = toMessageError(strings, errors, refusal, { command: order.path })
    remarks.push(interpolate(own.refusedNow, { says }))
  }

  const fields = named.map((outcome) => linkField(outcome, order))
  if (answer) {
    const approvedBy = answer.action === 'approve' ? [answer.identity] : []
    fields.push(agreementField({ approvedBy }, order, services))
  }

  const cancel: Action = { id: 'cancel', label: strings.actions.cancel }
  const waysForward = listCancelJobButtons(order, awaited, services).slice(0, maxNamedDependencies)
  if (heldBy.length > 0) waysForward.push({ id: runNowAction, label: own.runNow })

  // Programs read the text, and find Cancel first. People see the links instead, which name the same lines.
  const abridged: Abridged = { fields, actions: [...waysForward, cancel] }
  if (remarks.length > 0) abridged.text = remarks.join('\n')

  const message: Message = {
    title: interpolate(own.title, { line: shortTitle(describeRequest(order).line) }),
    state: 'queued',
    text: [...named.map((outcome) => describeDependency(outcome, order)), ...remarks].join('\n'),
    fields,
    actions: [cancel, ...waysForward],
    abridged,
  }
  const job = findComingJobId(order, services)
  if (job !== undefined) message.job = job
  return message
}

function describeDependency({ line, job, isQuestion }: OrderOutcome, { language }: Order): string {
  const { forQuestion, forJob, forLine } = texts[language]
  if (isQuestion) return interpolate(forQuestion, { line })
  return job === undefined ? interpolate(forLine, { line }) : interpolate(forJob, { line, job: shortJobId(job.id) })
}

function linkField({ line, link, isDirect, isQuestion }: OrderOutcome, { language, target }: Order): Field {
  const { waitsFor, waitsForAnswer } = texts[language]
  const field: Field = { name: isQuestion ? waitsForAnswer : waitsFor, value: line }
  // Readers in another place could not open a link into somebody's direct messages.
  if (link && (!isDirect || link.target === target)) field.link = link
  return field
}

/**
 * The buttons run `job cancel`, so they need the usual rights. Cancelling a line of its own block would drop the order.
 */
function listCancelJobButtons(order: Order, awaited: readonly OrderOutcome[], services: DispatchServices): Action[] {
  if (!isStopCommand(order.path)) return []

  return awaited.flatMap(({ card, path, job, pending, isQuestion, isCancellable }) => {
    // A line that is itself waiting can be cancelled by the id that its job will have.
    const id = pending ? findComingJobId(pending.order, services) : job?.id
    if (id === undefined || path === undefined || isQuestion || !isCancellable) return []
    if (order.follows?.includes(card)) return []

    const command = spellLine(path, order.language, services.catalogue)
    return commandButton(`job cancel ${id}`, interpolate(texts[order.language].cancelJob, { command }))
  })
}

/** Makes the card of an open question list exactly these orders, which wait for its answer. */
export async function showHeldLines(
  question: PendingOrder,
  held: readonly PendingOrder[],
  { outbox }: DispatchServices,
): Promise<void> {
  const card = await outbox.find(question.order.card)
  if (card?.message.state !== 'waiting') return

  const name = texts[question.order.language].heldLines
  const lines = held.slice(0, maxHeldLines).map(({ order }) => quoteLine(describeRequest(order).line))
  const value = lines.map((line) => `\`${line}\``).join('\n')
  const shownValue = card.message.fields?.find((field) => field.name === name)?.value ?? ''
  if (value === shownValue) return

  const message = rewriteFields(card.message, (fields) => {
    const others = fields.filter((field) => field.name !== name)
    return held.length > 0 ? [...others, { name, value }] : others
  })
  // A click may have replaced the question since it was read.
  await outbox.put({ ...card, message }, { ifVersion: card.version })
}
