/**
 * Deletes Quorum's records about nodes that have left the cluster. Otherwise a removed node would still be suggested to
 * users, and a new node with the same name would inherit its records.
 *
 * We compare the records with the cluster's current members. That also catches a node removed with `pvecm delnode`, and
 * means that a crash only delays the cleanup. Nothing is changed in Proxmox.
 */
import { isActive } from '../../features/incidents/incidents.ts'
import { listOpenWindows } from '../../features/incidents/maintenance.ts'
import { watcherIdentity } from '../../features/incidents/oncall/oncall.ts'
import type { DispatchServices } from '../../orders/events.ts'
import type { Feature, ProcessContext } from './types.ts'

declare module '../../core/worker.ts' {
  interface RunServices {
    forgetRemovedNodes(cluster: string): Promise<void>
  }
}

export const removedNodesFeature = {
  jobServices: (context) => ({ forgetRemovedNodes: (cluster: string) => forgetRemovedNodes(context, cluster) }),
} satisfies Feature

/** A stored record that refers to a node. */
interface NodeReference {
  node: string
  /** Removes the node from the record, or deletes the record. `members` are the cluster's current nodes. */
  forget(members: readonly string[]): Promise<unknown>
}

async function forgetRemovedNodes({ runtime, services, clusters }: ProcessContext, cluster: string): Promise<void> {
  const references = await listNodeReferences(services, cluster)
  // Skip the request to Proxmox if every referenced node is in our cached list of members.
  const knownNames = runtime.nodes.get(cluster)?.names ?? 'unknown'
  if (references.every(({ node }) => knownNames !== 'unknown' && knownNames.includes(node))) return

  // Read the members after the records, so that the list includes every node that had joined when the records were
  // written.
  const status = await clusters.get(cluster).clusterStatus()
  if (!status.cluster?.quorate) return

  const members = status.members.map(({ name }) => name)
  for (const { node, forget } of references) {
    if (!members.includes(node)) await forget(members)
  }
}

/** Lists the references to nodes in drains, drill schedules, drafts and open maintenance windows. */
async function listNodeReferences(services: DispatchServices, cluster: string): Promise<NodeReference[]> {
  const { drains, drafts, drills, oncall, incidents } = services
  const references: NodeReference[] = []

  for (const { node } of await drains.list(cluster))
    references.push({ node, forget: () => drains.delete(cluster, node) })

  for (const schedule of await drills.schedules(cluster)) {
    // End the schedule in the name of `watcherIdentity`, which the audit trail shows for Quorum's automatic changes.
    references.push({ node: schedule.order.node, forget: () => drills.endSchedule(schedule, watcherIdentity) })
  }

  for (const draft of await drafts.list(cluster)) {
    // A draft is an HA group that we keep in Redis. Remove the node from it, and delete it if no node is left.
    const forget = (members: readonly string[]): Promise<void> => {
      const nodes = draft.nodes.filter(({ node }) => members.includes(node))
      return nodes.length > 0 ? drafts.keep(cluster, { ...draft, nodes }) : drafts.forget(cluster, draft.name)
    }
    for (const { node } of draft.nodes) references.push({ node, forget })
  }

  for (const { id, node } of listOpenWindows(await oncall.windows(), cluster, oncall.now())) {
    // Keep the window while an incident still has an active problem for the node. Ending it before the incident has
    // noticed the removal would page someone.
    const forget = async (): Promise<void> => {
      const openIncidents = await incidents.list({ cluster, live: true })
      const problems = openIncidents.flatMap((incident) => incident.problems).filter(isActive)
      if (!problems.some(({ key }) => key === `node ${node}`)) await oncall.endWindow(id, watcherIdentity)
    }
    if (node !== undefined) references.push({ node, forget })
  }

  return references
}
