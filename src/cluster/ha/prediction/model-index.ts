/**
 * Builds and caches lookup tables for a cluster model.
 *
 * The `impact`, `health` and `capacity` commands predict the loss of every node on the same model. With thousands of
 * guests, searching and counting them again for each node would be too slow.
 */
import { isStartedState } from '../../guests/ha-state.ts'
import type { ClusterModel, ManagedGuest, ModelGuest } from '../cluster-model.ts'

interface ModelIndex {
  guestBySid: Map<string, ModelGuest>
  managedBySid: Map<string, ManagedGuest>
  /** Each node's guests, sorted by HA ID, which is the order in which the HA manager handles them. */
  guestsByNode: Map<string, ModelGuest[]>
  /** The number of HA guests on each node that aren't stopped. */
  haLoadByNode: Map<string, number>
  /** Like `haLoadByNode`, plus the running guests that HA doesn't manage. */
  totalLoadByNode: Map<string, number>
}

const indexes = new WeakMap<ClusterModel, ModelIndex>()

/** Returns the model's lookup tables. They are cached per model object, so don't mutate the model afterwards. */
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
  const increment = (loads: Map<string, number>, node: string) => loads.set(node, (loads.get(node) ?? 0) + 1)

  for (const { sid, wanted, state = '', node = index.guestBySid.get(sid)?.node } of managed) {
    // Besides the guests that should run, the manager counts those that are in trouble or being recovered.
    const isLoad = isStartedState(wanted) || ['error', 'freeze', 'fence', 'recovery'].includes(state)
    if (!isLoad || wanted === 'ignored' || node === undefined) continue
    increment(index.haLoadByNode, node)
    increment(index.totalLoadByNode, node)
  }

  for (const guest of guests.toSorted((a, b) => (a.sid < b.sid ? -1 : 1))) {
    if (!index.guestsByNode.has(guest.node)) index.guestsByNode.set(guest.node, [])
    index.guestsByNode.get(guest.node)!.push(guest)

    const isOutsideHa = (index.managedBySid.get(guest.sid)?.wanted ?? 'ignored') === 'ignored'
    if (isOutsideHa && guest.running && !guest.isPaused) increment(index.totalLoadByNode, guest.node)
  }
  return index
}
