import { z } from 'zod'
import type { ProxmoxPort, ProxmoxWriterPort } from '../../../core/ports.ts'
import type { HaSite } from '../../guests/ha-state.ts'
import { type Move, unmarked } from '../../ha/drain.ts'

/** Where HA stores whether a guest fails back: in its HA resource, before Proxmox VE 9 in its HA group. */
export const failbackPlace = z.object({ what: z.enum(['resource', 'group']), id: z.string() })
export type FailbackPlace = z.output<typeof failbackPlace>

export async function readFailback(
  proxmox: ProxmoxPort,
  { what, id }: FailbackPlace,
): Promise<{ comment: string | undefined; isOn: boolean }> {
  if (what === 'resource') {
    const found = (await proxmox.haResources()).find(({ sid }) => sid === id)
    return { comment: found?.comment, isOn: found?.failback ?? true }
  }
  const found = (await proxmox.haGroups()).find(({ group }) => group === id)
  return { comment: found?.comment, isOn: !found?.nofailback }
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
export const isDrained = async (proxmox: ProxmoxPort, place: FailbackPlace, node: string): Promise<boolean> =>
  unmarked((await readFailback(proxmox, place)).comment, node) !== undefined

/** The command that does the same in a shell. */
export const failbackLine = ({ what, id }: FailbackPlace, isOn: boolean): string =>
  what === 'group'
    ? `ha-manager groupset ${id} --nofailback ${Number(!isOn)}`
    : `ha-manager set ${id} --failback ${Number(isOn)}`

/** Where failback must be disabled so that HA does not reverse these migrations at once. */
export function findFailbacksToDisable({ managed, groups }: HaSite, moves: readonly Move[]): FailbackPlace[] {
  const bouncing = managed.filter(({ sid }) => moves.some((move) => move.sid === sid && move.bounces))
  if (!groups) return bouncing.map(({ sid }) => ({ what: 'resource', id: sid }))
  return groups
    .filter(({ group }) => bouncing.some((one) => one.group === group))
    .map(({ group }) => ({ what: 'group', id: group }))
}

/** Where the drain of this node has disabled failback, and for which guests. */
export function findDisabledFailbacks(
  { managed, groups = [] }: HaSite,
  node: string,
): { failbacks: FailbackPlace[]; failbackSids: string[] } {
  const isMarked = ({ comment }: { comment?: string }): boolean => unmarked(comment, node) !== undefined
  const failbacks = [
    ...managed.filter(isMarked).map(({ sid }) => ({ what: 'resource' as const, id: sid })),
    ...groups.filter(isMarked).map(({ group }) => ({ what: 'group' as const, id: group })),
  ]
  const affected = managed.filter(({ sid, group }) => failbacks.some(({ id }) => id === sid || id === group))
  return { failbacks, failbackSids: affected.map(({ sid }) => sid) }
}
