/**
 * Finds the guests that HA (high availability) migrates by itself, because its rules no longer want them where they are.
 *
 * A plan asks this of the configuration that it would make, and its job of the one that it has made.
 */
import type { HaSnapshot } from '../guests/ha-state.ts'
import { type Affinities, findAppliedAffinity, listCompanions } from './affinity.ts'
import { applyChanges, type HaChange, type ResourceSettings } from './changes.ts'
import { type ClusterModel, type ManagedGuest, modelHa, openNodesOf } from './cluster-model.ts'
import { type PredictedMove, predictMoves } from './prediction/settle.ts'

export interface DueMove extends PredictedMove {
  /** The node affinity of the guest, or of one that it must be together with. */
  rule: string | undefined
}

/** Proxmox ignores a rule that has errors. */
export function toEffectiveAffinities(snapshot: HaSnapshot, pending: readonly HaChange[]): Affinities {
  const rules = snapshot.rules?.filter(({ errors }) => Object.keys(errors).length === 0)
  return applyChanges({ ...snapshot, rules }, pending).affinities
}

/** The guests that these changes name, those of a changed group, and those that must be together with any of them. */
export function listConcernedSids(affinities: Affinities, changes: readonly HaChange[]): Set<string> {
  const changedSids = changes.flatMap((change) => {
    if (change.what === 'resource') return [change.id]
    if (change.what === 'rule') return change.to?.sids ?? []
    return affinities.nodeAffinities.find(({ name }) => name === change.id)?.sids ?? []
  })
  return new Set(changedSids.flatMap((sid) => listCompanions(affinities, sid)))
}

/** Returns the model with the rules and HA guests that these changes make. No guest has moved yet. */
export function applyChangesToModel(
  model: ClusterModel,
  snapshot: HaSnapshot,
  pending: readonly HaChange[],
): ClusterModel {
  const resources = new Map<string, ResourceSettings | null>(snapshot.managed.map((one) => [one.sid, one]))
  const groups = new Map<string, { nofailback: boolean } | null>(snapshot.groups?.map((one) => [one.group, one]))
  for (const change of pending) {
    if (change.what === 'resource') resources.set(change.id, change.to)
    if (change.what === 'group') groups.set(change.id, change.to)
  }

  const currentBySid = new Map(model.managed.map((guest) => [guest.sid, guest]))
  const managed = [...resources].flatMap(([sid, resource]): ManagedGuest[] => {
    if (!resource) return []

    // Before Proxmox VE 9 failback is a setting of the guest's group.
    const group = groups.get(resource.group ?? '')
    const failback = group ? !group.nofailback : resource.failback !== false
    return [{ ...currentBySid.get(sid), sid, wanted: resource.state, maxRelocate: resource.maxRelocate, failback }]
  })
  return { ...model, managed, affinities: toEffectiveAffinities(snapshot, pending) }
}

/**
 * Returns the migrations of these guests. The snapshot does not tell the scheduler, so each has all the targets that
 * the rules prefer equally.
 * @param pending the changes that the snapshot does not show yet
 */
export function findDueMoves(snapshot: HaSnapshot, sids: ReadonlySet<string>, pending: readonly HaChange[]): DueMove[] {
  const model = applyChangesToModel(modelHa(snapshot), snapshot, pending)
  const openNodes = openNodesOf(model).map(({ name }) => name)

  return predictMoves(model, [...sids])
    .filter(({ sid, from }) => sids.has(sid) && openNodes.includes(from))
    .map((move) => ({ ...move, rule: findAppliedAffinity(model.affinities, move.sid)?.name }))
}
