/**
 * Reads and switches the failback of HA guests for a drain, which empties a node for maintenance.
 *
 * With failback, Proxmox's high availability (HA) migrates a guest back to its preferred node at once, which would undo
 * the drain. So the drain disables it, and adds `[quorum: failback off while pve1 is drained]` to the HA comment in the
 * same request. That mark tells the drain's change from an admin's own setting, so `node undrain` enables only what was
 * disabled for it, and needs no record in Redis for that.
 */
import { z } from 'zod'
import type { ProxmoxPort, ProxmoxWriterPort } from '../../../core/ports.ts'
import type { HaSnapshot } from '../../guests/ha-state.ts'
import { type Move, removeDrainMark } from '../../ha/drain.ts'

/** Where HA stores whether a guest fails back: in its HA resource, before Proxmox VE 9 in its HA group. */
export const failbackPlace = z.object({ what: z.enum(['resource', 'group']), id: z.string() })
export type FailbackPlace = z.output<typeof failbackPlace>

export async function readFailback(
  proxmox: ProxmoxPort,
  { what, id }: FailbackPlace,
): Promise<{ comment: string | undefined; isOn: boolean }> {
  if (what === 'resource') {
    const resource = (await proxmox.haResources()).find(({ sid }) => sid === id)
    return { comment: resource?.comment, isOn: resource?.failback ?? true }
  }

  const group = (await proxmox.haGroups()).find((candidate) => candidate.group === id)
  return { comment: group?.comment, isOn: !group?.nofailback }
}

export async function setFailback(
  proxmox: ProxmoxWriterPort,
  { what, id }: FailbackPlace,
  { isOn, comment }: { isOn: boolean; comment: string },
): Promise<void> {
  const params = comment === '' ? { delete: 'comment' } : { comment }
  if (what === 'resource') await proxmox.updateHaResource(id, { failback: isOn, ...params })
  else await proxmox.updateHaGroup(id, { nofailback: !isOn, ...params })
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
export function failbackLine({ what, id }: FailbackPlace, { isOn }: { isOn: boolean }): string {
  if (what === 'group') return `ha-manager groupset ${id} --nofailback ${Number(!isOn)}`
  return `ha-manager set ${id} --failback ${Number(isOn)}`
}

/** Finds where failback must be disabled so that HA does not reverse these migrations at once. */
export function findFailbacksToDisable({ managed, groups }: HaSnapshot, moves: readonly Move[]): FailbackPlace[] {
  const returningGuests = managed.filter(({ sid }) => moves.some((move) => move.sid === sid && move.bounces))
  if (!groups) return returningGuests.map(({ sid }) => ({ what: 'resource', id: sid }))

  return groups
    .filter(({ group }) => returningGuests.some((guest) => guest.group === group))
    .map(({ group }) => ({ what: 'group', id: group }))
}

/** Where the drain of this node has disabled failback, and for which guests. */
export function findDisabledFailbacks(
  { managed, groups = [] }: Pick<HaSnapshot, 'managed' | 'groups'>,
  node: string,
): { failbacks: FailbackPlace[]; failbackSids: string[] } {
  const isMarked = ({ comment }: { comment?: string }): boolean => removeDrainMark(comment, node) !== undefined
  const failbacks = [
    ...managed.filter(isMarked).map(({ sid }) => ({ what: 'resource' as const, id: sid })),
    ...groups.filter(isMarked).map(({ group }) => ({ what: 'group' as const, id: group })),
  ]

  const affected = managed.filter(({ sid, group }) => failbacks.some(({ id }) => id === sid || id === group))
  return { failbacks, failbackSids: affected.map(({ sid }) => sid) }
}
