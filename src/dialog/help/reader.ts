import type { Aliases } from '../../core/command.ts'
import type { Language, Values } from '../../core/language.ts'
import { holds, type Place, type Role } from '../../core/roles.ts'
import type { Services } from '../../core/services.ts'
import type { Entry } from '../../syntax/catalogue.ts'
import { spellGroup, spellLine } from '../../syntax/spell-line.ts'

/** Who asks for help, and where. */
export interface Reader {
  /** The words of commands/help.ts. */
  say: (key: string, values?: Values) => string
  language: Language
  services: Services
  place: Place
  role: Role | undefined
  /** For each role, the pools to which it is limited. */
  inPools: ReadonlyMap<Role, readonly string[]>
}

/**
 * A `short` card fits the screen of a phone, and has a button for the `whole` one. Behind a short card, `for-programs` is the whole
 * one with the fields of earlier releases.
 */
export type Extent = 'short' | 'whole' | 'for-programs'

/** Discord knows a command by its English name only, and every value there has the name of its option. */
export const isDiscord = ({ place }: Reader): boolean => place.channel.startsWith('discord:')

/** The language in which this reader types commands. */
export const typingLanguage = (reader: Reader): Language => (isDiscord(reader) ? 'en' : reader.language)

/** A line, a command or a group as this reader types it. */
export function typed(line: string, reader: Reader): string {
  const { catalogue } = reader.services
  const spell = catalogue.groups.has(line) ? spellGroup : spellLine
  return spell(line, typingLanguage(reader), catalogue)
}

/** Whether the reader may run the command here, at least in some pools. */
export const may = (entry: Entry, reader: Reader): boolean =>
  holds(reader.role, entry.command.role) || poolsFor(entry, reader).length > 0

export const poolsFor = ({ command: { role, pools } }: Entry, { inPools }: Reader): readonly string[] =>
  pools === undefined || role === 'anyone' ? [] : (inPools.get(role) ?? [])

export const poolLine = (role: Role, pools: readonly string[], { say, language, services }: Reader): string =>
  say('inPools', { pools: pools.join(', '), role: services.words[language].roles[role] })

export const holdersOf = (role: Role, { services, place, language }: Reader): string =>
  services.access.whoMay(role, place).join(', ') || services.words[language].say.none

/** The other names in the reader's language, without the one that the card uses. */
export function otherNames(aliases: Aliases | undefined, usedName: string, reader: Reader): string[] {
  if (isDiscord(reader)) return []
  return (aliases?.[reader.language] ?? []).filter((alias) => alias !== usedName)
}
