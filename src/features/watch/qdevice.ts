/**
 * Reports nodes that are missing the vote of the QDevice, the external tie-breaker of a small cluster.
 *
 * Each node can only report on its own `corosync-qdevice` service. We ask one node at a time, so the request rate
 * doesn't grow with the cluster. A fault is reported once a node has shown it for 30 s, and only ends when every
 * affected node has said that it is connected again.
 */
import { type QdeviceSample, toView } from '../../cluster/hosts/voters.ts'
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import type { EventCollector } from './event-collector.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { QdeviceFault, VotesState, WatchState } from './state.ts'

/** How long a fault must last. A QDevice that is merely reconnecting is usually back by then. */
const lostAfterMs = 30_000
/** The placeholder name for a node behind a load balancer, where we can't tell which one responded. */
const unnamedNode = ''

type Faults = Record<string, QdeviceFault>

/**
 * Returns the online nodes in the order in which to query them: first those whose fault is due to be confirmed, and
 * then the rest in rotation after `lastNode`.
 */
export function orderQdeviceNodes(
  state: WatchState | undefined,
  { status, watchedMs }: ClusterSnapshot,
  lastNode: string | undefined,
): string[] {
  const online = listUpNodes(status?.members ?? []).sort()
  const nextIndex = online.indexOf(lastNode ?? unnamedNode) + 1
  const due = online.filter((node) => node !== lastNode && isDue(state?.votes.qdeviceFaults?.[node], watchedMs))
  return [...new Set([...due, ...online.slice(nextIndex), ...online])]
}

const isDue = (fault: QdeviceFault | undefined, watchedMs: number): boolean =>
  fault !== undefined && !fault.isReported && watchedMs - fault.since >= lostAfterMs

/** Applies one node's response (`sample`) to the votes state, and reports any change. Mutates `next`. */
export function compareQdevice(
  next: VotesState,
  { sample, state, watchedMs }: { sample: QdeviceSample; state: WatchState; watchedMs: number },
  collector: EventCollector,
): void {
  if (sample.setup === 'removed') {
    endFaults(next, collector, { cause: 'qdevice-removed' })
    delete next.qdevice
    return
  }

  // `view` is `connected`, `disconnected` or `ended` (the node's service isn't running). Ignore clusters in which we
  // have never seen a sign of a QDevice.
  const view = toView(sample)
  if (sample.state !== undefined || sample.setup === 'configured') next.qdevice ??= sample.state ?? view
  if (next.qdevice === undefined) return

  const { node = unnamedNode } = sample
  const faults = listOpenFaults(next, state)
  next.qdeviceFaults = faults

  if (view === 'connected') {
    delete faults[node]
    delete faults[unnamedNode]
    // If we can no longer tell the nodes apart, end all faults, because nothing else ever would.
    if (node === unnamedNode || Object.keys(faults).length === 0) endFaults(next, collector)
    return
  }
  // The node lacks the vote. That is normal while it boots or shuts down, and otherwise starts the 30 s wait.
  if (isStartingOrStopping(node, state)) return

  if (faults[node]?.view !== view) faults[node] = { view, since: watchedMs }
  if (!isDue(faults[node], watchedMs)) return

  reportFaults(faults, sample, collector)
  next.isQdeviceReported = true
}

/**
 * Returns the faults that still apply. If a node is offline, booting or shutting down, we drop its fault, unless that
 * has been reported and is specific to the node rather than part of a QDevice server outage.
 */
function listOpenFaults({ qdeviceFaults = {}, isQdeviceReported }: VotesState, state: WatchState): Faults {
  const isOpen = ([node, fault]: [string, QdeviceFault]): boolean => {
    if (node === unnamedNode) return true
    if (!state.nodes[node]) return false
    return !isStartingOrStopping(node, state) || (isQdeviceReported === true && !fault.isOfServer)
  }
  return Object.fromEntries(Object.entries(qdeviceFaults).filter(isOpen))
}

function isStartingOrStopping(name: string, { nodes, votes }: WatchState): boolean {
  const node = nodes[name]
  if (!node) return false
  if (votes.stoppingNodes?.includes(name)) return true
  return !node.isOnline || node.boot !== undefined || node.mode === 'shutdown' || node.mode === 'reboot'
}

/** Reports one event for all nodes with the same fault. If several are disconnected, we blame the QDevice server. */
function reportFaults(faults: Faults, sample: QdeviceSample, collector: EventCollector): void {
  const view = toView(sample)
  const sameFaults = Object.entries(faults).filter(([, fault]) => fault.view === view)
  const isOfServer = view === 'disconnected' && sameFaults.length > 1
  for (const [node, fault] of sameFaults) faults[node] = { ...fault, isReported: true, isOfServer }
  // Don't report the same server outage twice.
  if (sameFaults.some(([, fault]) => fault.isOfServer)) return

  const beganAt = collector.fromWatchedTime(Math.min(...sameFaults.map(([, fault]) => fault.since)))
  if (isOfServer || sample.node === undefined) {
    collector.report('qdevice.lost', '', { raw: sample.state, beganAt })
    return
  }

  const nodes = sameFaults.map(([node]) => node).sort()
  collector.report('qdevice.lost', '', {
    raw: sample.state,
    beganAt,
    cause: `qdevice-${view}`,
    values: { nodes: nodes.join(', ') },
  })
}

function endFaults(next: VotesState, collector: EventCollector, details: { cause?: string } = {}): void {
  if (next.isQdeviceReported) collector.report('qdevice.back', '', details)
  delete next.qdeviceFaults
  delete next.isQdeviceReported
}
