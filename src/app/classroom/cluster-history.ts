/**
 * Records what happens to the guests in a student's simulated cluster, for lesson checks that depend on how a state was
 * reached and not only on the state itself.
 */
import type { StudentClusterEvent } from '../../features/course/classroom/student.ts'
import { isRunning, type SimCluster, type SimEvent } from '../../simulator/model/model.ts'

/** The history is stored on the cluster object, so that the two are saved and restored together. */
type ClusterWithHistory = SimCluster & { history?: StudentClusterEvent[] }

/**
 * The history's maximum length. We drop new entries rather than old ones, so that a guest's stop can't be pushed out.
 */
const maxEntries = 2000

export const readHistory = ({ history = [] }: ClusterWithHistory): readonly StudentClusterEvent[] => history

export function recordHistory(cluster: ClusterWithHistory): void {
  const history = cluster.history ?? []
  cluster.history = history

  cluster.listeners.add((event) => {
    if (event.kind === 'guest' && history.length < maxEntries) history.push(describeEvent(event, cluster))
  })
}

function describeEvent(event: Extract<SimEvent, { kind: 'guest' }>, { nodes }: SimCluster): StudentClusterEvent {
  const { vmid, change } = event
  const node = event.node.name
  // For a start, also record which nodes were down or cut off at that moment.
  if (change !== 'started') return { kind: `guest-${change}`, vmid, node }

  const offlineNodes = nodes.filter((other) => !isRunning(other) || other.network === 'cut').map(({ name }) => name)
  return { kind: 'guest-started', vmid, node, offlineNodes }
}
