/**
 * Builds the chat cards that reply to a free-text message such as "please bounce web1".
 *
 * A read-only question is answered immediately, with the exact command below the answer so that users can learn it. A
 * change is only proposed: the card (an "offer") shows the plan and the command, and nothing runs until the user
 * agrees. If we can't account for part of the message, the card asks about it instead.
 *
 * Offers and questions have the state `refused`, which tells API clients that nothing was done.
 */

import { amendButtons, amendText } from '../../core/cards/amend.ts'
import { closestMatches } from '../../core/closest-matches.ts'
import { type Answer, approvalClasses } from '../../core/command.ts'
import type { Inventory } from '../../core/conversation.ts'
import { interpolate, type Language } from '../../core/language.ts'
import {
  type Action,
  commandButton,
  formButton,
  type Message,
  offerCode,
  optionalField,
  questionCode,
} from '../../core/message.ts'
import type { Order } from '../../core/order.ts'
import type { Template } from '../../core/placeholders.ts'
import { abridgeQuestion, confirmButton, needsTypedName } from '../../orders/approvals.ts'
import type { DispatchServices } from '../../orders/events.ts'
import { describeMissing } from '../../orders/form.ts'
import { planFields, shortTitle } from '../../orders/order-card.ts'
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
  return amendText({ ...card, isPartlyUnknown: true }, (text) => `${text}\n${note}`)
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
export function offerCard(offers: readonly Offer[], { clusterArgument, locale, services }: InexactLine): Message {
  const { language } = locale
  const texts = resolverTexts[language]
  const commands = offers.map(({ candidate }) => candidate.line + clusterArgument)
  const [first, ...others] = offers

  // Propose the best match if it is the only change. Read-only alternatives just get a button each.
  if (first?.candidate.isChange && first.kind !== 'answer' && !others.some(({ candidate }) => candidate.isChange)) {
    const { question, says, label } = phraseOffer(first.order)
    const button = commandButton(first.candidate.line, first.kind === 'form' ? texts.openForm : label)
    // Some plan titles are already questions, so strip their question marks.
    const title = shortTitle(first.title).replace(/^¿|\?$/g, '')
    const card: Message = {
      title: interpolate(question, { title }),
      state: 'refused',
      error: { code: offerCode, says, hint: commands[0]!, commands },
      actions: [{ ...button, style: 'primary' }, ...others.map(buttonOf)],
    }

    const missing = listMissingArguments(first.order, first.candidate.entry.command)
    if (missing.length > 0) card.text = `${describeMissing(first.order, missing, services)} ${texts.typeMissing}`
    if (first.kind === 'ready') card.actions!.push(...editButtons(first.candidate, language))
    return first.kind === 'planned' ? withPlan(card, first, services) : card
  }

  // Otherwise, list the commands and ask which one is meant.
  const rows = offers.map(
    ({ candidate }, index) => `\`${commands[index]}\`: ${candidate.entry.command.text[language].summary}`,
  )
  return {
    title: texts.which,
    state: 'refused',
    error: { code: offerCode, says: texts.unsure, hint: rows.join('\n'), commands },
    actions: offers.map(buttonOf),
  }
}

/**
 * Adds the plan to an offer, with a button that confirms it. Chat users see the `abridged` version. API clients also
 * get the button that just runs the command, which then asks for confirmation.
 */
function withPlan(
  card: Message,
  { order, plan, candidate }: Extract<Offer, { kind: 'planned' }>,
  services: DispatchServices,
): Message {
  const strings = services.strings[order.language]
  const confirm = confirmButton(order, plan, services)
  // Keep the confirm label only for a risky change. Say "run" or "schedule" otherwise, and also if the next card will
  // ask the user to type a name.
  if (approvalClasses(candidate.entry.command, plan).length === 0 || needsTypedName(order, plan, services))
    confirm.label = phraseOffer(order).label
  const actions: Action[] = [
    confirm,
    { id: 'cancel', label: strings.actions.cancel },
    ...editButtons(candidate, order.language),
  ]

  const texts = resolverTexts[order.language]
  const notes = optionalField(texts.next, candidate.next.join(', '))
  const fields = [...planFields(plan, strings), ...notes]
  // Chat users get a shortened plan where there is one. They see Confirm instead of the first button, which only runs
  // the command.
  const summary = abridgeQuestion(order, plan, services)
  const abridgedContent = summary ? { ...summary, fields: [...summary.fields, ...notes] } : { fields }
  return {
    ...card,
    // Chat users see the ignored words in the card's text, but API clients written for earlier releases expect this
    // field.
    fields: [...fields, ...optionalField(texts.reason, candidate.unused)],
    actions: [...(card.actions ?? []), ...actions],
    abridged: { ...abridgedContent, actions: [...actions, ...(card.actions?.slice(1) ?? [])] },
  }
}

/** Builds the offer for the next command of a request that consists of several, such as "join pve2 and pve3". */
export function nextCard(line: string, language: Language): Message {
  const texts = resolverTexts[language]
  // The third word is the command's first argument, as in `cluster join pve3`.
  const name = line.split(' ')[2]
  return {
    title: name ? interpolate(texts.nextQuestion, { name }) : texts.alsoAcknowledge,
    state: 'refused',
    error: { code: offerCode, says: name ? texts.afterJob : texts.notRun, hint: line, commands: [line] },
    actions: [{ ...commandButton(line, texts.run), style: 'primary' }, formButton(line, texts.edit)],
  }
}

/** Builds a card that asks the user to clarify their message, without proposing a command. */
export const questionCard = (title: string, says: string, hint: string): Message => ({
  title: shortTitle(title),
  state: 'refused',
  error: { code: questionCode, says, hint, commands: [] },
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
