/**
 * Predicts which guests high availability (HA) will migrate on its own because of its rules. For example, once a group
 * is changed to prefer pve2, a member with failback that runs on pve1 is misplaced, and HA moves it there.
 *
 * A command calls this with its planned changes to warn the user, and its job calls it after making the changes to find
 * out which migrations to wait for. Guests are identified by their HA ID (`sid`), such as `vm:100`.
 */
import type { HaSnapshot } from '../guests/ha-state.ts'
import { type Affinities, findAppliedAffinity, listCompanions } from './affinity.ts'
import { applyChanges, type HaChange, type ResourceSettings } from './changes.ts'
import { type ClusterModel, type ManagedGuest, modelHa, openNodesOf } from './cluster-model.ts'
import { type PredictedMove, predictMoves } from './prediction/settle.ts'

export interface MisplacedGuest extends PredictedMove {
  /** The name of the guest's node affinity, or of the one it inherits from a guest that it is kept together with. */
  rule: string | undefined
}

/**
 * Returns the rules that HA would apply after the `pending` changes. Omits rules with errors, which Proxmox ignores.
 */
export function toEffectiveAffinities(snapshot: HaSnapshot, pending: readonly HaChange[]): Affinities {
  const rules = snapshot.rules?.filter(({ errors }) => Object.keys(errors).length === 0)
  return applyChanges({ ...snapshot, rules }, pending).affinities
}

/** Returns the guests that the changes affect, directly or through a group, plus any kept together with them. */
export function listConcernedSids(affinities: Affinities, changes: readonly HaChange[]): Set<string> {
  const changedSids = changes.flatMap((change) => {
    if (change.what === 'resource') return [change.id]
    if (change.what === 'rule') return change.to?.sids ?? []
    return affinities.nodeAffinities.find(({ name }) => name === change.id)?.sids ?? []
  })
  return new Set(changedSids.flatMap((sid) => listCompanions(affinities, sid)))
}

/** Returns the model with its rules and HA guests updated by the changes. All guests stay on their current nodes. */
export function applyChangesToModel(
  model: ClusterModel,
  snapshot: HaSnapshot,
  pending: readonly HaChange[],
): ClusterModel {
  // Apply the changes on top of the current settings. `null` marks a deleted entry.
  const resources = new Map<string, ResourceSettings | null>(snapshot.managed.map((one) => [one.sid, one]))
  const groups = new Map<string, { nofailback: boolean } | null>(snapshot.groups?.map((one) => [one.group, one]))
  for (const change of pending) {
    if (change.what === 'resource') resources.set(change.id, change.to)
    if (change.what === 'group') groups.set(change.id, change.to)
  }

  const currentBySid = new Map(model.managed.map((guest) => [guest.sid, guest]))
  const managed = [...resources].flatMap(([sid, resource]): ManagedGuest[] => {
    if (!resource) return []

    // Before Proxmox VE 9, failback is a setting of the guest's group.
    const group = groups.get(resource.group ?? '')
    const failback = group ? !group.nofailback : resource.failback !== false
    return [{ ...currentBySid.get(sid), sid, wanted: resource.state, maxRelocate: resource.maxRelocate, failback }]
  })
  return { ...model, managed, affinities: toEffectiveAffinities(snapshot, pending) }
}

/**
 * Predicts which of these guests HA will migrate. The snapshot doesn't say which scheduler HA uses, so each move lists
 * all the targets that the rules prefer equally.
 * @param pending the changes that aren't in the snapshot yet
 */
export function findMisplacedGuests(
  snapshot: HaSnapshot,
  sids: ReadonlySet<string>,
  pending: readonly HaChange[],
): MisplacedGuest[] {
  const model = applyChangesToModel(modelHa(snapshot), snapshot, pending)
  const openNodes = openNodesOf(model).map(({ name }) => name)

  return (
    predictMoves(model, [...sids])
      // Leave out the guests whose current node is offline or isn't accepting guests.
      .filter(({ sid, from }) => sids.has(sid) && openNodes.includes(from))
      .map((move) => ({ ...move, rule: findAppliedAffinity(model.affinities, move.sid)?.name }))
  )
}
