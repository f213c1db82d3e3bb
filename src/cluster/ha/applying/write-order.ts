/**
 * Orders a job's writes so that high availability (HA) never starts a guest before the guest is in its intended group.
 *
 * Before Proxmox VE 9, a single request adds a guest and sets its group. Since version 9 the group is a rule, and
 * Proxmox only accepts guests in a rule that are already HA resources. Between those two requests, HA could start the
 * guest on any node. So we split the guest's change in two:
 *
 * 1. Add the guest with the state `ignored`, in which HA leaves it alone. An existing guest keeps its old state
 *    instead.
 * 2. Once the rule has been written, set the requested state.
 */
import { isStartedState } from '../../guests/ha-state.ts'
import type { HaChange, ResourceChange, ResourceSettings } from '../changes.ts'

/** A guest's change that is split into two writes: `first` before its rule is written, and `last` after. */
export interface SplitChange {
  sid: string
  group: string
  /** The guest's state between the two writes. */
  temporaryState: ResourceSettings['state']
  wantedState: ResourceSettings['state']
  planned: ResourceChange
  first: ResourceChange
  last: ResourceChange
}

export interface Write {
  change: HaChange
  /** If `change` gives a guest temporary settings, the planned change with the final ones. */
  final?: ResourceChange
}

/** Returns the changes that have to be split: those that activate a guest before a later change adds it to a rule. */
export function listSplitChanges(changes: readonly HaChange[]): SplitChange[] {
  // For each guest that joins a node affinity rule, record the rule and the position of that change.
  const joins = new Map<string, { group: string; index: number }>()
  for (const [index, { what, id, was, to }] of changes.entries()) {
    if (what !== 'rule' || to?.kind !== 'prefer') continue

    const members = new Set(was?.sids)
    for (const sid of to.sids.filter((member) => !members.has(member))) joins.set(sid, { group: id, index })
  }

  return changes.flatMap((planned, index) => {
    const join = joins.get(planned.id)
    if (planned.what !== 'resource' || !planned.to || !join || join.index < index) return []

    // The state to keep until the rule is written. No split is needed unless HA would begin to act on the guest.
    const state = planned.was?.state ?? 'ignored'
    const isTakenOver = state === 'ignored' && planned.to.state !== 'ignored'
    const isStarted = !isStartedState(state) && isStartedState(planned.to.state)
    if (!isTakenOver && !isStarted) return []

    const temporarySettings = { ...planned.to, state }
    return {
      sid: planned.id,
      group: join.group,
      temporaryState: state,
      wantedState: planned.to.state,
      planned,
      first: { ...planned, to: temporarySettings },
      last: { ...planned, was: temporarySettings },
    }
  })
}

/**
 * Returns the writes in the order to send them, with the second halves of split changes at the end. Each planned change
 * keeps its index, because the job numbers its steps by it.
 */
export function listWritesInOrder(changes: readonly HaChange[]): Write[] {
  const splitChanges = listSplitChanges(changes)
  const firstWrites = changes.map((change): Write => {
    const split = splitChanges.find(({ planned }) => planned === change)
    return split ? { change: split.first, final: split.planned } : { change }
  })
  return [...firstWrites, ...splitChanges.map(({ last }) => ({ change: last }))]
}
