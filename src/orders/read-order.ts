/**
 * Turns a line from the chat into an order: its command, arguments, cluster and requester, as plain JSON.
 *
 * For example, `vm stop web1` gives the path `vm stop` and the values `{ guest: 'web1' }`. The values stay text, and
 * Proxmox is not asked whether they exist; that happens when the order is planned. Only an exact command is accepted
 * here; the resolver turns free text into one beforehand. Nothing is stored, so a crash can repeat all of it.
 */

import { answerCardKey } from '../core/cards/card-keys.ts'
import { UserError } from '../core/errors.ts'
import { type Language, type Locale, pickLanguage } from '../core/language.ts'
import type { Target } from '../core/message.ts'
import { bestEffort } from '../core/observed.ts'
import type { Order } from '../core/order.ts'
import { type Identity, roleToRequest } from '../core/roles.ts'
import type { Catalogue, Entry } from '../syntax/catalogue.ts'
import { assignArguments, type Token, tokenize } from '../syntax/parse.ts'
import { toBareLine } from '../syntax/pasted.ts'
import { refuseLongLine } from '../syntax/tokenize.ts'
import { askForCluster, chooseCluster, requireOpenChannel } from './choose-cluster.ts'
import { readDueAtMs } from './due-order.ts'
import type { DispatchServices, TypedLine } from './events.ts'
import { requireRole, rightsFor, toRoleScope } from './rights.ts'

/** An error quotes at most this much of an unknown command. */
const maxQuotedLength = 80

/** @throws UserError for a closed channel, an unknown command or argument, a missing role or an unclear cluster */
export async function readOrder(typed: TypedLine, locale: Locale, services: DispatchServices): Promise<Order> {
  const { identity, target, text, thread } = typed
  requireOpenChannel(typed, services)

  const { entry, rest } = readLine(text, services.catalogue)
  const { command, path } = entry
  const { values, explain, at, cluster: namedCluster } = assignArguments(rest, command)

  const chosenCluster = await chooseCluster(namedCluster, typed, services)
  // An order without a cluster stores an empty name. `everything` asks for a role on the whole installation.
  const scope: Pick<Order, 'cluster' | 'everything'> = { cluster: chosenCluster ?? '' }
  if (command.everything) scope.everything = true

  // A role that is limited to pools is checked later, when the guests of the order are known.
  const place = toRoleScope(scope, target)
  const { role, pools } = await rightsFor(services.access, command, identity, place)
  const request = { command: path, needs: roleToRequest(command), identity, place, language: locale.language }
  if (pools === undefined) requireRole(role, request, services)

  // This comes after the role check, so that a person without any role is refused instead of being asked to choose.
  const needsCluster = command.cluster !== false
  if (needsCluster && chosenCluster === undefined) throw await askForCluster(typed, services)

  // Without arguments in an incident's thread, such a command means that incident. The order stores its id, because
  // a worker process plans the order again and cannot look up threads.
  const isAboutThread = command.takesIncidentOfThread && Object.keys(values).length === 0
  const incident = isAboutThread ? await services.alerts?.incidentOfThread(typed) : undefined
  if (incident !== undefined) values.incident = incident

  const order: Order = {
    // A redelivered event gets the same key, and so neither a second card nor a second job.
    card: answerCardKey(typed, services),
    path,
    values,
    line: text,
    explain,
    ...scope,
    requester: identity,
    askedAt: typed.at ?? services.now(),
    target,
    ...locale,
  }
  if (thread !== undefined) order.thread = thread
  // In a pasted block, each line waits for those before it.
  if (typed.follows) order.follows = typed.follows.map((event) => answerCardKey({ event }, services))
  if (typed.laterLines) order.laterLines = typed.laterLines
  if (at !== undefined) order.dueAtMs = readDueAtMs(at, order, services)
  return order
}

/** Language and time zone of a person: what they set, then the configuration, then the platform, then the channel. */
export async function readLocale(
  { identity, target, locales }: { identity: Identity; target: Target; locales: readonly string[] },
  { access, preferences, channels, defaultTz }: DispatchServices,
): Promise<Locale> {
  const person = access.person(identity)
  const chosen = await bestEffort(preferences.language(identity), 'another language will do')
  const language = chosen ?? person?.language ?? pickLanguage(...locales) ?? channels.languageOf(target) ?? 'en'
  return { language, tz: person?.tz ?? defaultTz }
}

/** The command of a line and what is left for its arguments. */
export interface ReadLine {
  entry: Entry
  rest: readonly Token[]
  /** The language that the line is written in, if its words belong to only one. */
  language?: Language | undefined
  /** The line is only the name of a group, so dispatch.ts hands it to the resolver instead of executing it. */
  isGroupAlone?: true
}

/**
 * Finds the command that a line orders exactly. A group alone, such as `vm`, is read as `help vm`.
 * @throws UserError `empty`, `unknown-command`, `unknown-command-in-group`
 */
export function readLine(text: string, catalogue: Catalogue): ReadLine {
  refuseLongLine(text)
  const tokens = tokenize(toBareLine(text))
  const [first, second] = tokens
  if (!first) throw new UserError('empty')

  const exactMatch = catalogue.findExact(tokens)
  if (exactMatch) return exactMatch

  const group = catalogue.groupNamed(first.text)
  if (!group) throw new UserError('unknown-command', { given: first.text.slice(0, maxQuotedLength) })

  const help = catalogue.get('help')
  if (help && !second) return { entry: help, rest: tokens, language: group.language, isGroupAlone: true }

  const given = `${first.text} ${second?.text ?? ''}`.trim().slice(0, maxQuotedLength)
  throw new UserError('unknown-command-in-group', { given, group: group.name })
}

/** For callers that only ask whether a line is an exact command, and show no refusal. */
export function tryReadLine(text: string, catalogue: Catalogue): ReadLine | undefined {
  try {
    return readLine(text, catalogue)
  } catch (error) {
    if (error instanceof UserError) return undefined
    throw error
  }
}
