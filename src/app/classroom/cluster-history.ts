/** Keeps what happens to the guests of a student, for checks that judge how a state came about. */
import type { StudentClusterEvent } from '../../features/course/classroom/student.ts'
import { isRunning, type SimCluster, type SimEvent } from '../../simulator/model/model.ts'

/** The history is a field of the cluster, so that both are saved and restored together. */
type ClusterWithHistory = SimCluster & { history?: StudentClusterEvent[] }

/** The oldest entries stay, so that a stop cannot be pushed out by many others. */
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
  if (change !== 'started') return { kind: `guest-${change}`, vmid, node }

  const offlineNodes = nodes.filter((other) => !isRunning(other) || other.network === 'cut').map(({ name }) => name)
  return { kind: 'guest-started', vmid, node, offlineNodes }
}
