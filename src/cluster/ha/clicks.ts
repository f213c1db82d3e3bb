/**
 * Describes changes to the HA configuration as the equivalent steps in Proxmox's web interface. Users see these steps
 * when they add `--explain` to a command.
 */
import { interpolate } from '../../core/language.ts'
import type { Strings } from '../../core/ports.ts'
import type { HaChange } from './changes.ts'
import { listChangedSettings } from './describe-changes.ts'
import { hasDrainMark } from './drain/drain.ts'
import { findEndedHolds } from './drain/drain-holds.ts'

/** Returns the steps for these changes. Each includes its values, because the steps can be shown without the plan. */
export const listClicks = (changes: readonly HaChange[], strings: Strings): string[] => [
  strings.ha.clicks.open,
  ...changes.map((change) => describeClick(change, strings)),
]

function describeClick(change: HaChange, strings: Strings): string {
  const { clicks } = strings.ha
  const action = classifyChange(change)
  const values = { id: change.id, settings: listSettings(change, strings).join('; ') }
  if (change.what === 'rule') return interpolate(clicks.rule[action], { ...values, list: nameRuleList(change) })
  return interpolate(clicks[change.what][action], values)
}

/** Returns the settings that the user would enter in the web interface for this change. */
function listSettings(change: HaChange, strings: Strings): string[] {
  const { clicks } = strings.ha
  const settings = listChangedSettings(change, strings)

  if (change.what === 'rule' && !change.was && change.to?.avoidsNodes) settings.unshift(clicks.avoidNodes)

  // A "drain mark" is a note in the comment, which records that Quorum turned failback off while a node is drained.
  const addsDrainMark =
    change.what === 'resource' && !hasDrainMark(change.was?.comment) && hasDrainMark(change.to?.comment)
  if (addsDrainMark) settings.push(`${strings.ha.labels.comment} ${change.to?.comment}`)
  if (findEndedHolds(change)) settings.push(clicks.removeDrainMark)
  return settings
}

function classifyChange({ was, to }: HaChange): 'add' | 'edit' | 'remove' {
  if (!to) return 'remove'
  return was ? 'edit' : 'add'
}

/** Returns which list on the "Affinity Rules" page contains the rule. There is one for each type of rule. */
function nameRuleList(change: HaChange & { what: 'rule' }): string {
  const isAboutNodes = (change.to ?? change.was)?.kind === 'prefer'
  return isAboutNodes ? 'HA Node Affinity Rules' : 'HA Resource Affinity Rules'
}
