import { Draft } from './copy-on-write.ts'
import type { EventCollector } from './event-collector.ts'
import { type ClusterSnapshot, isMasterWorking } from './snapshot.ts'
import type { NodeState, WatchState } from './state.ts'

/** LRM modes of a node that was shut down, rebooted or put into maintenance on request. */
const leavingModes = new Set(['shutdown', 'restart', 'maintenance'])
/** Corosync notices the loss of a node this late. */
const corosyncTokenMs = 4_000
/** Guests under HA stop at the beginning of an outage, or up to this much later, when their node resets itself. */
const selfFencingMs = 70_000
/** After the boot of a node corosync is online before its LRM, so a silent LRM is reported only after this time. */
const lrmStartMs = 60_000

/** Whether the HA manager's state of a node says that it is lost, or not yet accepted again. */
export const isMissed = (haState: string | undefined): boolean =>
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
  collector: EventCollector,
): Draft<NodeState> {
  const nodes = new Draft(before.nodes)
  const members = snapshot.status?.members
  if (!members) return nodes
  const names = new Set(members.map(({ name }) => name))
  for (const name of nodes.keepOnly((one) => names.has(one))) collector.report('node.removed', name, { node: name })
  for (const { name, online } of members) {
    const old = nodes.get(name)
    const haState = haStates ? haStates[name] : old?.ha
    const isOnline = online && !isMissed(haState)
    const mode = snapshot.manager?.lrms[name]?.mode ?? old?.mode
    const state = { ...(haState === undefined ? {} : { ha: haState }), ...(mode === undefined ? {} : { mode }) }
    if (!old) {
      // HA misses only nodes that were online before, unless the whole cluster is just starting.
      const isMissing = isMasterWorking(snapshot) && haState !== undefined && haState !== 'online'
      nodes.set(name, { isOnline, wasOnline: isOnline || isMissing, since: snapshot.watchedMs, ...state })
      continue
    }
    const node: NodeState = { ...old, ...state }
    if (old.isOnline && !isOnline) markOffline(name, node, snapshot, collector)
    if (haState !== undefined && old.ha !== undefined) compareHaState(name, old, node, collector)
    if (!old.isOnline && isOnline) markOnline(name, node, snapshot, collector)
    delete node.isUnseenSinceOutage
    nodes.set(name, node)
  }
  return nodes
}

/** After a loss of quorum or of all connections, any node may have been off or reset since its beginning. */
export function noteOutage({ nodes, freshness }: WatchState, { watchedMs }: ClusterSnapshot): WatchState['nodes'] {
  const { lostAt, isLossReported, isUnseenReported } = freshness
  if (lostAt === undefined || !(isLossReported || isUnseenReported)) return nodes
  const next = new Draft(nodes)
  for (const [name, node] of Object.entries(nodes)) {
    if (node.isOnline)
      next.set(name, { ...node, since: watchedMs, lostAt, lostUncertaintyMs: selfFencingMs, isUnseenSinceOutage: true })
  }
  return next.value
}

function markOffline(name: string, node: NodeState, snapshot: ClusterSnapshot, collector: EventCollector): void {
  node.isOnline = false
  node.since = snapshot.watchedMs
  delete node.planned
  delete node.isFencingReported
  const outageAt = node.isUnseenSinceOutage ? node.lostAt : undefined
  const since = outageAt === undefined ? undefined : new Date(outageAt).toISOString()
  node.lostAt = outageAt ?? collector.now
  node.lostUncertaintyMs = outageAt === undefined ? snapshot.gapMs + corosyncTokenMs : selfFencingMs
  if (isLeaving(name, node, snapshot)) node.planned = true
  const values = node.mode === undefined || node.mode === 'active' ? {} : { values: { mode: node.mode } }
  collector.report('node.lost', name, { node: name, since, ...plannedOf(node), ...values })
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
  return mode !== undefined && leavingModes.has(mode) && (writtenAt === undefined || writtenAt * 1000 >= onlineAt)
}

function compareHaState(name: string, old: NodeState, node: NodeState, collector: EventCollector): void {
  if (old.ha === node.ha) return
  const report = (kind: Parameters<EventCollector['report']>[0], details: object = {}) =>
    collector.report(kind, name, { node: name, ...details }, collector.managerTime)
  if (old.ha === 'fence') {
    node.wasOnline = true
    report('node.fenced', plannedOf(node))
  }
  if (node.ha === 'fence') {
    node.isFencingReported = true
    report('node.fencing', plannedOf(node))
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
  const details = { node: name, ...plannedOf(node), values: { inferred: 1 } }
  collector.report('node.fencing', name, details, collector.managerTime)
  collector.report('node.fenced', name, details, collector.managerTime)
}

export const plannedOf = (node: Pick<NodeState, 'planned'> | undefined): { planned?: true } =>
  node?.planned ? { planned: true } : {}

/** Reports LRMs that are dead or lost their lock although their node is online, and those that work again. */
export function compareLrms(snapshot: ClusterSnapshot, nodes: Draft<NodeState>, collector: EventCollector): void {
  for (const entry of snapshot.ha ?? []) {
    const node = entry.type === 'lrm' ? nodes.get(entry.node) : undefined
    if (!node || entry.status.includes('unable to read')) continue
    const lrm = snapshot.manager?.lrms[entry.node]
    const hasLostLock = lrm?.state === 'lost_agent_lock'
    const isDead = node.isOnline && (hasLostLock || entry.status.includes('old timestamp'))
    if (!isDead) {
      // Without the state of the LRM, nothing says that it has its lock again.
      if (!lrm && node.isOnline) continue
      const { lrmDeadSince, isLrmReported, ...rest } = node
      if (lrmDeadSince !== undefined || isLrmReported) nodes.set(entry.node, rest)
      if (isLrmReported && node.isOnline) collector.report('lrm.back', entry.node, { node: entry.node })
      continue
    }
    const since = node.lrmDeadSince ?? snapshot.watchedMs
    const isDue = !node.isLrmReported && snapshot.watchedMs - since >= lrmStartMs
    nodes.set(entry.node, { ...node, lrmDeadSince: since, ...(isDue ? { isLrmReported: true as const } : {}) })
    const cause = hasLostLock ? 'lost-lock' : undefined
    if (isDue) collector.report('lrm.dead', entry.node, { node: entry.node, cause, raw: entry.status })
  }
}
