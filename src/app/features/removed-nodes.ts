/**
 * Ends what Quorum has stored about nodes that are no members any more, so that nothing offers them and a later node of
 * the same name starts afresh.
 *
 * It compares the records with the cluster, so it also finds a node that was removed with `pvecm delnode`, and a crash
 * only delays it. It changes nothing in Proxmox.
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

/** A place where a record names a node. */
interface Mention {
  node: string
  forget(members: readonly string[]): Promise<unknown>
}

const maxIncidents = 500

async function forgetRemovedNodes({ runtime, services }: ProcessContext, cluster: string): Promise<void> {
  const mentions = await listMentions(services, cluster)
  const knownNames = runtime.nodes.get(cluster)?.names ?? 'unknown'
  if (mentions.every(({ node }) => knownNames !== 'unknown' && knownNames.includes(node))) return

  // This is read after the records, so it has every node that had joined when they were written.
  const status = await services.clusters.get(cluster).clusterStatus()
  if (!status.cluster?.quorate) return

  const members = status.members.map(({ name }) => name)
  for (const { node, forget } of mentions) {
    if (!members.includes(node)) await forget(members)
  }
}

async function listMentions(services: DispatchServices, cluster: string): Promise<Mention[]> {
  const { drains, drafts, drills, oncall, incidents } = services
  const mentions: Mention[] = []

  for (const { node } of await drains.list(cluster)) mentions.push({ node, forget: () => drains.delete(cluster, node) })

  for (const schedule of await drills.schedules(cluster)) {
    mentions.push({ node: schedule.order.node, forget: () => drills.endSchedule(schedule, watcherIdentity) })
  }

  for (const draft of await drafts.list(cluster)) {
    const forget = (members: readonly string[]): Promise<void> => {
      const nodes = draft.nodes.filter(({ node }) => members.includes(node))
      return nodes.length > 0 ? drafts.keep(cluster, { ...draft, nodes }) : drafts.forget(cluster, draft.name)
    }
    for (const { node } of draft.nodes) mentions.push({ node, forget })
  }

  for (const { id, node } of listOpenWindows(await oncall.windows(), cluster, oncall.now())) {
    // Until its incident has learned of the removal, the end of the window would page somebody.
    const forget = async (): Promise<void> => {
      const open = await incidents.list({ cluster, live: true, limit: maxIncidents })
      const problems = open.flatMap((incident) => incident.problems).filter(isActive)
      if (!problems.some(({ key }) => key === `node ${node}`)) await oncall.endWindow(id, watcherIdentity)
    }
    if (node !== undefined) mentions.push({ node, forget })
  }

  return mentions
}
