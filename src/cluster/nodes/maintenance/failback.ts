/**
 * Reads and switches the failback of HA guests for a drain, which empties a node for maintenance.
 *
 * With failback, Proxmox's high availability (HA) migrates a guest back to its preferred node at once, which would undo
 * the drain. So the drain disables it, and adds `[quorum: failback off while pve1 is drained]` to the HA comment in the
 * same request. That mark tells the drain's change from an admin's own setting, so `node undrain` enables only what was
 * disabled for it, and needs no record in Redis for that.
 *
 * A node is often drained for its upgrade to Proxmox VE 9, after which Proxmox turns the groups into rules. A group's
 * mark is then in the comment of its rule, and failback is disabled on each of its guests.
 */

import { z } from 'zod'
import type { ProxmoxPort, ProxmoxWriterPort } from '../../../core/ports.ts'
import { ruleOfGroup } from '../../../proxmox/ha-affinities.ts'
import type { HaResource, HaRule } from '../../../proxmox/port.ts'
import type { HaSnapshot } from '../../guests/ha-state.ts'
import { hasDrainMark, type Move, removeDrainMark } from '../../ha/drain.ts'

/** Where HA stores whether a guest fails back: in its HA resource, before Proxmox VE 9 in its HA group. */
export const failbackPlace = z.object({
  what: z.enum(['resource', 'group', 'rule']),
  id: z.string(),
  /** The guests of a rule, for the plan. */
  sids: z.array(z.string()).optional(),
})
export type FailbackPlace = z.output<typeof failbackPlace>

export async function readFailback(
  proxmox: ProxmoxPort,
  { what, id }: FailbackPlace,
): Promise<{ comment: string | undefined; isOn: boolean }> {
  if (what === 'resource') {
    const resource = (await proxmox.haResources()).find(({ sid }) => sid === id)
    return { comment: resource?.comment, isOn: resource?.failback ?? true }
  }

  const { groups = [], rules } = await proxmox.haAffinities()
  if (rules) {
    const { rule, members } = await readFormerGroup(proxmox, rules, { what, id })
    return { comment: rule?.comment, isOn: members.every(({ failback }) => failback) }
  }

  const group = groups.find((candidate) => candidate.group === id)
  return { comment: group?.comment, isOn: !group?.nofailback }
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

export async function setFailback(
  proxmox: ProxmoxWriterPort,
  { what, id }: FailbackPlace,
  { isOn, comment }: { isOn: boolean; comment: string },
): Promise<void> {
  const params = comment === '' ? { delete: 'comment' } : { comment }
  if (what === 'resource') return proxmox.updateHaResource(id, { failback: isOn, ...params })

  const { rules } = await proxmox.haAffinities()
  if (!rules) return proxmox.updateHaGroup(id, { nofailback: !isOn, ...params })

  // The comment comes last, because it tells a resumed job that nothing is left to do.
  const { rule, members } = await readFormerGroup(proxmox, rules, { what, id })
  for (const { sid, failback } of members) {
    if (failback !== isOn) await proxmox.updateHaResource(sid, { failback: isOn })
  }
  if (rule) await proxmox.updateHaRule(rule.rule, { type: rule.type, ...params })
}

/** Whether `node drain` has disabled it for this node, and nobody has enabled it since: a note in the comment says so. */
export async function isFailbackDisabledByDrain(
  proxmox: ProxmoxPort,
  place: FailbackPlace,
  node: string,
): Promise<boolean> {
  const { comment } = await readFailback(proxmox, place)
  return removeDrainMark(comment, node) !== undefined
}

/** Writes the shell command that does the same as `setFailback`. */
export function failbackLine({ what, id, sids = [id] }: FailbackPlace, { isOn }: { isOn: boolean }): string {
  if (what === 'group') return `ha-manager groupset ${id} --nofailback ${Number(!isOn)}`
  return sids.map((sid) => `ha-manager set ${sid} --failback ${Number(isOn)}`).join(' && ')
}

/** Finds where failback must be disabled so that HA does not reverse these migrations at once. */
export function findFailbacksToDisable({ managed, groups }: HaSnapshot, moves: readonly Move[]): FailbackPlace[] {
  const returningGuests = managed.filter(({ sid }) => moves.some((move) => move.sid === sid && move.bounces))
  if (!groups) return returningGuests.map(({ sid }) => ({ what: 'resource', id: sid }))

  return groups
    .filter(({ group }) => returningGuests.some((guest) => guest.group === group))
    .map(({ group }) => ({ what: 'group', id: group }))
}

export function findDisabledFailbacks(
  { managed, groups = [], rules = [] }: Pick<HaSnapshot, 'managed' | 'groups' | 'rules'>,
  node: string,
): { failbacks: FailbackPlace[]; failbackSids: string[] } {
  const isMarked = ({ comment }: { comment?: string }): boolean => removeDrainMark(comment, node) !== undefined
  const failbacks: FailbackPlace[] = [
    ...managed.filter(isMarked).map(({ sid }) => ({ what: 'resource' as const, id: sid })),
    ...groups.filter(isMarked).map(({ group }) => ({ what: 'group' as const, id: group })),
    ...rules.filter(isMarked).map(({ rule, resources }) => ({ what: 'rule' as const, id: rule, sids: resources })),
  ]

  const affected = managed.filter(({ sid, group }) =>
    failbacks.some(({ id, sids = [id] }) => sids.includes(sid) || id === group),
  )
  return { failbacks, failbackSids: affected.map(({ sid }) => sid) }
}
