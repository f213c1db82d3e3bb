/**
 * Answers a line that is no exact command, in the light of the conversation before it.
 *
 * The line is completed from memory (complete-line.ts) and remembered, and the offer that it corrects is withdrawn. Then the
 * resolver answers it, or Quorum asks which guest is meant. See docs/develop/architecture.md, "A conversation".
 */

import type { Turn } from '../../core/conversation.ts'
import type { UserError } from '../../core/errors.ts'
import { interpolate, type Language, type Locale } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import type { DispatchServices, TypedLine } from '../../orders/events.ts'
import { tryReadLine } from '../../orders/read-order.ts'
import { questionCard } from '../resolver/cards.ts'
import type { Entity } from '../resolver/entities.ts'
import { languageOfLine } from '../resolver/guess-line.ts'
import { findMeantCandidate, type Interpretation } from '../resolver/interpret.ts'
import { hasTerm } from '../resolver/lexicon.ts'
import { type Resolution, resolveLine, splitOptions } from '../resolver/resolve-line.ts'
import { questionTerms } from '../resolver/sentence.ts'
import { resolverTexts } from '../resolver/texts.ts'
import { futureVerbPattern } from '../resolver/time-of-change.ts'
import { isTooLong, isUnknown, looksLikeName, type Word } from '../resolver/words.ts'
import type { CompletedLine } from './complete-line.ts'
import { listMentionedNames, type Resolver } from './completion.ts'
import { recall, remember } from './history.ts'
import { titleAsStatement } from './offer-buttons.ts'
import { findAgreeButton, findOpenQuestion, type OpenQuestion, repeats, withdraw } from './open-question.ts'
import { readReply, splitOpeningYes } from './replies.ts'
import { type Understood, understand } from './understand.ts'

/** After "no, …", the rest of the line is answered only if it is understood this well. Otherwise it explains the no. */
const minScoreAfterRefusal = 0.8

/** A question names this many of the guests that may be meant. */
const maxChoices = 10

/** @param refusal why the line could not be taken as it was typed */
export async function converse(
  typed: TypedLine,
  typedLocale: Locale,
  refusal: UserError,
  services: DispatchServices,
): Promise<Resolution & { locale: Locale }> {
  const history = await recall(typed, services)
  const found = await findOpenQuestion(history, services)
  const question = found?.isLeftBehind ? undefined : found
  const { sentence: text, isExplained } = splitOptions(typed.text)
  const isReply = readReply(text) !== undefined

  const exactCommand = tryReadLine(typed.text, services.catalogue)?.entry
  const understood = await understand(
    { typed, locale: typedLocale, history, question, exact: exactCommand && refusal },
    services,
  )
  const { scene, completed, interpretation } = understood

  // A line such as "no" or "web2" has no language of its own, and keeps that of the conversation.
  const goesOn = completed.source !== 'typed' || question !== undefined || isReply
  const { words } = scene.reader.read(text)
  const hasVerb = !isReply && words.some(({ form, term }) => form || term === 'run')
  const keepsLanguage = goesOn && !hasVerb && languageOfLine(text, services.catalogue) === undefined
  const language = (keepsLanguage && history.find((turn) => turn.language)?.language) || typedLocale.language
  const locale = { ...typedLocale, language }
  const texts = resolverTexts[language]

  // A yes that counts has been taken as a click already.
  if (question && completed.source !== 'amendment' && (isReply || mayAgree(text, question, scene.reader, services))) {
    await remember(typed, { isAside: true }, services)
    const says = findAgreeButton(question) ? texts.needsYes : texts.needsChoice
    return { kind: 'unresolved', locale, says, remark: remindOf(question, language) }
  }
  if (isReply && interpretation.verdict !== 'sure') {
    return { kind: 'unresolved', locale, says: found ? texts.leftBehind : texts.nothingAsked }
  }

  const isWithdrawn = question !== undefined && withdraws(completed, interpretation, scene.reader)
  if (isWithdrawn) await withdraw(question, typed, language, services)
  if (isWithdrawn && onlyExplainsNo(understood)) {
    const title = interpolate(texts.cancelled, { title: titleAsStatement(question.card) })
    return {
      kind: 'card',
      locale,
      message: { title, state: 'info', ...(question.pending?.kind === 'confirm' && { replacedBy: question.card.key }) },
    }
  }

  const isAside = question !== undefined && !isWithdrawn && leavesOpen(question, text, understood)
  await remember(typed, { ...describeTurn(understood), language, isAside }, services)
  if (completed.asks) return { kind: 'card', locale, message: askWhich(completed.asks, language) }

  const typedCommand = completed.sentence === text && !completed.request ? exactCommand : undefined
  const saysAck = words.some(({ term, isCorrected }) => term === 'ack' && !isCorrected)
  const isAcknowledgement = scene.isUnderAlert && !question && saysAck
  const line = { interpretation, inventory: scene.inventory, typedCommand, refusal, isExplained, isAcknowledgement }
  const resolution = await resolveLine(line, { ...scene.inexactLine, locale })
  if (resolution.kind === 'unresolved' && question && !isWithdrawn) {
    const { title } = question.card.message
    resolution.remark = isAside ? remindOf(question, language) : interpolate(texts.stillOpenByButton, { title })
  }
  return { ...resolution, locale }
}

/** "Start it" and "yes, it is quiet now" most likely agree. They are no clear yes, and no new request either. */
function mayAgree(text: string, question: OpenQuestion, reader: Resolver, services: DispatchServices): boolean {
  if (isTooLong(text) || text.includes('?') || !findAgreeButton(question)) return false

  const rest = splitOpeningYes(text)?.rest
  const { words, doubts } = reader.read(rest ?? text)
  if (words.some((word) => word.thing || looksLikeName(word)) || doubts.length > 0) return false
  if (words.some(({ form }) => form === 'imperative')) return repeats(rest ?? text, question, services)
  return (
    rest !== undefined && !words.some((word) => hasTerm(word, 'because', 'later', 'show', 'list', ...questionTerms))
  )
}

function describeTurn({ scene: { cluster, reader }, completed, interpretation }: Understood): Partial<Turn> {
  const { sentence, asks } = completed
  if (asks) return { cluster, sentence, choices: asks.choices.slice(0, maxChoices) }

  const candidate = findMeantCandidate(interpretation)
  const unplaced = interpretation.unaccounted?.map(({ text }) => text)
  if (candidate) return { cluster, sentence, line: candidate.line, request: { ...candidate.request, unplaced } }

  // A line that was not understood may be anything, such as a password, so only its names are kept.
  return { cluster, sentence: listMentionedNames(sentence, reader).join(' ') || undefined }
}

/** "No, people are still using it" needs no answer but the cancellation. */
function onlyExplainsNo({ completed, interpretation }: Understood): boolean {
  const candidate = findMeantCandidate(interpretation)
  const isRequest = candidate !== undefined && (candidate.isChange || candidate.score >= minScoreAfterRefusal)
  return !isRequest && !completed.asks && completed.source !== 'amendment'
}

/** A question in between, such as "wait, is it running?", withdraws nothing. */
function withdraws(
  { sentence, isCorrection, isRefusal, source }: CompletedLine,
  { verdict, candidates }: Interpretation,
  reader: Resolver,
): boolean {
  if (verdict === 'sure' && !candidates[0]!.isChange)
    return (isRefusal && !sentence.includes('?')) || (isCorrection && source === 'amendment')
  return isCorrection || reader.read(sentence).doubts.some(({ term }) => term === 'not')
}

/**
 * Whether a yes can still answer the question after this line. It can after a question, a courtesy and gibberish. Any statement may
 * take the request back in words that Quorum does not know, and so may another name, number or time.
 */
function leavesOpen(
  { turn }: OpenQuestion,
  text: string,
  { scene: { reader }, completed, interpretation }: Understood,
): boolean {
  if ((completed.asks && !text.includes('?')) || findMeantCandidate(interpretation)?.isChange || isTooLong(text))
    return false

  const { words } = reader.read(text)
  const asked = reader.read(turn.sentence ?? '').words.flatMap(({ thing }) => thing ?? [])
  // A question about a guest does not change the node of a drill.
  const isOther = ({ kind, value }: Entity): boolean =>
    asked.every((thing) => thing.value !== value) &&
    (!['guest', 'node'].includes(kind) || asked.some((thing) => thing.kind === kind))
  const isNew = (word: Word): boolean =>
    word.thing
      ? isOther(word.thing)
      : looksLikeName(word) || (word.term === 'later' && !futureVerbPattern.test(word.text.toLowerCase()))
  if (words.some(isNew) || reader.read(completed.sentence).words.some(isNew)) return false

  const asks = text.includes('?') || hasTerm(words[0], ...questionTerms, 'be', 'show', 'list', 'howto')
  const isCourtesy = words.every((word) => hasTerm(word, 'filler', 'hello', 'thanks'))
  return asks || isCourtesy || words.every(isUnknown)
}

const remindOf = ({ card }: OpenQuestion, language: Language): string =>
  interpolate(resolverTexts[language].stillOpen, { title: card.message.title })

function askWhich({ choices, cause }: NonNullable<CompletedLine['asks']>, language: Language): Message {
  const texts = resolverTexts[language]
  const says = cause === 'subject-gone' ? texts.subjectGone : texts.unchanged
  if (choices.length === 0) return questionCard(texts.whichSubject, says, texts.typeName)

  const shown = choices.slice(0, maxChoices)
  const list = new Intl.ListFormat(language, { type: 'disjunction' })
  const names = choices.length > maxChoices ? `${shown.join(', ')}…` : list.format(shown)
  const hint = choices.length > 1 ? texts.typeChoice : texts.typeName
  return questionCard(interpolate(texts.whichOf, { names }), says, hint)
}
