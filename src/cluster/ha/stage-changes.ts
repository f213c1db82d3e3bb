/**
 * Orders the writes of a job so that HA (high availability) never manages a guest without the group that it is to have.
 *
 * Before Proxmox VE 9 one request adds a guest and names its group. From version 9 on the group is a rule, which
 * Proxmox accepts only for guests that are HA resources already. Between those two requests HA could start the guest on
 * any node. So the guest is added with the state `ignored`, in which HA does not touch it, and gets its requested state
 * after the rule. A guest that is started and put into a group by one command keeps its old state for as long.
 */
import type { HaChange, ResourceChange } from './changes.ts'
import { isStartedState } from './cluster-model.ts'

/** A change of a guest that is written in two parts, before and after its rule. */
export interface StagedChange {
  planned: ResourceChange
  first: ResourceChange
  last: ResourceChange
  group: string
}

export function listStagedChanges(changes: readonly HaChange[]): StagedChange[] {
  const joins = new Map<string, { group: string; index: number }>()
  for (const [index, { what, id, was, to }] of changes.entries()) {
    if (what !== 'rule' || to?.kind !== 'prefer') continue

    const members = new Set(was?.sids)
    for (const sid of to.sids.filter((member) => !members.has(member))) joins.set(sid, { group: id, index })
  }

  return changes.flatMap((planned, index) => {
    const join = joins.get(planned.id)
    if (planned.what !== 'resource' || !planned.to || !join || join.index < index) return []

    const state = planned.was?.state ?? 'ignored'
    const isTakenOver = state === 'ignored' && planned.to.state !== 'ignored'
    const isStarted = !isStartedState(state) && isStartedState(planned.to.state)
    if (!isTakenOver && !isStarted) return []

    const meanwhile = { ...planned.to, state }
    return { planned, first: { ...planned, to: meanwhile }, last: { ...planned, was: meanwhile }, group: join.group }
  })
}

/** Returns the changes as they are written. Each planned change keeps its position, which numbers the job's steps. */
export function stageChanges(changes: readonly HaChange[]): HaChange[] {
  const staged = listStagedChanges(changes)
  const inPlace = changes.map((change) => staged.find(({ planned }) => planned === change)?.first ?? change)
  return [...inPlace, ...staged.map(({ last }) => last)]
}
