/**
 * Shows planned changes of the HA configuration in two ways: as `before → after` fields for the person who confirms
 * them, and as the commands of Proxmox's CLI `ha-manager` that would do the same. The commands are only shown, never
 * run.
 */
import type { Field } from '../../core/message.ts'
import type { Strings } from '../../core/ports.ts'
import { quoteForShell } from '../../core/shell.ts'
import { formatRankedNodes } from './affinity.ts'
import type { GroupChange, HaChange, ResourceChange, ResourceSettings, RuleChange } from './changes.ts'

/** Lists each changed setting as `before → after`, or with only the new value if its section is new. */
export function describeChanges(changes: readonly HaChange[], strings: Strings): Field[] {
  const fields: Field[] = []

  for (const change of changes) {
    const oldValues = describeSettings(change.was, strings)
    const newValues = describeSettings(change.to, strings)
    // If only one guest changes, the title of the plan already names it.
    const needsId = changes.length > 1 || change.what !== 'resource'

    for (const label of Object.keys({ ...oldValues, ...newValues })) {
      if (oldValues[label] === newValues[label]) continue

      const oldValue = oldValues[label] ?? strings.common.none
      const newValue = newValues[label] ?? strings.common.none
      fields.push({
        name: needsId ? `${change.id}: ${label}` : label,
        value: change.was ? `${oldValue} → ${newValue}` : newValue,
      })
    }
  }

  return fields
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
