/**
 * Answers a line that is no exact command, such as "which vms are down" or "bounce web1".
 *
 * `interpret` gives the candidates, the exact commands that the line may mean. If the best one only reads and is certain
 * enough, it runs at once. A change never runs from a guess: it is offered as a button, unless its preview shows that
 * it would be refused, or it would drop a word of the sentence. Without a good candidate, the parser's own refusal stands.
 *
 * See docs/develop/architecture.md, "From a sentence to a command".
 */

import type { OfferTerms } from '../../core/cards/outbox.ts'
import type { Answer } from '../../core/command.ts'
import type { Inventory } from '../../core/conversation.ts'
import { UserError } from '../../core/errors.ts'
import { interpolate } from '../../core/language.ts'
import { type Action, commandButton, type Message } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import { type Order, settlePlacement } from '../../core/order.ts'
import { redact } from '../../core/redact.ts'
import type { DispatchServices, TypedLine } from '../../orders/events.ts'
import { executeOrder, followPlan } from '../../orders/flow/execute.ts'
import { withForm } from '../../orders/form.ts'
import { planOrder, withProgress } from '../../orders/planning.ts'
import { locateOrder } from '../../orders/rights.ts'
import type { Entry } from '../../syntax/catalogue.ts'
import { unwrapLine } from '../../syntax/pasted.ts'
import { writeLine } from '../../syntax/write-line.ts'
import {
  buttonOf,
  editButtons,
  type Offer,
  offerCard,
  questionCard,
  unaccountedCard,
  withButtons,
  withExactLine,
  withUnused,
} from './cards.ts'
import { type Interpretation, interpret } from './interpret.ts'
import { hasTerm } from './lexicon.ts'
import { hasLimit } from './limits.ts'
import { type InexactLine, orderOf, type Preview, preview } from './preview.ts'
import { type Candidate, hasSafeForm } from './reading.ts'
import { resolverTexts } from './texts.ts'
import { speaksOfTime } from './time-of-change.ts'
import { quoteWords } from './words.ts'

export type Resolution =
  | { kind: 'answered' }
  /** Nothing was done. If the card offers commands, they mean the guests of this cluster. */
  | { kind: 'card'; message: Message; cluster?: string | undefined; offer?: OfferTerms | undefined }
  /** The line was understood as `line`, which failed. */
  | { kind: 'failed'; line: string; error: unknown; buttons?: Action[] }
  | Unresolved

/** The refusal of the typed line stands, with these changes to its card. */
export interface Unresolved {
  kind: 'unresolved'
  says?: string
  remark?: string
  buttons?: Action[]
}

/** A longer line is taken for a sentence, and not for a command with a wrong name. */
const maxWordsOfCommand = 2

/** Refusals that may only mean that the line is a sentence, such as `why is web down` or `resumen de anoche`. */
const misreadPattern = /^(?:unknown-(?:command|guest|node)|left-over|bad-(?:argument|brief-time)|open-quote)/

export const mayBeSentence = (error: unknown): error is UserError =>
  error instanceof UserError && misreadPattern.test(error.code)

const explainPattern = /(?:^|\s)(?:(?:--|—|–)expl(?:ain|icar)|expl(?:ain|icar)[:=](?:true|yes|s[ií]))[.,]?(?=\s|$)/i
const clusterPattern = /(?:^|\s)(?:--|—|–)?cl[uú]ster[:=](\w[\w.+-]*)|(?:^|\s)(?:--|—|–)cl[uú]ster\s+(\w[\w.+-]*)/i

/** `vm list prod` is not read as `vm list`: a typed command keeps its refusal unless nearly all of the words fit. */
const minScoreForTypedCommand = 0.8

/** Separates `--explain` and `cluster:NAME`, which any line may have, from the sentence. */
export function splitOptions(line: string): { sentence: string; cluster: string | undefined; isExplained: boolean } {
  const typed = unwrapLine(line).replace(/^\/(?=\S)/, '')
  const [, pairedCluster, optionCluster] = clusterPattern.exec(typed) ?? []
  const sentence = typed.replace(explainPattern, ' ').replace(clusterPattern, ' ').trim().normalize('NFC')
  return { sentence, cluster: pairedCluster ?? optionCluster, isExplained: explainPattern.test(typed) }
}

interface InterpretedLine {
  interpretation: Interpretation
  inventory: Inventory | undefined
  /** The exact command that the line begins with, if it does. */
  typedCommand: Entry | undefined
  /** Why the line could not be taken as it was typed. */
  refusal: UserError
  isExplained: boolean
  /** It says "I'm on it" under an alert, which needs no further question. */
  isAcknowledgement: boolean
}

export async function resolveLine(line: InterpretedLine, inexactLine: InexactLine): Promise<Resolution> {
  const { interpretation, typedCommand } = line
  const candidates = selectCandidates(interpretation, typedCommand, line.refusal)

  const [first] = candidates
  const texts = resolverTexts[inexactLine.locale.language]
  const unread = typedCommand ? undefined : findUnreadList(line, first)
  const title = unread && interpolate(texts.unread, { list: texts[unread] })
  if (title) return { kind: 'card', message: questionCard(title, texts.unchanged, texts.askAgain) }
  if (!first) return typedCommand ? { kind: 'unresolved' } : explainUnresolved(interpretation, inexactLine)

  try {
    if (interpretation.verdict === 'partial') return await askAboutWords(first, line, inexactLine)
    if (interpretation.verdict === 'ambiguous') {
      const orders = await Promise.all(candidates.map((candidate) => orderOf(candidate.line, inexactLine)))
      const offers = orders.map((order, at): Offer => ({ candidate: candidates[at]!, kind: 'ready', order, title: '' }))
      return await offer(offers, interpretation, inexactLine)
    }

    const isSure = interpretation.verdict === 'sure'
    // Explaining changes nothing, except for the commands that do their work while they plan.
    const isExplained = line.isExplained && !first.entry.command.phrases?.isChange
    if (isSure && first.isChange && isExplained)
      return await execute({ ...first, line: `${first.line} --explain` }, inexactLine)
    if (isSure && line.isAcknowledgement && first.entry.path === 'incident ack')
      return await execute(first, inexactLine)
    const isAnswered = isSure || (interpretation.verdict === 'nearest' && !first.isIncomplete)
    if (isAnswered && !first.isChange) return await answerRead(first, candidates.slice(1), inexactLine)

    // "I'm on it. Note: …" asks for two things, and the alerts go on without the first.
    if (line.isAcknowledgement && first.isChange) first.next = [...first.next, 'incident ack']
    const previews = await Promise.all(candidates.map((candidate) => preview(candidate, inexactLine)))
    return await offer(previews, interpretation, inexactLine)
  } catch (error) {
    // The typed command knows best what is wrong with its own arguments.
    if (first.entry === typedCommand && mayBeSentence(error)) return { kind: 'unresolved' }
    const isAboutValue =
      first.isChange && error instanceof UserError && /^(?:(?:unknown|bad|no|ha-no)-|access-who$)/.test(error.code)
    const right = Object.entries(first.values).filter(([, value]) => isAboutValue && value !== error.values.given)
    const rightLine = writeLine(first.entry, Object.fromEntries(right))
    const editLine = first.line.replace(writeLine(first.entry, first.values), () => rightLine)
    const buttons = isAboutValue ? editButtons({ ...first, line: editLine }, inexactLine.locale.language) : []
    return { kind: 'failed', line: first.line + inexactLine.clusterArgument, error, buttons }
  }
}

/** The candidates that may be shown in place of the refusal. */
function selectCandidates(
  { verdict, candidates, blocked, unaccounted, hasUnknownWords }: Interpretation,
  typedCommand: Entry | undefined,
  refusal: UserError,
): Candidate[] {
  // A line is stored with its button, so one with a secret is not offered.
  const harmless = (blocked ? [blocked] : candidates).filter(({ line }) => redact(line) === line)
  const [first] = harmless
  if (verdict === 'refrain' || !first) return []
  // "Drain and reboot pve2" only begins like the exact command `drain NODE`.
  const hasSecondOrder = refusal.code === 'left-over' && unaccounted?.some(({ form }) => form === 'imperative')
  if (!typedCommand || hasLimit(unaccounted) || hasSecondOrder) return harmless

  // `vm start wbe` is an exact command with a wrong name, and its refusal names the closest ones. `vm start pve1` is not.
  const isAboutName = /^unknown-(?:guest|node)/.test(refusal.code) && refusal.others.length === 0
  if (isAboutName && hasUnknownWords) return []

  // Neither is a wrong value dropped from an exact change.
  if (refusal.code.startsWith('bad-') && first.isChange && first.entry.file === typedCommand.file) return []

  const dropsWords = first.line === typedCommand.path && first.line !== 'hello' && first.score < minScoreForTypedCommand
  return verdict === 'sure' && !dropsWords ? harmless : []
}

/** The list that could not be read, if the sentence may name something on it. */
function findUnreadList(
  { inventory, interpretation }: InterpretedLine,
  first: Candidate | undefined,
): 'group' | 'iso' | undefined {
  if (!first?.isChange) return undefined
  const isInDoubt = interpretation.verdict === 'partial'
  const mayName = {
    group:
      /^(?:ha|cluster) /.test(first.line) &&
      (isInDoubt || first.isIncomplete || first.entry.command.risk === 'destroys'),
    iso: 'iso' in first.entry.command.args.shape && (isInDoubt || 'image' in first.values),
  }
  return inventory?.unread?.find((list) => mayName[list])
}

/** Names the words that a change would drop. If only a value is in doubt, the card is the command's form. */
async function askAboutWords(
  candidate: Candidate,
  { interpretation, inventory }: InterpretedLine,
  inexactLine: InexactLine,
): Promise<Resolution> {
  // Somebody who may not make the change learns that first.
  const order = await orderOf(candidate.line, inexactLine)
  // No form helps with a guest that does not exist, or whose node is down.
  const tried = candidate.values.guest === undefined ? undefined : await preview(candidate, inexactLine)
  if (tried?.kind === 'refused' && /^(?:node-offline|unknown-guest)/.test(tried.error.code)) throw tried.error

  const words = interpretation.unaccounted!
  const remarks = quoteWords(words).includes(candidate.unused) ? '' : candidate.unused
  const question = withUnused(unaccountedCard(interpretation, inventory, inexactLine), remarks, order.language)
  const isAboutTime = words.some((word) => speaksOfTime(word) || hasTerm(word, 'because', 'when'))
  const hasForm = hasSafeForm(candidate) && (!isAboutTime || hasLimit(words))
  const message = hasForm ? await withForm(question, order, inexactLine.services) : question
  return { kind: 'card', message, cluster: order.cluster || undefined }
}

/** No offer has named the unused words, so the result does. */
async function execute({ line, unused }: Candidate, inexactLine: InexactLine): Promise<Resolution> {
  const { services } = inexactLine
  const order = await orderOf(line, inexactLine)
  await executeOrder(order, services)

  const card = unused === '' ? undefined : await services.outbox.find(order.card)
  if (card) await services.outbox.put({ ...card, message: withUnused(card.message, unused, order.language) })
  return { kind: 'answered' }
}

async function answerRead(
  candidate: Candidate,
  others: readonly Candidate[],
  inexactLine: InexactLine,
): Promise<Resolution> {
  const { services } = inexactLine
  const order = await locateOrder(await orderOf(candidate.line, inexactLine), services)

  const [plan, offers] = await withProgress(order, services, () =>
    Promise.all([planOrder(order, services), previewOthers(others, inexactLine)]),
  )

  // `language` stores the person's own choice, and nobody needs to learn the command for a greeting.
  if (plan.kind !== 'answer' || candidate.entry.path === 'hello') {
    await followPlan({ order, plan }, services)
    return { kind: 'answered' }
  }
  return show(order, withExactLine(plan.answer, candidate, order), offers, inexactLine)
}

/** The answer is shown also if the other candidates cannot be checked. */
async function previewOthers(candidates: readonly Candidate[], inexactLine: InexactLine): Promise<Offer[]> {
  const previews = await Promise.all(
    candidates.map((candidate) => bestEffort(preview(candidate, inexactLine), 'only an offer is lost')),
  )
  return previews.filter(isOffer)
}

const isOffer = (one: Preview | undefined): one is Offer => one !== undefined && one.kind !== 'refused'

async function show(order: Order, answer: Answer, others: Offer[], { services }: InexactLine): Promise<Resolution> {
  await followPlan({ order, plan: { kind: 'answer', answer: withButtons(answer, others) } }, services)
  return { kind: 'answered' }
}

async function offer(
  previews: readonly Preview[],
  interpretation: Interpretation,
  inexactLine: InexactLine,
): Promise<Resolution> {
  const [first] = previews
  const isSure = interpretation.verdict === 'sure'
  const offers = previews.filter(isOffer)

  // Another command is no answer to somebody whose own request cannot be met, unless it fits their words as well.
  const hasEqual = offers.some(({ candidate }) => candidate.isChange && candidate.score === first?.candidate.score)
  if (isSure && first?.kind === 'refused' && !hasEqual) throw first.error
  // Some commands that can change something only list it when they get no arguments.
  if (isSure && first?.kind === 'answer')
    return show(first.order, withExactLine(first.answer, first.candidate, first.order), offers.slice(1), inexactLine)

  if (offers.length === 0) return explainUnresolved(interpretation, inexactLine)
  const cluster = offers.find(({ order }) => order.cluster !== '')?.order.cluster
  const card = withUnused(offerCard(offers, inexactLine), offers[0]!.candidate.unused, inexactLine.locale.language)
  const lacksValue =
    offers[0]!.kind === 'form' && card.actions?.[0]?.style === 'primary' && hasSafeForm(offers[0]!.candidate)
  const message = lacksValue ? await withForm(card, offers[0]!.order, inexactLine.services) : card
  return { kind: 'card', message, cluster, offer: findTerms(offers[0]!, inexactLine) }
}

function findTerms(first: Offer, { services }: InexactLine): OfferTerms | undefined {
  if (first.kind !== 'planned') return undefined

  const { order, plan } = first
  const node = plan.kind === 'run' ? plan.chosenNode : undefined
  return {
    expiresAtMs: services.now() + services.decisionTimeoutMs,
    dueAtMs: order.dueAtMs,
    node,
    placement: plan.kind === 'run' ? settlePlacement(plan.placement) : undefined,
    next: first.candidate.next,
  }
}

/** An unknown line during an outage is most likely about it. */
async function explainUnresolved(
  { verdict, candidates }: Interpretation,
  inexactLine: InexactLine,
): Promise<Resolution> {
  const texts = resolverTexts[inexactLine.locale.language]
  const buttons = verdict === 'refrain' ? (await previewOthers(candidates.slice(0, 1), inexactLine)).map(buttonOf) : []
  const resolution: Unresolved = { kind: 'unresolved', buttons }

  // "Unknown command: dont" would be no answer to a sentence.
  const wordCount = unwrapLine(inexactLine.said.text).split(/\s+/).length
  if (verdict === 'refrain') resolution.says = texts.noRequest
  else if (wordCount > maxWordsOfCommand) resolution.says = texts.noCommand

  const [id, title] = await readOpenIncident(inexactLine)
  if (id !== undefined && title !== undefined) {
    resolution.remark = interpolate(texts.openIncident, { title })
    buttons.push(commandButton(`incident show ${id}`, texts.showIncident))
  }

  if (verdict !== 'nearest') return resolution
  const actions = [...buttons, ...['job list', 'help'].map((line) => commandButton(line, line))]
  return { kind: 'card', message: { title: texts.noRequest, text: resolution.remark ?? '', state: 'info', actions } }
}

/** The first row of `incident list`, which begins with the ID and the title. Empty if the person may see none. */
async function readOpenIncident(inexactLine: InexactLine): Promise<string[]> {
  try {
    const plan = await planOrder(await orderOf('incident list', inexactLine), inexactLine.services)
    return (plan.kind === 'answer' && plan.answer.table?.rows[0]) || []
  } catch {
    return []
  }
}

/** A group alone is answered with its help. What the word may mean besides, such as `storage list`, gets a button there. */
export async function answerGroup(order: Order, said: TypedLine, services: DispatchServices): Promise<void> {
  const inexactLine = { said, locale: { language: order.language, tz: order.tz }, services, clusterArgument: '' }
  const { candidates } = interpret(unwrapLine(said.text), services.catalogue)
  const others = candidates.filter(({ entry, isChange }) => entry.path !== 'help' && !isChange)

  const [plan, offers] = await Promise.all([planOrder(order, services), previewOthers(others, inexactLine)])
  if (plan.kind === 'answer') await show(order, plan.answer, offers, inexactLine)
}
