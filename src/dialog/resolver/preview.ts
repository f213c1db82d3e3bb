/**
 * Finds out what a guessed command would do, without doing it.
 *
 * The resolver turns a sentence into candidates, which are exact command lines. Each is planned with the person's own
 * role and cluster, as if they had typed it. The plan gives the title for its button, or shows that the command would
 * be refused. A candidate that lacks arguments, or whose plan could have an effect, is offered without a plan.
 */

import { readNames, withIsoImages } from '../../core/cards/choices.ts'
import type { Answer, ChangePlan } from '../../core/command.ts'
import type { Inventory } from '../../core/conversation.ts'
import { UserError } from '../../core/errors.ts'
import type { Language, Locale } from '../../core/language.ts'
import type { Order } from '../../core/order.ts'
import type { DispatchServices, TypedLine } from '../../orders/events.ts'
import { planOrder } from '../../orders/planning.ts'
import { readOrder } from '../../orders/read-order.ts'
import { limitToPools, locateOrder, requesterRights } from '../../orders/rights.ts'
import { findDependencies } from '../../orders/waiting/dependencies.ts'
import { refuseMistypedName } from '../../orders/waiting/needed-work.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import { labelLine } from '../../syntax/labels/buttons.ts'
import { convertArguments, listMissingArguments } from '../../syntax/parse.ts'
import { quoteArg, writeLine } from '../../syntax/write-line.ts'
import type { Candidate } from './reading.ts'

/** An inexact line, and where it was typed. */
export interface InexactLine {
  said: TypedLine
  locale: Locale
  /** The `cluster:NAME` of the line, with a space before it; empty if it has none. */
  clusterArgument: string
  services: DispatchServices
}

/** Reads an exact line as if the person had typed it, with their role and in their cluster. @throws UserError */
export const orderOf = (line: string, { said, locale, clusterArgument, services }: InexactLine): Promise<Order> =>
  readOrder({ ...said, text: line + clusterArgument }, locale, services)

/** The names that the person could list themselves. Undefined without a role, and while the cluster does not answer. */
export async function readInventory(
  inexactLine: InexactLine,
  { mayNameIso, mayNameGroup }: { mayNameIso: boolean; mayNameGroup: boolean },
): Promise<Inventory | undefined> {
  const { services } = inexactLine
  try {
    const order = await orderOf('vm list', inexactLine)
    const { pools } = await requesterRights(order, services)
    const proxmox = limitToPools(services.clusters.get(order.cluster), pools)

    // The plans of the line need the current states too, which are not worth a wait here.
    const planReader = services.planReaders?.get(order.cluster)
    planReader?.memo?.readAhead(planReader.resources())
    const names = await readNames(proxmox, pools || !mayNameGroup ? undefined : services)
    return mayNameIso ? await withIsoImages(names, proxmox) : names
  } catch {
    // Many lines need no name, and the command of any other reports the cause itself.
    return undefined
  }
}

export type Preview = { candidate: Candidate } & (
  | { kind: 'answer'; order: Order; answer: Answer }
  /** `title` says what a click does. */
  | { kind: 'ready' | 'form'; order: Order; title: string }
  | { kind: 'planned'; order: Order; title: string; plan: ChangePlan }
  | { kind: 'refused'; error: UserError }
)

/** Plans a candidate, so that no button is offered whose command would be refused. */
export async function preview(asked: Candidate, inexactLine: InexactLine): Promise<Preview> {
  const { services, locale } = inexactLine
  const candidate = withDefaults(asked, inexactLine)
  const { command } = candidate.entry
  const title = nameAct(candidate, locale.language, services.catalogue)

  try {
    const order = await orderOf(candidate.line, inexactLine)
    if (listMissingArguments(order, command).length > 0) return { candidate, kind: 'form', order, title }

    convertArguments(order, command)
    if (!isSafeToPlan(candidate)) return { candidate, kind: 'ready', order, title }

    // Its plan would be outdated by the work that it may wait for.
    const dependencies = candidate.isChange ? await findDependencies(order, services) : undefined
    if (dependencies && dependencies.blockers.length + dependencies.overtaken.length > 0) {
      await refuseMistypedName(order, dependencies.earlier, services)
      return { candidate, kind: 'ready', order, title }
    }

    const located = await locateOrder(order, services)
    const plan = await planOrder(located, services)
    if (plan.kind === 'answer') return { candidate, kind: 'answer', order: located, answer: plan.answer }
    if (plan.kind === 'run' && plan.obstacle) throw plan.obstacle
    return { candidate, kind: 'planned', order: located, title: plan.title, plan }
  } catch (thrown) {
    const error = thrown instanceof UserError ? thrown : services.explain(thrown)
    if (error instanceof UserError) return { candidate, kind: 'refused', error }
    throw thrown
  }
}

/** Builds a title such as "Update pve2" from a command and its first argument. It is used if no plan gives a title. */
function nameAct({ entry, values }: Candidate, language: Language, catalogue: Catalogue): string {
  const [subject = ''] = entry.command.positionals ?? []
  const named = values[subject] === undefined ? values : { [subject]: values[subject] }
  return labelLine(writeLine(entry, named), language, catalogue)
}

/** A sentence that names no target gets the form, where the person can choose the rest too. */
function withDefaults(candidate: Candidate, { said, locale, services }: InexactLine): Candidate {
  const defaults = candidate.entry.command.phrases?.defaults?.({ atMs: said.at ?? services.now(), tz: locale.tz }) ?? {}
  const missing = Object.entries(defaults).filter(([name]) => !(name in candidate.values))
  if (Object.keys(candidate.values).length === 0) return candidate

  return {
    ...candidate,
    line: [candidate.line, ...missing.map(([name, value]) => `${name}:${quoteArg(value)}`)].join(' '),
  }
}

/**
 * A plan only reads, with two exceptions. It may contact an address that the line names, and a command such as `language` or
 * `learn next` does its work there.
 */
function isSafeToPlan({ entry: { command }, values: { host, url } }: Candidate): boolean {
  const hasAddress = [host, url].some((value) => /[.:]/.test(value ?? ''))
  const actsWhilePlanning = command.risk === 'reads' && command.cluster === false
  return !hasAddress && !actsWhilePlanning
}
