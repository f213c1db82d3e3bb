/**
 * Parses a chat message into an order: a plain JSON object with the command, its arguments, the cluster and the
 * requester.
 *
 * For example, `vm stop web1` yields the path `vm stop` and the values `{ guest: 'web1' }`. The values remain strings,
 * and we don't check them against Proxmox until the order is planned. Only exact commands are accepted here, so the
 * resolver has to convert free text into a command first. Nothing is stored, which makes parsing safe to repeat after a
 * crash.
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
import { requireRoleOutsidePools, toRoleScope } from './rights.ts'

/** The maximum number of characters of an unknown command that we quote in an error message. */
const maxQuotedLength = 80

/**
 * Parses a typed command into an order, choosing its cluster and checking the user's role.
 * @throws UserError if the channel doesn't accept commands, the command or an argument is unknown, the user doesn't
 *   have the required role, or it's unclear which cluster is meant
 */
export async function readOrder(typed: TypedLine, locale: Locale, services: DispatchServices): Promise<Order> {
  const { identity, target, text, thread } = typed
  requireOpenChannel(typed, services)

  const { entry, rest } = readLine(text, services.catalogue)
  const { command, path } = entry
  const { values, explain, at, cluster: namedCluster } = assignArguments(rest, command)

  const chosenCluster = await chooseCluster(namedCluster, typed, services)
  // An order without a cluster stores an empty name. `everything` requires a role on the whole installation.
  const scope: Pick<Order, 'cluster' | 'everything'> = { cluster: chosenCluster ?? '' }
  if (command.scope === 'installation') scope.everything = true

  // Check the user's role. A role that is limited to pools is checked later, once we know which guests are affected.
  const place = toRoleScope(scope, target)
  const { role, pools } = await services.access.rightsOf(identity, command, place)
  const request = { command: path, needs: roleToRequest(command), identity, place, language: locale.language }
  if (pools === undefined) await requireRoleOutsidePools(role, request, services)

  // Ask for the cluster only after the role check, so that a user without any role is rejected instead of prompted.
  const needsCluster = command.scope === 'cluster'
  if (needsCluster && chosenCluster === undefined) throw await askForCluster(typed, services)

  // In an incident's thread, some commands default to that incident if they have no arguments. Store its ID in the
  // order, because a worker process will plan the order again and can't look up threads.
  const isAboutThread = command.takesIncidentOfThread && Object.keys(values).length === 0
  const incident = isAboutThread ? await services.alerts?.incidentOfThread(typed) : undefined
  if (incident !== undefined) values.incident = incident

  const order: Order = {
    // A redelivered event gets the same card key, so it creates neither a second card nor a second job.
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
  // When a user pastes several commands at once, each one waits for those before it.
  if (typed.follows) order.follows = typed.follows.map((event) => answerCardKey({ event }, services))
  if (typed.laterLines) order.laterLines = typed.laterLines
  if (at !== undefined) order.dueAtMs = readDueAtMs(at, order, services)
  return order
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
 * The result of `readLine`: the matched command (`entry`) and the remaining tokens, which are its arguments (`rest`).
 */
export interface ReadLine {
  entry: Entry
  rest: readonly Token[]
  /** The language that the command was typed in. Undefined if its words don't belong to exactly one language. */
  language?: Language | undefined
  /**
   * Set if the text is only the name of a command group. dispatch.ts passes that to the resolver instead of running it.
   */
  isGroupAlone?: true
}

/**
 * Finds the command that the text specifies exactly. A command group on its own, such as `vm`, is read as `help vm`.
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

/** Like `readLine`, but returns `undefined` instead of throwing a `UserError` if the text isn't an exact command. */
export function tryReadLine(text: string, catalogue: Catalogue): ReadLine | undefined {
  try {
    return readLine(text, catalogue)
  } catch (error) {
    if (error instanceof UserError) return undefined
    throw error
  }
}
