/**
 * Turns a command line into an order: a plain JSON object with the command, its arguments, the cluster and the
 * requester.
 *
 * For example, `vm stop web1` yields the path `vm stop` and the values `{ guest: 'web1' }`. The values remain strings,
 * and we don't check them against Proxmox until the order is planned. Only exact commands are accepted here, so a
 * sentence has to be converted into a command first. Nothing is stored, which makes this safe to repeat after a crash.
 */

import { answerCardKey } from '../core/cards/card-keys.ts'
import type { Command } from '../core/command.ts'
import { UserError } from '../core/errors.ts'
import { type Locale, pickLanguage } from '../core/language.ts'
import type { Target } from '../core/message.ts'
import { bestEffort } from '../core/observed.ts'
import type { Order } from '../core/order.ts'
import { type Identity, roleToRequest } from '../core/roles.ts'
import type { Catalogue, Entry } from '../syntax/catalogue.ts'
import { type FoundCommand, findCommand, parseLine } from '../syntax/parse-line.ts'
import type { Conversation } from './alerts.ts'
import { askForCluster, chooseCluster, requireOpenChannel } from './choose-cluster.ts'
import { readDueAtMs } from './due-order.ts'
import type { DispatchServices, Line, TypedLine } from './events.ts'
import { requireRoleOutsidePools, toRoleScope } from './rights.ts'

/** The value of `order.cluster` if the order doesn't involve a cluster. */
export const noCluster = ''

/**
 * Builds the order for a line, choosing its cluster and checking the user's role.
 * @throws UserError if the channel doesn't accept commands, the command or an argument is unknown, the user doesn't
 *   have the required role, or it's unclear which cluster is meant
 */
export async function buildOrder({ typed, parsed }: Line, locale: Locale, services: DispatchServices): Promise<Order> {
  requireOpenChannel(typed, services)
  if (!parsed.entry || parsed.error) throw parsed.error

  const { entry, given } = parsed
  const cluster = await chooseCluster(given.cluster, typed, services)
  const order: Order = {
    // A redelivered event gets the same card key, so it creates neither a second card nor a second job.
    card: answerCardKey(typed, services),
    path: entry.path,
    values: { ...given.values },
    line: parsed.text,
    explain: given.explain,
    cluster: cluster ?? noCluster,
    requester: typed.identity,
    askedAt: typed.at ?? services.now(),
    target: typed.target,
    language: locale.language,
    tz: locale.tz,
  }
  // `everything` requires a role on the whole installation.
  if (entry.command.scope === 'installation') order.everything = true
  if (typed.thread !== undefined) order.thread = typed.thread
  // When a user pastes several commands at once, each one waits for those before it.
  if (typed.follows) order.follows = typed.follows.map((event) => answerCardKey({ event }, services))
  if (typed.laterLines) order.laterLines = typed.laterLines

  // Ask for the cluster only after the role check, so that a user without any role is rejected instead of prompted.
  await requireRoleToRequest(order, entry, services)
  const needsCluster = entry.command.scope === 'cluster'
  if (needsCluster && cluster === undefined) throw await askForCluster(typed, services)

  const incident = await findImpliedIncident(entry.command, given.values, typed, services)
  if (incident !== undefined) order.values = { incident }
  if (given.at !== undefined) order.dueAtMs = readDueAtMs(given.at, order, services)
  return order
}

/** Like `buildOrder`, for a command line that Quorum wrote or stored itself, such as that of a button. */
export function readOrder(typed: TypedLine, locale: Locale, services: DispatchServices): Promise<Order> {
  return buildOrder({ typed, parsed: parseLine(typed.text, services.catalogue) }, locale, services)
}

/**
 * Throws unless the requester's role allows the command. A role that is limited to pools is checked later, once we know
 * which guests are affected.
 */
async function requireRoleToRequest(order: Order, { command }: Entry, services: DispatchServices): Promise<void> {
  const { path, requester: identity, language } = order
  const place = toRoleScope(order, order.target)
  const { role, pools } = await services.access.rightsOf(identity, command, place)
  if (pools !== undefined) return

  const requirement = { command: path, needs: roleToRequest(command), identity, place, language }
  await requireRoleOutsidePools(role, requirement, services)
}

/**
 * Returns the incident in whose thread a command was typed without arguments, if the command has an `incident` argument
 * and works on a cluster, as `ha failback` does. The order has to store the ID, because a worker process will plan it
 * again and can't look up threads. Commands without a cluster, such as `incident show`, look at the thread themselves.
 */
export async function findImpliedIncident(
  command: Command,
  values: Readonly<Record<string, string>>,
  conversation: Conversation,
  { alerts }: DispatchServices,
): Promise<string | undefined> {
  const takesIncident = 'incident' in command.args.shape && command.scope === 'cluster'
  const hasArguments = Object.keys(values).length > 0
  return takesIncident && !hasArguments ? alerts?.incidentOfThread(conversation) : undefined
}

/**
 * Returns the user's language and time zone. For the language we try, in order: the user's own preference, their entry
 * in the configuration, the chat platform's locale, the channel's language and finally English.
 */
export async function readLocale(
  { identity, target, locales }: { identity: Identity; target: Target; locales: readonly string[] },
  { access, preferences, channels, defaultTz }: DispatchServices,
): Promise<Locale> {
  const person = access.person(identity)
  const preferredLanguage = await bestEffort(preferences.language(identity), 'another language will do')
  const language =
    preferredLanguage ?? person?.language ?? pickLanguage(...locales) ?? channels.languageOf(target) ?? 'en'
  return { language, tz: person?.tz ?? defaultTz }
}

/**
 * Finds the command in a line that Quorum wrote or stored itself. A typed line already has its command in `Line`.
 * @throws UserError `empty`, `unknown-command`, `unknown-command-in-group`
 */
export function readLine(text: string, catalogue: Catalogue): FoundCommand {
  const found = findCommand(text, catalogue)
  if (found instanceof UserError) throw found
  return found
}

/** Like `readLine`, but returns `undefined` if the text isn't an exact command. */
export function tryReadLine(text: string, catalogue: Catalogue): FoundCommand | undefined {
  const found = findCommand(text, catalogue)
  return found instanceof UserError ? undefined : found
}
