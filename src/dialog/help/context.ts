/**
 * Shared helpers for the `help` command, which tailors its output to the user reading it: their language, their chat
 * platform's syntax, and the commands that their role allows.
 */
import type { Aliases } from '../../core/command.ts'
import type { Language } from '../../core/language.ts'
import type { Values } from '../../core/placeholders.ts'
import { isRoleAtLeast, type Role, type RoleScope, roleToRequest } from '../../core/roles.ts'
import type { Services } from '../../core/services.ts'
import type { Entry } from '../../syntax/catalogue.ts'
import { spellGroup, spellLine } from '../../syntax/spell-line.ts'
import { findRequesterRole } from './requirements.ts'

/** Describes the user who asked for help, and where they asked. */
export interface HelpContext {
  /** Looks up a text of commands/help.ts in the user's language. */
  translate: (key: string, values?: Values) => string
  language: Language
  services: Services
  place: RoleScope
  role: Role | undefined
  /** The roles that the user only has within certain Proxmox pools, with those pools. */
  inPools: ReadonlyMap<Role, readonly string[]>
}

/** How much a help card shows. `short` fits on a phone screen, and has a button that opens the `whole` card. */
export type HelpLength = 'short' | 'whole'

/** Returns whether the user is on Discord, where commands only have English names and every argument must be named. */
export const isDiscord = ({ place }: HelpContext): boolean => place.channel.startsWith('discord:')

/** Returns the language in which the user types commands, which may differ from the language that they read. */
export const typingLanguage = (context: HelpContext): Language => (isDiscord(context) ? 'en' : context.language)

/** Translates an English command line or group name into the words that the user would type. */
export function spellForReader(line: string, context: HelpContext): string {
  const { catalogue } = context.services
  const spell = catalogue.groups.has(line) ? spellGroup : spellLine
  return spell(line, typingLanguage(context), catalogue)
}

/** Returns whether the user may run the command here, at least in some pools. */
export const mayRunCommand = (entry: Entry, context: HelpContext): boolean =>
  isRoleAtLeast(context.role, roleToRequest(entry.command)) || poolsFor(entry, context).length > 0

/** Returns the translated name of the role that the command requires. */
export function nameRequester(entry: Entry, { translate, language, services }: HelpContext): string {
  const requester = findRequesterRole(entry)
  if (requester === 'anyone' || requester === 'student' || requester === 'teacher') return translate(requester)
  return services.strings[language].roles[requester]
}

/** Returns the pools in which a pool-limited role lets the user run the command. */
export const poolsFor = ({ command: { role, pools } }: Entry, { inPools }: HelpContext): readonly string[] =>
  pools === undefined || role === 'anyone' ? [] : (inPools.get(role) ?? [])

/** Formats a sentence saying that the user has `role` in these pools. */
export const poolLine = (
  role: Role,
  pools: readonly string[],
  { translate, language, services }: HelpContext,
): string => translate('inPools', { pools: pools.join(', '), role: services.strings[language].roles[role] })

/** Returns a comma-separated list of who has the role here, or "none". */
export const holdersOf = (role: Role, { services, place, language }: HelpContext): string =>
  services.access.joinNames(services.access.whoMay(role, place)) || services.strings[language].common.none

/** Returns the aliases in the user's language, except `usedName`. Returns none on Discord. */
export function otherNames(aliases: Aliases | undefined, usedName: string, context: HelpContext): string[] {
  if (isDiscord(context)) return []
  return (aliases?.[context.language] ?? []).filter((alias) => alias !== usedName)
}
