/**
 * Reports what happens to a cluster's nodes: loss and return, fencing, maintenance, and a dead HA agent.
 *
 * Two sources describe a node. Corosync, the membership layer, notices a loss within seconds. The high-availability
 * (HA) manager follows with its own states: `online`, `unknown`, then `fence` while it waits until the node must have
 * reset itself, after which the node's guests may start elsewhere.
 *
 * Each node's HA agent, the local resource manager (LRM), also publishes a mode. A node that disappears in the mode
 * `shutdown` was shut down on request, so its events are marked `planned` and are less severe.
 */
import type { EventKind } from '../../core/cluster-events.ts'
import { isManagerReporting, judgeLrm } from '../../core/evidence/ha-protection.ts'
import { isUp } from '../../core/evidence/node-liveness.ts'
import { expectBoot, isBootAwaited } from './boots.ts'
import { Draft } from './copy-on-write.ts'
import type { EventCollector } from './event-collector.ts'
import { preexistingCause, preexistingFaultAfterMs } from './found-faults.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { NodeState, WatchState } from './state.ts'

/** The modes of the LRM on a node that was shut down, rebooted or put into maintenance on request. */
const leavingModes = new Set(['shutdown', 'restart', 'maintenance'])
/** The defaults of corosync.conf. Clusters created with Proxmox VE 9.2 have a lower coefficient, so they notice a loss sooner. */
const corosync = { tokenMs: 3000, tokenCoefficientMs: 650, consensusFactor: 1.2 }
/** Guests under HA stop at the beginning of an outage, or up to this much later, when their node resets itself. */
const selfFencingMs = 70_000
/** An update restarts the LRM, so a silent one is reported only after this time. */
const lrmRestartMs = 60_000

/** Whether the HA manager's state of a node says that it is lost, or not yet accepted again. */
export const isLostForHa = (haState: string | undefined): boolean =>
  haState === 'unknown' || haState === 'fence' || haState === 'gone'

/**
 * Reports nodes that went offline, came back or left the cluster, fencing and maintenance. A node is offline as soon as corosync or the HA
 * manager says so, and online when both do.
 * @param haStates the HA manager's state of each node. Empty: no manager works, so corosync alone decides. Undefined: the
 * manager's answer was outdated, so each node keeps its HA state.
 */
export function compareNodes(
  before: WatchState,
  snapshot: ClusterSnapshot,
  haStates: Readonly<Record<string, string>> | undefined,
  unseenMs: number,
  collector: EventCollector,
): Draft<NodeState> {
  const nodes = new Draft(before.nodes)
  const members = snapshot.status?.members
  if (!members) return nodes

  const memberNames = new Set(members.map(({ name }) => name))
  const removedNames = nodes.keepOnly((name) => memberNames.has(name))
  for (const name of removedNames) collector.report('node.removed', name, { node: name })

  const isFirstSnapshot = Object.keys(before.nodes).length === 0
  for (const member of members) {
    const { name } = member
    const isInCorosync = isUp(member)
    const old = nodes.get(name)
    const haState = haStates ? haStates[name] : old?.ha
    const isOnline = isInCorosync && !isLostForHa(haState)
    const mode = snapshot.manager?.lrms[name]?.mode

    const node = old ? { ...old } : createNodeState({ isOnline, haState }, snapshot)
    if (haState !== undefined) node.ha = haState
    if (mode !== undefined) node.mode = mode

    if (isFirstSnapshot && !isInCorosync) node.isFoundOffline = true
    if (node.isFoundOffline) checkInitiallyOffline(name, node, isInCorosync, snapshot, collector)

    if (old) {
      if (old.isOnline && !isOnline) markOffline(name, node, snapshot, unseenMs, collector)
      if (haState !== undefined && old.ha !== undefined) compareHaState(name, old, node, collector)
      if (!old.isOnline && isOnline) markOnline(name, node, snapshot, collector)
      delete node.isUnseenSinceOutage
    }
    nodes.set(name, node)
  }
  return nodes
}

function createNodeState(
  { isOnline, haState }: { isOnline: boolean; haState: string | undefined },
  snapshot: ClusterSnapshot,
): NodeState {
  // The HA manager lists a node as not online only if it was online before, unless the whole cluster is just starting.
  const isMissing = isManagerReporting(snapshot.ha) && haState !== undefined && haState !== 'online'
  return { isOnline, wasOnline: isOnline || isMissing, since: snapshot.watchedMs }
}

/**
 * Reports a node that was offline when watching began. Only corosync counts, because HA takes a while to accept a node
 * that has just started.
 */
function checkInitiallyOffline(
  name: string,
  node: NodeState,
  isInCorosync: boolean,
  { watchedMs }: ClusterSnapshot,
  collector: EventCollector,
): void {
  const isDue = watchedMs - node.since >= preexistingFaultAfterMs
  if (isInCorosync || isDue) delete node.isFoundOffline
  if (isInCorosync || !isDue) return

  node.wasOnline = true
  collector.report('node.lost', name, { node: name, cause: preexistingCause })
}

/** After a loss of quorum or of all connections, any node may have been off or reset since its beginning. */
export function noteOutage({ nodes, freshness }: WatchState, { watchedMs }: ClusterSnapshot): WatchState['nodes'] {
  const { lostAt, isLossReported, isUnseenReported, isSeenWithoutQuorum } = freshness
  const isOutageReported = isLossReported || isUnseenReported || isSeenWithoutQuorum
  if (lostAt === undefined || !isOutageReported) return nodes

  const next = new Draft(nodes)
  for (const [name, node] of Object.entries(nodes)) {
    if (!node.isOnline) continue

    const boot = node.boot?.isStallReported ? node.boot : expectBoot(node, lostAt)
    next.set(name, {
      ...node,
      boot,
      since: watchedMs,
      lostAt,
      lostUncertaintyMs: selfFencingMs,
      isUnseenSinceOutage: true,
    })
  }
  return next.value
}

/** Corosync lists a lost node as online until its token and consensus timeouts have passed: 8 s with three nodes. */
function estimateCorosyncDelayMs({ status }: ClusterSnapshot): number {
  const furtherNodes = Math.max(0, (status?.members.length ?? 0) - 2)
  const tokenMs = corosync.tokenMs + furtherNodes * corosync.tokenCoefficientMs
  return Math.round(tokenMs * (1 + corosync.consensusFactor))
}

function markOffline(
  name: string,
  node: NodeState,
  snapshot: ClusterSnapshot,
  unseenMs: number,
  collector: EventCollector,
): void {
  node.isOnline = false
  node.since = snapshot.watchedMs
  delete node.planned
  delete node.isFencingReported

  const outageAt = node.isUnseenSinceOutage ? node.lostAt : undefined
  node.lostAt = outageAt ?? collector.now
  node.lostUncertaintyMs = outageAt === undefined ? unseenMs + estimateCorosyncDelayMs(snapshot) : selfFencingMs
  if (isLeaving(name, node, snapshot)) node.planned = true

  const { mode = 'active' } = node
  collector.report('node.lost', name, {
    node: name,
    since: outageAt === undefined ? undefined : new Date(outageAt).toISOString(),
    planned: node.planned,
    values: mode === 'active' ? undefined : { mode },
  })
}

/** `lostAt` and `planned` stay until the next loss, because HA may recover guests of a node that is back already. */
function markOnline(name: string, node: NodeState, snapshot: ClusterSnapshot, collector: EventCollector): void {
  node.isOnline = true
  node.since = snapshot.watchedMs
  delete node.lrmDeadSince
  delete node.isLrmReported

  if (node.wasOnline) collector.report('node.back', name, { node: name })
  node.wasOnline = true
  node.onlineAt = collector.now
}

/** A mode that was written before the node's last boot is out of date and explains no new loss. */
function isLeaving(name: string, { mode, onlineAt = 0 }: NodeState, { manager }: ClusterSnapshot): boolean {
  const writtenAt = manager?.lrms[name]?.timestamp
  const isModeCurrent = writtenAt === undefined || writtenAt * 1000 >= onlineAt
  return mode !== undefined && leavingModes.has(mode) && isModeCurrent
}

function compareHaState(name: string, old: NodeState, node: NodeState, collector: EventCollector): void {
  if (old.ha === node.ha) return

  const report = (kind: EventKind, details: object = {}) =>
    collector.report(kind, name, { node: name, ...details }, collector.managerTime)

  if (old.ha === 'fence') {
    node.wasOnline = true
    report('node.fenced', plannedFlag(node))
  }
  if (node.ha === 'fence') {
    node.isFencingReported = true
    report('node.fencing', plannedFlag(node))
  }

  if (node.ha === 'maintenance') report('maintenance.on')
  if (old.ha === 'maintenance' && node.ha === 'online') report('maintenance.off')
}

/**
 * Reports the fencing of a node from which a guest was recovered, if no snapshot showed it: HA recovers guests only after
 * fencing, but passes that state within one round if the node's lock was free.
 */
export function inferFencing(name: string, nodes: Draft<NodeState>, collector: EventCollector): void {
  const node = nodes.get(name)
  if (!node || node.isFencingReported) return
  nodes.set(name, { ...node, isFencingReported: true })

  const details = { node: name, ...plannedFlag(node), values: { inferred: 1 } }
  collector.report('node.fencing', name, details, collector.managerTime)
  collector.report('node.fenced', name, details, collector.managerTime)
}

export const plannedFlag = (node: Pick<NodeState, 'planned'> | undefined): { planned?: true } =>
  node?.planned ? { planned: true } : {}

/** Reports LRMs that are dead or lost their lock although their node is online, and those that work again. */
export function compareLrms(snapshot: ClusterSnapshot, nodes: Draft<NodeState>, collector: EventCollector): void {
  for (const entry of snapshot.ha ?? []) {
    const { type, node: name, status } = entry
    const node = type === 'lrm' ? nodes.get(name) : undefined
    if (!node) continue

    const lrmHealth = judgeLrm(entry)
    const isUnreadable = lrmHealth.verdict === 'unknown' && lrmHealth.reason.kind === 'error'
    if (isUnreadable) continue

    const lrm = snapshot.manager?.lrms[name]
    const hasLostLock = lrm?.state === 'lost_agent_lock'
    const isDead = node.isOnline && (hasLostLock || lrmHealth.verdict !== 'alive')
    // Without the state of the LRM, nothing says that it has its lock again.
    const isUnknown = node.isOnline && !lrm

    if (isDead) {
      const unfamiliarCause = lrmHealth.verdict === 'unknown' ? 'unfamiliar' : undefined
      const details = { cause: hasLostLock ? 'lost-lock' : unfamiliarCause, raw: status }
      nodes.set(name, markLrmDead(name, node, details, snapshot, collector))
    } else if (!isUnknown) {
      nodes.set(name, clearDeadLrm(name, node, collector))
    }
  }
}

function markLrmDead(
  name: string,
  node: NodeState,
  { cause, raw }: { cause: string | undefined; raw: string },
  { watchedMs }: ClusterSnapshot,
  collector: EventCollector,
): NodeState {
  const lrmDeadSince = node.lrmDeadSince ?? watchedMs
  const isDue = !node.isLrmReported && !isBootAwaited(node) && watchedMs - lrmDeadSince >= lrmRestartMs
  if (!isDue) return { ...node, lrmDeadSince }

  collector.report('lrm.dead', name, { node: name, cause, raw })
  return { ...node, lrmDeadSince, isLrmReported: true }
}

function clearDeadLrm(name: string, node: NodeState, collector: EventCollector): NodeState {
  const { lrmDeadSince: _, isLrmReported, ...cleared } = node
  if (isLrmReported && node.isOnline) collector.report('lrm.back', name, { node: name })
  return cleared
}
