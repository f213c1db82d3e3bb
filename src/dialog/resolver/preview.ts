/**
 * Does a dry run of a command that we guessed from a free-text message, before offering it to the user.
 *
 * The resolver turns a sentence into candidates, which are exact command lines. We plan each one with the user's own
 * role and cluster, as if they had typed it. The plan provides a title for its button, or shows that the command would
 * be rejected. A candidate is offered without a plan if it is missing arguments, or if planning it could have side
 * effects.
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
import { locateOrder, openCluster } from '../../orders/rights.ts'
import { findDependencies } from '../../orders/waiting/dependencies.ts'
import { refuseMistypedName } from '../../orders/waiting/needed-work.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import { labelLine } from '../../syntax/labels/buttons.ts'
import { convertArguments, listMissingArguments } from '../../syntax/parse.ts'
import { quoteArg, writeLine } from '../../syntax/write-line.ts'
import type { Candidate } from './reading.ts'

/** A message that isn't an exact command, with the context needed to reply to it. */
export interface InexactLine {
  said: TypedLine
  locale: Locale
  /** The `cluster:NAME` to append to commands, with a leading space. Empty if there is none. */
  clusterArgument: string
  services: DispatchServices
}

/**
 * Parses a command line into an order as if the user had typed it, with their role and cluster.
 * @throws UserError if the command is invalid or the user may not run it
 */
export const orderOf = (line: string, { said, locale, clusterArgument, services }: InexactLine): Promise<Order> =>
  readOrder({ ...said, text: line + clusterArgument }, locale, services)

/**
 * Fetches the names in the cluster that the user is allowed to see. Returns `undefined` if they have no role or the
 * cluster isn't responding.
 */
export async function readInventory(
  inexactLine: InexactLine,
  { mayNameIso, mayNameGroup }: { mayNameIso: boolean; mayNameGroup: boolean },
): Promise<Inventory | undefined> {
  const { services } = inexactLine
  try {
    const order = await orderOf('vm list', inexactLine)
    const { rights, proxmox } = await openCluster(order, services, services.clusters)

    // Planning will need the guests' current states too. Start fetching them now, without waiting.
    const planReader = services.planReaders?.clusters.open(rights)
    planReader?.memo?.readAhead(planReader.resources())
    // Passing `undefined` skips the HA groups, which a role that is limited to pools never gets.
    const names = await readNames(proxmox, rights.pools || !mayNameGroup ? undefined : services)
    return mayNameIso ? await withIsoImages(names, proxmox) : names
  } catch {
    // Many messages need no names. For the others, the command will report the underlying error itself.
    return undefined
  }
}

/**
 * The result of a dry run:
 * - `answer`: the command replied with information and has nothing to change.
 * - `form`: arguments are missing.
 * - `ready`: the command is complete, but we didn't plan it.
 * - `planned`: the command has a plan to confirm.
 * - `refused`: the command would be rejected.
 */
export type Preview = { candidate: Candidate } & (
  | { kind: 'answer'; order: Order; answer: Answer }
  /** `title` describes what clicking the button does. */
  | { kind: 'ready' | 'form'; order: Order; title: string }
  | { kind: 'planned'; order: Order; title: string; plan: ChangePlan }
  | { kind: 'refused'; error: UserError }
)

/** Plans a candidate without running it, so that we don't offer a button whose command would be rejected. */
export async function preview(original: Candidate, inexactLine: InexactLine): Promise<Preview> {
  const { services, locale } = inexactLine
  const candidate = withDefaults(original, inexactLine)
  const { command } = candidate.entry
  const title = buildFallbackTitle(candidate, locale.language, services.catalogue)

  try {
    const order = await orderOf(candidate.line, inexactLine)
    if (listMissingArguments(order, command).length > 0) return { candidate, kind: 'form', order, title }

    // Only called for validation. It throws if a value is invalid.
    convertArguments(order, command)
    if (!isSafeToPlan(candidate)) return { candidate, kind: 'ready', order, title }

    // If the command may have to wait for other work, a plan made now would be out of date by then.
    const dependencies = candidate.isChange ? await findDependencies(order, services) : undefined
    if (dependencies && dependencies.blockers.length + dependencies.overtaken.length > 0) {
      await refuseMistypedName(order, dependencies.earlier, services)
      return { candidate, kind: 'ready', order, title }
    }

    const located = await locateOrder(order, services)
    const plan = await planOrder(located, services, { isOffer: true })
    if (plan.kind === 'answer') return { candidate, kind: 'answer', order: located, answer: plan.answer }
    return { candidate, kind: 'planned', order: located, title: plan.title, plan }
  } catch (thrown) {
    const error = thrown instanceof UserError ? thrown : services.explain(thrown)
    if (error instanceof UserError) return { candidate, kind: 'refused', error }
    throw thrown
  }
}

/** Builds a fallback title such as "Update pve2" from a command and its first argument, for when there is no plan. */
function buildFallbackTitle({ entry, values }: Candidate, language: Language, catalogue: Catalogue): string {
  const [subject = ''] = entry.command.positionals ?? []
  const named = values[subject] === undefined ? values : { [subject]: values[subject] }
  return labelLine(writeLine(entry, named), language, catalogue)
}

/**
 * Adds the command's default values for sentences. A candidate without any values is left as it is, since the
 * user will get the form and can choose everything there.
 */
function withDefaults(candidate: Candidate, { said, locale, services }: InexactLine): Candidate {
  const defaults = candidate.defaults?.({ atMs: said.at ?? services.now(), tz: locale.tz }) ?? {}
  const missing = Object.entries(defaults).filter(([name]) => !(name in candidate.values))
  if (Object.keys(candidate.values).length === 0) return candidate

  return {
    ...candidate,
    line: [candidate.line, ...missing.map(([name, value]) => `${name}:${quoteArg(value)}`)].join(' '),
  }
}

/**
 * Returns whether planning has no side effects. Planning normally only reads, but it may contact an address in the
 * command, and commands such as `language` or `learn next` do their actual work while planning.
 */
function isSafeToPlan({ entry: { command }, values: { host, url } }: Candidate): boolean {
  const hasAddress = [host, url].some((value) => /[.:]/.test(value ?? ''))
  const actsWhilePlanning = command.risk === 'reads' && command.scope !== 'cluster'
  return !hasAddress && !actsWhilePlanning
}
