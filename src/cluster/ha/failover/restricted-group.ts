/**
 * Writes the command that keeps an HA guest on the nodes that can run it. HA doesn't know which nodes have a guest's
 * storages, bridges and devices, so only a restricted group stops it from choosing one of the others.
 */
import { findBlocker, type StartBlocker } from '../../guests/start-blockers.ts'
import type { Affinities } from '../affinity.ts'

/**
 * Returns the nodes on which nothing prevents the guest's start. Returns none if a group would be the wrong repair,
 * because a blocker is only a failed read or a CD image that can be ejected.
 */
export function listFitNodes(blockers: readonly StartBlocker[], nodes: readonly string[]): string[] {
  if (blockers.some(({ code }) => code === 'ha-start-unknown' || code === 'ha-cdrom')) return []
  return nodes.filter((node) => !findBlocker(blockers, node))
}

/**
 * Returns a line that puts the guest alone into a restricted group of these nodes, and under HA if it isn't yet. It
 * changes the guest's own group if there is one, and never a group that has other guests.
 */
export function restrictToNodesLine(affinities: Affinities, vmid: number, nodes: readonly string[]): string {
  const settings = formatRestriction(nodes)
  const isOnlyMember = ({ sids }: { sids: readonly string[] }) => sids.length === 1 && sids[0]!.endsWith(`:${vmid}`)
  const ownGroup = affinities.nodeAffinities.find(
    (group) => isOnlyMember(group) && !group.avoidsNodes && !group.disabled,
  )
  if (ownGroup) return `ha group set ${ownGroup.name} ${settings}`
  return `ha group create ${chooseOwnGroupName(affinities, vmid)} ${settings} guests:${vmid}`
}

/** Returns the arguments of a group that only allows these nodes. */
export const formatRestriction = (nodes: readonly string[]): string =>
  `nodes:${nodes.toSorted().join(',')} restricted:true`

/** Returns a name for a new group of one guest, such as `guest-100`, that no rule or draft has. */
export function chooseOwnGroupName(
  { nodeAffinities, resourceAffinities }: Affinities,
  vmid: number,
  drafts: readonly { name: string }[] = [],
): string {
  const takenNames = new Set([...nodeAffinities, ...resourceAffinities, ...drafts].map(({ name }) => name))
  let name = `guest-${vmid}`
  for (let suffix = 2; takenNames.has(name); suffix++) name = `guest-${vmid}-${suffix}`
  return name
}
