/**
 * Distinguishes failback that a node drain has temporarily disabled from failback that the owner has turned off. Used
 * by the commands that show or change the HA configuration.
 *
 * Proxmox has only one failback setting per guest (per group before version 9). A drain disables it and adds a mark to
 * the HA comment, such as `[quorum: failback off while pve1 is drained]`. The mark means that the owner wants failback
 * back once the node is undrained. We call this state a hold.
 *
 * When the owner explicitly chooses a failback setting, we must therefore remove the mark. Every other edit must keep
 * it.
 */
import { joinFirstNames } from '../../../core/cards/name-list.ts'
import { getLanguage, interpolate } from '../../../core/language.ts'
import type { Field } from '../../../core/message.ts'
import type { Strings } from '../../../core/ports.ts'
import type { HaRule } from '../../../proxmox/port.ts'
import { type HaSnapshot, sidOf, vmidOfSid } from '../../guests/ha-state.ts'
import { type HaChange, type ResourceChange, type RuleChange, ruleSettings, toResourceSettings } from '../changes.ts'
import { findMisplacedGuests, listConcernedSids, toEffectiveAffinities } from '../misplaced-guests.ts'
import { addDrainMark, removeDrainMark } from './drain.ts'

/** Returns the names of the nodes whose drain marks appear in an HA comment. */
export function listDrainMarks(comment = ''): string[] {
  const marks = comment.matchAll(/\[quorum: failback off while (\S+) is drained\]/g)
  return [...new Set([...marks].map(([, node]) => node!))]
}

/**
 * Returns the comment with drain marks for exactly these nodes, adding and removing as needed. The result may be empty.
 */
export function setDrainMarks(comment: string | undefined, nodes: readonly string[]): string {
  let marked = comment ?? ''
  const presentNodes = listDrainMarks(marked)

  for (const node of presentNodes) {
    if (!nodes.includes(node)) marked = removeDrainMark(marked, node) ?? marked
  }
  for (const node of new Set(nodes)) {
    if (!presentNodes.includes(node)) marked = addDrainMark(marked, node)
  }
  return marked
}

/** A guest or group whose failback is disabled because `node` is drained. */
export interface DrainHold {
  node: string
  /** The guest's HA ID or, before Proxmox VE 9, the name of a group. */
  id: string
}

/** Lists the holds that are in effect. Ignores a mark if someone has since re-enabled failback directly in Proxmox. */
export function listDrainHolds({ managed, groups = [], rules = [] }: HaSnapshot): DrainHold[] {
  const markedRules = rules.filter(({ comment }) => listDrainMarks(comment).length > 0)
  const holds: DrainHold[] = []

  for (const { group, nofailback, comment } of groups) {
    if (nofailback) holds.push(...listDrainMarks(comment).map((node) => ({ node, id: group })))
  }
  for (const { sid, failback, comment } of managed) {
    if (failback) continue

    // Check the guest's rule too. When Proxmox converts a marked group into a rule, the mark stays on the rule, while
    // the failback setting moves to the guests.
    const ruleComment = markedRules.find(({ resources }) => resources.includes(sid))?.comment
    const nodes = new Set([...listDrainMarks(comment), ...listDrainMarks(ruleComment)])
    holds.push(...[...nodes].map((node) => ({ node, id: sid })))
  }
  return holds
}

/**
 * Returns whether the node is still in the cluster. A node that was removed without Quorum leaves its marks behind, and
 * cards shouldn't mention it any more.
 */
const isClusterMember = ({ nodes }: HaSnapshot, node: string): boolean => nodes.some(({ name }) => name === node)

/** Builds one card field per drained node, listing the guests or groups whose failback the drain has disabled. */
export function describeDrainHolds(snapshot: HaSnapshot, strings: Strings): Field[] {
  const holds = listDrainHolds(snapshot)
  if (holds.length === 0) return []

  const texts = strings.ha.drains
  const guestNames = new Map(snapshot.guests.map((guest) => [sidOf(guest), guest.name]))
  return [...new Set(holds.map(({ node }) => node))].map((node) => {
    const ids = holds.filter((hold) => hold.node === node).map(({ id }) => id)
    const names = joinFirstNames(
      ids.map((id) => guestNames.get(id) || id),
      getLanguage(strings),
    )

    // A removed node isn't shown as drained. Suggest a command that re-enables failback instead.
    if (!isClusterMember(snapshot, node)) {
      const firstId = ids[0]!
      const next = snapshot.groups
        ? `ha group set ${firstId} failback:true`
        : `ha set ${vmidOfSid(firstId)} failback:true`
      return { name: texts.removedLabel, value: interpolate(texts.leftOff, { names, next }) }
    }

    const value = interpolate(texts.holds, { node, names })
    return { name: interpolate(texts.label, { node }), value }
  })
}

interface HoldFacts {
  snapshot: HaSnapshot
  /** The HA groups. A guest that joins a group with `nofailback` adopts that as its own setting. */
  groups: readonly { name: string; nofailback: boolean }[]
}

/**
 * Returns the planned changes, adjusted so that drain marks are removed where the user chose a failback setting and
 * kept everywhere else.
 *
 * Call this before `withoutUnchanged`. If the user turns failback off while a drain has already disabled it, removing
 * the mark is the only change, and it would otherwise be lost.
 * @param chosenIds the guests and groups whose failback the user has set in this command
 */
export function reconcileDrainHolds(
  { snapshot, groups }: HoldFacts,
  changes: readonly HaChange[],
  chosenIds: readonly string[],
): HaChange[] {
  const chosen = new Set([...chosenIds, ...listNofailbackJoiners(groups, changes)])

  // Handle the marks on guests and on groups (before Proxmox VE 9).
  let reconciled = changes.map((change): HaChange => {
    if (change.what === 'resource') return reconcileResource(change, chosen)
    if (change.what === 'rule' || !change.to || !chosen.has(change.id)) return change

    const comment = snapshot.groups?.find(({ group }) => group === change.id)?.comment
    return { ...change, ...endHolds(comment, { failback: !change.to.nofailback }) }
  })

  // A rule only has marks if it was converted from a marked group.
  for (const rule of snapshot.rules ?? []) {
    if (listDrainMarks(rule.comment).length > 0) reconciled = moveMarksToGuests(snapshot, rule, reconciled, chosen)
  }
  return reconciled
}

/** Returns the HA IDs of the guests that the changes add to a group with `nofailback`. */
function listNofailbackJoiners(groups: HoldFacts['groups'], changes: readonly HaChange[]): string[] {
  return changes.flatMap(({ what, id, was, to }) => {
    if (what !== 'rule' || !to || !groups.some(({ name, nofailback }) => name === id && nofailback)) return []

    const formerSids = new Set(was?.sids)
    return to.sids.filter((sid) => !formerSids.has(sid))
  })
}

/** Removes the guest's drain marks if the user chose its failback. Otherwise carries them over to the new comment. */
function reconcileResource(change: ResourceChange, chosen: ReadonlySet<string>): ResourceChange {
  const markedNodes = listDrainMarks(change.was?.comment)
  if (!change.to || markedNodes.length === 0) return change

  const comment = setDrainMarks(change.to.comment, chosen.has(change.id) ? [] : markedNodes)
  return { ...change, to: { ...change.to, comment: comment || undefined } }
}

/** Returns the `endsHolds` field that removes the comment's drain marks, or `{}` if it has none. */
function endHolds(comment: string | undefined, { failback }: { failback: boolean }): Pick<RuleChange, 'endsHolds'> {
  const nodes = listDrainMarks(comment)
  return nodes.length === 0 ? {} : { endsHolds: { nodes, failback, comment: setDrainMarks(comment, []) } }
}

/**
 * Moves a rule's drain marks, which cover all its guests, to the individual guests. This is needed when the user has
 * chosen a failback setting for some of them: the rule loses its marks, and the other guests on hold get their own.
 */
function moveMarksToGuests(
  { managed }: HaSnapshot,
  rule: HaRule,
  changes: readonly HaChange[],
  chosen: ReadonlySet<string>,
): HaChange[] {
  const settings = ruleSettings(rule)
  // Use the planned change to this rule, or else an empty one that only serves to remove the marks.
  const plannedChange = changes.find(
    (change): change is RuleChange => change.what === 'rule' && change.id === rule.rule,
  )
  const ruleChange: RuleChange = plannedChange ?? { what: 'rule', id: rule.rule, was: settings, to: settings }
  const memberSids = new Set(ruleChange.to?.sids)

  const guestChanges = new Map(changes.flatMap((change) => (change.what === 'resource' ? [[change.id, change]] : [])))
  const chosenSid = [...memberSids].find((sid) => chosen.has(sid))
  if (chosenSid === undefined) return [...changes]

  // Copy the rule's marks to each member whose failback is off and wasn't chosen by the user.
  const markChanges: ResourceChange[] = []
  for (const resource of managed) {
    const { sid } = resource
    if (!memberSids.has(sid) || chosen.has(sid) || resource.failback) continue

    const was = toResourceSettings(resource, true)
    const to = guestChanges.get(sid)?.to ?? was
    const comment = setDrainMarks(to.comment, [...listDrainMarks(to.comment), ...listDrainMarks(rule.comment)])
    markChanges.push({ what: 'resource', id: sid, was, to: { ...to, comment } })
  }

  // Mark the guests before unmarking the rule, so that no hold is lost if the job fails halfway.
  const markedSids = new Set(markChanges.map(({ id }) => id))
  const otherChanges = changes.filter((change) => change !== plannedChange && !markedSids.has(change.id))
  const failback = guestChanges.get(chosenSid)?.to?.failback ?? false
  return [...markChanges, ...otherChanges, { ...ruleChange, ...endHolds(rule.comment, { failback }) }]
}

/**
 * Builds the plan's fields that explain how its changes affect drained nodes: either guests may move back to the node
 * (`refills`), or failback is now off by the owner's choice (`takenOver`). We use fields instead of warnings because
 * the card still shows them after the job has finished.
 * @param drains the drained nodes (HA itself doesn't know about drains)
 * @param reachedNodes the nodes to which HA has already migrated guests because of the changes
 */
export function describeDrainEffects(
  snapshot: HaSnapshot,
  changes: readonly HaChange[],
  drains: readonly { node: string }[],
  { ha }: Strings,
  reachedNodes: readonly string[] = [],
): Field[] {
  const effects = new Map<string, 'takenOver' | 'refills'>()
  for (const { nodes, failback } of changes.flatMap((change) => findEndedHolds(change) ?? [])) {
    for (const node of nodes) effects.set(node, failback ? 'refills' : 'takenOver')
  }

  if (drains.length > 0) {
    const sids = listConcernedSids(toEffectiveAffinities(snapshot, changes), changes)
    const targets = new Set(findMisplacedGuests(snapshot, sids, changes).flatMap((move) => move.targets))
    for (const { node } of drains) if (targets.has(node) || reachedNodes.includes(node)) effects.set(node, 'refills')
  }

  return [...effects]
    .filter(([node]) => isClusterMember(snapshot, node))
    .map(([node, effect]) => ({
      name: interpolate(ha.drains.label, { node }),
      value: interpolate(ha.drains[effect], { node }),
    }))
}

/**
 * Returns the nodes whose drain marks a change removes and the owner's new failback setting, or `undefined` if none.
 */
export function findEndedHolds(change: HaChange): { nodes: string[]; failback: boolean } | undefined {
  if (change.what !== 'resource') return change.endsHolds
  if (!change.to) return undefined

  const keptNodes = listDrainMarks(change.to.comment)
  const nodes = listDrainMarks(change.was?.comment).filter((node) => !keptNodes.includes(node))
  return nodes.length === 0 ? undefined : { nodes, failback: change.to.failback ?? true }
}
