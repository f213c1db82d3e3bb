/**
 * Finds the card that is asking this person something, and takes a typed answer as a click on it.
 *
 * Such a card is an offer, a form or the confirmation of the person's own change. An approval is never among them, and a click
 * that comes from here is checked like any other.
 */

import { answerCardKey } from '../../core/cards/card-keys.ts'
import type { Card } from '../../core/cards/outbox.ts'
import type { Turn } from '../../core/conversation.ts'
import { UserError } from '../../core/errors.ts'
import type { Language } from '../../core/language.ts'
import { type Action, asksBack, offerCode, questionCode } from '../../core/message.ts'
import type { PendingOrder } from '../../core/order.ts'
import type { Click, DispatchServices, TypedLine } from '../../orders/events.ts'
import { decide } from '../../orders/flow/decisions.ts'
import { tryReadLine } from '../../orders/read-order.ts'
import type { Entry } from '../../syntax/catalogue.ts'
import { unwrapLine } from '../../syntax/pasted.ts'
import { emptyInventory } from '../resolver/entities.ts'
import { isGrammar, type Term } from '../resolver/lexicon.ts'
import { getPhraseIndex } from '../resolver/phrase-index.ts'
import { takesRemarks } from '../resolver/reading.ts'
import { isTooLong, readWords, type Word } from '../resolver/words.ts'
import { isLatestOfAll, recall } from './history.ts'
import { withdrawOffer } from './offer-buttons.ts'
import { readReply, splitOpeningYes, type YesOrNo } from './replies.ts'

export interface OpenQuestion {
  turn: Turn
  card: Card
  pending: PendingOrder | undefined
  /** The person has gone on to something else, so only a "no" still reaches it. */
  isLeftBehind: boolean
}

/** @param history the newest turn first */
export async function findOpenQuestion(
  history: readonly Turn[],
  services: DispatchServices,
): Promise<OpenQuestion | undefined> {
  let isLeftBehind = false

  for (const turn of history) {
    if (turn.isAside) continue

    const [card, pending] = await Promise.all([services.outbox.find(turn.card), services.pendingOrders.find(turn.card)])
    // A line that was typed ahead may be waiting for the answer to the question before it.
    if (pending?.kind === 'wait' && !pending.answer) continue

    const waitsForRequester = pending?.kind === 'form' || pending?.kind === 'confirm'
    const isAnswered = isLeftBehind && card?.message.error?.code === questionCode
    if (card && !isAnswered && (waitsForRequester || asksBack(card.message)))
      return { turn, card, pending: asksBack(card.message) ? undefined : pending, isLeftBehind }

    isLeftBehind = true
  }
  return undefined
}

export interface TypedAnswer {
  question: OpenQuestion
  click: Click
}

/** The click that a line stands for: a yes, a no, or the name that a confirmation asks for. */
export async function findTypedAnswer(typed: TypedLine, services: DispatchServices): Promise<TypedAnswer | undefined> {
  const text = unwrapLine(typed.text)
  const reply = readReply(text)
  const opening = splitOpeningYes(text)
  const mayBeName = services.isSoloByName === true && /^\S+$/.test(text)
  if (!reply && !opening && !mayBeName) return undefined

  const history = await recall(typed, services)
  const question = await findOpenQuestion(history, services)
  if (!question) return undefined

  const click = findNameClick(question, { ...typed, text }, services)
  if (click) return { question, click }
  // Further on, "cancel" and "abort" are rather about a job than about an old question.
  const mayMeanJob = question.isLeftBehind && /^\W*(?:abort|cancel|stop|alto)/i.test(text)
  if (reply === 'no' && !mayMeanJob) return { question, click: toRefusal(question, typed) }
  if (question.isLeftBehind) return undefined

  const agreement: YesOrNo | undefined =
    reply ?? (opening && repeats(opening.rest, question, services) ? opening.reply : undefined)
  const button = findAgreeButton(question)
  if (!agreement || !button) return undefined
  // "Ok, join it" says the request again, so it is not about anything else.
  const hasVerb =
    !reply &&
    readWords(opening?.rest ?? '', getPhraseIndex(services.catalogue).lexicon, emptyInventory).some(({ form }) => form)
  if (agreement === 'ok' && !reply && !hasVerb) return undefined
  if (
    agreement === 'ok' &&
    (!hasVerb || findOffered(question, services)?.command.risk === 'destroys') &&
    !(takesOk(question, button, services) && (await isLatestOfAll(question.turn, typed, services)))
  ) {
    return undefined
  }

  return { question, click: toClick(button, question, typed) }
}

function toClick({ id, plan }: Action, { card }: OpenQuestion, typed: TypedLine): Click {
  const click: Click = { ...typed, card: card.key, action: id }
  return plan === undefined ? click : { ...click, plan }
}

/** The name is sent as it was typed, so nothing from memory can stand for it. Any other lone word is a wrong name. */
function findNameClick(question: OpenQuestion, typed: TypedLine, { catalogue }: DispatchServices): Click | undefined {
  const { form, actions } = question.card.message
  const name = question.pending?.nameToType
  const submit = actions?.find(({ id }) => id === 'form.submit')
  if (name === undefined || !form?.fields[0] || !submit || question.isLeftBehind) return undefined

  const { text } = typed
  const isAttempt = /^\S+$/.test(text) && readReply(text) !== 'no' && !tryReadLine(text, catalogue)
  if (!isAttempt && text.toLowerCase() !== name.toLowerCase()) return undefined
  return { ...toClick(submit, question, typed), values: { [form.fields[0].name]: text } }
}

const toRefusal = ({ card, pending }: OpenQuestion, typed: TypedLine): Click => ({
  ...typed,
  card: card.key,
  action: pending?.kind === 'form' ? 'form.cancel' : 'cancel',
})

export async function withdraw(
  question: OpenQuestion,
  typed: TypedLine,
  language: Language,
  services: DispatchServices,
): Promise<void> {
  const next = { replacedBy: answerCardKey(typed, services) }

  try {
    // The channel has seen a confirmation, so its card says that it was cancelled.
    if (question.pending?.kind === 'confirm')
      await decide(toRefusal(question, typed), question.pending, language, services)
    else await withdrawOffer(question.card, typed.event, services, next)
  } catch (error) {
    // It has been answered or has expired meanwhile, and its card says so.
    if (!(error instanceof UserError)) throw error
  }
}

/** A card that offers several commands has none. */
export function findAgreeButton({ card, pending }: OpenQuestion): Action | undefined {
  const { actions = [], error } = card.message
  if (pending && pending.kind !== 'confirm') return undefined

  const run = error?.code === offerCode ? actions.find(({ style }) => style === 'primary') : undefined
  return actions.find(({ id }) => id === 'confirm') ?? run
}

/** These ask for a confirmation, but neither destroy data nor stop a node. Any other such command needs a plain yes. */
const interruptingCommands = [
  'vm reboot',
  'vm reset',
  'vm shutdown',
  'vm stop',
  'vm suspend',
  'node drain',
  'ha failback',
]

const findOffered = ({ card, pending }: OpenQuestion, { catalogue }: DispatchServices): Entry | undefined =>
  tryReadLine(pending?.order.path ?? card.message.actions?.[0]?.line ?? '', catalogue)?.entry

function takesOk(question: OpenQuestion, button: Action, services: DispatchServices): boolean {
  const entry = findOffered(question, services)
  // A job that is retried can be anything.
  if (!entry || button.style === 'danger' || entry.path === 'job retry') return false
  return entry.command.risk === 'changes' || interruptingCommands.includes(entry.file)
}

/** These add nothing to a yes. Any other word of grammar, such as "but", "if" or "tomorrow", may change the request. */
const politeTerms: Term[] = ['filler', 'please', 'thanks', 'and']

/** Whether some words only say the request again: "(yes,) reboot it". */
export function repeats(rest: string, { turn }: OpenQuestion, { catalogue }: DispatchServices): boolean {
  if (rest.includes('?') || isTooLong(rest)) return false

  const index = getPhraseIndex(catalogue)
  const read = (text: string): Word[] => readWords(text, index.lexicon, emptyInventory)
  const toKey = ({ term, text }: Word): string => (term === 'unknown' || term === 'value' ? text.toLowerCase() : term)
  const asked = read(`${turn.sentence ?? ''} ${turn.line ?? ''}`)
    .filter(({ term }) => !isGrammar(term))
    .map(toKey)

  // A verb of another phrase says the same, unless it decides a value: "add pve3" is no yes to "remove pve3".
  const entry = tryReadLine(turn.line ?? '', catalogue)?.entry
  const synonyms = entry && takesRemarks(entry) && entry.path !== 'ha group set' ? index.termsOf(entry, '') : undefined
  // "Yes, web1" may leave out the other guests.
  const isForSeveral = /vmids:|guests:/.test(turn.line ?? '')
  return read(rest).every(
    (word) =>
      politeTerms.includes(word.term) ||
      (word.form && synonyms?.has(word.term)) ||
      (asked.includes(toKey(word)) && (word.form || !isForSeveral)),
  )
}
