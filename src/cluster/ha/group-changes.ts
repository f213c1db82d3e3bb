/**
 * Computes the changes to the HA configuration that save or delete an HA group. group-plans.ts turns them into plans.
 *
 * Before Proxmox VE 9, a group is stored as a native group. Since version 9 (when `snapshot.rules` exists), it is a
 * node affinity rule, and failback (moving back to a preferred node) is a setting of each guest.
 */
import type { HaSnapshot } from '../guests/ha-state.ts'
import { type HaChange, ruleSettings, withoutUnchanged } from './changes.ts'
import { reconcileDrainHolds } from './drain/drain-holds.ts'
import {
  changeResource,
  failbackAfterJoining,
  type NodeGroup,
  requireResource,
  saveAsNativeGroup,
  saveAsRule,
} from './groups.ts'

/** The HA configuration before the changes. */
interface CurrentGroups {
  snapshot: HaSnapshot
  groups: NodeGroup[]
}

export interface FailbackChoice {
  /** The user's setting, or `undefined` if they gave none. */
  nofailback?: boolean | undefined
}

/** Returns the changes that save the group in the form that this version of Proxmox uses. */
export function computeSaveChanges(current: CurrentGroups, group: NodeGroup, choice: FailbackChoice): HaChange[] {
  if (current.snapshot.rules) return computeRuleChanges(current, group, choice)

  const changes = saveAsNativeGroup(current.snapshot, group)
  return reconcileDrainHolds(current, changes, choice.nofailback === undefined ? [] : [group.name])
}

/**
 * Returns the changes that save the group as a Proxmox VE 9 rule. Failback is turned off before the rule changes and on
 * after it, so that HA never moves a guest based on half-applied settings.
 */
export function computeRuleChanges(
  current: CurrentGroups,
  group: NodeGroup,
  { nofailback }: FailbackChoice,
): HaChange[] {
  const { snapshot, groups } = current
  const changes = saveAsRule(snapshot, group)

  for (const sid of group.sids) {
    const resource = requireResource(snapshot, sid)
    const failback = nofailback === undefined ? failbackAfterJoining(resource, groups, group) : !nofailback

    const change = changeResource(snapshot, sid, { failback })
    if (failback) changes.push(change)
    else changes.unshift(change)
  }

  // A drain turns failback off temporarily. Keep its record of that, unless the user has now set failback explicitly.
  return reconcileDrainHolds(current, changes, nofailback === undefined ? [] : group.sids)
}

/** Returns the changes that delete a group that Proxmox has stored. Its guests stay under HA. */
export function computeDeleteChanges(current: CurrentGroups, group: NodeGroup): HaChange[] {
  return current.snapshot.rules ? deleteRule(current, group) : deleteNativeGroup(current, group)
}

/** Deletes the rule, and turns failback back on for the guests that only had it off because of this group. */
function deleteRule({ snapshot, groups }: CurrentGroups, { name, sids }: NodeGroup): HaChange[] {
  const rule = snapshot.rules?.find((candidate) => candidate.rule === name)
  if (!rule) throw new Error(`the HA group ${name} is not stored as a rule`)

  const members = snapshot.managed.filter(({ sid }) => sids.includes(sid))
  const failbackChanges = members.map((member) =>
    changeResource(snapshot, member.sid, { failback: failbackAfterJoining(member, groups, undefined) }),
  )

  return [{ what: 'rule', id: name, was: ruleSettings(rule), to: null }, ...withoutUnchanged(failbackChanges)]
}

/** Removes all guests from the group first, because Proxmox only deletes an empty group. */
function deleteNativeGroup({ snapshot }: CurrentGroups, { name, sids, ...settings }: NodeGroup): HaChange[] {
  const departures = sids.map((sid) => changeResource(snapshot, sid, { group: undefined }))
  return [...departures, { what: 'group', id: name, was: settings, to: null }]
}
