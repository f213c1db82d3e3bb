/**
 * Lets users work with HA groups in the same way on every version of Proxmox.
 *
 * A group is a ranked list of the nodes on which high availability (HA) should run some guests. Proxmox VE 9 replaced
 * groups with node affinity rules, which differ in three ways: a rule lists its guests, it can't be empty, and failback
 * (moving a guest back to a preferred node) is set on each guest. Quorum stores whatever a rule can't hold in Redis, as
 * a "draft".
 *
 * `snapshot.rules` only exists on clusters that use rules. The functions here only compute changes, and send nothing.
 */

import { UserError } from '../../core/errors.ts'
import { ruleOfGroup } from '../../proxmox/ha-affinities.ts'
import type { HaResource, RankedNode } from '../../proxmox/port.ts'
import { type HaSnapshot, vmidOfSid } from '../guests/ha-state.ts'
import { wordUnmanaged } from '../guests/site-advice.ts'
import { sortByPriority, toAffinities } from './affinity.ts'
import {
  groupSettings,
  type HaChange,
  type ResourceSettings,
  type RuleSettings,
  ruleSettings,
  toResourceSettings,
} from './changes.ts'
import type { GroupDraft, SavedDraft } from './drafts.ts'
import { hasDrainMark } from './drain/drain.ts'
import { leaveRules } from './rule-members.ts'

/** An HA group on any version. On Proxmox VE 9 it is a node affinity rule, or a draft while it has no guests. */
export interface NodeGroup {
  name: string
  nodes: RankedNode[]
  /** Whether guests may only run on the group's nodes. Called `restricted` in a group and `strict` in a rule. */
  strict: boolean
  /** Set if the group selects all nodes except `nodes`. Only a rule can do that. */
  avoidsNodes?: true | undefined
  /** Whether failback is off. On Proxmox VE 9, this is applied to guests as they join, and members can differ. */
  nofailback: boolean
  sids: string[]
  /**
   * Whether `node drain` turned the group's failback off, and an upgrade has since converted the group to a rule and
   * moved that setting to its guests.
   */
  isHeldByDrain?: boolean
}

/** Returns all groups of a cluster, sorted by name. */
export function listGroups(snapshot: HaSnapshot, drafts: readonly GroupDraft[]): NodeGroup[] {
  const groups = snapshot.rules ? listRulesAndDrafts(snapshot, drafts) : listNativeGroups(snapshot)
  return groups.sort((a, b) => a.name.localeCompare(b.name))
}

function listNativeGroups({ groups = [], managed }: HaSnapshot): NodeGroup[] {
  return groups.map((nativeGroup) => ({
    name: nativeGroup.group,
    ...groupSettings(nativeGroup),
    sids: managed.filter(({ group }) => group === nativeGroup.group).map(({ sid }) => sid),
  }))
}

function listRulesAndDrafts(snapshot: HaSnapshot, drafts: readonly GroupDraft[]): NodeGroup[] {
  // Ignore guests whose failback is only off for the duration of a drain, which leaves a mark in their comment.
  const neverFailsBack = (sid: string): boolean =>
    snapshot.managed.some((resource) => resource.sid === sid && !resource.failback && !hasDrainMark(resource.comment))

  const groupsWithGuests = toAffinities(snapshot).nodeAffinities.map((affinity): NodeGroup => {
    const { name, nodes, strict, sids } = affinity
    const draft = drafts.find((candidate) => candidate.name === name)
    const isHeldByDrain = hasDrainMark(snapshot.rules?.find(({ rule }) => rule === name)?.comment)
    // Use the stored setting if there is one. Otherwise infer it: failback is off if it is off for every member.
    const nofailback = draft?.nofailback ?? (!isHeldByDrain && sids.every(neverFailsBack))
    return { name, nodes, strict, avoidsNodes: affinity.avoidsNodes || undefined, sids, nofailback, isHeldByDrain }
  })

  const emptyGroups = drafts
    .filter(({ name }) => !snapshot.rules?.some(({ rule }) => rule === name))
    .map(({ name, nodes, strict, avoidsNodes, nofailback = false }) => ({
      name,
      nodes: sortByPriority(nodes),
      strict,
      avoidsNodes,
      nofailback,
      sids: [],
    }))

  return [...groupsWithGuests, ...emptyGroups]
}

/** Finds a group by name. Also tries `ha-group-NAME`, which is what the upgrade to Proxmox VE 9 renames it to. */
export function findGroup(groups: readonly NodeGroup[], typedName: string): NodeGroup | undefined {
  return groups.find(({ name }) => name === typedName) ?? groups.find(({ name }) => name === ruleOfGroup(typedName))
}

/** Returns the name under which the rule or group `name` is stored, or `name` itself if there is no such rule. */
export function findStoredName({ rules = [] }: Pick<HaSnapshot, 'rules'>, name: string): string {
  return [name, ruleOfGroup(name)].find((candidate) => rules.some(({ rule }) => rule === candidate)) ?? name
}

/**
 * Finds a group by its exact name, or else case-insensitively if that gives a single match.
 * @throws UserError `ha-no-group`
 */
export function requireGroup(groups: readonly NodeGroup[], typedName: string): NodeGroup {
  const group = findGroup(groups, typedName)
  if (group) return group

  const spellings = [typedName.toLowerCase(), ruleOfGroup(typedName.toLowerCase())]
  const [match, ...others] = groups.filter(({ name }) => spellings.includes(name.toLowerCase()))
  if (!match || others.length > 0) throw new UserError('ha-no-group', { group: typedName })
  return match
}

/**
 * Resolves the `group:` argument to a group's name or `none`. Returns `undefined` if it isn't given.
 * @throws UserError `ha-no-group`
 */
export function readGroupArgument(groups: readonly NodeGroup[], group: string | undefined): string | undefined {
  if (group === undefined) return undefined
  return group.toLowerCase() === 'none' ? 'none' : requireGroup(groups, group).name
}

/**
 * Returns the failback setting for a guest that joins `newGroup`, or leaves its group if that is `undefined`. This
 * makes Proxmox VE 9 behave like older versions, where failback belongs to the group.
 */
export function failbackAfterJoining(
  resource: HaResource,
  groups: readonly NodeGroup[],
  newGroup: NodeGroup | undefined,
): boolean {
  const currentGroup = groups.find(({ sids }) => sids.includes(resource.sid))
  const staysInGroup = currentGroup?.name === newGroup?.name
  if (staysInGroup) return resource.failback
  if (newGroup?.nofailback || newGroup?.isHeldByDrain) return false

  // A drain has turned the guest's failback off, so leave it to the drain to restore it.
  if (hasDrainMark(resource.comment)) return resource.failback
  // Turn failback back on if it was only off because of the group that the guest is leaving.
  return currentGroup?.nofailback || currentGroup?.isHeldByDrain || resource.failback
}

/**
 * Returns the guest's HA settings.
 * @throws UserError `ha-not-managed`
 */
export function requireResource(snapshot: HaSnapshot, sid: string): HaResource {
  const resource = snapshot.managed.find((managed) => managed.sid === sid)
  if (!resource) throw new UserError('ha-not-managed', { sid, guest: vmidOfSid(sid), ...wordUnmanaged(snapshot) })
  return resource
}

/**
 * Builds a change that overrides some of a guest's HA settings.
 * @throws UserError `ha-not-managed`
 */
export function changeResource(snapshot: HaSnapshot, sid: string, settings: Partial<ResourceSettings>): HaChange {
  const current = toResourceSettings(requireResource(snapshot, sid), snapshot.rules !== undefined)
  return { what: 'resource', id: sid, was: current, to: { ...current, ...settings } }
}

/** Returns the changes for before Proxmox VE 9: save the group, then assign each guest to it. */
export function saveAsNativeGroup(
  snapshot: HaSnapshot,
  { name, sids, nodes, strict, nofailback }: NodeGroup,
): HaChange[] {
  const existingGroup = snapshot.groups?.find(({ group }) => group === name)
  const current = existingGroup ? groupSettings(existingGroup) : null

  return [
    { what: 'group', id: name, was: current, to: { nodes, strict, nofailback } },
    ...sids.map((sid) => changeResource(snapshot, sid, { group: name })),
  ]
}

/**
 * Returns the changes for Proxmox VE 9: remove the guests from other node affinity rules, because a guest can only have
 * one, then save the rule.
 */
export function saveAsRule({ rules = [] }: HaSnapshot, group: NodeGroup): HaChange[] {
  const { name, sids, nodes, strict, avoidsNodes } = group
  const departures = leaveRules(rules, sids, ({ type, rule }) => type === 'node-affinity' && rule !== name)

  const existingRule = rules.find(({ rule }) => rule === name)
  const current = existingRule ? ruleSettings(existingRule) : null
  const settings: RuleSettings = { ...current, kind: 'prefer', sids, nodes, strict }
  if (avoidsNodes) settings.avoidsNodes = true
  return [...departures, { what: 'rule', id: name, was: current, to: settings }]
}

export function toDraft({ name, nodes, strict, avoidsNodes, nofailback }: SavedDraft): SavedDraft {
  const draft: SavedDraft = { name, nodes, strict, nofailback }
  if (avoidsNodes) draft.avoidsNodes = true
  return draft
}

/**
 * Returns the drafts to store with these changes, so that a group survives when its rule is deleted with its last
 * guest.
 */
export function draftsAfter(groups: readonly NodeGroup[], changes: readonly HaChange[]): SavedDraft[] {
  return changes.flatMap(({ what, id, was, to }) => {
    if (what !== 'rule') return []

    const rule = to ?? was
    if (rule?.kind !== 'prefer') return []

    const nofailback = groups.some((group) => group.name === id && group.nofailback)
    return [toDraft({ ...rule, name: id, nofailback })]
  })
}
