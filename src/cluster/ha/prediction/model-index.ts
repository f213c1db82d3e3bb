/**
 * Indexes a model of the cluster. `impact`, `health` and `capacity` predict the loss of every node on one model, and
 * with thousands of guests they must not search or count them again for each node.
 */
import { type ClusterModel, isStartedState, type ManagedGuest, type ModelGuest } from '../cluster-model.ts'

interface ModelIndex {
  guestBySid: Map<string, ModelGuest>
  managedBySid: Map<string, ManagedGuest>
  /** Sorted by id, which is the order in which the HA manager handles guests. */
  guestsByNode: Map<string, ModelGuest[]>
  /** How many HA guests each node has that are not stopped. */
  haLoadByNode: Map<string, number>
  /** The same, plus the running guests outside HA. */
  totalLoadByNode: Map<string, number>
}

const indexes = new WeakMap<ClusterModel, ModelIndex>()

/** The model must not be changed afterwards. */
export function indexModel(model: ClusterModel): ModelIndex {
  const index = indexes.get(model) ?? buildIndex(model)
  indexes.set(model, index)
  return index
}

function buildIndex({ guests, managed }: ClusterModel): ModelIndex {
  const index: ModelIndex = {
    guestBySid: new Map(guests.map((guest) => [guest.sid, guest])),
    managedBySid: new Map(managed.map((resource) => [resource.sid, resource])),
    guestsByNode: new Map(),
    haLoadByNode: new Map(),
    totalLoadByNode: new Map(),
  }
  const count = (loads: Map<string, number>, node: string) => loads.set(node, (loads.get(node) ?? 0) + 1)

  for (const { sid, wanted, state = '', node = index.guestBySid.get(sid)?.node } of managed) {
    const isLoad = isStartedState(wanted) || ['error', 'freeze', 'fence', 'recovery'].includes(state)
    if (!isLoad || wanted === 'ignored' || node === undefined) continue
    count(index.haLoadByNode, node)
    count(index.totalLoadByNode, node)
  }

  for (const guest of guests.toSorted((a, b) => (a.sid < b.sid ? -1 : 1))) {
    if (!index.guestsByNode.has(guest.node)) index.guestsByNode.set(guest.node, [])
    index.guestsByNode.get(guest.node)!.push(guest)

    const isOutsideHa = (index.managedBySid.get(guest.sid)?.wanted ?? 'ignored') === 'ignored'
    if (isOutsideHa && guest.running && !guest.isPaused) count(index.totalLoadByNode, guest.node)
  }
  return index
}
