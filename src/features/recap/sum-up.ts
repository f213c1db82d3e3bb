/**
 * Groups similar entries of a recap, so that twenty guests which one person started together need one sentence.
 *
 * The order must stay true for each guest: in "start web1, stop web1, start web1", the two starts are not merged.
 */
import type { Change, FailedBackup } from './recap.ts'

/** The first of a group stands for what all have in common. */
export type NonEmpty<T> = [T, ...T[]]

/** Changes that are further apart are told apart, since their times matter. */
const maxPauseMs = 10 * 60_000

/** Groups what one person did in the same way at about the same time. What happened to one guest stays in its order. */
export function groupChanges(changes: readonly Change[]): NonEmpty<Change>[] {
  const groups: NonEmpty<Change>[] = []
  const indexByKey = new Map<string, number>()
  const lastIndexByVmid = new Map<number, number>()

  for (const change of changes) {
    const key = getGroupKey(change)
    const index = indexByKey.get(key) ?? -1
    const group = groups[index]
    const isSoonAfter = group !== undefined && change.atMs - group.at(-1)!.atMs <= maxPauseMs
    const keepsOrder = change.vmids.every((vmid) => (lastIndexByVmid.get(vmid) ?? -1) <= index)

    if (isSoonAfter && keepsOrder) group.push(change)
    else indexByKey.set(key, groups.push([change]) - 1)

    for (const vmid of change.vmids) lastIndexByVmid.set(vmid, indexByKey.get(key)!)
  }
  return groups
}

function getGroupKey({ actor, deed, outcome, cancelledBy, error, approvers, order, nodes }: Change): string {
  const reason = outcome === 'failed' ? error : undefined
  const quoted = deed.kind === 'command' ? (order?.title ?? order?.path) : undefined
  const node = actor.kind === 'ha' || actor.kind === 'haOrRoot' || deed.kind === 'task' ? nodes[0] : undefined
  return JSON.stringify([actor, deed, outcome, cancelledBy, reason, approvers, quoted, node])
}

/** Groups the failures of one task that have the same reason and the same sequel. */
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
