/**
 * Builds the cards that answer a line which is no exact command.
 *
 * A question is answered at once, with the exact command below the answer so that people learn it. A change is only
 * offered: the card shows its plan and its command, and nothing runs until the person agrees.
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
import { redact } from '../../core/redact.ts'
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

export type Offer = Exclude<Preview, { kind: 'refused' }>

export const buttonOf = ({ candidate: { line } }: Offer): Action => commandButton(line, line)

/** A command without arguments has no form. */
export const editButtons = ({ line, entry }: Candidate, language: Language): Action[] =>
  Object.keys(entry.command.args.shape).length === 0 ? [] : [formButton(line, resolverTexts[language].edit)]

/** Names the words that had no effect. An answer to only a part of the question is not green. */
export function withUnused(card: Message, words: string, language: Language): Message {
  if (words === '') return card
  const note = interpolate(resolverTexts[language].unused, { words })
  return amendText({ ...card, isPartlyUnknown: true }, (text) => `${text}\n${note}`)
}

/** An answer with the line that asks for it exactly. */
export function withExactLine(answer: Answer, { unused }: Candidate, { line, language }: Order): Answer {
  const note = interpolate(resolverTexts[language].exactLine, { line })
  return amendText(withUnused({ state: 'info', ...answer }, unused, language), (text) => `${text}\n${note}`)
}

export function withButtons(answer: Answer, offers: readonly Offer[]): Answer {
  const add = (existing: Action[]): Action[] => [
    ...existing,
    ...offers.map(buttonOf).filter(({ id }) => !existing.some((action) => action.id === id)),
  ]
  return offers.length === 0 ? answer : amendButtons({ state: 'info', ...answer }, add)
}

/** Asks before anything runs. A program that reads the card sees a refusal, since nothing was done. */
export function offerCard(offers: readonly Offer[], { clusterArgument, locale, services }: InexactLine): Message {
  const { language } = locale
  const texts = resolverTexts[language]
  const commands = offers.map(({ candidate }) => candidate.line + clusterArgument)
  const [only, ...others] = offers

  // A question that fits less well than the change only gets a button.
  if (only?.candidate.isChange && only.kind !== 'answer' && !others.some(({ candidate }) => candidate.isChange)) {
    const { question, says, label } = phraseOffer(only.order)
    const button = commandButton(only.candidate.line, only.kind === 'form' ? texts.openForm : label)
    // The title of some plans is a question already.
    const title = shortTitle(only.title).replace(/^¿|\?$/g, '')
    const card: Message = {
      title: interpolate(question, { title }),
      state: 'refused',
      error: { code: offerCode, says, hint: commands[0]!, commands },
      actions: [{ ...button, style: 'primary' }, ...others.map(buttonOf)],
    }

    const missing = listMissingArguments(only.order, only.candidate.entry.command)
    if (missing.length > 0) card.text = `${describeMissing(only.order, missing, services)} ${texts.typeMissing}`
    if (only.kind === 'ready') card.actions!.push(...editButtons(only.candidate, language))
    return only.kind === 'planned' ? withPlan(card, only, services) : card
  }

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

/** People see the plan with one button that agrees to it. Programs also find the line's own button, after which the command asks for its confirmation. */
function withPlan(
  card: Message,
  { order, plan, candidate }: Extract<Offer, { kind: 'planned' }>,
  services: DispatchServices,
): Message {
  const strings = services.strings[order.language]
  const confirm = confirmButton(order, plan, services)
  // Only a risky change is confirmed. Any other is run or scheduled, and so is one whose next card asks for a name.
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
  const summary = abridgeQuestion(order, plan, services)
  const shown = summary ? { ...summary, fields: [...summary.fields, ...notes] } : { fields }
  return {
    ...card,
    // People read the unused words in the text. Programs of earlier releases look for this field.
    fields: [...fields, ...optionalField(texts.reason, candidate.unused)],
    actions: [...(card.actions ?? []), ...actions],
    abridged: { ...shown, actions: [...actions, ...(card.actions?.slice(1) ?? [])] },
  }
}

export function nextCard(line: string, language: Language): Message {
  const texts = resolverTexts[language]
  const name = line.split(' ')[2]
  return {
    title: name ? interpolate(texts.nextQuestion, { name }) : texts.alsoAcknowledge,
    state: 'refused',
    error: { code: offerCode, says: name ? texts.afterJob : texts.notRun, hint: line, commands: [line] },
    actions: [{ ...commandButton(line, texts.run), style: 'primary' }, formButton(line, texts.edit)],
  }
}

/** Asks what a part of the line means. Nothing is planned. */
export const questionCard = (title: string, says: string, hint: string): Message => ({
  title: shortTitle(title),
  state: 'refused',
  error: { code: questionCode, says, hint, commands: [] },
})

/** Asks about the words that a change would drop. */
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

  const taken = unaccounted.find(({ text, thing }) => thing?.guest && text === candidate!.values.name)?.text
  if (taken !== undefined) return questionCard(interpolate(texts.nameTaken, { name: taken }), says, texts.typeOtherName)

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
    return questionCard(interpolate(texts.noSuchName, { name: redact(name) }), says, hint)
  }

  return questionCard(interpolate(texts.unused, { words }), says, texts.sayAgain)
}

/** The offer of a change for later says when that is. */
function phraseOffer({ dueAtMs, language, tz }: Order): { question: Template<'title'>; says: string; label: string } {
  const texts = resolverTexts[language]
  if (dueAtMs === undefined) return { question: texts.question, says: texts.notRun, label: texts.run }

  const time = formatDueTime(dueAtMs, { language, tz })
  return { question: texts.laterQuestion, says: interpolate(texts.notScheduled, { time }), label: texts.schedule }
}
