/**
 * Reads and switches the failback of HA guests for a drain, which empties a node for maintenance.
 *
 * With failback, Proxmox's high availability (HA) migrates a guest back to its preferred node at once, which would undo
 * the drain. So the drain disables it, and adds `[quorum: failback off while pve1 is drained]` to the HA comment in the
 * same request. That mark tells the drain's change from an admin's own setting, so `node undrain` enables only what was
 * disabled for it, and needs no record in Redis for that. With several drained nodes, the last drain that needs
 * failback off enables it.
 *
 * A node is often drained for its upgrade to Proxmox VE 9, after which Proxmox turns the groups into rules. A group's
 * mark is then in the comment of its rule, and failback is disabled on each of its guests.
 */

import { z } from 'zod'
import type { ProxmoxPort, ProxmoxWriterPort } from '../../../core/ports.ts'
import { ruleOfGroup } from '../../../proxmox/ha-affinities.ts'
import type { HaResource, HaRule } from '../../../proxmox/port.ts'
import type { HaSnapshot } from '../../guests/ha-state.ts'
import { receivingNodes } from '../../guests/receiving-nodes.ts'
import { findAppliedAffinity, preferredNodes, toAffinities } from '../../ha/affinity.ts'
import { hasDrainMark, type Move } from '../../ha/drain/drain.ts'
import { listDrainMarks, setDrainMarks } from '../../ha/drain/drain-holds.ts'
import { toCommentParams } from '../../ha/write-changes.ts'

/** Where HA stores whether a guest fails back: in its HA resource, before Proxmox VE 9 in its HA group. */
export const failbackPlace = z.object({
  what: z.enum(['resource', 'group', 'rule']),
  id: z.string(),
  /** The guests of a rule, for the plan. */
  sids: z.array(z.string()).optional(),
  /** When a drain ends: another drained node, for which failback stays disabled. */
  keptFor: z.string().optional(),
})
export type FailbackPlace = z.output<typeof failbackPlace>

interface FailbackState {
  comment: string | undefined
  /** `mixed`: the guests of a rule differ. */
  setting: 'on' | 'off' | 'mixed'
}

async function readFailback(proxmox: ProxmoxPort, { what, id }: FailbackPlace): Promise<FailbackState> {
  if (what === 'resource') {
    const resource = (await proxmox.haResources()).find(({ sid }) => sid === id)
    return { comment: resource?.comment, setting: resource?.failback === false ? 'off' : 'on' }
  }

  const { groups = [], rules } = await proxmox.haAffinities()
  if (rules) {
    const { rule, members } = await readFormerGroup(proxmox, rules, { what, id })
    if (members.every(({ failback }) => failback)) return { comment: rule?.comment, setting: 'on' }
    return { comment: rule?.comment, setting: members.some(({ failback }) => failback) ? 'mixed' : 'off' }
  }

  const group = groups.find((candidate) => candidate.group === id)
  return { comment: group?.comment, setting: group?.nofailback ? 'off' : 'on' }
}

/** A guest with a mark of its own is left to that drain. */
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

  // The mark is written first and removed last. A resumed job takes a disabled failback without a mark for the owner's.
  const writeComment = (): Promise<void> => proxmox.updateHaRule(rule.rule, { type: rule.type, ...params })
  if (!isOn) await writeComment()
  for (const { sid, failback } of members) {
    if (failback !== isOn) await proxmox.updateHaResource(sid, { failback: isOn })
  }
  if (isOn) await writeComment()
}

/**
 * Returns whether a drain has nothing to change here: failback is off, for this drain or by the owner's own setting.
 */
export async function isFailbackHeld(proxmox: ProxmoxPort, place: FailbackPlace, node: string): Promise<boolean> {
  const { comment, setting } = await readFailback(proxmox, place)
  const markedNodes = listDrainMarks(comment)
  return setting === 'off' && (markedNodes.length === 0 || markedNodes.includes(node))
}

/** Disables failback and marks that as the work of this node's drain. */
export async function holdFailback(proxmox: ProxmoxWriterPort, place: FailbackPlace, node: string): Promise<void> {
  const { comment } = await readFailback(proxmox, place)
  await setFailback(proxmox, place, {
    isOn: false,
    comment: setDrainMarks(comment, [...listDrainMarks(comment), node]),
  })
}

/** Returns whether the comment has the mark of this node's drain. */
export async function isMarkedByDrain(proxmox: ProxmoxPort, place: FailbackPlace, node: string): Promise<boolean> {
  const { comment } = await readFailback(proxmox, place)
  return listDrainMarks(comment).includes(node)
}

/** Returns whether this node's mark is gone, and failback is either on again or off for the drain of another node. */
export async function isFailbackReleased(proxmox: ProxmoxPort, place: FailbackPlace, node: string): Promise<boolean> {
  const { comment, setting } = await readFailback(proxmox, place)
  const markedNodes = listDrainMarks(comment)
  return !markedNodes.includes(node) && (setting === 'on' || markedNodes.length > 0)
}

/** Removes the mark of this node's drain, and enables failback unless the drain of another node still needs it off. */
export async function releaseFailback(proxmox: ProxmoxWriterPort, place: FailbackPlace, node: string): Promise<void> {
  const { comment, setting } = await readFailback(proxmox, place)
  const otherNodes = listDrainMarks(comment).filter((marked) => marked !== node)
  if (place.keptFor !== undefined) otherNodes.push(place.keptFor)

  // Somebody who has enabled failback in Proxmox meanwhile has overruled all drains.
  const holders = setting === 'on' ? [] : otherNodes
  await setFailback(proxmox, place, { isOn: holders.length === 0, comment: setDrainMarks(comment, holders) })
}

/** Writes the shell command that does the same as `setFailback`. */
export function failbackLine({ what, id, sids = [id] }: FailbackPlace, { isOn }: { isOn: boolean }): string {
  if (what === 'group') return `ha-manager groupset ${id} --nofailback ${Number(!isOn)}`
  return sids.map((sid) => `ha-manager set ${sid} --failback ${Number(isOn)}`).join(' && ')
}

/**
 * Finds where failback must be disabled so that HA does not reverse these migrations at once. A failback that the owner
 * has disabled is left out, because the end of the drain must not enable it.
 */
export function findFailbacksToDisable({ managed, groups }: HaSnapshot, moves: readonly Move[]): FailbackPlace[] {
  const returningGuests = managed.filter(({ sid }) => moves.some((move) => move.sid === sid && move.bounces))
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

/** Finds where this node's drain has disabled failback. */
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
 * Plans what the end of a node's drain does with the failbacks that it has disabled. One stays off if HA would
 * otherwise migrate a guest to another node that is still drained; that node's drain then takes it over.
 * @returns the places to release, and the guests whose failback is on afterwards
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
  // A drained node is often offline, and would attract the guests when it boots.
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
