/**
 * Groups similar entries of a recap, so that twenty guests that one user started together take only one sentence.
 *
 * Grouping never reorders the events of a guest. In "start web1, stop web1, start web1", the two starts aren't merged.
 */
import type { Change, FailedBackup } from './recap.ts'

/** A group of entries. The first one represents what they all have in common. */
export type NonEmpty<T> = [T, ...T[]]

/** The longest time between consecutive changes in a group. Beyond that, the individual times matter. */
const maxPauseMs = 10 * 60_000

/** Groups changes that have the same actor, action and outcome and are close in time. Expects them oldest first. */
export function groupChanges(changes: readonly Change[]): NonEmpty<Change>[] {
  const groups: NonEmpty<Change>[] = []
  // Both maps hold indexes into `groups`: the latest group for each key, and the latest for each guest.
  const indexByKey = new Map<string, number>()
  const lastIndexByVmid = new Map<number, number>()

  for (const change of changes) {
    const key = getGroupKey(change)
    const index = indexByKey.get(key) ?? -1
    const group = groups[index]
    const isSoonAfter = group !== undefined && change.atMs - group.at(-1)!.atMs <= maxPauseMs
    // Don't join the group if one of these guests already appears in a later group.
    const keepsOrder = change.vmids.every((vmid) => (lastIndexByVmid.get(vmid) ?? -1) <= index)

    if (isSoonAfter && keepsOrder) group.push(change)
    // Start a new group. `push` returns the new length, so this stores the group's index.
    else indexByKey.set(key, groups.push([change]) - 1)

    for (const vmid of change.vmids) lastIndexByVmid.set(vmid, indexByKey.get(key)!)
  }
  return groups
}

/** Returns a key that is equal for changes that can share a sentence. */
function getGroupKey({ actor, deed, outcome, cancelledBy, error, approvers, order, nodes }: Change): string {
  const reason = outcome === 'failed' ? error : undefined
  const quoted = deed.kind === 'command' ? (order?.title ?? order?.path) : undefined
  // These sentences may name the node, as in "HA started web1 on pve2".
  const node = actor.kind === 'ha' || actor.kind === 'haOrRoot' || deed.kind === 'task' ? nodes[0] : undefined
  return JSON.stringify([actor, deed, outcome, cancelledBy, reason, approvers, quoted, node])
}

/** Groups the failures of one task that have the same error and the same `laterSuccess`. */
export function groupBackups(failures: readonly FailedBackup[]): NonEmpty<FailedBackup>[] {
  const groupsByKey = new Map<string, NonEmpty<FailedBackup>>()
  for (const failure of failures) {
    const key = JSON.stringify([failure.upid, failure.error, failure.laterSuccess])
    const group = groupsByKey.get(key)
    if (group) group.push(failure)
    else groupsByKey.set(key, [failure])
  }
  return [...groupsByKey.values()]
}
