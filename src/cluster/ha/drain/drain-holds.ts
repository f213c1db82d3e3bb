/**
 * Keeps the failback that a drain has disabled apart from the owner's own setting, for the commands that show or change
 * the HA configuration.
 *
 * Proxmox has only one failback setting for a guest (before version 9, for a group). A drain disables it and adds a
 * mark to the HA comment, which means "the owner wants failback, and it is off only until this node is undrained". We
 * call that a hold. So a failback setting that the owner chooses must remove the mark, and every other edit must keep
 * it.
 */
import { joinFirstNames } from '../../../core/cards/name-list.ts'
import { getLanguage, interpolate } from '../../../core/language.ts'
import type { Field } from '../../../core/message.ts'
import type { Strings } from '../../../core/ports.ts'
import type { HaRule } from '../../../proxmox/port.ts'
import { type HaSnapshot, sidOf, vmidOfSid } from '../../guests/ha-state.ts'
import { type HaChange, type ResourceChange, type RuleChange, ruleSettings, toResourceSettings } from '../changes.ts'
import { findDueMoves, listConcernedSids, toEffectiveAffinities } from '../due-moves.ts'
import { addDrainMark, removeDrainMark } from './drain.ts'

/** Returns the nodes whose drains have marked this comment. */
export function listDrainMarks(comment = ''): string[] {
  const marks = comment.matchAll(/\[quorum: failback off while (\S+) is drained\]/g)
  return [...new Set([...marks].map(([, node]) => node!))]
}

/** Returns the comment with the marks of exactly these nodes, or an empty text if nothing is left of it. */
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

/** A guest or a group whose failback is off because this node is drained. */
export interface DrainHold {
  node: string
  /** The HA id of a guest, or the name of a group before Proxmox VE 9. */
  id: string
}

/** Lists the holds that are in effect. A mark does not count if somebody has enabled failback again in Proxmox. */
export function listDrainHolds({ managed, groups = [], rules = [] }: HaSnapshot): DrainHold[] {
  const markedRules = rules.filter(({ comment }) => listDrainMarks(comment).length > 0)
  const holds: DrainHold[] = []

  for (const { group, nofailback, comment } of groups) {
    if (nofailback) holds.push(...listDrainMarks(comment).map((node) => ({ node, id: group })))
  }
  for (const { sid, failback, comment } of managed) {
    if (failback) continue

    // When Proxmox turns a marked group into a rule, the mark stays on the rule and the setting moves to its guests.
    const ruleComment = markedRules.find(({ resources }) => resources.includes(sid))?.comment
    const nodes = new Set([...listDrainMarks(comment), ...listDrainMarks(ruleComment)])
    holds.push(...[...nodes].map((node) => ({ node, id: sid })))
  }
  return holds
}

/** A node that is removed from the cluster outside Quorum leaves its marks behind. Cards no longer name such a node. */
const isMember = ({ nodes }: HaSnapshot, node: string): boolean => nodes.some(({ name }) => name === node)

/** Builds one field for each drained node, which names the guests or groups whose failback it has disabled. */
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

    if (!isMember(snapshot, node)) {
      const first = ids[0]!
      const next = snapshot.groups
        ? `ha group set ${first} nofailback:false`
        : `ha set ${vmidOfSid(first)} failback:true`
      return { name: texts.removedLabel, value: interpolate(texts.leftOff, { names, next }) }
    }

    const value = interpolate(snapshot.groups ? texts.holdsGroups : texts.holdsGuests, { node, names })
    return { name: interpolate(texts.label, { node }), value }
  })
}

interface HoldFacts {
  snapshot: HaSnapshot
  /** A guest that joins a group with `nofailback` takes that as its own setting. */
  groups: readonly { name: string; nofailback: boolean }[]
}

/**
 * Adjusts planned changes so that the marks of drains stay true. Call it before `withoutUnchanged`: choosing the
 * setting that a drain has made changes nothing but the mark.
 * @param chosenIds the guests and groups whose failback the user has set in this command
 */
export function reconcileDrainHolds(
  { snapshot, groups }: HoldFacts,
  changes: readonly HaChange[],
  chosenIds: readonly string[],
): HaChange[] {
  const chosen = new Set([...chosenIds, ...listNofailbackJoiners(groups, changes)])

  let reconciled = changes.map((change): HaChange => {
    if (change.what === 'resource') return reconcileResource(change, chosen)
    if (change.what === 'rule' || !change.to || !chosen.has(change.id)) return change

    const comment = snapshot.groups?.find(({ group }) => group === change.id)?.comment
    return { ...change, ...endHolds(comment, { failback: !change.to.nofailback }) }
  })

  for (const rule of snapshot.rules ?? []) {
    if (listDrainMarks(rule.comment).length > 0) reconciled = moveMarksToGuests(snapshot, rule, reconciled, chosen)
  }
  return reconciled
}

function listNofailbackJoiners(groups: HoldFacts['groups'], changes: readonly HaChange[]): string[] {
  return changes.flatMap(({ what, id, was, to }) => {
    if (what !== 'rule' || !to || !groups.some(({ name, nofailback }) => name === id && nofailback)) return []

    const formerSids = new Set(was?.sids)
    return to.sids.filter((sid) => !formerSids.has(sid))
  })
}

function reconcileResource(change: ResourceChange, chosen: ReadonlySet<string>): ResourceChange {
  const markedNodes = listDrainMarks(change.was?.comment)
  if (!change.to || markedNodes.length === 0) return change

  const comment = setDrainMarks(change.to.comment, chosen.has(change.id) ? [] : markedNodes)
  return { ...change, to: { ...change.to, comment: comment || undefined } }
}

function endHolds(comment: string | undefined, { failback }: { failback: boolean }): Pick<RuleChange, 'endsHolds'> {
  const nodes = listDrainMarks(comment)
  return nodes.length === 0 ? {} : { endsHolds: { nodes, failback, comment: setDrainMarks(comment, []) } }
}

/** A rule's mark covers all its guests. If the user has chosen for some of them, the others get marks of their own. */
function moveMarksToGuests(
  { managed }: HaSnapshot,
  rule: HaRule,
  changes: readonly HaChange[],
  chosen: ReadonlySet<string>,
): HaChange[] {
  const settings = ruleSettings(rule)
  const plannedChange = changes.find(
    (change): change is RuleChange => change.what === 'rule' && change.id === rule.rule,
  )
  const ruleChange: RuleChange = plannedChange ?? { what: 'rule', id: rule.rule, was: settings, to: settings }
  const memberSids = new Set(ruleChange.to?.sids)

  const guestChanges = new Map(changes.flatMap((change) => (change.what === 'resource' ? [[change.id, change]] : [])))
  const chosenSid = [...memberSids].find((sid) => chosen.has(sid))
  if (chosenSid === undefined) return [...changes]

  const markChanges: ResourceChange[] = []
  for (const resource of managed) {
    const { sid } = resource
    if (!memberSids.has(sid) || chosen.has(sid) || resource.failback) continue

    const was = toResourceSettings(resource, true)
    const to = guestChanges.get(sid)?.to ?? was
    const comment = setDrainMarks(to.comment, [...listDrainMarks(to.comment), ...listDrainMarks(rule.comment)])
    markChanges.push({ what: 'resource', id: sid, was, to: { ...to, comment } })
  }

  // The guests get their marks before the rule loses its own, so that a job that fails halfway loses no hold.
  const markedSids = new Set(markChanges.map(({ id }) => id))
  const otherChanges = changes.filter((change) => change !== plannedChange && !markedSids.has(change.id))
  const failback = guestChanges.get(chosenSid)?.to?.failback ?? false
  return [...markChanges, ...otherChanges, { ...ruleChange, ...endHolds(rule.comment, { failback }) }]
}

/**
 * Builds the fields of a plan that say how its changes affect drained nodes. They are fields and not warnings, so that
 * the finished card keeps them.
 * @param drains the drained nodes, which HA itself does not know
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
    const targets = new Set(findDueMoves(snapshot, sids, changes).flatMap((move) => move.targets))
    for (const { node } of drains) if (targets.has(node) || reachedNodes.includes(node)) effects.set(node, 'refills')
  }

  return [...effects]
    .filter(([node]) => isMember(snapshot, node))
    .map(([node, effect]) => ({
      name: interpolate(ha.drains.label, { node }),
      value: interpolate(ha.drains[effect], { node }),
    }))
}

/** Returns the drained nodes whose marks a change removes, with the failback that the owner has chosen instead. */
export function findEndedHolds(change: HaChange): { nodes: string[]; failback: boolean } | undefined {
  if (change.what !== 'resource') return change.endsHolds
  if (!change.to) return undefined

  const keptNodes = listDrainMarks(change.to.comment)
  const nodes = listDrainMarks(change.was?.comment).filter((node) => !keptNodes.includes(node))
  return nodes.length === 0 ? undefined : { nodes, failback: change.to.failback ?? true }
}
