/**
 * Shows planned changes of the HA configuration in two ways: as `before → after` fields for the person who confirms
 * them, and as the commands of Proxmox's CLI `ha-manager` that would do the same. The commands are only shown, never
 * run.
 */
import { interpolate } from '../../core/language.ts'
import type { Field } from '../../core/message.ts'
import type { Strings } from '../../core/ports.ts'
import { quoteForShell } from '../../core/shell.ts'
import { formatRankedNodes } from './affinity.ts'
import type { GroupChange, HaChange, ResourceChange, ResourceSettings, RuleChange } from './changes.ts'

/** Gives the name of the guest with this HA id. Any other id stays as it is. */
export type NameOf = (id: string) => string

/** What Proxmox gives to a new section. */
const defaultResource: ResourceSettings = { state: 'started', maxRestart: 1, maxRelocate: 1, failback: true }

/**
 * Lists each changed setting as `before → after`, or with only the new value if its section is new. Defaults, and the
 * settings of what is deleted, are details.
 */
export function describeChanges(changes: readonly HaChange[], strings: Strings, nameOf: NameOf = (id) => id): Field[] {
  const { labels } = strings.ha
  const defaults = { ...describeResourceSettings(defaultResource, strings), [labels.strict]: strings.common.no }
  const fields: Field[] = []

  for (const change of changes) {
    const oldValues = describeSettings(change.was, strings)
    const newValues = describeSettings(change.to, strings)
    const shortValues = wordForPeople(change, strings, nameOf)
    // If only one guest changes, the title of the plan already names it.
    const needsId = changes.length > 1 || change.what !== 'resource'

    for (const label of Object.keys({ ...oldValues, ...newValues })) {
      if (oldValues[label] === newValues[label]) continue

      const oldValue = oldValues[label] ?? strings.common.none
      const newValue = newValues[label] ?? strings.common.none
      const field: Field = {
        name: needsId ? `${change.id}: ${label}` : label,
        value: change.was ? `${oldValue} → ${newValue}` : newValue,
      }

      const short = shortValues[label]
      if (short && short !== field.value) field.short = short
      const isDefault = !change.was && newValue === defaults[label]
      if (isDefault || (!change.to && label !== labels.guests)) field.weight = 'detail'
      fields.push(field)
    }
  }

  return fields
}

/** Returns what people see in place of some values, by label. */
function wordForPeople({ what, was, to }: HaChange, strings: Strings, nameOf: NameOf): Record<string, string> {
  const { labels, wantedInWords } = strings.ha
  if (what === 'resource') {
    const newState = to ? wantedInWords[to.state] : strings.common.none
    return { [labels.wanted]: was ? `${wantedInWords[was.state]} → ${newState}` : newState }
  }

  const values: Record<string, string> = {}
  if (what === 'rule') values[labels.guests] = describeMembers(was?.sids ?? [], to?.sids ?? [], strings, nameOf)
  if (was && to) {
    const difference = describeMembers(
      was.nodes.map(({ node }) => node),
      to.nodes.map(({ node }) => node),
      strings,
      (node) => node,
    )
    if (difference) values[labels.nodes] = `${difference} → ${formatRankedNodes(to.nodes, ' ')}`
  }
  return values
}

/** `gains pve3; loses pve1`, or an empty text if the members stay the same. */
function describeMembers(before: readonly string[], after: readonly string[], { ha }: Strings, nameOf: NameOf): string {
  const gained = after.filter((id) => !before.includes(id)).map(nameOf)
  const lost = before.filter((id) => !after.includes(id)).map(nameOf)

  const parts: string[] = []
  if (gained.length > 0) parts.push(interpolate(ha.groups.gains, { names: gained.join(', ') }))
  if (lost.length > 0) parts.push(interpolate(ha.groups.loses, { names: lost.join(', ') }))
  return parts.join('; ')
}

/** Returns the displayed value of each setting by its label. */
function describeSettings(settings: HaChange['to'], strings: Strings): Record<string, string> {
  if (!settings) return {}
  if ('state' in settings) return describeResourceSettings(settings, strings)

  const { labels } = strings.ha
  const { yes, no } = strings.common
  const values: Record<string, string> = {}

  if (settings.nodes.length > 0) {
    values[labels.nodes] = formatRankedNodes(settings.nodes, ' ')
    values[labels.strict] = settings.strict ? yes : no
  }

  if ('sids' in settings) values[labels.guests] = settings.sids.join(', ')
  else values[labels.failback] = settings.nofailback ? no : yes

  return values
}

function describeResourceSettings(settings: ResourceSettings, { ha, common }: Strings): Record<string, string> {
  const { state, maxRestart, maxRelocate, failback, group, comment } = settings
  const { labels } = ha

  const values: Record<string, string> = {
    [labels.wanted]: ha.wanted[state],
    [labels.restart]: String(maxRestart),
    [labels.relocate]: String(maxRelocate),
  }
  if (failback !== undefined) values[labels.failback] = failback ? common.yes : common.no
  if (group !== undefined) values[labels.prefers] = group
  if (comment !== undefined) values[labels.comment] = comment
  return values
}

/** Writes the `ha-manager` command that makes the same change. */
export function shellCommand(change: HaChange): string {
  switch (change.what) {
    case 'resource':
      return writeResourceCommand(change)
    case 'group':
      return writeGroupCommand(change)
    case 'rule':
      return writeRuleCommand(change)
  }
}

function writeResourceCommand({ id, was: before, to: after }: ResourceChange): string {
  if (!after) return `ha-manager remove ${id}`

  const options = [
    { name: 'state', oldValue: before?.state, newValue: after.state },
    { name: 'max_restart', oldValue: before?.maxRestart, newValue: after.maxRestart },
    { name: 'max_relocate', oldValue: before?.maxRelocate, newValue: after.maxRelocate },
    { name: 'failback', oldValue: Number(before?.failback ?? true), newValue: Number(after.failback ?? true) },
    { name: 'group', oldValue: before?.group, newValue: after.group },
    { name: 'comment', oldValue: before?.comment, newValue: after.comment },
  ]

  const parts = ['ha-manager', before ? 'set' : 'add', id]
  const deletedNames: string[] = []
  for (const { name, oldValue, newValue } of options) {
    if (oldValue === newValue) continue
    if (newValue === undefined) deletedNames.push(name)
    else parts.push(`--${name} ${quoteForShell(String(newValue))}`)
  }
  if (deletedNames.length > 0) parts.push(`--delete ${deletedNames.join(',')}`)

  return parts.join(' ')
}

function writeGroupCommand({ id, was: before, to: after }: GroupChange): string {
  if (!after) return `ha-manager groupremove ${id}`

  const parts = ['ha-manager', before ? 'groupset' : 'groupadd', id, `--nodes ${formatRankedNodes(after.nodes)}`]
  if (after.strict || before?.strict) parts.push(`--restricted ${Number(after.strict)}`)
  if (after.nofailback || before?.nofailback) parts.push(`--nofailback ${Number(after.nofailback)}`)
  return parts.join(' ')
}

function writeRuleCommand({ id, was: before, to: after }: RuleChange): string {
  if (!after) return `ha-manager rules remove ${id}`

  const type = after.kind === 'prefer' ? 'node-affinity' : 'resource-affinity'
  const parts = ['ha-manager rules', before ? 'set' : 'add', type, id, `--resources ${after.sids.join(',')}`]

  if (after.kind === 'prefer') {
    parts.push(`--nodes ${formatRankedNodes(after.nodes)}`)
    if (after.strict || before?.strict) parts.push(`--strict ${Number(after.strict)}`)
  } else {
    parts.push(`--affinity ${after.kind === 'apart' ? 'negative' : 'positive'}`)
  }

  return parts.join(' ')
}
