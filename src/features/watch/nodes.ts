/**
 * Detects what happened to a cluster's nodes between two polls: whether they were lost, came back, were removed or
 * fenced, or entered or left maintenance. compare.ts calls this module for each snapshot with quorum. It computes the
 * events and the nodes' new state, but doesn't store anything.
 *
 * We get a node's state from two sources. Corosync, the cluster's membership layer, notices a lost node within seconds.
 * The HA manager follows later with its own states: `online`, `unknown`, and then `fence` while it waits until the node
 * must have reset itself. After that, the node's guests may start elsewhere.
 *
 * Each node's HA agent, the local resource manager (LRM), also publishes a mode. If a node disappears while its mode is
 * `shutdown`, it was shut down on purpose, so we mark its events as `planned`, which lowers their severity.
 */
import { isManagerReporting } from '../../core/evidence/ha-protection.ts'
import { isUp } from '../../core/evidence/node-liveness.ts'
import { expectBoot } from './boots.ts'
import { CopyOnWriteRecord } from './copy-on-write.ts'
import { type EventCollector, preexistingCause, preexistingFaultAfterMs } from './event-collector.ts'
import { noteMissingNodes } from './freshness.ts'
import type { ManagerCondition } from './ha-manager.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { WatchedNode, WatchState } from './state.ts'

/** The LRM modes which show that a node is being shut down, rebooted or put into maintenance on purpose. */
const plannedLossModes = new Set(['shutdown', 'restart', 'maintenance'])
/** The defaults of corosync.conf. Clusters created with Proxmox VE 9.2 have a lower coefficient and react sooner. */
const corosyncDefaults = { tokenMs: 3000, tokenCoefficientMs: 650, consensusFactor: 1.2 }
/** How long a node can take to reset itself, and so stop its HA guests, after the cluster has lost quorum. */
const selfFencingMs = 70_000

/** The data from one poll that the comparison functions share. */
export interface PollFacts {
  snapshot: ClusterSnapshot
  /** Whether the HA manager is working, is dead, or has only an outdated status. */
  manager: ManagerCondition
  /** How long ago a change that this snapshot shows may have happened. Usually the time since the last poll. */
  maxDelayMs: number
  collector: EventCollector
}

/** What corosync and the HA manager say about a node in one snapshot. */
interface NodeStatus {
  name: string
  isUpInCorosync: boolean
  /** A node is offline as soon as either corosync or the HA manager says so, and online when neither does. */
  isOnline: boolean
  /** Undefined if HA has no usable information about the node. */
  haState: string | undefined
  lrmMode: string | undefined
}

type Member = NonNullable<ClusterSnapshot['status']>['members'][number]

/** Reports the changes to each node, and returns the nodes' new state, which later steps can still edit. */
export function compareNodes(before: WatchState, poll: PollFacts): CopyOnWriteRecord<WatchedNode> {
  const { snapshot, collector } = poll
  const nodes = new CopyOnWriteRecord(before.nodes)
  // If the request for the members failed, keep the nodes as they are. An empty list would mark them all as removed.
  const members = snapshot.status?.members
  if (!members) return nodes

  const memberNames = new Set(members.map(({ name }) => name))
  const removedNames = nodes.keepOnly((name) => memberNames.has(name))
  for (const name of removedNames) collector.report('node.removed', name, { node: name })

  const isFirstSnapshot = Object.keys(before.nodes).length === 0
  for (const member of members) {
    const previous = nodes.get(member.name)
    const status = readStatus(member, previous, poll)
    const node = previous ? new NodeComparison(previous, status, poll).run() : createNode(status, snapshot)

    // A node that is already down in the first snapshot never changes from online to offline, so we mark it to be
    // reported separately. This check ignores HA, which takes a while to accept a node that has just started.
    if (isFirstSnapshot && !status.isUpInCorosync) node.isFoundOffline = true
    nodes.set(member.name, node)
  }
  return nodes
}

function readStatus(member: Member, previous: WatchedNode | undefined, poll: PollFacts): NodeStatus {
  const { name } = member
  const isUpInCorosync = isUp(member)
  const haState = chooseHaState(name, previous, poll)
  const isOnline = isUpInCorosync && !isLostForHa(haState)
  return { name, isUpInCorosync, isOnline, haState, lrmMode: poll.snapshot.manager?.lrms[name]?.mode }
}

function chooseHaState(name: string, previous: WatchedNode | undefined, poll: PollFacts): string | undefined {
  switch (poll.manager) {
    case 'working':
      return poll.snapshot.manager?.nodes[name]
    case 'outdated':
      // Keep the last known state. Otherwise a node that only HA considers lost would appear to be back.
      return previous?.ha
    case 'dead':
      // A dead manager would keep listing a node as lost even after it has returned, so rely on corosync alone.
      return undefined
  }
}

/** Returns whether this HA state means that the node is lost, or that HA hasn't accepted it back yet. */
export const isLostForHa = (haState: string | undefined): boolean =>
  haState === 'unknown' || haState === 'fence' || haState === 'gone'

/**
 * Creates the state for a node that we see for the first time. `wasOnline` decides whether `node.back` is reported when
 * the node comes online, which would be wrong for a node that is only just joining the cluster.
 */
function createNode({ isOnline, haState, lrmMode }: NodeStatus, snapshot: ClusterSnapshot): WatchedNode {
  // If the HA manager lists a node as anything but `online`, the node must have been online before. The exception is
  // when the whole cluster is just starting.
  const isMissing = isManagerReporting(snapshot.ha) && haState !== undefined && haState !== 'online'
  const node: WatchedNode = { isOnline, wasOnline: isOnline || isMissing, since: snapshot.watchedMs }
  if (haState !== undefined) node.ha = haState
  if (lrmMode !== undefined) node.mode = lrmMode
  return node
}

/** Compares what we knew about one node with its status in a new snapshot. */
class NodeComparison {
  readonly #previous: Readonly<WatchedNode>
  readonly #status: NodeStatus
  readonly #poll: PollFacts
  /** The node's new state. It starts as a copy of the previous one. */
  readonly #node: WatchedNode

  constructor(previous: WatchedNode, status: NodeStatus, poll: PollFacts) {
    this.#previous = previous
    this.#status = status
    this.#poll = poll
    this.#node = { ...previous }
  }

  /** Reports what has happened to the node, and returns its new state. */
  run(): WatchedNode {
    const { isOnline, haState, lrmMode } = this.#status
    const node = this.#node
    if (haState !== undefined) node.ha = haState
    if (lrmMode !== undefined) node.mode = lrmMode

    // Report the events in the order in which they happen: a node is lost, then fenced, and then comes back. The
    // fencing events also need the `planned` flag that `#markOffline` sets.
    if (node.isFoundOffline) this.#checkNodeFoundOffline()
    if (this.#previous.isOnline && !isOnline) this.#markOffline()
    this.#reportHaStateChange()
    if (!this.#previous.isOnline && isOnline) this.#markOnline()

    // If this node is lost later, that is a new failure, which must not be backdated to a failure of the whole cluster.
    delete node.isUnseenSinceOutage
    return node
  }

  /** Reports `node.lost` for a node that was already offline in the first snapshot, if it has stayed offline. */
  #checkNodeFoundOffline(): void {
    const { snapshot, collector } = this.#poll
    const { name, isUpInCorosync } = this.#status
    const node = this.#node
    if (isUpInCorosync) {
      delete node.isFoundOffline
      return
    }

    // Wait a few seconds first, because the first snapshot may have caught the node just before it came back.
    const offlineMs = snapshot.watchedMs - node.since
    if (offlineMs < preexistingFaultAfterMs) return

    delete node.isFoundOffline
    node.wasOnline = true
    collector.report('node.lost', name, { node: name, cause: preexistingCause })
  }

  /** Marks the node as offline, records when it was lost and whether that was planned, and reports `node.lost`. */
  #markOffline(): void {
    const { snapshot, maxDelayMs, collector } = this.#poll
    const { name } = this.#status
    const node = this.#node
    node.isOnline = false
    node.since = snapshot.watchedMs

    // Clear the flags that are left over from the node's previous loss.
    delete node.planned
    delete node.isFencingReported
    if (this.#isPlannedLoss()) node.planned = true

    // Guest downtimes are measured from `lostAt`. If the node was lost while the whole cluster was down,
    // `applyClusterOutage` has already set that time.
    const backdatedTo = node.isUnseenSinceOutage ? node.lostAt : undefined
    if (backdatedTo === undefined) {
      node.lostAt = collector.now
      node.lostUncertaintyMs = maxDelayMs + estimateCorosyncDelayMs(snapshot)
    } else {
      node.lostUncertaintyMs = selfFencingMs
    }

    const { mode = 'active' } = node
    collector.report('node.lost', name, {
      node: name,
      since: backdatedTo === undefined ? undefined : new Date(backdatedTo).toISOString(),
      planned: node.planned,
      values: mode === 'active' ? undefined : { mode },
    })
  }

  /**
   * Returns whether the node's LRM mode shows that it went down on purpose. We ignore a mode that was written before
   * the node last came online: after a reboot it stays `shutdown` until the LRM writes again, which would make a crash
   * look planned.
   */
  #isPlannedLoss(): boolean {
    const { mode, onlineAt = 0 } = this.#node
    const writtenAt = this.#poll.snapshot.manager?.lrms[this.#status.name]?.timestamp
    const isModeCurrent = writtenAt === undefined || writtenAt * 1000 >= onlineAt
    return mode !== undefined && plannedLossModes.has(mode) && isModeCurrent
  }

  /** Reports fencing and maintenance events if the node's HA state has changed. */
  #reportHaStateChange(): void {
    const { collector } = this.#poll
    const { name } = this.#status
    const node = this.#node
    const from = this.#previous.ha
    const to = node.ha
    if (from === undefined || from === to) return

    const at = collector.managerTime
    // HA has no "fenced" state. We know that fencing is complete when the node leaves the `fence` state. If the node
    // came back while the manager was dead, that is old news, and would begin a problem that no `node.back` ends.
    const isAlreadyBack = this.#previous.isOnline && this.#status.isOnline
    if (from === 'fence' && !isAlreadyBack) {
      node.wasOnline = true
      collector.report('node.fenced', name, { node: name, planned: node.planned }, at)
    }
    if (to === 'fence') {
      // Without this flag, `inferFencing` would report the fencing again when a guest is recovered.
      node.isFencingReported = true
      collector.report('node.fencing', name, { node: name, planned: node.planned }, at)
    }

    if (to === 'maintenance') collector.report('maintenance.on', name, { node: name }, at)
    if (from === 'maintenance' && to === 'online') collector.report('maintenance.off', name, { node: name }, at)
  }

  /**
   * Marks the node as online, and reports `node.back` if it has been online before. `lostAt` and `planned` are kept
   * until the next loss, because HA may still recover the node's guests after the node has returned.
   */
  #markOnline(): void {
    const { snapshot, collector } = this.#poll
    const { name } = this.#status
    const node = this.#node
    node.isOnline = true
    node.since = snapshot.watchedMs
    node.onlineAt = collector.now
    // The LRM starts later than its node, so give it the full timeout again before reporting it as dead.
    delete node.lrmDeadSince
    delete node.isLrmReported

    if (node.wasOnline) collector.report('node.back', name, { node: name })
    node.wasOnline = true
  }
}

/** Estimates how long corosync lists a lost node as online: its token plus consensus timeout, 8 s with three nodes. */
function estimateCorosyncDelayMs({ status }: ClusterSnapshot): number {
  const nodesBeyondTwo = Math.max(0, (status?.members.length ?? 0) - 2)
  const tokenMs = corosyncDefaults.tokenMs + nodesBeyondTwo * corosyncDefaults.tokenCoefficientMs
  return Math.round(tokenMs * (1 + corosyncDefaults.consensusFactor))
}

/**
 * Reports that a node was fenced, unless that has been reported already. Call this when a guest was recovered from the
 * node. HA only recovers guests after fencing, but if the node's lock was free, it passes through the `fence` state
 * within a single round, so no snapshot shows it.
 */
export function inferFencing(name: string, nodes: CopyOnWriteRecord<WatchedNode>, collector: EventCollector): void {
  const node = nodes.get(name)
  if (!node || node.isFencingReported) return
  nodes.set(name, { ...node, isFencingReported: true })

  // `inferred` marks these events as deduced rather than observed.
  const details = { node: name, planned: node.planned, values: { inferred: 1 } }
  collector.report('node.fencing', name, details, collector.managerTime)
  collector.report('node.fenced', name, details, collector.managerTime)
}

/**
 * Returns the nodes' state, adjusted if the whole cluster was down until this snapshot, meaning that it had no quorum
 * or wasn't responding. Must be called before `compareNodes`.
 *
 * During that time, any node may have been off or may have reset itself. So we treat each online node as lost when it
 * went missing, or else when the cluster went down. We also treat it as booting until its uptime shows otherwise.
 */
export function applyClusterOutage(before: WatchState, snapshot: ClusterSnapshot, nowMs: number): WatchState['nodes'] {
  const { nodes, freshness } = before
  const clusterLostAt = freshness.lostAt
  // One or two failed polls are never reported, and don't mean that the cluster was down.
  const wasReported = freshness.isLossReported || freshness.isUnseenReported || freshness.isSeenWithoutQuorum
  if (clusterLostAt === undefined || !wasReported) return nodes

  const missingSince = noteMissingNodes(before, snapshot, nowMs)
  const adjusted = new CopyOnWriteRecord(nodes)
  for (const [name, node] of Object.entries(nodes)) {
    if (!node.isOnline) continue

    adjusted.set(name, {
      ...node,
      // Keep a boot that has been reported as stalled, or we would never report that it finished.
      boot: node.boot?.isStallReported ? node.boot : expectBoot(node, clusterLostAt),
      since: snapshot.watchedMs,
      // A node that went missing at once was last seen just before the cluster went down, so don't go back further.
      lostAt: Math.max(clusterLostAt, missingSince[name] ?? clusterLostAt),
      lostUncertaintyMs: selfFencingMs,
      isUnseenSinceOutage: true,
    })
  }
  return adjusted.value
}
