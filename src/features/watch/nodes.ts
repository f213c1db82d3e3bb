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
import type { EventKind } from '../../core/cluster-events.ts'
import { isManagerReporting } from '../../core/evidence/ha-protection.ts'
import { isUp } from '../../core/evidence/node-liveness.ts'
import { expectBoot } from './boots.ts'
import { Draft } from './copy-on-write.ts'
import { type EventCollector, preexistingCause, preexistingFaultAfterMs } from './event-collector.ts'
import { noteMissingNodes } from './freshness.ts'
import type { ManagerCondition } from './ha-manager.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { WatchedNode, WatchState } from './state.ts'

/** The LRM modes which show that a node is being shut down, rebooted or put into maintenance on purpose. */
const plannedLossModes = new Set(['shutdown', 'restart', 'maintenance'])
/** The defaults of corosync.conf. Clusters created with Proxmox VE 9.2 have a lower coefficient and react sooner. */
const corosyncDefaults = { tokenMs: 3000, tokenCoefficientMs: 650, consensusFactor: 1.2 }
/** How long a node can take to reset itself, and so stop its HA guests, after a cluster outage begins. */
const selfFencingMs = 70_000

/** The data from one poll that the comparison functions share. */
export interface PollFacts {
  snapshot: ClusterSnapshot
  /** Whether the HA manager is working, is dead, or has only an outdated status. */
  manager: ManagerCondition
  /** How long before this snapshot a change may have happened without us noticing. */
  unseenMs: number
  collector: EventCollector
}

/**
 * Reports the changes to each node, and returns the nodes' new state as a copy-on-write `Draft` that later steps can
 * still edit. A node is offline as soon as either corosync or the HA manager says so, and online when neither does.
 */
export function compareNodes(before: WatchState, poll: PollFacts): Draft<WatchedNode> {
  const { snapshot, collector } = poll
  const nodes = new Draft(before.nodes)
  // If the request for the members failed, keep the nodes as they are. An empty list would mark them all as removed.
  const members = snapshot.status?.members
  if (!members) return nodes

  const memberNames = new Set(members.map(({ name }) => name))
  const removedNames = nodes.keepOnly((name) => memberNames.has(name))
  for (const name of removedNames) collector.report('node.removed', name, { node: name })

  const isFirstSnapshot = Object.keys(before.nodes).length === 0
  for (const member of members) {
    const { name } = member
    const previous = nodes.get(name)
    const haState = chooseHaState(name, previous, poll)
    const isOnline = isUp(member) && !isLostForHa(haState)
    const mode = snapshot.manager?.lrms[name]?.mode

    const node = previous ? { ...previous } : createNodeState({ isOnline, haState }, snapshot)
    if (haState !== undefined) node.ha = haState
    if (mode !== undefined) node.mode = mode

    // A node that is already down in the first snapshot never changes from online to offline, so we report it
    // separately. This check ignores HA, which takes a while to accept a node that has just started.
    if (isUp(member)) delete node.isFoundOffline
    else if (isFirstSnapshot) node.isFoundOffline = true
    else if (node.isFoundOffline) reportFoundOffline(name, node, poll)

    if (previous) {
      // Handle the loss before the HA state, because the fencing events copy the `planned` flag that `markOffline`
      // sets.
      if (previous.isOnline && !isOnline) markOffline(name, node, poll)
      compareHaState(name, previous, node, collector)
      if (!previous.isOnline && isOnline) markOnline(name, node, poll)
      // If this node is lost later, that is a new failure, which must not be backdated to the cluster outage.
      delete node.isUnseenSinceOutage
    }
    nodes.set(name, node)
  }
  return nodes
}

/** Returns the HA state to use for a node, or `undefined` if HA has no usable information about it. */
function chooseHaState(
  name: string,
  previous: WatchedNode | undefined,
  { manager, snapshot }: PollFacts,
): string | undefined {
  if (manager === 'working') return snapshot.manager!.nodes[name]
  // The manager's status is missing or stale, so keep the last known state. Otherwise a node that only HA considers
  // lost would appear to be back.
  if (manager === 'outdated') return previous?.ha
  // A dead manager would keep listing a node as lost even after it has returned, so rely on corosync alone.
  return undefined
}

/** Returns whether this HA state means that the node is lost, or that HA hasn't accepted it back yet. */
export const isLostForHa = (haState: string | undefined): boolean =>
  haState === 'unknown' || haState === 'fence' || haState === 'gone'

/**
 * Creates the state for a node that we see for the first time. `wasOnline` decides whether `node.back` is reported when
 * the node comes online, which would be wrong for a node that is only just joining the cluster.
 */
function createNodeState(
  { isOnline, haState }: { isOnline: boolean; haState: string | undefined },
  snapshot: ClusterSnapshot,
): WatchedNode {
  // If the HA manager lists a node as anything but `online`, the node must have been online before. The exception is
  // when the whole cluster is just starting.
  const isMissing = isManagerReporting(snapshot.ha) && haState !== undefined && haState !== 'online'
  return { isOnline, wasOnline: isOnline || isMissing, since: snapshot.watchedMs }
}

/** Reports `node.lost` for a node that was already offline in the first snapshot and has stayed offline. */
function reportFoundOffline(name: string, node: WatchedNode, { snapshot, collector }: PollFacts): void {
  // Wait a few seconds first, because the first snapshot may have caught the node just before it came back.
  if (snapshot.watchedMs - node.since < preexistingFaultAfterMs) return

  delete node.isFoundOffline
  node.wasOnline = true
  collector.report('node.lost', name, { node: name, cause: preexistingCause })
}

/** Marks a node as offline, records when it was lost and whether that was planned, and reports `node.lost`. */
function markOffline(name: string, node: WatchedNode, { snapshot, unseenMs, collector }: PollFacts): void {
  node.isOnline = false
  node.since = snapshot.watchedMs
  // Clear the flags that are left over from the node's previous loss.
  delete node.planned
  delete node.isFencingReported

  // Guest downtimes are measured from `lostAt`. If the node was lost during an outage of the whole cluster,
  // `noteOutage` has already set that time.
  const outageAt = node.isUnseenSinceOutage ? node.lostAt : undefined
  node.lostAt = outageAt ?? collector.now
  node.lostUncertaintyMs = outageAt === undefined ? unseenMs + estimateCorosyncDelayMs(snapshot) : selfFencingMs
  if (isPlannedLoss(name, node, snapshot)) node.planned = true

  const { mode = 'active' } = node
  collector.report('node.lost', name, {
    node: name,
    since: outageAt === undefined ? undefined : new Date(outageAt).toISOString(),
    planned: node.planned,
    values: mode === 'active' ? undefined : { mode },
  })
}

/** Estimates how long corosync lists a lost node as online: its token plus consensus timeout, 8 s with three nodes. */
function estimateCorosyncDelayMs({ status }: ClusterSnapshot): number {
  const nodesBeyondTwo = Math.max(0, (status?.members.length ?? 0) - 2)
  const tokenMs = corosyncDefaults.tokenMs + nodesBeyondTwo * corosyncDefaults.tokenCoefficientMs
  return Math.round(tokenMs * (1 + corosyncDefaults.consensusFactor))
}

/**
 * Marks a node as online, and reports `node.back` if it has been online before. `lostAt` and `planned` are kept until
 * the next loss, because HA may still recover the node's guests after the node has returned.
 */
function markOnline(name: string, node: WatchedNode, { snapshot, collector }: PollFacts): void {
  node.isOnline = true
  node.since = snapshot.watchedMs
  // The LRM starts later than its node, so give it the full timeout again before reporting it as dead.
  delete node.lrmDeadSince
  delete node.isLrmReported

  if (node.wasOnline) collector.report('node.back', name, { node: name })
  node.wasOnline = true
  node.onlineAt = collector.now
}

/**
 * Returns whether the node's LRM mode shows that it went down on purpose. We ignore a mode that was written before the
 * node last came online: after a reboot it stays `shutdown` until the LRM writes again, which would make a crash look
 * planned.
 */
function isPlannedLoss(name: string, { mode, onlineAt = 0 }: WatchedNode, { manager }: ClusterSnapshot): boolean {
  const writtenAt = manager?.lrms[name]?.timestamp
  const isModeCurrent = writtenAt === undefined || writtenAt * 1000 >= onlineAt
  return mode !== undefined && plannedLossModes.has(mode) && isModeCurrent
}

/** Reports fencing and maintenance events when a node's HA state changes. */
function compareHaState(name: string, previous: WatchedNode, node: WatchedNode, collector: EventCollector): void {
  if (previous.ha === undefined || previous.ha === node.ha) return

  const report = (kind: EventKind, details: object = {}) =>
    collector.report(kind, name, { node: name, ...details }, collector.managerTime)

  // HA has no "fenced" state. We know that fencing is complete when the node leaves the `fence` state.
  if (previous.ha === 'fence') {
    node.wasOnline = true
    report('node.fenced', plannedFlag(node))
  }
  if (node.ha === 'fence') {
    // Without this flag, `inferFencing` would report the fencing again when a guest is recovered.
    node.isFencingReported = true
    report('node.fencing', plannedFlag(node))
  }

  if (node.ha === 'maintenance') report('maintenance.on')
  if (previous.ha === 'maintenance' && node.ha === 'online') report('maintenance.off')
}

/**
 * Reports that a node was fenced, unless that has been reported already. Call this when a guest was recovered from the
 * node. HA only recovers guests after fencing, but if the node's lock was free, it passes through the `fence` state
 * within a single round, so no snapshot shows it.
 */
export function inferFencing(name: string, nodes: Draft<WatchedNode>, collector: EventCollector): void {
  const node = nodes.get(name)
  if (!node || node.isFencingReported) return
  nodes.set(name, { ...node, isFencingReported: true })

  // `inferred` marks these events as deduced rather than observed.
  const details = { node: name, ...plannedFlag(node), values: { inferred: 1 } }
  collector.report('node.fencing', name, details, collector.managerTime)
  collector.report('node.fenced', name, details, collector.managerTime)
}

/** Returns `{ planned: true }` if the node went down on purpose, or else `{}`, to spread into an event's details. */
export const plannedFlag = (node: Pick<WatchedNode, 'planned'> | undefined): { planned?: true } =>
  node?.planned ? { planned: true } : {}

/**
 * Returns the nodes' state, adjusted for a cluster outage that has just ended. Must be called before `compareNodes`.
 *
 * While the cluster had no quorum or wasn't responding, any node may have been off or may have reset itself. So we
 * treat each online node as lost when it went missing, or else at the start of the outage. We also treat it as booting
 * until its uptime shows otherwise.
 */
export function noteOutage(before: WatchState, snapshot: ClusterSnapshot, nowMs: number): WatchState['nodes'] {
  const { nodes, freshness } = before
  const { lostAt, isLossReported, isUnseenReported, isSeenWithoutQuorum } = freshness
  // One or two failed polls are never reported, and don't count as an outage.
  const isOutageReported = isLossReported || isUnseenReported || isSeenWithoutQuorum
  if (lostAt === undefined || !isOutageReported) return nodes

  const missingSince = noteMissingNodes(before, snapshot, nowMs)
  const next = new Draft(nodes)
  for (const [name, node] of Object.entries(nodes)) {
    if (!node.isOnline) continue

    // Keep a boot that has been reported as stalled, or we would never report that it finished.
    const boot = node.boot?.isStallReported ? node.boot : expectBoot(node, lostAt)
    // A node that went missing at once was last seen just before the outage, so don't go back further than its start.
    const nodeLostAt = Math.max(lostAt, missingSince[name] ?? lostAt)
    const loss = { since: snapshot.watchedMs, lostAt: nodeLostAt, lostUncertaintyMs: selfFencingMs }
    next.set(name, { ...node, boot, ...loss, isUnseenSinceOutage: true })
  }
  return next.value
}
