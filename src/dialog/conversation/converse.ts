/**
 * Answers a line that is no exact command, in the light of the conversation before it.
 *
 * The line is completed from memory (complete-line.ts) and remembered, and the offer that it corrects is withdrawn. Then the
 * resolver answers it, or Quorum asks which guest is meant. See docs/develop/architecture.md, "A conversation".
 */

import type { UserError } from '../../core/errors.ts'
import { interpolate, type Language, type Locale } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import type { DispatchServices, TypedLine } from '../../orders/events.ts'
import { tryReadLine } from '../../orders/read-order.ts'
import { questionCard } from '../resolver/cards.ts'
import { languageOfLine } from '../resolver/guess-line.ts'
import { type Interpretation, likeliestOf } from '../resolver/interpret.ts'
import { type Resolution, resolveLine, splitOptions } from '../resolver/resolve-line.ts'
import { resolverTexts } from '../resolver/texts.ts'
import { isTooLong, looksLikeName } from '../resolver/words.ts'
import type { CompletedLine } from './complete-line.ts'
import { listNames, type Reader } from './completion.ts'
import { recall, remember } from './history.ts'
import { describeQuestion } from './offer-buttons.ts'
import { findAgreeButton, findOpenQuestion, type OpenQuestion, withdraw } from './open-question.ts'
import { readReply } from './replies.ts'
import { understand } from './understand.ts'

/** After "no, …", the rest of the line is answered only if it is understood this well. Otherwise it explains the no. */
const minScoreAfterRefusal = 0.8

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
  const reply = readReply(text)

  const exactCommand = tryReadLine(typed.text, services.catalogue)?.entry
  const talk = { typed, locale: typedLocale, history, question, exact: exactCommand && refusal }
  const { scene, completed, interpretation } = await understand(talk, services)
  const { reader, inventory } = scene

  // A line such as "no" or "web2" has no language of its own.
  const goesOn = completed.source !== 'typed' || question !== undefined || reply !== undefined
  const lastLanguage = goesOn ? history.find(({ language }) => language)?.language : undefined
  const hasOwnLanguage = languageOfLine(text, services.catalogue) !== undefined
  const locale = {
    ...typedLocale,
    language: hasOwnLanguage ? typedLocale.language : (lastLanguage ?? typedLocale.language),
  }
  const texts = resolverTexts[locale.language]

  if (reply && question && completed.source === 'typed') {
    await remember(typed, { isAside: true }, services)
    const says = findAgreeButton(question) ? texts.needsYes : texts.needsChoice
    return { kind: 'unresolved', locale, says, remark: remindOf(question, locale.language) }
  }

  if (reply && interpretation.verdict !== 'sure')
    return { kind: 'unresolved', locale, says: found ? texts.leftBehind : texts.nothingAsked }

  const reading = likeliestOf(interpretation)
  const isUnderstood = !completed.asks && ['sure', 'partial'].includes(interpretation.verdict)
  const isWithdrawn = question !== undefined && withdraws(completed, interpretation, reader)
  if (isWithdrawn) await withdraw(question, typed, locale.language, services)

  const isOnlyNo =
    isWithdrawn &&
    !completed.asks &&
    completed.source !== 'amendment' &&
    !(isUnderstood && (reading!.isChange || reading!.score >= minScoreAfterRefusal))
  if (isOnlyNo) {
    const message: Message = {
      title: interpolate(texts.cancelled, { title: describeQuestion(question.card) }),
      state: 'info',
    }
    return { kind: 'card', locale, message }
  }

  // A line that was not understood may be anything, such as a password, so only its names are kept.
  const names = listNames(completed.sentence, reader)
  const isAside =
    question !== undefined &&
    !isWithdrawn &&
    !completed.asks &&
    !(isUnderstood && reading!.isChange) &&
    namesNothingNew(completed.sentence, question, reader)
  await remember(
    typed,
    {
      sentence: isUnderstood || completed.asks ? completed.sentence : names.join(' ') || undefined,
      line: isUnderstood ? reading!.line : undefined,
      cluster: scene.cluster,
      language: locale.language,
      choices: completed.asks?.choices.slice(0, maxChoices),
      isAside,
    },
    services,
  )
  if (completed.asks) return { kind: 'card', locale, message: askWhich(completed.asks, locale.language) }

  const typedCommand = completed.sentence === text ? exactCommand : undefined
  const resolution = await resolveLine(
    { interpretation, inventory, typedCommand, refusal, isExplained },
    { ...scene.inexactLine, locale },
  )
  if (resolution.kind !== 'unresolved') return { ...resolution, locale }

  if (isAside) resolution.remark = remindOf(question, locale.language)
  return { ...resolution, locale }
}

/** A question in between, such as "wait, is it running?", withdraws nothing. */
function withdraws(
  { sentence, isCorrection, isRefusal, source }: CompletedLine,
  { verdict, readings }: Interpretation,
  reader: Reader,
): boolean {
  if (verdict === 'sure' && !readings[0]!.isChange)
    return (isRefusal && !sentence.includes('?')) || (isCorrection && source === 'amendment')
  return isCorrection || (!isTooLong(sentence) && reader.read(sentence).doubts.some(({ term }) => term === 'not'))
}

/** A line with another name, number or time may be a correction that was not understood, so a yes must not pass it. */
function namesNothingNew(sentence: string, { turn }: OpenQuestion, reader: Reader): boolean {
  if (isTooLong(sentence)) return false

  const asked = reader.read(turn.sentence ?? '').words.map(({ thing }) => thing?.value)
  return reader
    .read(sentence)
    .words.every((word) =>
      word.thing ? asked.includes(word.thing.value) : !looksLikeName(word) && word.term !== 'later',
    )
}

const remindOf = ({ card }: OpenQuestion, language: Language): string =>
  interpolate(resolverTexts[language].stillOpen, { title: card.message.title })

const maxChoices = 10

function askWhich({ choices, cause }: NonNullable<CompletedLine['asks']>, language: Language): Message {
  const texts = resolverTexts[language]
  const says = { 'subject-gone': texts.subjectGone, 'no-template': texts.noTemplate, none: texts.unchanged }[
    cause ?? 'none'
  ]
  if (choices.length === 0) return questionCard(texts.whichSubject, says, texts.typeName)

  const shown = choices.slice(0, maxChoices)
  const list = new Intl.ListFormat(language, { type: 'disjunction' })
  const names = choices.length > maxChoices ? `${shown.join(', ')}…` : list.format(shown)
  return questionCard(
    interpolate(texts.whichOf, { names }),
    says,
    choices.length > 1 ? texts.typeChoice : texts.typeName,
  )
}
