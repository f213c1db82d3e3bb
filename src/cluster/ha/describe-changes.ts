/**
 * Formats planned changes to the high availability (HA) configuration in two ways:
 *
 * - as `before → after` fields, such as `Max. restarts: 1 → 3`, for the user who confirms the changes
 * - as the equivalent commands for Proxmox's `ha-manager` CLI, such as `ha-manager set vm:100 --max_restart 3`. These
 *   are only displayed, never run.
 */
import { interpolate } from '../../core/language.ts'
import type { Field } from '../../core/message.ts'
import type { Strings } from '../../core/ports.ts'
import { quoteForShell } from '../../core/shell.ts'
import { formatRankedNodes } from './affinity.ts'
import type { GroupChange, GroupSettings, HaChange, ResourceChange, ResourceSettings, RuleChange } from './changes.ts'
import { setDrainMarks } from './drain/drain-holds.ts'

/** Returns the name of the guest with this HA ID, such as `vm:100`. Any other ID is returned unchanged. */
export type NameOf = (id: string) => string

/** Proxmox's default settings for a guest that is added to HA. */
const defaultResource: ResourceSettings = { state: 'started', maxRestart: 1, maxRelocate: 1, failback: true }

/**
 * The names of a group's settings. Cards use ours on every version. The steps for Proxmox's web interface use those of
 * its dialog for rules (Proxmox VE 9) or for groups (earlier versions).
 */
type Vocabulary = 'cards' | 'rules' | 'groups'

/**
 * Returns a field for each changed setting, as `before → after`, or with just the value for a new guest, rule or group.
 * Default values, and the settings of something that is being deleted, are marked as details (shown in small print).
 */
export function describeChanges(changes: readonly HaChange[], strings: Strings, nameOf: NameOf = (id) => id): Field[] {
  return changes.flatMap((change) => {
    // Prefix the labels with the ID, unless only one guest changes, in which case the plan's title already names it.
    const prefix = changes.length > 1 || change.what !== 'resource' ? `${change.id}: ` : ''
    const fields = describeChange(change, strings, nameOf)
    return fields.map((field) => ({ ...field, name: prefix + field.name }))
  })
}

/** Returns a field for each setting of a group that changes, however Proxmox stores it. A new group's `was` is null. */
export const describeGroupChange = (was: GroupSettings | null, to: GroupSettings, strings: Strings): Field[] =>
  describeChange({ what: 'group', id: '', was, to }, strings, (id) => id)

/** Returns each changed setting with Proxmox's own values, such as `Max. restarts 1 → 3`. */
export const listChangedSettings = (change: HaChange, strings: Strings): string[] =>
  compareSettings(change, change.what === 'rule' ? 'rules' : 'groups', strings).map(
    ({ name, value }) => `${name} ${value}`,
  )

function describeChange(change: HaChange, strings: Strings, nameOf: NameOf): Field[] {
  const { labels } = strings.ha
  const { no } = strings.common
  // Both records map a label to a formatted value, as in `{ 'Max. restarts': '1' }`.
  const defaults: Record<string, string> = {
    ...describeResourceSettings(defaultResource, strings),
    [labels.restricted]: no,
  }
  const readableValues = describeReadably(change, strings, nameOf)

  return compareSettings(change, 'cards', strings).map(({ name, value }) => {
    const field: Field = { name, value: readableValues[name] || value }
    const isDefault = !change.was && value === defaults[name]
    if (isDefault || (!change.to && name !== labels.guests)) field.weight = 'detail'
    return field
  })
}

/** Returns each setting that changes, as `before → after`, or with just its value if there was nothing before. */
function compareSettings({ was, to }: HaChange, vocabulary: Vocabulary, strings: Strings): Field[] {
  const { none } = strings.common
  const oldValues = describeSettings(was, vocabulary, strings)
  const newValues = describeSettings(to, vocabulary, strings)
  const changedLabels = Object.keys({ ...oldValues, ...newValues }).filter((key) => oldValues[key] !== newValues[key])

  return changedLabels.map((name) => {
    const newValue = newValues[name] ?? none
    return { name, value: was ? `${oldValues[name] ?? none} → ${newValue}` : newValue }
  })
}

/** Returns more readable text to display instead of some values, such as `gains web1`, keyed by label. */
function describeReadably({ what, was, to }: HaChange, strings: Strings, nameOf: NameOf): Record<string, string> {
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

/** Summarizes a change of members, such as `gains pve3; loses pve1`. Returns `''` if they are the same. */
function describeMembers(before: readonly string[], after: readonly string[], { ha }: Strings, nameOf: NameOf): string {
  const gained = after.filter((id) => !before.includes(id)).map(nameOf)
  const lost = before.filter((id) => !after.includes(id)).map(nameOf)

  const parts: string[] = []
  if (gained.length > 0) parts.push(interpolate(ha.groups.gains, { names: gained.join(', ') }))
  if (lost.length > 0) parts.push(interpolate(ha.groups.loses, { names: lost.join(', ') }))
  return parts.join('; ')
}

/** Returns the formatted value of each setting, keyed by its label. */
function describeSettings(settings: HaChange['to'], vocabulary: Vocabulary, strings: Strings): Record<string, string> {
  if (!settings) return {}
  if ('state' in settings) return describeResourceSettings(settings, strings)

  const { labels } = strings.ha
  const { yes, no } = strings.common
  const values: Record<string, string> = {}

  if (settings.nodes.length > 0) {
    values[settings.avoidsNodes ? labels.avoidedNodes : labels.nodes] = formatRankedNodes(settings.nodes, ' ')
    const restrictedLabels = { cards: labels.restricted, rules: 'Strict', groups: 'restricted' }
    values[restrictedLabels[vocabulary]] = settings.strict ? yes : no
  }

  if ('sids' in settings) values[labels.guests] = settings.sids.join(', ')
  else if (vocabulary === 'groups') values.nofailback = settings.nofailback ? yes : no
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
  if (group !== undefined) values[labels.group] = group

  // Show only the user's own text, without the marks that `node drain` adds. `describeDrainEffects` reports on those.
  const userComment = setDrainMarks(comment, [])
  if (userComment !== '') values[labels.comment] = userComment
  return values
}

/** Returns the `ha-manager` command that makes the same change. */
export function shellCommand(change: HaChange): string {
  switch (change.what) {
    case 'resource':
      return formatResourceCommand(change)
    case 'group':
      return formatGroupCommand(change)
    case 'rule':
      return formatRuleCommand(change)
  }
}

function formatResourceCommand({ id, was: before, to: after }: ResourceChange): string {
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

function formatGroupCommand({ id, was: before, to: after, endsHolds }: GroupChange): string {
  if (!after) return `ha-manager groupremove ${id}`

  const parts = ['ha-manager', before ? 'groupset' : 'groupadd', id, `--nodes ${formatRankedNodes(after.nodes)}`]
  // Only mention a flag if it is on or was on, since off is the default.
  if (after.strict || before?.strict) parts.push(`--restricted ${Number(after.strict)}`)
  if (after.nofailback || before?.nofailback) parts.push(`--nofailback ${Number(after.nofailback)}`)
  if (endsHolds) parts.push(formatCommentOption(endsHolds.comment))
  return parts.join(' ')
}

function formatRuleCommand({ id, was: before, to: after, endsHolds }: RuleChange): string {
  if (!after) return `ha-manager rules remove ${id}`

  const type = after.kind === 'prefer' ? 'node-affinity' : 'resource-affinity'
  const parts = ['ha-manager rules', before ? 'set' : 'add', type, id, `--resources ${after.sids.join(',')}`]

  if (after.kind === 'prefer') {
    parts.push(`--nodes ${formatRankedNodes(after.nodes)}`)
    if (after.avoidsNodes) parts.push('--affinity negative')
    if (after.strict || before?.strict) parts.push(`--strict ${Number(after.strict)}`)
  } else {
    parts.push(`--affinity ${after.kind === 'apart' ? 'negative' : 'positive'}`)
  }
  if (endsHolds) parts.push(formatCommentOption(endsHolds.comment))

  return parts.join(' ')
}

const formatCommentOption = (comment: string): string =>
  comment === '' ? '--delete comment' : `--comment ${quoteForShell(comment)}`
