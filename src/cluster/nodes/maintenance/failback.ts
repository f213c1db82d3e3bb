/**
 * Turns HA failback off while a node is drained (emptied for maintenance), and back on afterwards.
 *
 * When `node drain pve1` moves a guest that prefers pve1, failback would make HA migrate it straight back. So the drain
 * disables failback, and in the same request adds the marker `[quorum: failback off while pve1 is drained]` to the HA
 * comment. The marker distinguishes our change from an admin's own setting, so `node undrain` only re-enables what the
 * drain disabled, without needing a record in Redis. If several drains need failback off, the last one to end turns it
 * back on.
 *
 * Nodes are often drained for the upgrade to Proxmox VE 9, which converts HA groups into rules. A group's marker then
 * ends up in the rule's comment, while the failback setting moves to each of its guests.
 */

import { z } from 'zod'
import type { ProxmoxPort, ProxmoxWriterPort } from '../../../core/ports.ts'
import { ruleOfGroup } from '../../../proxmox/ha-affinities.ts'
import type { HaResource, HaRule } from '../../../proxmox/port.ts'
import type { HaSnapshot } from '../../guests/ha-state.ts'
import { receivingNodes } from '../../guests/receiving-nodes.ts'
import { findAppliedAffinity, preferredNodes, toAffinities } from '../../ha/affinity.ts'
import { toCommentParams } from '../../ha/applying/write-changes.ts'
import { hasDrainMark, type Move } from '../../ha/drain/drain.ts'
import { listDrainMarks, setDrainMarks } from '../../ha/drain/drain-holds.ts'

/**
 * Identifies where a failback setting is stored: on a guest's HA resource, on an HA group (before Proxmox VE 9), or on
 * the guests of a rule that used to be a group.
 */
export const failbackPlace = z.object({
  what: z.enum(['resource', 'group', 'rule']),
  id: z.string(),
  /** For a rule, the HA IDs of its guests, such as `vm:100`. Used when showing the plan. */
  sids: z.array(z.string()).optional(),
  /** Set when a drain ends, if failback has to stay off for this other drained node. */
  keptFor: z.string().optional(),
})
export type FailbackPlace = z.output<typeof failbackPlace>

interface FailbackState {
  comment: string | undefined
  /** `mixed` means that some of a rule's guests have failback on and others have it off. */
  setting: 'on' | 'off' | 'mixed'
}

async function readFailback(proxmox: ProxmoxPort, { what, id }: FailbackPlace): Promise<FailbackState> {
  if (what === 'resource') {
    const resource = (await proxmox.haResources()).find(({ sid }) => sid === id)
    return { comment: resource?.comment, setting: resource?.failback === false ? 'off' : 'on' }
  }

  // The response has `rules` on Proxmox VE 9 and later, and `groups` before that.
  const { groups = [], rules } = await proxmox.haAffinities()
  if (rules) {
    const { rule, members } = await readFormerGroup(proxmox, rules, { what, id })
    if (members.every(({ failback }) => failback)) return { comment: rule?.comment, setting: 'on' }
    return { comment: rule?.comment, setting: members.some(({ failback }) => failback) ? 'mixed' : 'off' }
  }

  const group = groups.find((candidate) => candidate.group === id)
  return { comment: group?.comment, setting: group?.nofailback ? 'off' : 'on' }
}

/**
 * Returns the rule that replaced an HA group, and its guests. Skips guests that have their own drain marker, because
 * that drain manages their failback.
 */
async function readFormerGroup(
  proxmox: ProxmoxPort,
  rules: readonly HaRule[],
  { what, id }: FailbackPlace,
): Promise<{ rule: HaRule | undefined; members: HaResource[] }> {
  const name = what === 'group' ? ruleOfGroup(id) : id
  const rule = rules.find((candidate) => candidate.rule === name)
  const managed = await proxmox.haResources()
  return {
    rule,
    members: managed.filter(({ sid, comment }) => rule?.resources.includes(sid) && !hasDrainMark(comment)),
  }
}

async function setFailback(
  proxmox: ProxmoxWriterPort,
  { what, id }: FailbackPlace,
  { isOn, comment }: { isOn: boolean; comment: string },
): Promise<void> {
  const params = toCommentParams(comment)
  if (what === 'resource') return proxmox.updateHaResource(id, { failback: isOn, ...params })

  const { rules } = await proxmox.haAffinities()
  if (!rules) return proxmox.updateHaGroup(id, { nofailback: !isOn, ...params })

  const { rule, members } = await readFormerGroup(proxmox, rules, { what, id })
  if (!rule) return

  // Write the marker before disabling, and remove it after enabling. If the job crashed in between and left failback
  // off without a marker, it would mistake that for an admin's setting when it resumes.
  const writeComment = (): Promise<void> => proxmox.updateHaRule(rule.rule, { type: rule.type, ...params })
  if (!isOn) await writeComment()
  for (const { sid, failback } of members) {
    if (failback !== isOn) await proxmox.updateHaResource(sid, { failback: isOn })
  }
  if (isOn) await writeComment()
}

/** Returns whether failback is already off, either for this node's drain or because an admin turned it off. */
export async function isFailbackHeld(proxmox: ProxmoxPort, place: FailbackPlace, node: string): Promise<boolean> {
  const { comment, setting } = await readFailback(proxmox, place)
  const markedNodes = listDrainMarks(comment)
  return setting === 'off' && (markedNodes.length === 0 || markedNodes.includes(node))
}

/** Disables failback, and adds the marker of this node's drain to the comment. */
export async function holdFailback(proxmox: ProxmoxWriterPort, place: FailbackPlace, node: string): Promise<void> {
  const { comment } = await readFailback(proxmox, place)
  await setFailback(proxmox, place, {
    isOn: false,
    comment: setDrainMarks(comment, [...listDrainMarks(comment), node]),
  })
}

/** Returns whether the comment contains the marker of this node's drain. */
export async function isMarkedByDrain(proxmox: ProxmoxPort, place: FailbackPlace, node: string): Promise<boolean> {
  const { comment } = await readFailback(proxmox, place)
  return listDrainMarks(comment).includes(node)
}

/** Returns whether this node's marker is gone, and failback is either back on or off for another node's drain. */
export async function isFailbackReleased(proxmox: ProxmoxPort, place: FailbackPlace, node: string): Promise<boolean> {
  const { comment, setting } = await readFailback(proxmox, place)
  const markedNodes = listDrainMarks(comment)
  return !markedNodes.includes(node) && (setting === 'on' || markedNodes.length > 0)
}

/** Removes the marker of this node's drain, and enables failback unless another node's drain still needs it off. */
export async function releaseFailback(proxmox: ProxmoxWriterPort, place: FailbackPlace, node: string): Promise<void> {
  const { comment, setting } = await readFailback(proxmox, place)
  const otherNodes = listDrainMarks(comment).filter((marked) => marked !== node)
  if (place.keptFor !== undefined) otherNodes.push(place.keptFor)

  // If someone has enabled failback in Proxmox in the meantime, respect that and drop all markers.
  const nodesKeepingItOff = setting === 'on' ? [] : otherNodes
  await setFailback(proxmox, place, {
    isOn: nodesKeepingItOff.length === 0,
    comment: setDrainMarks(comment, nodesKeepingItOff),
  })
}

/** Returns the shell command that turns failback on or off, like `setFailback`. */
export function failbackLine({ what, id, sids = [id] }: FailbackPlace, { isOn }: { isOn: boolean }): string {
  if (what === 'group') return `ha-manager groupset ${id} --nofailback ${Number(!isOn)}`
  return sids.map((sid) => `ha-manager set ${sid} --failback ${Number(isOn)}`).join(' && ')
}

/**
 * Finds where failback must be disabled so that HA doesn't immediately undo these migrations, which it would if
 * `move.bounces` is set. Skips any that an admin has disabled, because those must not be enabled when the drain ends.
 */
export function findFailbacksToDisable({ managed, groups }: HaSnapshot, moves: readonly Move[]): FailbackPlace[] {
  const returningGuests = managed.filter(({ sid }) => moves.some((move) => move.sid === sid && move.bounces))
  // Since Proxmox VE 9 there are no groups, and failback is a setting of each guest.
  if (!groups) {
    return returningGuests
      .filter(({ failback, comment }) => failback || hasDrainMark(comment))
      .map(({ sid }) => ({ what: 'resource', id: sid }))
  }

  return groups
    .filter(({ group }) => returningGuests.some((guest) => guest.group === group))
    .filter(({ nofailback, comment }) => !nofailback || hasDrainMark(comment))
    .map(({ group }) => ({ what: 'group', id: group }))
}

type HaSections = Pick<HaSnapshot, 'managed' | 'groups' | 'rules'>

/** Finds all places where this node's drain has disabled failback. */
export function findDisabledFailbacks({ managed, groups = [], rules = [] }: HaSections, node: string): FailbackPlace[] {
  const sections: { place: FailbackPlace; comment: string | undefined }[] = []
  for (const { sid, comment } of managed) sections.push({ place: { what: 'resource', id: sid }, comment })
  for (const { group, comment } of groups) sections.push({ place: { what: 'group', id: group }, comment })
  for (const { rule, resources, comment } of rules) {
    sections.push({ place: { what: 'rule', id: rule, sids: resources }, comment })
  }

  return sections.flatMap(({ place, comment }) => {
    const markedNodes = listDrainMarks(comment)
    if (!markedNodes.includes(node)) return []

    const keptFor = markedNodes.find((marked) => marked !== node)
    return keptFor === undefined ? place : { ...place, keptFor }
  })
}

/**
 * Decides what happens to the failback settings that a drain disabled, now that it is ending. A setting stays off if HA
 * would otherwise migrate a guest to another node that is still drained, and that node's drain takes it over.
 * @returns The places to release, and the guests whose failback will be on afterwards.
 */
export function planFailbackRelease(
  snapshot: HaSnapshot,
  node: string,
  drains: readonly { node: string }[],
): { failbacks: FailbackPlace[]; failbackSids: string[] } {
  const affinities = toAffinities(snapshot)
  const otherDrained = snapshot.nodes
    .map(({ name }) => name)
    .filter((name) => name !== node && drains.some((drain) => drain.node === name))
  // Include the other drained nodes even if they are offline, because HA would move guests there when they boot.
  const candidates = [...new Set([...receivingNodes(snapshot), ...otherDrained])]
  const listPreferred = (sid: string): string[] =>
    findAppliedAffinity(affinities, sid) ? preferredNodes(affinities, sid, candidates) : []

  const failbacks: FailbackPlace[] = []
  const failbackSids: string[] = []
  for (const place of findDisabledFailbacks(snapshot, node)) {
    const sids = listGuestsOf(snapshot, place)
    const keptFor = place.keptFor ?? otherDrained.find((name) => sids.some((sid) => listPreferred(sid).includes(name)))

    failbacks.push(keptFor === undefined ? place : { ...place, keptFor })
    if (keptFor === undefined) failbackSids.push(...sids)
  }
  return { failbacks, failbackSids }
}

function listGuestsOf({ managed }: HaSnapshot, { what, id, sids = [id] }: FailbackPlace): string[] {
  return what === 'group' ? managed.filter(({ group }) => group === id).map(({ sid }) => sid) : sids
}
