/** Writes the cards of `help` that list commands: the first page, all commands, and one group. */

import type { Answer } from '../../core/command.ts'
import { commandButton, type Field } from '../../core/message.ts'
import { holds, roles } from '../../core/roles.ts'
import type { Entry } from '../../syntax/catalogue.ts'
import { byNeed } from '../../syntax/everyday.ts'
import { type Extent, holdersOf, isDiscord, may, otherNames, poolLine, type Reader, typed } from './reader.ts'

/** The first page shows the first few of these that its reader may run. */
const firstCommands = [
  'status',
  'vm list',
  'vm create',
  'vm start',
  'backup run',
  'incident list',
  'whoami',
  'glossary',
  'language',
]
const firstPageRows = 6
const groupRows = 5
const verbsPerGroupInDiscord = 5

/** The everyday commands, and the topics under which all others are found. */
export function firstPage(reader: Reader): Answer & { text: string } {
  const { say, language, services, role } = reader
  const allowed = services.catalogue.entries.filter((entry) => may(entry, reader))
  const rows = firstCommands
    .flatMap((path) => allowed.filter((entry) => entry.path === path))
    .slice(0, firstPageRows)
    .map(({ path, command }) => [typed(path, reader), command.text[language].summary])

  const fields = poolFields(reader)
  const hasRole = role !== undefined || fields.length > 0
  if (!hasRole) {
    const name = say('needs', { role: services.words[language].roles.viewer })
    fields.push({ name, value: say('holders', { commands: say('clusterCommands'), who: holdersOf('viewer', reader) }) })
  }

  const groups = [...new Set(allowed.flatMap(({ group }) => group ?? []))].sort(byNeed)
  fields.push({ name: say('topics'), value: groups.map((group) => typed(group, reader)).join(', '), weight: 'detail' })

  return {
    title: say('title'),
    text: say(isDiscord(reader) ? 'plainWordsInDiscord' : 'plainWords'),
    table: { columns: [say('command'), say('about')], rows },
    fields,
    actions: [commandButton('help all', say('allCommands'))],
  }
}

/** One row for each group, the most used first. Commands that need another role are listed below, with who has it. */
export function allCommands(reader: Reader): Answer {
  const { say, language, services } = reader
  const { catalogue } = services
  const allowed = catalogue.entries.filter((entry) => may(entry, reader))
  const names = [...new Set(allowed.map(({ group, path }) => group ?? path))].sort(byNeed)
  const rows = names.map((name) => [
    typed(name, reader),
    catalogue.get(name)?.command.text[language].summary ??
      `${summarizeGroup(name, reader)} (${listFirstVerbs(listGroupEntries(allowed, name), reader)})`,
  ])

  const table = { columns: [say('command'), say('about')], rows }
  return {
    title: say('title'),
    text: say('text'),
    table,
    fields: [...poolFields(reader), ...forbiddenCommandFields(reader)],
  }
}

function forbiddenCommandFields(reader: Reader): Field[] {
  const { say, language, services } = reader
  return roles.flatMap((needed) => {
    const forbidden = services.catalogue.entries.filter((entry) => entry.command.role === needed && !may(entry, reader))
    if (forbidden.length === 0) return []

    const commands = forbidden.map(({ path }) => typed(path, reader)).join(', ')
    const value = say('holders', { commands, who: holdersOf(needed, reader) })
    return { name: say('needs', { role: services.words[language].roles[needed] }), value }
  })
}

function poolFields(reader: Reader): Field[] {
  const limited = [...reader.inPools].findLast(([needed, pools]) => !holds(reader.role, needed) && pools.length > 0)
  return limited ? [{ name: reader.say('pools'), value: poolLine(...limited, reader) }] : []
}

export function aboutGroup(group: string, extent: Extent, reader: Reader): Answer {
  const { say, language, services } = reader
  const { labels, roles: roleNames } = services.words[language]
  const name = typed(group, reader)
  const entries = listGroupEntries(services.catalogue.entries, group)
  const allowedFirst = entries.toSorted((a, b) => Number(may(b, reader)) - Number(may(a, reader)))
  const shown = extent === 'short' ? allowedFirst.slice(0, groupRows) : entries
  const others = entries.filter((entry) => !shown.includes(entry))

  const fields: Field[] = []
  if (others.length > 0) fields.push({ name: say('moreCommands'), value: listVerbs(others, reader), weight: 'detail' })
  const byLanguage = services.catalogue.groups.get(group)?.aliases ?? {}
  const aliases = otherNames(byLanguage, name, reader)
  if (aliases.length === 0 && extent === 'for-programs') aliases.push(...Object.values(byLanguage).flat())
  if (aliases.length > 0) fields.push({ name: say('also'), value: aliases.join(', '), weight: 'detail' })

  const rows = shown.map(({ path, command }) => [
    typed(path, reader),
    command.text[language].summary,
    command.role === 'anyone' ? say('anyone') : roleNames[command.role],
  ])

  const card: Answer = {
    title: `${name}: ${summarizeGroup(group, reader)}`,
    text: say('details', { command: shown[0]?.path ?? group }),
    fields,
    table: { columns: [say('command'), say('about'), labels.role], rows },
  }
  if (others.length > 0)
    card.actions = [commandButton(`help ${group} all`, say('allOfGroup', { count: entries.length }))]
  return card
}

const summarizeGroup = (group: string, { services, language }: Reader): string =>
  services.catalogue.groups.get(group)?.text[language].summary ?? ''

const listGroupEntries = (entries: readonly Entry[], group: string): Entry[] =>
  entries.filter((entry) => entry.group === group).sort((a, b) => byNeed(a.path, b.path))

const listVerbs = (entries: readonly Entry[], reader: Reader): string =>
  entries.map(({ path }) => typed(path, reader).replace(/^\S+ /, '')).join(', ')

/** All verbs of all groups do not fit into one message of Discord, which lists them itself while people type. */
function listFirstVerbs(entries: readonly Entry[], reader: Reader): string {
  const restCount = entries.length - verbsPerGroupInDiscord
  if (!isDiscord(reader) || restCount < 2) return listVerbs(entries, reader)

  return `${listVerbs(entries.slice(0, verbsPerGroupInDiscord), reader)}, +${restCount}`
}
