/**
 * Builds the chat cards that reply to a free-text message such as "please bounce web1".
 *
 * A read-only question is answered immediately, with the exact command below the answer so that users can learn it. A
 * change is only proposed: the card (an "offer") shows the plan and the command, and nothing runs until the user
 * agrees. If we can't account for part of the message, the card asks about it instead.
 */

import { amendButtons, amendText } from '../../core/cards/amend.ts'
import { closestMatches } from '../../core/closest-matches.ts'
import { type Answer, approvalClasses } from '../../core/command.ts'
import type { Inventory } from '../../core/conversation.ts'
import { interpolate, type Language } from '../../core/language.ts'
import { type Action, commandButton, formButton, type Message, optionalField } from '../../core/message.ts'
import type { Order } from '../../core/order.ts'
import type { Template } from '../../core/placeholders.ts'
import { confirmButton, describePlanToRequester, needsTypedName } from '../../orders/approvals.ts'
import type { DispatchServices } from '../../orders/events.ts'
import { describeMissing } from '../../orders/form.ts'
import { shortTitle } from '../../orders/order-card.ts'
import { formatDueTime } from '../../orders/schedule.ts'
import { listMissingArguments } from '../../syntax/parse.ts'
import { findRefusingArgument } from './addresses.ts'
import type { Interpretation } from './interpret.ts'
import { hasLimit } from './limits.ts'
import type { InexactLine, Preview } from './preview.ts'
import type { Candidate } from './reading.ts'
import { resolverTexts } from './texts.ts'
import { isDottedNumber, looksLikeName, quoteWords } from './words.ts'

/** A preview of a command that the user may have meant, and that wasn't rejected. */
export type Offer = Exclude<Preview, { kind: 'refused' }>

export const buttonOf = ({ candidate: { line } }: Offer): Action => commandButton(line, line)

/** Returns an Edit button that opens the command's form, or no button if the command has no arguments. */
export const editButtons = ({ line, entry }: Candidate, language: Language): Action[] =>
  Object.keys(entry.command.args.shape).length === 0 ? [] : [formButton(line, resolverTexts[language].edit)]

/** Adds a note listing the words that we ignored, and marks the answer as partial so that it isn't shown in green. */
export function withUnused(card: Message, words: string, language: Language): Message {
  if (words === '') return card
  const note = interpolate(resolverTexts[language].unused, { words })
  const state = card.state === 'ok' ? 'info' : card.state
  return amendText({ ...card, state }, (text) => `${text}\n${note}`)
}

/** Adds the equivalent exact command to an answer, along with a note on any ignored words. */
export function withExactLine(answer: Answer, { unused }: Candidate, { line, language }: Order): Answer {
  const note = interpolate(resolverTexts[language].exactLine, { line })
  return amendText(withUnused({ state: 'info', ...answer }, unused, language), (text) => `${text}\n${note}`)
}

/** Adds a button for each offer to an answer, unless the answer already has that button. */
export function withButtons(answer: Answer, offers: readonly Offer[]): Answer {
  const add = (existing: Action[]): Action[] => [
    ...existing,
    ...offers.map(buttonOf).filter(({ id }) => !existing.some((action) => action.id === id)),
  ]
  return offers.length === 0 ? answer : amendButtons({ state: 'info', ...answer }, add)
}

/**
 * Builds the card that asks before anything runs. It either proposes a single change, or lists several commands and
 * asks which one was meant.
 */
export function offerCard(offers: readonly Offer[], inexactLine: InexactLine): Message {
  const { clusterArgument, locale } = inexactLine
  const [first, ...others] = offers

  // Propose the best match if it is the only change. Read-only alternatives just get a button each.
  if (first?.candidate.isChange && first.kind !== 'answer' && !others.some(({ candidate }) => candidate.isChange))
    return proposeChange(first, others.map(buttonOf), inexactLine)

  const texts = resolverTexts[locale.language]
  const rows = offers.map(
    ({ candidate: { line, entry } }) =>
      `${asCode(line + clusterArgument)}: ${entry.command.text[locale.language].summary}`,
  )
  return {
    title: texts.which,
    state: 'waiting',
    kind: 'offer',
    text: [texts.unsure, ...rows].join('\n'),
    actions: offers.map(buttonOf),
  }
}

/**
 * Builds the offer of one change. Its first button accepts the offer: it confirms the plan if there is one, and
 * otherwise runs the command as if it had been typed.
 */
function proposeChange(
  offer: Exclude<Offer, { kind: 'answer' }>,
  alternatives: readonly Action[],
  { clusterArgument, services }: InexactLine,
): Message {
  const { candidate, order } = offer
  const texts = resolverTexts[order.language]
  const { question, says, label } = phraseOffer(order)
  // Some plan titles are already questions, so strip their question marks.
  const title = interpolate(question, { title: shortTitle(offer.title).replace(/^¿|\?$/g, '') })
  const opening = `${says} ${asCode(candidate.line + clusterArgument)}`
  const card: Message = { title, state: 'waiting', kind: 'offer', text: opening }
  const edit = editButtons(candidate, order.language)

  if (offer.kind === 'planned') {
    const { text, fields } = describePlanToRequester(order, offer.plan, services)
    const cancel: Action = { id: 'cancel', label: services.strings[order.language].actions.cancel }
    return {
      ...card,
      text: `${opening}\n\n${text}`.trim(),
      fields: [...fields, ...optionalField(texts.next, candidate.next.join(', '))],
      actions: [confirmOfferButton(offer, services), cancel, ...edit, ...alternatives],
    }
  }

  const run: Action = { ...commandButton(candidate.line, label), style: 'primary' }
  if (offer.kind === 'ready') return { ...card, actions: [run, ...alternatives, ...edit] }

  const missing = describeMissing(order, listMissingArguments(order, candidate.entry.command), services)
  return {
    ...card,
    text: `${opening}\n\n${missing} ${texts.typeMissing}`,
    actions: [{ ...run, label: texts.openForm }, ...alternatives],
  }
}

/** Builds the button that confirms an offer's plan. It carries the command, since no pending order is stored yet. */
function confirmOfferButton(
  { order, plan, candidate }: Extract<Offer, { kind: 'planned' }>,
  services: DispatchServices,
): Action {
  const confirm = { ...confirmButton(order, plan, services), line: candidate.line }
  // Keep the confirm label only for a risky change. Say "run" or "schedule" otherwise, and also if the next card will
  // ask the user to type a name.
  if (approvalClasses(candidate.entry.command, plan).length === 0 || needsTypedName(order, plan, services))
    confirm.label = phraseOffer(order).label
  return confirm
}

/** Formats a command as inline code. A backtick in one of its values would end the code early. */
const asCode = (line: string): string => `\`${line.replaceAll('`', "'")}\``

/** Builds the offer for the next command of a request that consists of several, such as "join pve2 and pve3". */
export function nextCard(line: string, language: Language): Message {
  const texts = resolverTexts[language]
  // The third word is the command's first argument, as in `cluster join pve3`.
  const name = line.split(' ')[2]
  return {
    title: name ? interpolate(texts.nextQuestion, { name }) : texts.alsoAcknowledge,
    state: 'waiting',
    kind: 'offer',
    text: `${name ? texts.afterJob : texts.notRun} ${asCode(line)}`,
    actions: [{ ...commandButton(line, texts.run), style: 'primary' }, formButton(line, texts.edit)],
  }
}

/** Builds a card that asks the user to clarify their message, without proposing a command. */
export const questionCard = (title: string, says: string, hint: string): Message => ({
  title: shortTitle(title),
  state: 'waiting',
  kind: 'question',
  text: `${says}\n${hint}`,
})

/**
 * Builds a card that asks about the words that a change would ignore. It picks the most specific question: about a
 * condition or exception, a name that is already taken, an invalid address, an unknown name, or else the words in
 * general.
 */
export function unaccountedCard(
  { blocked: candidate, unaccounted = [] }: Interpretation,
  inventory: Inventory | undefined,
  { locale, services }: InexactLine,
): Message {
  const texts = resolverTexts[locale.language]
  const words = quoteWords(unaccounted)
  const summary = candidate!.entry.command.text[locale.language].summary
  const says = interpolate(texts.unaccounted, { summary, words })

  if (hasLimit(unaccounted))
    return questionCard(interpolate(texts.checkLimit, { words }), texts.unchanged, texts.checkForm)

  const takenName = unaccounted.find(({ text, thing }) => thing?.guest && text === candidate!.values.name)?.text
  if (takenName !== undefined)
    return questionCard(interpolate(texts.nameTaken, { name: takenName }), says, texts.typeOtherName)

  for (const word of unaccounted) {
    const kind = findRefusingArgument(word, candidate!)
    if (kind === undefined) continue

    const rule = interpolate(texts.addressRule, { rule: services.strings[locale.language].kinds[kind] })
    return questionCard(interpolate(texts.checkAddress, { address: word.text }), rule, texts.checkForm)
  }

  const name = unaccounted.find((word) => looksLikeName(word) && !isDottedNumber(word))?.text
  if (name !== undefined && inventory) {
    const names = [...inventory.nodes, ...inventory.guests].map((named) => named.name)
    const near = closestMatches(name, names).join(', ')
    const hint = near === '' ? texts.sayAgain : interpolate(texts.nearNames, { near })
    return questionCard(interpolate(texts.noSuchName, { name }), says, hint)
  }

  return questionCard(interpolate(texts.unused, { words }), says, texts.sayAgain)
}

/** Returns the texts for an offer. If the change is scheduled for later, they say when. */
function phraseOffer({ dueAtMs, language, tz }: Order): { question: Template<'title'>; says: string; label: string } {
  const texts = resolverTexts[language]
  if (dueAtMs === undefined) return { question: texts.question, says: texts.notRun, label: texts.run }

  const time = formatDueTime(dueAtMs, { language, tz })
  return { question: texts.laterQuestion, says: interpolate(texts.notScheduled, { time }), label: texts.schedule }
}
