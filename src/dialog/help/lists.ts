/**
 * Writes the cards of `help` that list commands: the first page, all commands, and one group such as `vm`.
 *
 * There are more commands than fit a phone's screen, so each list begins with the most used ones that its reader may
 * run, and the short ones have a button for the rest.
 */

import { andMore } from '../../core/cards/name-list.ts'
import type { Answer } from '../../core/command.ts'
import { commandButton, type Field, formButton } from '../../core/message.ts'
import { isRoleAtLeast, roles, roleToRequest } from '../../core/roles.ts'
import type { Entry } from '../../syntax/catalogue.ts'
import { byFrequencyOfUse } from '../../syntax/everyday.ts'
import {
  type HelpContext,
  type HelpLength,
  holdersOf,
  isDiscord,
  mayRunCommand,
  nameRequester,
  otherNames,
  poolLine,
  spellForReader,
} from './context.ts'

/** A button of the first page. `leadsTo` is the change for which its line lists the choices. */
export interface FirstStep {
  label: string
  line: string
  leadsTo?: string
}

const firstPageButtons = 7
const groupRows = 5
const verbsPerGroupInDiscord = 5

/** Buttons for the main commands, and the topics under which all others are found. */
export function firstPage(context: HelpContext, steps: readonly FirstStep[]): Answer & { text: string } {
  const { translate, language, services, role } = context
  const allowed = services.catalogue.entries.filter((entry) => mayRunCommand(entry, context))
  const findAllowed = (line: string) => allowed.find(({ path }) => `${line} `.startsWith(`${path} `))
  const buttons = steps.flatMap(({ label, line, leadsTo = line }) => {
    const entry = findAllowed(leadsTo) && findAllowed(line)
    const button = entry?.command.risk === 'reads' ? commandButton : formButton
    return entry ? button(line, translate(label)) : []
  })

  const fields = poolFields(context)
  const hasRole = role !== undefined || fields.length > 0
  if (!hasRole) {
    const name = translate('needs', { role: services.strings[language].roles.viewer })
    fields.push({
      name,
      value: translate('holders', { commands: translate('clusterCommands'), who: holdersOf('viewer', context) }),
    })
  }

  const groups = [...new Set(allowed.flatMap(({ group }) => group ?? []))].sort(byFrequencyOfUse)
  fields.push({
    name: translate('topics'),
    value: groups.map((group) => spellForReader(group, context)).join(', '),
    weight: 'detail',
  })

  return {
    title: translate('title'),
    text: translate(isDiscord(context) ? 'plainWordsInDiscord' : 'plainWords'),
    fields,
    actions: [...buttons.slice(0, firstPageButtons), commandButton('help all', translate('allCommands'))],
  }
}

/** One row for each group, the most used first. Commands that need another role are listed below, with who has it. */
export function allCommands(context: HelpContext): Answer {
  const { translate, language, services } = context
  const { catalogue } = services
  const allowed = catalogue.entries.filter((entry) => mayRunCommand(entry, context))
  const names = [...new Set(allowed.map(({ group, path }) => group ?? path))].sort(byFrequencyOfUse)
  const rows = names.map((name) => [
    spellForReader(name, context),
    catalogue.get(name)?.command.text[language].summary ??
      `${summarizeGroup(name, context)} (${listFirstVerbs(listGroupEntries(allowed, name), context)})`,
  ])

  const table = { columns: [translate('command'), translate('about')], rows }
  return {
    title: translate('title'),
    text: translate('text'),
    table,
    fields: [...poolFields(context), ...forbiddenCommandFields(context)],
  }
}

function forbiddenCommandFields(context: HelpContext): Field[] {
  const { translate, language, services } = context
  return roles.flatMap((needed) => {
    const forbidden = services.catalogue.entries.filter(
      (entry) => roleToRequest(entry.command) === needed && !mayRunCommand(entry, context),
    )
    if (forbidden.length === 0) return []

    const commands = forbidden.map(({ path }) => spellForReader(path, context)).join(', ')
    const value = translate('holders', { commands, who: holdersOf(needed, context) })
    return { name: translate('needs', { role: services.strings[language].roles[needed] }), value }
  })
}

function poolFields(context: HelpContext): Field[] {
  const limited = [...context.inPools].findLast(
    ([needed, pools]) => !isRoleAtLeast(context.role, needed) && pools.length > 0,
  )
  return limited ? [{ name: context.translate('pools'), value: poolLine(...limited, context) }] : []
}

export function aboutGroup(group: string, extent: HelpLength, context: HelpContext): Answer {
  const { translate, language, services } = context
  const { labels } = services.strings[language]
  const name = spellForReader(group, context)
  const entries = listGroupEntries(services.catalogue.entries, group)
  const allowedFirst = entries.toSorted((a, b) => Number(mayRunCommand(b, context)) - Number(mayRunCommand(a, context)))
  const shown = extent === 'short' ? allowedFirst.slice(0, groupRows) : entries
  const others = entries.filter((entry) => !shown.includes(entry))

  const fields: Field[] = []
  if (others.length > 0)
    fields.push({ name: translate('moreCommands'), value: listVerbs(others, context), weight: 'detail' })
  const byLanguage = services.catalogue.groups.get(group)?.aliases ?? {}
  const aliases = otherNames(byLanguage, name, context)
  if (aliases.length === 0 && extent === 'for-programs') aliases.push(...Object.values(byLanguage).flat())
  if (aliases.length > 0) fields.push({ name: translate('also'), value: aliases.join(', '), weight: 'detail' })

  const rows = shown.map((entry) => [
    spellForReader(entry.path, context),
    entry.command.text[language].summary,
    nameRequester(entry, context),
  ])

  const card: Answer = {
    title: `${name}: ${summarizeGroup(group, context)}`,
    text: translate('details', { command: shown[0]?.path ?? group }),
    fields,
    table: { columns: [translate('command'), translate('about'), labels.role], rows },
  }
  if (others.length > 0)
    card.actions = [commandButton(`help ${group} all`, translate('allOfGroup', { count: entries.length }))]
  return card
}

const summarizeGroup = (group: string, { services, language }: HelpContext): string =>
  services.catalogue.groups.get(group)?.text[language].summary ?? ''

const listGroupEntries = (entries: readonly Entry[], group: string): Entry[] =>
  entries.filter((entry) => entry.group === group).sort((a, b) => byFrequencyOfUse(a.path, b.path))

const listVerbs = (entries: readonly Entry[], context: HelpContext): string =>
  entries.map(({ path }) => spellForReader(path, context).replace(/^\S+ /, '')).join(', ')

/** All verbs of all groups do not fit into one message of Discord, which lists them itself while people type. */
function listFirstVerbs(entries: readonly Entry[], context: HelpContext): string {
  const restCount = entries.length - verbsPerGroupInDiscord
  if (!isDiscord(context) || restCount < 2) return listVerbs(entries, context)

  return `${listVerbs(entries.slice(0, verbsPerGroupInDiscord), context)} ${andMore(restCount, context.language)}`
}
