/**
 * Reports what happened to a cluster's nodes between two polls: loss and return, removal, fencing and maintenance.
 * compare.ts calls it for each snapshot with quorum. It only computes events and the nodes' new state, and stores nothing.
 *
 * Two sources describe a node. Corosync, the membership layer, notices a loss within seconds. The high-availability
 * (HA) manager follows with its own states: `online`, `unknown`, then `fence` while it waits until the node must have
 * reset itself, after which the node's guests may start elsewhere.
 *
 * Each node's HA agent, the local resource manager (LRM), also publishes a mode. A node that disappears in the mode
 * `shutdown` was shut down on request, so its events are marked `planned` and are less severe.
 */
import type { EventKind } from '../../core/cluster-events.ts'
import { isManagerReporting } from '../../core/evidence/ha-protection.ts'
import { isUp } from '../../core/evidence/node-liveness.ts'
import { expectBoot } from './boots.ts'
import { Draft } from './copy-on-write.ts'
import { type EventCollector, preexistingCause, preexistingFaultAfterMs } from './event-collector.ts'
import type { ManagerCondition } from './ha-manager.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { WatchedNode, WatchState } from './state.ts'

/** The modes of the LRM on a node that was shut down, rebooted or put into maintenance on request. */
const leavingModes = new Set(['shutdown', 'restart', 'maintenance'])
/** The defaults of corosync.conf. Clusters created with Proxmox VE 9.2 have a lower coefficient, so they notice a loss sooner. */
const corosync = { tokenMs: 3000, tokenCoefficientMs: 650, consensusFactor: 1.2 }
/** Guests under HA stop at the beginning of an outage, or up to this much later, when their node resets itself. */
const selfFencingMs = 70_000

export interface PollFacts {
  snapshot: ClusterSnapshot
  manager: ManagerCondition
  /** For how long before this snapshot a change may have gone unnoticed. */
  unseenMs: number
  collector: EventCollector
}

/** A node is offline as soon as corosync or the HA manager says so, and online when both do. */
export function compareNodes(before: WatchState, poll: PollFacts): Draft<WatchedNode> {
  const { snapshot, collector } = poll
  const nodes = new Draft(before.nodes)
  // If the request for the members failed, the nodes keep their state. An empty list would report them all as removed.
  const members = snapshot.status?.members
  if (!members) return nodes

  const memberNames = new Set(members.map(({ name }) => name))
  const removedNames = nodes.keepOnly((name) => memberNames.has(name))
  for (const name of removedNames) collector.report('node.removed', name, { node: name })

  const isFirstSnapshot = Object.keys(before.nodes).length === 0
  for (const member of members) {
    const { name } = member
    const old = nodes.get(name)
    const haState = chooseHaState(name, old, poll)
    const isOnline = isUp(member) && !isLostForHa(haState)
    const mode = snapshot.manager?.lrms[name]?.mode

    const node = old ? { ...old } : createNodeState({ isOnline, haState }, snapshot)
    if (haState !== undefined) node.ha = haState
    if (mode !== undefined) node.mode = mode

    // A node that is down in the first snapshot never goes from online to offline, so it needs a report of its own.
    // Only corosync counts here, because HA takes a while to accept a node that has just started.
    if (isUp(member)) delete node.isFoundOffline
    else if (isFirstSnapshot) node.isFoundOffline = true
    else if (node.isFoundOffline) reportFoundOffline(name, node, poll)

    if (old) {
      // The loss comes before the fencing, whose events copy the `planned` that `markOffline` sets.
      if (old.isOnline && !isOnline) markOffline(name, node, poll)
      compareHaState(name, old, node, collector)
      if (!old.isOnline && isOnline) markOnline(name, node, poll)
      // A later loss of this node is a new failure, and must not be dated to the outage.
      delete node.isUnseenSinceOutage
    }
    nodes.set(name, node)
  }
  return nodes
}

function chooseHaState(
  name: string,
  old: WatchedNode | undefined,
  { manager, snapshot }: PollFacts,
): string | undefined {
  if (manager === 'working') return snapshot.manager!.nodes[name]
  // The manager's status is missing or stale. Without the last state, a node that only HA has lost would seem back.
  if (manager === 'outdated') return old?.ha
  // A dead manager would list a node that has returned as lost for ever, so corosync alone decides.
  return undefined
}

/** Whether the HA manager's state of a node says that it is lost, or not yet accepted again. */
export const isLostForHa = (haState: string | undefined): boolean =>
  haState === 'unknown' || haState === 'fence' || haState === 'gone'

/** Only the return of a node that `wasOnline` is reported: a node that is just joining the cluster is not "back". */
function createNodeState(
  { isOnline, haState }: { isOnline: boolean; haState: string | undefined },
  snapshot: ClusterSnapshot,
): WatchedNode {
  // The HA manager lists a node as not online only if it was online before, unless the whole cluster is just starting.
  const isMissing = isManagerReporting(snapshot.ha) && haState !== undefined && haState !== 'online'
  return { isOnline, wasOnline: isOnline || isMissing, since: snapshot.watchedMs }
}

function reportFoundOffline(name: string, node: WatchedNode, { snapshot, collector }: PollFacts): void {
  // The first snapshot may have caught a node that is just returning, so it gets a few seconds.
  if (snapshot.watchedMs - node.since < preexistingFaultAfterMs) return

  delete node.isFoundOffline
  node.wasOnline = true
  collector.report('node.lost', name, { node: name, cause: preexistingCause })
}

function markOffline(name: string, node: WatchedNode, { snapshot, unseenMs, collector }: PollFacts): void {
  node.isOnline = false
  node.since = snapshot.watchedMs
  // These two describe the previous loss.
  delete node.planned
  delete node.isFencingReported

  // Guests' downtimes count from `lostAt`. A node that is missing after an outage of the cluster went down with it.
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

/** Corosync lists a lost node as online until its token and consensus timeouts have passed: 8 s with three nodes. */
function estimateCorosyncDelayMs({ status }: ClusterSnapshot): number {
  const furtherNodes = Math.max(0, (status?.members.length ?? 0) - 2)
  const tokenMs = corosync.tokenMs + furtherNodes * corosync.tokenCoefficientMs
  return Math.round(tokenMs * (1 + corosync.consensusFactor))
}

/** `lostAt` and `planned` stay until the next loss, because HA may recover guests of a node that is back already. */
function markOnline(name: string, node: WatchedNode, { snapshot, collector }: PollFacts): void {
  node.isOnline = true
  node.since = snapshot.watchedMs
  // The LRM starts after its node, and gets the full time for that before it is reported as dead.
  delete node.lrmDeadSince
  delete node.isLrmReported

  if (node.wasOnline) collector.report('node.back', name, { node: name })
  node.wasOnline = true
  node.onlineAt = collector.now
}

/** After a reboot the mode stays `shutdown` until the LRM writes again. That stale mode must not make a crash `planned`. */
function isLeaving(name: string, { mode, onlineAt = 0 }: WatchedNode, { manager }: ClusterSnapshot): boolean {
  const writtenAt = manager?.lrms[name]?.timestamp
  const isModeCurrent = writtenAt === undefined || writtenAt * 1000 >= onlineAt
  return mode !== undefined && leavingModes.has(mode) && isModeCurrent
}

function compareHaState(name: string, old: WatchedNode, node: WatchedNode, collector: EventCollector): void {
  if (old.ha === undefined || old.ha === node.ha) return

  const report = (kind: EventKind, details: object = {}) =>
    collector.report(kind, name, { node: name, ...details }, collector.managerTime)

  // HA has no state "fenced": a node leaves `fence` when the fencing is complete.
  if (old.ha === 'fence') {
    node.wasOnline = true
    report('node.fenced', plannedFlag(node))
  }
  if (node.ha === 'fence') {
    // Without this flag, `inferFencing` would report the fencing again when a guest is recovered.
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
export function inferFencing(name: string, nodes: Draft<WatchedNode>, collector: EventCollector): void {
  const node = nodes.get(name)
  if (!node || node.isFencingReported) return
  nodes.set(name, { ...node, isFencingReported: true })

  const details = { node: name, ...plannedFlag(node), values: { inferred: 1 } }
  collector.report('node.fencing', name, details, collector.managerTime)
  collector.report('node.fenced', name, details, collector.managerTime)
}

export const plannedFlag = (node: Pick<WatchedNode, 'planned'> | undefined): { planned?: true } =>
  node?.planned ? { planned: true } : {}

/**
 * Called before `compareNodes`. While the cluster had no quorum or did not answer, any node may have been off or reset,
 * so each counts as lost at the beginning of that outage, and as booting until its uptime shows otherwise.
 */
export function noteOutage({ nodes, freshness }: WatchState, { watchedMs }: ClusterSnapshot): WatchState['nodes'] {
  const { lostAt, isLossReported, isUnseenReported, isSeenWithoutQuorum } = freshness
  // A poll or two without an answer are never reported, and are no outage.
  const isOutageReported = isLossReported || isUnseenReported || isSeenWithoutQuorum
  if (lostAt === undefined || !isOutageReported) return nodes

  const next = new Draft(nodes)
  for (const [name, node] of Object.entries(nodes)) {
    if (!node.isOnline) continue

    // A boot that was reported as stalled is kept, or its end would never be reported.
    const boot = node.boot?.isStallReported ? node.boot : expectBoot(node, lostAt)
    const loss = { since: watchedMs, lostAt, lostUncertaintyMs: selfFencingMs }
    next.set(name, { ...node, boot, ...loss, isUnseenSinceOutage: true })
  }
  return next.value
}
