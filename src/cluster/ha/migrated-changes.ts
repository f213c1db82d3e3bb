/**
 * Translates a change that was planned for HA groups, for a cluster that has switched to affinity rules since.
 *
 * Proxmox converts groups to rules automatically once the last node runs version 9, which can happen in the middle of a
 * job. For example, "add vm:100 with the group prod" then becomes "add vm:100, and list it in the rule ha-group-prod".
 */
import { UserError } from '../../core/errors.ts'
import type { HaSnapshot } from '../guests/ha-state.ts'
import {
  areEqual,
  type GroupChange,
  type HaChange,
  type ResourceChange,
  toResourceSettings,
  withoutUnchanged,
} from './changes.ts'
import type { GroupDraft } from './drafts.ts'
import { computeRuleChanges } from './group-changes.ts'
import { failbackAfterJoining, findGroup, listGroups, type NodeGroup } from './groups.ts'
import { joinNodeAffinity, leaveRules } from './rule-members.ts'

export function involvesGroup(change: HaChange): change is GroupChange | ResourceChange {
  if (change.what !== 'resource') return change.what === 'group'
  return change.was?.group !== undefined || change.to?.group !== undefined
}

/**
 * Returns the changes that still have to be written, or an error if the change no longer applies. A `group` change in
 * the result is meant for the group's draft (Quorum's record of a group without guests), not for Proxmox.
 */
export function translateToRules(
  snapshot: HaSnapshot,
  drafts: readonly GroupDraft[],
  change: GroupChange | ResourceChange,
): HaChange[] | UserError {
  const groups = listGroups(snapshot, drafts)
  if (change.what === 'group') return translateGroup(snapshot, groups, change)

  const { id, was, to } = change
  const group = to?.group === undefined ? undefined : findGroup(groups, to.group)
  // The group may be gone, because the conversion drops groups that have no guests.
  if (to?.group !== undefined && !group) return new UserError('ha-no-group', { group: to.group })

  // Apart from its group, the guest must have either the planned old settings or, if already written, the new ones.
  // `false` leaves out `failback`, which guests didn't have when the change was planned.
  const resource = snapshot.managed.find(({ sid }) => sid === id)
  const otherSettings = resource ? toResourceSettings(resource, false) : null
  const isAsPlanned = [was, to].some((settings) =>
    areEqual(otherSettings, settings && { ...settings, group: undefined }),
  )
  if (!isAsPlanned) return new UserError('ha-changed-meanwhile', { what: id })

  // Rewrite the change in terms of rules: the guest gets its own `failback`, and rules list it instead of a group.
  const current = resource ? toResourceSettings(resource, true) : null
  if (!to) return withoutUnchanged([...leaveRules(snapshot.rules ?? [], [id]), { ...change, was: current }])

  const failback = resource ? failbackAfterJoining(resource, groups, group) : !group?.nofailback
  return withoutUnchanged([
    { ...change, was: current, to: { ...to, group: undefined, failback } },
    ...joinNodeAffinity(snapshot, drafts, [id], group?.name),
  ])
}

function translateGroup(snapshot: HaSnapshot, groups: NodeGroup[], change: GroupChange): HaChange[] | UserError {
  const { id, was, to } = change
  const group = findGroup(groups, id)
  // A group without guests has no rule, so there is at most a draft to save.
  if (!group || group.sids.length === 0) {
    const draft = group ? { nodes: group.nodes, strict: group.strict, nofailback: group.nofailback } : null
    return to ? withoutUnchanged([{ ...change, was: draft }]) : []
  }

  // Fail if someone else changed the nodes or strictness, or if a group that we were to delete still has guests.
  const isAsPlanned = [was, to].some(
    (settings) => settings?.strict === group.strict && areEqual(settings.nodes, group.nodes),
  )
  if (!to || !isAsPlanned) return new UserError('ha-changed-meanwhile', { what: id })

  // Only overwrite the guests' failback if the user set it. `undefined` keeps each member's own setting.
  const isFailbackChosen = to.nofailback !== was?.nofailback || change.endsHolds !== undefined
  const nofailback = isFailbackChosen ? to.nofailback : undefined
  return withoutUnchanged(computeRuleChanges({ snapshot, groups }, { ...group, ...to }, { nofailback }))
}
