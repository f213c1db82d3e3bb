import type { Catalogue, Entry } from './catalogue.ts'
import { askForCluster, chooseCluster, requireOpenChannel } from './choose-cluster.ts'
import { Refused } from './errors.ts'
import type { DispatchServices, TypedLine } from './events.ts'
import { type Language, type Locale, spoken } from './language.ts'
import type { Target } from './message.ts'
import type { Order } from './order.ts'
import { shortTitle } from './order-card.ts'
import { assignArguments, type Token, tokenize } from './parse.ts'
import { unwrapLine } from './pasted.ts'
import { questionIn } from './questions.ts'
import { isComplete } from './refusal.ts'
import { placeOf, requireRole, rightsFor } from './rights.ts'
import type { Identity } from './roles.ts'
import { beginsInSpanish, suggestCommands, withoutFillers } from './suggest.ts'
import { refuseLongLine } from './tokenize.ts'

/**
 * Turns a typed line into an order: finds its command, its arguments and its cluster, and checks the person's role.
 * @throws Refused
 */
export async function readOrder(said: TypedLine, locale: Locale, services: DispatchServices): Promise<Order> {
  const { identity, target, text, thread } = said
  requireOpenChannel(said, services)
  const { entry, rest } = readLine(text, services.catalogue)
  const { command, path } = entry
  const { values, explain, cluster: named } = assignArguments(rest, command)
  const cluster = (await chooseCluster(named, said, services)) ?? (command.cluster === false ? '' : undefined)
  const everything = command.everything === undefined ? {} : { everything: command.everything }
  const place = placeOf({ cluster: cluster ?? '', ...everything }, target)
  const { role, pools } = await rightsFor(services.access, command, identity, place)
  if (pools === undefined) {
    requireRole(role, { command: path, needs: command.role, identity, place, language: locale.language }, services)
  }
  if (cluster === undefined) throw await askForCluster(shortTitle(text), said, services)
  return {
    card: cardOf(said, services),
    path,
    values,
    line: text,
    explain,
    cluster,
    ...everything,
    requester: identity,
    askedAt: said.at ?? services.now(),
    target,
    ...(thread === undefined ? {} : { thread }),
    ...locale,
  }
}

/** The key of the card that answers an event; the same when the event is delivered again. */
export const cardOf = ({ event }: Pick<TypedLine, 'event'>, { hash }: Pick<DispatchServices, 'hash'>): string =>
  `c-${hash(event)}`

/** Language and time zone of a person: what they set, then the configuration, then the platform, then the channel. */
export async function localeOf(
  { identity, target, locales }: { identity: Identity; target: Target; locales: readonly string[] },
  { access, preferences, channels, defaultTz }: DispatchServices,
): Promise<Locale> {
  const person = access.person(identity)
  const chosen = await preferences.language(identity).catch(() => undefined)
  const language = chosen ?? person?.language ?? spoken(...locales) ?? channels.languageOf(target) ?? 'en'
  return { language, tz: person?.tz ?? defaultTz }
}

/** How to answer a line: in the language that it is written in, if its words tell, else in the person's. */
export async function localeOfLine(said: TypedLine, services: DispatchServices): Promise<Locale> {
  const locale = await localeOf(said, services)
  const read = tryReadLine(said.text, services.catalogue)
  if (read) return { ...locale, language: read.language ?? locale.language }
  return beginsInSpanish(said.text, services.catalogue) ? { ...locale, language: 'es' } : locale
}

/** The command of a line and what is left for its arguments. */
export interface ReadLine {
  entry: Entry
  rest: readonly Token[]
  /** The language that the line is written in, where its words tell. */
  language?: Language
}

/**
 * Finds the command that a line orders. A greeting or a plain question is read as the command that answers it, a group
 * alone as `help GROUP`.
 * @throws Refused `empty`, `unknown-command`, `unknown-command-near`, `unknown-command-in-group`
 */
export function readLine(text: string, catalogue: Catalogue): ReadLine {
  refuseLongLine(text)
  const tokens = tokenize(unwrapLine(text).replace(/^\/(?=\S)/, ''))
  const question = questionIn(tokens.map((token) => token.text).join(' '))
  const found = catalogue.find(question ? tokenize(question.line) : tokens)
  if (!found) throw new Refused('empty')
  if ('entry' in found) return question ? { ...found, language: question.language } : found
  const help = catalogue.get('help')
  const group = tokens.length === 1 ? catalogue.groupNamed(found.unknown) : undefined
  if (help && group) return { entry: help, rest: tokens, ...(group.language ? { language: group.language } : {}) }
  const essential = withoutFillers(tokens)
  throw unknownCommand(suggestCommands(essential, catalogue), essential, catalogue)
}

/** `readLine`, but undefined for a line that cannot be read. */
export function tryReadLine(text: string, catalogue: Catalogue): ReadLine | undefined {
  try {
    return readLine(text, catalogue)
  } catch (error) {
    if (error instanceof Refused) return undefined
    throw error
  }
}

/** Suggests the closest command, followed by the arguments that were typed if that command takes them. */
function unknownCommand(
  found: { unknown: string; near: string[] },
  tokens: readonly Token[],
  catalogue: Catalogue,
): Refused {
  const given = found.unknown.slice(0, 80)
  const [first] = found.near
  if (first === undefined) {
    const group = catalogue.groupNamed(tokens[0]!.text)?.name
    if (group === undefined) return new Refused('unknown-command', { given })
    const verbs = catalogue.entries
      .filter((entry) => entry.group === group)
      .map(({ path }) => path.slice(group.length + 1))
    return new Refused('unknown-command-in-group', { given, group, verbs: verbs.join(', ') })
  }
  const rest = tokens.slice(found.unknown.split(' ').length).map(({ text }) => (/\s/.test(text) ? `"${text}"` : text))
  const whole = [first, ...rest].join(' ')
  const isTaken = rest.length > 0 && whole.length <= 150 && isComplete(whole, catalogue)
  return new Refused('unknown-command-near', { given, near: found.near.join(', '), first: isTaken ? whole : first })
}
