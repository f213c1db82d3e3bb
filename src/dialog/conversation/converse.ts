/**
 * Replies to a chat message that isn't an exact command, taking the user's earlier messages into account. For example,
 * after we have proposed "give web1 4G", the message "no, 8G" cancels that proposal and produces a new one.
 *
 * `converse` works in this order:
 * 1. Complete the message from the conversation history (complete-line.ts), and choose the reply's language.
 * 2. Handle a yes or no that we can't act on.
 * 3. Cancel the pending question (a proposal or confirmation) if the message corrects or declines it.
 * 4. Add the message to the history.
 * 5. Ask which guest is meant, or let the natural-language resolver reply.
 *
 * A follow-up such as "no, 8G" changes the last command's values (amend.ts), and "reboot it" takes its subject or topic
 * from the history (pronouns.ts, topics.ts). A remembered topic never leads to a destructive command. Each line gets a
 * new card, and the previous one points to it in `replacedBy`. Don't tune this to the `held-out` files of its tests.
 */

import type { Turn } from '../../core/conversation.ts'
import { interpolate, type Language, type Locale } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import type { DispatchServices, OpenQuestion, TypedSentence } from '../../orders/events.ts'
import { questionCard } from '../resolver/cards.ts'
import type { Entity } from '../resolver/entities.ts'
import { detectLanguage, findMeantCandidate, type Interpretation } from '../resolver/interpret.ts'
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
import { findAgreeButton, findOpenQuestion, repeats, withdraw } from './open-question.ts'
import { readYesOrNo, splitOpeningYes } from './replies.ts'
import { type Understood, understand } from './understand.ts'

/**
 * After "no, …", we treat the rest as a read-only request only if it scores this high (0 to 1). Otherwise it is just a
 * reason.
 */
const minScoreAfterRefusal = 0.8

/** The maximum number of names that we list when asking which one is meant. */
const maxChoices = 10

/** Works out the reply to a free-text message. */
export async function converse(
  { typed, parsed, refusal }: TypedSentence,
  typedLocale: Locale,
  services: DispatchServices,
): Promise<Resolution & { locale: Locale }> {
  const history = await recall(typed, services)
  const latestQuestion = await findOpenQuestion(history, services)
  // Ignore the question if the user has since moved on to something else.
  const question = latestQuestion?.isLeftBehind ? undefined : latestQuestion
  const { sentence: text, cluster: namedCluster, isExplained } = splitOptions(parsed.text)
  const isYesOrNo = readYesOrNo(text) !== undefined

  const exactCommand = parsed.entry
  const understood = await understand(
    { typed, text, namedCluster, isYesOrNo, locale: typedLocale, history, question, exact: exactCommand && refusal },
    services,
  )
  const { scene, completed, interpretation } = understood

  // A message such as "no" or "web2" has no recognizable language, so keep the language of the conversation.
  const isFollowUp = completed.source !== 'typed' || question !== undefined || isYesOrNo
  const { words } = scene.reader.read(text)
  // A word's `term` is its meaning. Only verbs that can request a change have a grammatical `form`.
  const hasVerb = !isYesOrNo && words.some(({ form, term }) => form || term === 'run')
  const findOwnLanguage = () => (parsed.entry ? parsed.language : detectLanguage(text, services.catalogue))
  const keepsLanguage = isFollowUp && !hasVerb && findOwnLanguage() === undefined
  const language = (keepsLanguage && history.find((turn) => turn.language)?.language) || typedLocale.language
  const locale = { ...typedLocale, language }
  const texts = resolverTexts[language]

  // A valid yes has already been handled as a click, so this reply is unclear. Ask for a clear yes or a choice.
  if (question && completed.source !== 'amendment' && (isYesOrNo || mayAgree(text, question, scene.reader, services))) {
    await remember(typed, { isAside: true }, services)
    const says = findAgreeButton(question) ? texts.needsYes : texts.needsChoice
    return { kind: 'unresolved', locale, says, remark: formatReminder(question, language) }
  }
  if (isYesOrNo && interpretation.verdict !== 'sure') {
    return { kind: 'unresolved', locale, says: latestQuestion ? texts.leftBehind : texts.nothingAsked }
  }

  // Cancel the pending question if the message corrects or declines it. Stop there if it asks for nothing else.
  const isWithdrawn = question !== undefined && cancelsQuestion(completed, interpretation, scene.reader)
  if (isWithdrawn) await withdraw(question, typed, language, services)
  if (isWithdrawn && onlyExplainsNo(understood)) {
    const title = interpolate(texts.cancelled, { title: titleAsStatement(question.card) })
    const message: Message = { title, state: 'info' }
    if (question.pending?.kind === 'confirm') message.replacedBy = question.card.key
    return { kind: 'card', locale, message }
  }

  // Record the message. An "aside", such as "is it running?", still lets a later "yes" answer the question.
  const isAside = question !== undefined && !isWithdrawn && keepsQuestionOpen(question, text, understood)
  await remember(typed, { ...describeTurn(understood), language, isAside }, services)
  if (completed.asks) return { kind: 'card', locale, message: askWhich(completed.asks, language) }

  // Let the resolver reply. The exact command only counts if the history added nothing to the message.
  const typedCommand = completed.sentence === text && !completed.request ? exactCommand : undefined
  const saysAck = words.some(({ term, isCorrected }) => term === 'ack' && !isCorrected)
  const isAcknowledgement = scene.isUnderAlert && !question && saysAck
  const line = { interpretation, inventory: scene.inventory, typedCommand, refusal, isExplained, isAcknowledgement }
  const resolution = await resolveLine(line, { ...scene.inexactLine, locale })
  if (resolution.kind === 'unresolved' && question && !isWithdrawn) {
    const { title } = question.card.message
    resolution.remark = isAside ? formatReminder(question, language) : interpolate(texts.stillOpenByButton, { title })
  }
  return { ...resolution, locale }
}

/**
 * Returns whether a message probably agrees to the question without being a clear yes or a new request, such as "start
 * it" or "yes, it is quiet now".
 */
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

/** Returns what to store about this message in the conversation history. */
function describeTurn({ scene: { cluster, reader }, completed, interpretation }: Understood): Partial<Turn> {
  const { sentence, asks } = completed
  if (asks) return { cluster, sentence, choices: asks.choices.slice(0, maxChoices) }

  const candidate = findMeantCandidate(interpretation)
  const unplaced = interpretation.unaccounted?.map(({ text }) => text)
  if (candidate) return { cluster, sentence, line: candidate.line, request: { ...candidate.request, unplaced } }

  // A message that we didn't understand could be anything, even a password, so store only the names in it.
  return { cluster, sentence: listMentionedNames(sentence, reader).join(' ') || undefined }
}

/** Returns whether the message only gives a reason for declining, as in "no, people are still using it". */
function onlyExplainsNo({ completed, interpretation }: Understood): boolean {
  const candidate = findMeantCandidate(interpretation)
  const isRequest = candidate !== undefined && (candidate.isChange || candidate.score >= minScoreAfterRefusal)
  return !isRequest && !completed.asks && completed.source !== 'amendment'
}

/** Returns whether the message cancels the pending question. A side question such as "wait, is it running?" doesn't. */
function cancelsQuestion(
  { sentence, isCorrection, isRefusal, source }: CompletedLine,
  { verdict, candidates }: Interpretation,
  reader: Resolver,
): boolean {
  if (verdict === 'sure' && !candidates[0]!.isChange)
    return (isRefusal && !sentence.includes('?')) || (isCorrection && source === 'amendment')
  return isCorrection || reader.read(sentence).doubts.some(({ term }) => term === 'not')
}

/**
 * Returns whether a later "yes" may still confirm the pending question. That is the case after a question, a courtesy
 * or gibberish. Any other statement might retract the request in words that we don't know, and so might a different
 * name, number or time.
 */
function keepsQuestionOpen(
  { turn }: OpenQuestion,
  text: string,
  { scene: { reader }, completed, interpretation }: Understood,
): boolean {
  if ((completed.asks && !text.includes('?')) || findMeantCandidate(interpretation)?.isChange || isTooLong(text))
    return false

  const { words } = reader.read(text)
  const requestEntities = reader.read(turn.sentence ?? '').words.flatMap(({ thing }) => thing ?? [])
  // Another guest or node only matters if the request has one of the same kind. Asking about a guest doesn't affect a
  // drill on a node.
  const isOther = ({ kind, value }: Entity): boolean =>
    requestEntities.every((thing) => thing.value !== value) &&
    (!['guest', 'node'].includes(kind) || requestEntities.some((thing) => thing.kind === kind))
  const isNew = (word: Word): boolean =>
    word.thing
      ? isOther(word.thing)
      : looksLikeName(word) || (word.term === 'later' && !futureVerbPattern.test(word.text.toLowerCase()))
  if (words.some(isNew) || reader.read(completed.sentence).words.some(isNew)) return false

  const isQuestion = text.includes('?') || hasTerm(words[0], ...questionTerms, 'be', 'show', 'list', 'howto')
  const isCourtesy = words.every((word) => hasTerm(word, 'filler', 'hello', 'thanks'))
  return isQuestion || isCourtesy || words.every(isUnknown)
}

const formatReminder = ({ card }: OpenQuestion, language: Language): string =>
  interpolate(resolverTexts[language].stillOpen, { title: card.message.title })

/** Builds the message that asks which guest or node the user means. */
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
