/**
 * Lets users answer a question by typing "yes" or "no" instead of pressing a button. This file finds the chat card that
 * is waiting for the user's answer, and converts the typed reply into a click on it.
 *
 * That card can be a proposed command (an "offer"), a form, or the confirmation of the user's own change. It is never a
 * request to approve someone else's change. The resulting click goes through the same checks as a real one.
 */

import { answerCardKey } from '../../core/cards/card-keys.ts'
import type { Turn } from '../../core/conversation.ts'
import { UserError } from '../../core/errors.ts'
import type { Language } from '../../core/language.ts'
import { type Action, asksBack } from '../../core/message.ts'
import type { Click, DispatchServices, Line, OpenQuestion, TypedAnswer, TypedLine } from '../../orders/events.ts'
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
import { readYesOrNo, splitOpeningYes, type YesOrNo } from './replies.ts'

/**
 * Returns the most recent card that is still waiting for the user's answer, if there is one.
 * @param history the user's turns, newest first
 */
export async function findOpenQuestion(
  history: readonly Turn[],
  services: DispatchServices,
): Promise<OpenQuestion | undefined> {
  let isLeftBehind = false

  for (const turn of history) {
    if (turn.isAside) continue

    const [card, pending] = await Promise.all([services.outbox.find(turn.card), services.pendingOrders.find(turn.card)])
    // Skip a queued command, since it may be waiting for the answer to an earlier question.
    if (pending?.kind === 'wait' && !pending.answer) continue

    const waitsForRequester = pending?.kind === 'form' || pending?.kind === 'confirm'
    // A request for clarification counts as answered once the user has moved on.
    const isAnswered = isLeftBehind && card?.message.kind === 'question'
    if (card && !isAnswered && (waitsForRequester || asksBack(card.message)))
      return { turn, card, pending: asksBack(card.message) ? undefined : pending, isLeftBehind }

    isLeftBehind = true
  }
  return undefined
}

/**
 * Returns the line as an answer, with the click that it is equivalent to. That is a yes, a no, or the name that a
 * confirmation asks the user to type. Returns `undefined` if it isn't a clear answer to a pending question.
 */
export async function findTypedAnswer(line: Line, services: DispatchServices): Promise<TypedAnswer | undefined> {
  const { typed, parsed } = line
  const text = unwrapLine(typed.text)
  const reply = readYesOrNo(text)
  const opening = splitOpeningYes(text)
  // With `isSoloByName`, a user who has no possible approver confirms by typing the target's name.
  const mayBeName = services.isSoloByName === true && /^\S+$/.test(text)
  if (!reply && !opening && !mayBeName) return undefined

  const history = await recall(typed, services)
  const question = await findOpenQuestion(history, services)
  if (!question) return undefined

  const answerWith = (click: Click): TypedAnswer => ({ kind: 'answer', typed, parsed, question, click })

  const mayBeWrongName = /^\S+$/.test(text) && reply !== 'no' && !parsed.entry
  const nameClick = findNameClick(question, { ...typed, text }, { mayBeWrongName })
  if (nameClick) return answerWith(nameClick)
  // Once the user has moved on, "cancel" or "abort" more likely refers to a job than to an old question.
  const mayMeanJob = question.isLeftBehind && /^\W*(?:abort|cancel|stop|alto)/i.test(text)
  if (reply === 'no' && !mayMeanJob) return answerWith(toCancelClick(question, typed))
  if (question.isLeftBehind) return undefined

  // A message that only starts with a yes counts if the rest repeats the request, as in "yes, reboot it".
  const agreement: YesOrNo | undefined =
    reply ?? (opening && repeats(opening.rest, question, services) ? opening.reply : undefined)
  const button = findAgreeButton(question)
  if (!agreement || !button) return undefined
  // "Ok" is weaker than "yes". It is enough with a verb that repeats the request ("ok, join it"), unless the command is
  // destructive. Otherwise the command must be low-risk, and no one may have written anything since.
  const hasVerb =
    !reply &&
    readWords(opening?.rest ?? '', getPhraseIndex(services.catalogue).lexicon, emptyInventory).some(({ form }) => form)
  if (agreement === 'ok' && !reply && !hasVerb) return undefined
  if (
    agreement === 'ok' &&
    (!hasVerb || findProposedCommand(question, services)?.command.risk === 'destroys') &&
    !(acceptsOk(question, button, services) && (await isLatestOfAll(question.turn, typed, services)))
  ) {
    return undefined
  }

  return answerWith(toClick(button, question, typed))
}

function toClick({ id, plan }: Action, { card }: OpenQuestion, typed: TypedLine): Click {
  const click: Click = { ...typed, card: card.key, action: id }
  return plan === undefined ? click : { ...click, plan }
}

/**
 * Returns a form submission if the question asks the user to confirm by typing a name. We submit exactly what was
 * typed, never a name inferred from the conversation. Any other single word, except a no or a command, is submitted as
 * a wrong name.
 */
function findNameClick(
  question: OpenQuestion,
  typed: TypedLine,
  { mayBeWrongName }: { mayBeWrongName: boolean },
): Click | undefined {
  const { form, actions } = question.card.message
  const name = question.pending?.nameToType
  const submit = actions?.find(({ id }) => id === 'form.submit')
  if (name === undefined || !form?.fields[0] || !submit || question.isLeftBehind) return undefined

  const { text } = typed
  if (!mayBeWrongName && text.toLowerCase() !== name.toLowerCase()) return undefined
  return { ...toClick(submit, question, typed), values: { [form.fields[0].name]: text } }
}

const toCancelClick = ({ card, pending }: OpenQuestion, typed: TypedLine): Click => ({
  ...typed,
  card: card.key,
  action: pending?.kind === 'form' ? 'form.cancel' : 'cancel',
})

/** Cancels a pending question because the user has corrected or declined it. */
export async function withdraw(
  question: OpenQuestion,
  typed: TypedLine,
  language: Language,
  services: DispatchServices,
): Promise<void> {
  const next = { replacedBy: answerCardKey(typed, services) }

  try {
    // The whole channel has seen a confirmation, so keep its card and mark it as cancelled.
    if (question.pending?.kind === 'confirm')
      await decide(toCancelClick(question, typed), question.pending, language, services)
    else await withdrawOffer(question.card, typed.event, services, next)
  } catch (error) {
    // Ignore the error if the question has been answered or has expired in the meantime. Its card already says so.
    if (!(error instanceof UserError)) throw error
  }
}

/** Returns the button that "yes" stands for. There is none on a form, or on a card that offers several commands. */
export function findAgreeButton({ card, pending }: OpenQuestion): Action | undefined {
  const { actions = [], kind, form } = card.message
  if (pending && pending.kind !== 'confirm') return undefined

  const run = kind === 'offer' && !form ? actions.find(({ style }) => style === 'primary') : undefined
  return actions.find(({ id }) => id === 'confirm') ?? run
}

/** Commands that need confirmation but neither destroy data nor stop a node, so "ok" is enough to confirm them. */
const interruptingCommands = [
  'vm reboot',
  'vm reset',
  'vm shutdown',
  'vm stop',
  'vm suspend',
  'node drain',
  'ha failback',
]

const findProposedCommand = ({ card, pending }: OpenQuestion, { catalogue }: DispatchServices): Entry | undefined =>
  tryReadLine(pending?.order.path ?? card.message.actions?.[0]?.line ?? '', catalogue)?.entry

/** Returns whether the command is harmless enough to be confirmed with "ok" rather than an explicit "yes". */
function acceptsOk(question: OpenQuestion, button: Action, services: DispatchServices): boolean {
  const entry = findProposedCommand(question, services)
  // `job retry` could repeat any kind of job, so we can't tell how risky it is.
  if (!entry || button.style === 'danger' || entry.path === 'job retry') return false
  return entry.command.risk === 'changes' || interruptingCommands.includes(entry.file)
}

/**
 * Terms that can accompany a yes without changing it, unlike other function words such as "but", "if" or "tomorrow".
 */
const politeTerms: Term[] = ['filler', 'please', 'thanks', 'and']

/** Returns whether the words merely repeat the pending request, like "reboot it" in "yes, reboot it". */
export function repeats(rest: string, { turn }: OpenQuestion, { catalogue }: DispatchServices): boolean {
  if (rest.includes('?') || isTooLong(rest)) return false

  const index = getPhraseIndex(catalogue)
  const read = (text: string): Word[] => readWords(text, index.lexicon, emptyInventory)
  const toKey = ({ term, text }: Word): string => (term === 'unknown' || term === 'value' ? text.toLowerCase() : term)
  const requestKeys = read(`${turn.sentence ?? ''} ${turn.line ?? ''}`)
    .filter(({ term }) => !isGrammar(term))
    .map(toKey)

  // Accept the verbs of the command's other phrases as synonyms, except where the verb determines a value: "add pve3"
  // doesn't confirm "remove pve3".
  const entry = tryReadLine(turn.line ?? '', catalogue)?.entry
  const synonyms = entry && takesRemarks(entry) && entry.path !== 'ha group set' ? index.termsOf(entry, '') : undefined
  // If the request covers several guests, "yes, web1" may mean only that guest, so accept only verbs.
  const isForSeveral = /vmids:|guests:/.test(turn.line ?? '')
  return read(rest).every(
    (word) =>
      politeTerms.includes(word.term) ||
      (word.form && synonyms?.has(word.term)) ||
      (requestKeys.includes(toKey(word)) && (word.form || !isForSeveral)),
  )
}
