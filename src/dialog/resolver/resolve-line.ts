/**
 * Replies to a chat message that isn't an exact command, such as "which vms are down" or "bounce web1".
 *
 * `interpret` has already produced the candidates, which are the exact commands that the message may mean. What happens
 * next depends on the best one:
 * - A read-only command runs immediately if we are confident enough.
 * - A change is offered as a button instead of being run on a guess. If a dry run shows that it would be rejected, we
 *   show that error.
 * - If the change would ignore some of the user's words, we ask about them.
 * - Without a good candidate, the user gets the command parser's original error.
 *
 * The resolver runs inside the bot and sends the text nowhere. It knows only the names that the user may list, and
 * never plans a line with a host's address or a URL, because planning would contact that address. Its stages are:
 * 1. words.ts, entities.ts and lexicon.ts find what each word means: a term, or a value such as a guest's name.
 * 2. sentence.ts finds which words form a request, a statement, a question, a negation or a condition.
 * 3. match.ts and fill-arguments.ts score how much of the sentence each command's phrases explain.
 * 4. interpret.ts and requested.ts choose the candidates. A riskier command needs a higher score.
 * 5. reading.ts turns relative values such as `nodes:+pve3` into exact arguments.
 * 6. unaccounted.ts and limits.ts find the words that were not used, or that belong to a "not", "if" or "except".
 * 7. preview.ts and choose-reply.ts plan each candidate with the user's role, and choose which get a button.
 *
 * Don't tune the resolver to the `held-out` files of its tests.
 */

import type { OfferTerms } from '../../core/cards/outbox.ts'
import type { Answer } from '../../core/command.ts'
import { UserError } from '../../core/errors.ts'
import { interpolate } from '../../core/language.ts'
import { type Action, commandButton, type Message } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import type { Order } from '../../core/order.ts'
import { findRecordId } from '../../core/table.ts'
import type { DispatchServices, TypedLine } from '../../orders/events.ts'
import { executeOrder, followPlan } from '../../orders/flow/execute.ts'
import { withForm } from '../../orders/form.ts'
import { toShownPlan } from '../../orders/plan-changes.ts'
import { planOrder, withProgress } from '../../orders/planning.ts'
import { locateOrder } from '../../orders/rights.ts'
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
import { chooseReply, findUnreadList, type InterpretedLine, selectCandidates } from './choose-reply.ts'
import { type Interpretation, interpret } from './interpret.ts'
import { hasTerm } from './lexicon.ts'
import { hasLimit } from './limits.ts'
import { type InexactLine, orderOf, type Preview, preview } from './preview.ts'
import { type Candidate, hasSafeForm } from './reading.ts'
import { resolverTexts } from './texts.ts'
import { speaksOfTime } from './time-of-change.ts'
import { quoteWords } from './words.ts'

/**
 * The outcome for a message. `answered` means that a reply has been posted. For the other kinds, the caller posts one.
 */
export type Resolution =
  | { kind: 'answered' }
  /** Nothing was run. If the card offers commands, they refer to the guests of `cluster`. */
  | { kind: 'card'; message: Message; cluster?: string | undefined; offer?: OfferTerms | undefined }
  /** We interpreted the message as the command `line`, which failed. */
  | { kind: 'failed'; line: string; error: unknown; buttons?: Action[] }
  | Unresolved

/** The parser's original error applies, with these changes to its card. */
export interface Unresolved {
  kind: 'unresolved'
  says?: string
  remark?: string
  buttons?: Action[]
}

/** A message with more words than this is treated as a sentence rather than a mistyped command. */
const maxWordsOfCommand = 2

/** Matches the codes of the errors that a sentence can cause, such as `why is web down` or `resumen de anoche`. */
const misreadPattern = /^(?:unknown-(?:command|guest|node)|left-over|bad-(?:argument|brief-time)|open-quote)/

export const mayBeSentence = (error: unknown): boolean => error instanceof UserError && misreadPattern.test(error.code)

/** Matches the codes of errors that are about one invalid value, such as `unknown-node`. */
const invalidValuePattern = /^(?:(?:unknown|bad|no|ha-no)-|access-who$)/

/** Matches `--explain` or `explain:true`, also in Spanish or with a typographic dash. */
const explainPattern = /(?:^|\s)(?:(?:--|—|–)expl(?:ain|icar)|expl(?:ain|icar)[:=](?:true|yes|s[ií]))[.,]?(?=\s|$)/i
/** Matches `cluster:NAME` (group 1) or `--cluster NAME` (group 2). */
const clusterPattern = /(?:^|\s)(?:--|—|–)?cl[uú]ster[:=](\w[\w.+-]*)|(?:^|\s)(?:--|—|–)cl[uú]ster\s+(\w[\w.+-]*)/i

/**
 * Extracts the options `--explain` and `cluster:NAME`, which any message may have, and returns the remaining sentence.
 */
export function splitOptions(line: string): { sentence: string; cluster: string | undefined; isExplained: boolean } {
  const typed = unwrapLine(line).replace(/^\/(?=\S)/, '')
  const [, pairedCluster, optionCluster] = clusterPattern.exec(typed) ?? []
  const sentence = typed.replace(explainPattern, ' ').replace(clusterPattern, ' ').trim().normalize('NFC')
  return { sentence, cluster: pairedCluster ?? optionCluster, isExplained: explainPattern.test(typed) }
}

/** Answers, offers or asks about the best candidate for a message, as described at the top of this file. */
export async function resolveLine(line: InterpretedLine, inexactLine: InexactLine): Promise<Resolution> {
  const { interpretation, typedCommand } = line
  const candidates = selectCandidates(interpretation, typedCommand, line.refusal)
  const [first] = candidates
  if (!first) return typedCommand ? { kind: 'unresolved' } : explainUnresolved(interpretation, inexactLine)

  // If the message may refer to a list that we couldn't fetch, ask the user to try again rather than guess.
  const unread = typedCommand ? undefined : findUnreadList(line, first)
  if (unread) {
    const texts = resolverTexts[inexactLine.locale.language]
    const title = interpolate(texts.unread, { list: texts[unread] })
    return { kind: 'card', message: questionCard(title, texts.unchanged, texts.askAgain) }
  }

  try {
    return await reply(candidates, line, inexactLine)
  } catch (error) {
    // If the user typed this very command, its original error best explains what is wrong with the arguments.
    if (first.entry === typedCommand && mayBeSentence(error)) return { kind: 'unresolved' }

    const buttons = buildCorrectionButtons(first, error, inexactLine)
    return { kind: 'failed', line: first.line + inexactLine.clusterArgument, error, buttons }
  }
}

/** Carries out the reply that `chooseReply` picks. There must be at least one candidate. */
async function reply(
  candidates: readonly Candidate[],
  line: InterpretedLine,
  inexactLine: InexactLine,
): Promise<Resolution> {
  const first = candidates[0]!
  switch (chooseReply(line, first)) {
    case 'ask-about-words':
      return askAboutWords(first, line, inexactLine)
    case 'offer-unplanned':
      return offer(await buildUnplannedOffers(candidates, inexactLine), line.interpretation, inexactLine)
    case 'explain':
      return execute({ ...first, line: `${first.line} --explain` }, inexactLine)
    case 'acknowledge':
      return execute(first, inexactLine)
    case 'answer-read':
      return answerRead(first, candidates.slice(1), inexactLine)
    case 'offer-previews': {
      // "I'm on it. Note: …" makes two requests. Offer the acknowledgement too, since the alerts continue without it.
      if (line.isAcknowledgement && first.isChange) first.next = [...first.next, 'incident ack']
      const previews = await Promise.all(candidates.map((candidate) => preview(candidate, inexactLine)))
      return offer(previews, line.interpretation, inexactLine)
    }
  }
}

/** Returns an offer for each candidate without doing a dry run. Throws if the user may not run one of them. */
async function buildUnplannedOffers(candidates: readonly Candidate[], inexactLine: InexactLine): Promise<Offer[]> {
  const orders = await Promise.all(candidates.map((candidate) => orderOf(candidate.line, inexactLine)))
  return orders.map((order, index) => ({ candidate: candidates[index]!, kind: 'ready', order, title: '' }))
}

/**
 * Returns an Edit button if a change failed because one value was invalid. It opens the form with the other values
 * filled in.
 */
function buildCorrectionButtons(candidate: Candidate, error: unknown, { locale }: InexactLine): Action[] {
  const isAboutValue = error instanceof UserError && invalidValuePattern.test(error.code)
  if (!candidate.isChange || !isAboutValue) return []

  const { entry, values } = candidate
  const validValues = Object.entries(values).filter(([, value]) => value !== error.values.given)
  const validLine = writeLine(entry, Object.fromEntries(validValues))
  // Replace only the command and its values, so that an `at:` after them is kept.
  const line = candidate.line.replace(writeLine(entry, values), () => validLine)
  return editButtons({ ...candidate, line }, locale.language)
}

/**
 * Asks about the words that a change would ignore. If only a value is unclear, the card includes the command's form.
 */
async function askAboutWords(
  candidate: Candidate,
  { interpretation, inventory }: InterpretedLine,
  inexactLine: InexactLine,
): Promise<Resolution> {
  // Parse the command first, so that a user who may not run it gets that error instead.
  const order = await orderOf(candidate.line, inexactLine)
  // A form won't help if the guest doesn't exist or its node is down, so report that instead.
  const previewResult = candidate.values.guest === undefined ? undefined : await preview(candidate, inexactLine)
  if (previewResult?.kind === 'refused' && /^(?:(?:guest-)?node-offline|unknown-guest)/.test(previewResult.error.code))
    throw previewResult.error

  const words = interpretation.unaccounted!
  // Don't list the ignored words separately if the question already quotes them.
  const remarks = quoteWords(words).includes(candidate.unused) ? '' : candidate.unused
  const question = withUnused(unaccountedCard(interpretation, inventory, inexactLine), remarks, order.language)
  const isAboutTime = words.some((word) => speaksOfTime(word) || hasTerm(word, 'because', 'when'))
  const hasForm = hasSafeForm(candidate) && (!isAboutTime || hasLimit(words))
  const message = hasForm ? await withForm(question, order, inexactLine.services) : question
  return { kind: 'card', message, cluster: order.cluster || undefined }
}

/** Runs a candidate immediately. There was no offer that listed the ignored words, so we add them to the result. */
async function execute({ line, unused }: Candidate, inexactLine: InexactLine): Promise<Resolution> {
  const { services } = inexactLine
  const order = await orderOf(line, inexactLine)
  await executeOrder(order, services)

  const card = unused === '' ? undefined : await services.outbox.find(order.card)
  if (card) await services.outbox.put({ ...card, message: withUnused(card.message, unused, order.language) })
  return { kind: 'answered' }
}

/** Runs a read-only candidate and shows its answer, with the exact command and buttons for the other candidates. */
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

  // Don't append the exact command to a greeting, or to a command such as `language`, which stores a setting.
  if (plan.kind !== 'answer' || candidate.entry.path === 'hello') {
    await followPlan({ order, plan }, services)
    return { kind: 'answered' }
  }
  return show(order, withExactLine(plan.answer, candidate, order), offers, inexactLine)
}

/** Previews the alternative candidates, dropping any that fail, so that the main answer is still shown. */
async function previewOthers(candidates: readonly Candidate[], inexactLine: InexactLine): Promise<Offer[]> {
  const previews = await Promise.all(
    candidates.map((candidate) => bestEffort(preview(candidate, inexactLine), 'only an offer is lost')),
  )
  return previews.filter(isOffer)
}

const isOffer = (result: Preview | undefined): result is Offer => result !== undefined && result.kind !== 'refused'

async function show(order: Order, answer: Answer, others: Offer[], { services }: InexactLine): Promise<Resolution> {
  await followPlan({ order, plan: { kind: 'answer', answer: withButtons(answer, others) } }, services)
  return { kind: 'answered' }
}

/** Builds the card that offers the previewed commands. */
async function offer(
  previews: readonly Preview[],
  interpretation: Interpretation,
  inexactLine: InexactLine,
): Promise<Resolution> {
  const [first] = previews
  const isSure = interpretation.verdict === 'sure'
  const offers = previews.filter(isOffer)

  // If the clearly intended command is rejected, report that. Only offer another change if it matches equally well.
  const hasEquallyGoodChange = offers.some(
    ({ candidate }) => candidate.isChange && candidate.score === first?.candidate.score,
  )
  if (isSure && first?.kind === 'refused' && !hasEquallyGoodChange) throw first.error
  // Some commands that can make changes just show a list when they have no arguments.
  if (isSure && first?.kind === 'answer')
    return show(first.order, withExactLine(first.answer, first.candidate, first.order), offers.slice(1), inexactLine)

  if (offers.length === 0) return explainUnresolved(interpretation, inexactLine)
  const cluster = offers.find(({ order }) => order.cluster !== '')?.order.cluster
  const card = withUnused(offerCard(offers, inexactLine), offers[0]!.candidate.unused, inexactLine.locale.language)
  // If we propose a single command and it is missing a value, show its form right away.
  const lacksValue =
    offers[0]!.kind === 'form' && card.actions?.[0]?.style === 'primary' && hasSafeForm(offers[0]!.candidate)
  const message = lacksValue ? await withForm(card, offers[0]!.order, inexactLine.services) : card
  return { kind: 'card', message, cluster, offer: buildOfferTerms(offers[0]!, inexactLine) }
}

/** Returns what to store with a planned offer, so that accepting it runs the plan that was shown. */
function buildOfferTerms(first: Offer, { services }: InexactLine): OfferTerms | undefined {
  if (first.kind !== 'planned') return undefined

  const { order, plan } = first
  return {
    expiresAtMs: services.now() + services.decisionTimeoutMs,
    dueAtMs: order.dueAtMs,
    defaults: plan.defaults,
    shown: toShownPlan(order, plan, services),
    next: first.candidate.next,
  }
}

/**
 * Builds the reply for a message without a usable command. If there is an open incident, we mention it, because a
 * message during an outage is most likely about that.
 */
async function explainUnresolved(
  { verdict, candidates }: Interpretation,
  inexactLine: InexactLine,
): Promise<Resolution> {
  const texts = resolverTexts[inexactLine.locale.language]
  const buttons = verdict === 'refrain' ? (await previewOthers(candidates.slice(0, 1), inexactLine)).map(buttonOf) : []
  const resolution: Unresolved = { kind: 'unresolved', buttons }

  // "Unknown command: dont" would be a poor reply to a sentence, so replace the parser's explanation.
  const wordCount = unwrapLine(inexactLine.said.text).split(/\s+/).length
  if (verdict === 'refrain') resolution.says = texts.noRequest
  else if (wordCount > maxWordsOfCommand) resolution.says = texts.noCommand

  const row = await readOpenIncident(inexactLine)
  const [title] = row
  const id = findRecordId(row)
  if (id !== undefined && title !== undefined) {
    resolution.remark = interpolate(texts.openIncident, { title })
    buttons.push(commandButton(`incident show ${id}`, texts.showIncident))
  }

  // For a negation such as "do not stop db", just say that nothing was changed, instead of showing an error.
  if (verdict !== 'nearest') return resolution
  const actions = [...buttons, ...['job list', 'help'].map((line) => commandButton(line, line))]
  return { kind: 'card', message: { title: texts.noRequest, text: resolution.remark ?? '', state: 'info', actions } }
}

/** Returns the first row of `incident list`, which starts with the title. Empty if the user can't see any incident. */
async function readOpenIncident(inexactLine: InexactLine): Promise<string[]> {
  try {
    const plan = await planOrder(await orderOf('incident list', inexactLine), inexactLine.services)
    return (plan.kind === 'answer' && plan.answer.table?.rows[0]) || []
  } catch {
    return []
  }
}

/**
 * Replies to a bare group name such as `storage` with its help, plus buttons for what else it may mean
 * (`storage list`).
 */
export async function showGroupHelp(order: Order, said: TypedLine, services: DispatchServices): Promise<void> {
  const inexactLine = { said, locale: { language: order.language, tz: order.tz }, services, clusterArgument: '' }
  const { candidates } = interpret(unwrapLine(said.text), services.catalogue)
  const others = candidates.filter(({ entry, isChange }) => entry.path !== 'help' && !isChange)

  const [plan, offers] = await Promise.all([planOrder(order, services), previewOthers(others, inexactLine)])
  if (plan.kind === 'answer') await show(order, plan.answer, offers, inexactLine)
}
