/** What the help cards know about their reader: language, chat platform, and the commands that their role allows. */
import type { Aliases } from '../../core/command.ts'
import type { Language } from '../../core/language.ts'
import type { Values } from '../../core/placeholders.ts'
import { isRoleAtLeast, type Role, type RoleScope, roleToRequest } from '../../core/roles.ts'
import type { Services } from '../../core/services.ts'
import type { Entry } from '../../syntax/catalogue.ts'
import { spellGroup, spellLine } from '../../syntax/spell-line.ts'
import { findRequesterRole } from './requirements.ts'

/** Who asks for help, and where. */
export interface HelpContext {
  /** The words of commands/help.ts. */
  translate: (key: string, values?: Values) => string
  language: Language
  services: Services
  place: RoleScope
  role: Role | undefined
  /** For each role, the pools to which it is limited. */
  inPools: ReadonlyMap<Role, readonly string[]>
}

/**
 * A `short` card fits the screen of a phone, and has a button for the `whole` one. Behind a short card, `for-programs` is the whole
 * one with the fields of earlier releases.
 */
export type HelpLength = 'short' | 'whole' | 'for-programs'

/** Discord knows a command by its English name only, and every value there has the name of its option. */
export const isDiscord = ({ place }: HelpContext): boolean => place.channel.startsWith('discord:')

export const typingLanguage = (context: HelpContext): Language => (isDiscord(context) ? 'en' : context.language)

export function spellForReader(line: string, context: HelpContext): string {
  const { catalogue } = context.services
  const spell = catalogue.groups.has(line) ? spellGroup : spellLine
  return spell(line, typingLanguage(context), catalogue)
}

/** Whether the reader may run the command here, at least in some pools. */
export const mayRunCommand = (entry: Entry, context: HelpContext): boolean =>
  isRoleAtLeast(context.role, roleToRequest(entry.command)) || poolsFor(entry, context).length > 0

export function nameRequester(entry: Entry, { translate, language, services }: HelpContext): string {
  const requester = findRequesterRole(entry)
  if (requester === 'anyone' || requester === 'student' || requester === 'teacher') return translate(requester)
  return services.strings[language].roles[requester]
}

export const poolsFor = ({ command: { role, pools } }: Entry, { inPools }: HelpContext): readonly string[] =>
  pools === undefined || role === 'anyone' ? [] : (inPools.get(role) ?? [])

export const poolLine = (
  role: Role,
  pools: readonly string[],
  { translate, language, services }: HelpContext,
): string => translate('inPools', { pools: pools.join(', '), role: services.strings[language].roles[role] })

export const holdersOf = (role: Role, { services, place, language }: HelpContext): string =>
  services.access.whoMay(role, place).join(', ') || services.strings[language].common.none

export function otherNames(aliases: Aliases | undefined, usedName: string, context: HelpContext): string[] {
  if (isDiscord(context)) return []
  return (aliases?.[context.language] ?? []).filter((alias) => alias !== usedName)
}
