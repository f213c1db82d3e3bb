/**
 * Reports the nodes that lack the vote of the QDevice, the outside voter of a small cluster.
 *
 * Each node answers only for its own service, corosync-qdevice. The nodes are asked in turn, so the requests do not grow
 * with their number. A fault is reported when a node still shows it after 30 s, and is over only when each node that
 * had it has answered that it is connected.
 */
import { type QdeviceSample, toView } from '../../cluster/hosts/voters.ts'
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import type { EventCollector } from './event-collector.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { QdeviceFault, VotesState, WatchState } from './state.ts'

/** A QDevice that reconnects is usually back within this time. */
const lostAfterMs = 30_000
/** Stands for the node behind a load balancer. */
const unnamedNode = ''

type Faults = Record<string, QdeviceFault>

/** The online nodes in the order in which to try them: one whose fault is due, and then those after the last one asked. */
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

/** Changes `next`. */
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

  const view = toView(sample)
  if (sample.state !== undefined || sample.setup === 'configured') next.qdevice ??= sample.state ?? view
  if (next.qdevice === undefined) return

  const { node = unnamedNode } = sample
  const faults = listOpenFaults(next, state)
  next.qdeviceFaults = faults

  if (view === 'connected') {
    delete faults[node]
    delete faults[unnamedNode]
    // No node can be told apart any more, so nothing else would end their faults.
    if (node === unnamedNode || Object.keys(faults).length === 0) endFaults(next, collector)
    return
  }
  if (isStartingOrStopping(node, state)) return

  if (faults[node]?.view !== view) faults[node] = { view, since: watchedMs }
  if (!isDue(faults[node], watchedMs)) return

  report(faults, sample, collector)
  next.isQdeviceReported = true
}

/** A node that leaves takes along a suspicion and its part in the server's outage. A reported fault of its own stays. */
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

/** One event covers all nodes with the same fault. Several that are disconnected point to the server. */
function report(faults: Faults, sample: QdeviceSample, collector: EventCollector): void {
  const view = toView(sample)
  const alike = Object.entries(faults).filter(([, fault]) => fault.view === view)
  const isOfServer = view === 'disconnected' && alike.length > 1
  for (const [node, fault] of alike) faults[node] = { ...fault, isReported: true, isOfServer }
  if (alike.some(([, fault]) => fault.isOfServer)) return

  const beganAt = collector.fromWatchedTime(Math.min(...alike.map(([, fault]) => fault.since)))
  if (isOfServer || sample.node === undefined) {
    collector.report('qdevice.lost', '', { raw: sample.state, beganAt })
    return
  }

  const nodes = alike.map(([node]) => node).sort()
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
