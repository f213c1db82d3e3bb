/**
 * Builds the `help` pages that list commands: the first page (`help`), all commands (`help all`), and one group
 * (`help vm`). Called by commands/help.ts.
 *
 * There are more commands than fit on a phone screen, so each list starts with the most frequently used ones that the
 * user may run, and the short lists have a button that shows the rest.
 */

import { andMore } from '../../core/cards/name-list.ts'
import type { Answer } from '../../core/command.ts'
import { commandButton, type Field, formButton, maxButtons } from '../../core/message.ts'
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

/** A button on the first page, which runs the command `line`. */
export interface FirstStep {
  label: string
  line: string
  /**
   * The command for which `line` lists the choices, such as `vm create` for ISO images. The user must be allowed both.
   */
  leadsTo?: string
}

const maxShortGroupRows = 5
const verbsPerGroupInDiscord = 5

/** Builds the first page, with buttons for the main commands and a list of the groups that contain the others. */
export function firstPage(context: HelpContext, steps: readonly FirstStep[]): Answer & { text: string } {
  const { translate, language, services, role } = context
  const allowed = services.catalogue.entries.filter((entry) => mayRunCommand(entry, context))
  // The trailing spaces restrict the match to whole words, so `vm list` doesn't match `vm listen`.
  const findAllowed = (line: string) => allowed.find(({ path }) => `${line} `.startsWith(`${path} `))
  const buttons = steps.flatMap(({ label, line, leadsTo = line }) => {
    const entry = findAllowed(leadsTo) && findAllowed(line)
    // A read-only command runs immediately, while a change opens its form.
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
    actions: [...buttons.slice(0, maxButtons - 1), commandButton('help all', translate('allCommands'))],
  }
}

/**
 * Builds `help all`, with one row per group or standalone command, most used first. Commands that the user may not run
 * are listed below the table, along with who has the required role.
 */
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

/** Returns a field about the user's pool-limited role, if they have one that exceeds their general role. */
function poolFields(context: HelpContext): Field[] {
  // `limited` is a pair of a role and its pools, such as `['operator', ['lab']]`.
  const limited = [...context.inPools].findLast(
    ([needed, pools]) => !isRoleAtLeast(context.role, needed) && pools.length > 0,
  )
  return limited ? [{ name: context.translate('pools'), value: poolLine(...limited, context) }] : []
}

/** Builds the page for one group. The short version shows five commands, preferring those that the user may run. */
export function aboutGroup(group: string, extent: HelpLength, context: HelpContext): Answer {
  const { translate, language, services } = context
  const { labels } = services.strings[language]
  const name = spellForReader(group, context)
  const entries = listGroupEntries(services.catalogue.entries, group)
  const allowedFirst = entries.toSorted((a, b) => Number(mayRunCommand(b, context)) - Number(mayRunCommand(a, context)))
  const shown = extent === 'short' ? allowedFirst.slice(0, maxShortGroupRows) : entries
  const others = entries.filter((entry) => !shown.includes(entry))

  const fields: Field[] = []
  if (others.length > 0)
    fields.push({ name: translate('moreCommands'), value: listVerbs(others, context), weight: 'detail' })
  const aliases = otherNames(services.catalogue.groups.get(group)?.aliases, name, context)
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

/** Lists commands without their group name, such as "start, stop" for `vm start` and `vm stop`. */
const listVerbs = (entries: readonly Entry[], context: HelpContext): string =>
  entries.map(({ path }) => spellForReader(path, context).replace(/^\S+ /, '')).join(', ')

/**
 * Like `listVerbs`, but truncated on Discord. The full lists don't fit in one message there, and Discord autocompletes
 * them anyway.
 */
function listFirstVerbs(entries: readonly Entry[], context: HelpContext): string {
  const restCount = entries.length - verbsPerGroupInDiscord
  if (!isDiscord(context) || restCount < 2) return listVerbs(entries, context)

  return `${listVerbs(entries.slice(0, verbsPerGroupInDiscord), context)} ${andMore(restCount, context.language)}`
}
