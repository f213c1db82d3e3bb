/** Builds the record of a past node failure, for tests of moving guests back to their original node (failback). */
import type { Incident } from '../../../src/features/incidents/incidents.ts'

interface NodeFailure {
  id: string
  node: string
  atSeconds: number
  /** Maps each guest's HA ID, such as `vm:100`, to the node on which HA recovered it. */
  recovered: Record<string, string>
}

/** Returns the incident of a node that failed and has come back. For tests that don't run the cluster watcher. */
export function makeResolvedIncident({ id, node, atSeconds, recovered }: NodeFailure): Incident {
  const at = new Date(atSeconds * 1000).toISOString()
  const subject = `node ${node}`
  return {
    id,
    cluster: 'main',
    subject,
    kind: 'node.lost',
    node,
    severity: 'critical',
    state: 'resolved',
    version: 1,
    alerts: 1,
    alertedAt: at,
    openedAt: at,
    learntAt: at,
    lastAt: at,
    resolved: { at },
    problems: [{ key: subject, kind: 'node.lost', at, node, over: at }],
    affected: Object.entries(recovered).map(([guest, target]) => ({
      guest,
      state: 'running',
      from: node,
      node: target,
    })),
    timeline: [],
  }
}
