/**
 * Reports what happens to HA-managed guests, by comparing the HA manager's status between two polls. HA calls these
 * guests services, and gives them IDs (`sid`) like `vm:100` or `ct:101`.
 *
 * The manager assigns each service a node and a state. When a node fails, its services go from `started` through
 * `fence` and `recovery` to `started` on another node. A service that stays in `recovery` has no node that can take it.
 * `error` means that HA has given up, and `freeze` means that HA leaves the guest alone while the node's HA service
 * (LRM) restarts.
 */
import type { EventKind } from '../../core/cluster-events.ts'
import { isFamiliarHaState } from '../../core/evidence/ha-protection.ts'
import type { ManagedService } from '../../proxmox/port.ts'
import { type CopyOnWriteRecord, CopyOnWriteTable } from './copy-on-write.ts'
import { type EventCollector, preexistingCause } from './event-collector.ts'
import { explainNodeChange, getSourceNode, type ServiceChange } from './node-changes.ts'
import { inferFencing } from './nodes.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { ServiceState, WatchedNode, WatchState } from './state.ts'
import { canGetStuck } from './stuck.ts'

export interface ComparedServices {
  services: CopyOnWriteTable<ServiceState>
  /** The guests that have been removed from HA since the previous snapshot. */
  removed: readonly string[]
  /** The guests that are in a temporary state or not yet running after a recovery. Small even in a large cluster. */
  unsettled: readonly string[]
}

type ReportGuestEvent = (kind: EventKind, details: object) => void

/** Returns the services unchanged, for a snapshot without a current manager status. */
export const keepServices = ({ services }: WatchState): ComparedServices => ({
  services: new CopyOnWriteTable(services),
  removed: [],
  unsettled: [],
})

/**
 * Reports HA guests that were recovered, moved or frozen, that failed or have no target node, or that were removed from
 * HA with a problem still open. A guest that is new to HA is only reported if it is in the `error` state.
 *
 * We read the manager's status because all its entries are from the same moment, unlike those of
 * `/cluster/ha/status/current`.
 */
export function compareServices(
  before: WatchState,
  snapshot: ClusterSnapshot,
  nodes: CopyOnWriteRecord<WatchedNode>,
  collector: EventCollector,
): ComparedServices {
  const services = CopyOnWriteTable.indexed(before.services)
  const managedServices = snapshot.manager?.services ?? {}
  const unsettled: string[] = []

  const sids = Object.keys(managedServices)
  // Avoid `for…of`, which allocates an object per guest unless V8 has optimized this function.
  for (let i = 0; i < sids.length; i++) {
    const sid = sids[i]!
    const current = managedServices[sid]!
    let service = services.get(sid)
    if (!service) {
      service = createServiceState(current, snapshot)
      services.set(sid, service)
      if (current.state === 'error')
        collector.report('guest.error', sid, { guest: sid, node: current.node, cause: preexistingCause })
    } else if (!isUnchanged(service, current)) {
      service = compareService({ sid, old: service, now: current, before, snapshot, nodes }, collector)
      services.set(sid, service)
    }

    if (service.recovery || canGetStuck(service.state)) unsettled.push(sid)
  }

  // If the counts match, no service was removed and we can skip the pass over all services.
  const removed = services.size === sids.length ? [] : services.keepOnly((sid) => Object.hasOwn(managedServices, sid))
  const oldServices = new CopyOnWriteTable(before.services)
  for (const sid of removed) reportRemoved(sid, oldServices.get(sid)!, collector)

  return { services, removed, unsettled }
}

function isUnchanged(old: ServiceState, current: ManagedService): boolean {
  const isSameStatus = old.state === current.state && old.node === current.node && old.target === current.target
  // A guest in `recovery` needs an update on each poll until we have reported that it has no target.
  const isCountingSnapshots = old.state === 'recovery' && old.noTargetCount !== noTargetSnapshots
  return isSameStatus && old.recovery === undefined && !isCountingSnapshots
}

/** How many snapshots must show `recovery` before we report a missing target. At first HA may still be choosing one. */
const noTargetSnapshots = 2

function createServiceState({ node, state, target }: ManagedService, { watchedMs }: ClusterSnapshot): ServiceState {
  return { node, state, target, since: watchedMs }
}

/**
 * Reports what has happened to one guest, and returns its new record. `since` is reset if its state or node changed.
 */
function compareService(change: ServiceChange, collector: EventCollector): ServiceState {
  const { sid, old, now: current, snapshot } = change
  const report: ReportGuestEvent = (kind, details) =>
    collector.report(kind, sid, { guest: sid, node: current.node, ...details }, collector.managerTime)

  const next = createServiceState(current, snapshot)
  if (old.state === current.state && old.node === current.node) next.since = old.since
  if (old.isStuckReported && next.since === old.since) next.isStuckReported = true
  if (old.recovery) next.recovery = old.recovery

  reportNodeChange(change, next, collector, report)
  if (old.state !== current.state) reportStateChange(change, report)

  if (current.state === 'recovery') {
    next.noTargetCount = Math.min((old.noTargetCount ?? 0) + 1, noTargetSnapshots)
    const isNew = next.noTargetCount === noTargetSnapshots && old.noTargetCount !== noTargetSnapshots
    if (isNew) report('guest.no-target', plannedFlag(getSourceNode(change)))
  }
  return next
}

function reportStateChange(change: ServiceChange, report: ReportGuestEvent): void {
  const { old, now: current, snapshot, before } = change
  if (old.state === 'error' && isFamiliarHaState(current.state)) report('guest.error-cleared', {})
  if (current.state === 'error') report('guest.error', describeStartFailure(current))

  const isDisarmed = before.ha.isDisarmed || snapshot.manager?.disarm
  if (current.state === 'freeze' && !isDisarmed) report('guest.frozen', describeFreeze(change))
}

/** The HA states in which a guest is supposed to be running. */
const runningStates = new Set(['started', 'request_start', 'request_start_balance', 'migrate', 'relocate'])

/** Reports a move, failed move or recovery. After a recovery, sets `next.recovery` to measure the downtime. */
function reportNodeChange(
  change: ServiceChange,
  next: ServiceState,
  collector: EventCollector,
  report: ReportGuestEvent,
): void {
  const { old, now: current, nodes, snapshot } = change
  const route = { from: old.node, to: current.node }

  const reason = explainNodeChange(change)
  if (reason === 'failed') report('guest.move-failed', { from: old.node, to: old.target })
  if (reason === 'unwatched') {
    // Use the poll's time instead of the manager's, so that this comes after any loss of the old node.
    collector.report('guest.moved', change.sid, { guest: change.sid, node: current.node, ...route, cause: 'unwatched' })
  }
  if (reason === 'moved') {
    // HA also moves a guest that it couldn't start, and lists the nodes that it has tried in `failedNodes`.
    const hasFailedThere = old.node !== undefined && current.failedNodes?.includes(old.node)
    report('guest.moved', { ...route, cause: hasFailedThere ? 'start-failed' : undefined })
  }
  if (reason !== 'recovered') return

  if (old.node !== undefined && old.node !== current.node) inferFencing(old.node, nodes, collector)
  const source = getSourceNode(change)
  report('guest.recovered', { ...route, ...plannedFlag(source) })

  if (!runningStates.has(current.state)) return
  next.recovery ??= {
    downAt: source?.lostAt ?? collector.now,
    uncertaintyMs: source?.lostUncertaintyMs ?? snapshot.gapMs,
    ...plannedFlag(source),
  }
}

function describeStartFailure({ failedNodes = [] }: ManagedService) {
  if (failedNodes.length === 0) return {}
  return { cause: 'start-failed', values: { tried: failedNodes.join(', ') } }
}

/**
 * Marks a freeze as planned if the node's LRM is restarting for an update. A node reboot also freezes guests, but
 * doesn't use the mode `restart`.
 */
function describeFreeze({ now: current, snapshot }: ServiceChange) {
  const mode = current.node === undefined ? undefined : snapshot.manager?.lrms[current.node]?.mode
  return mode === 'restart' ? { planned: true, cause: 'lrm-restart' } : {}
}

/** The problem that we report for each HA state. It ends if the guest is removed from HA, which then won't solve it. */
const problemByState: Readonly<Record<string, EventKind>> = {
  error: 'guest.error',
  recovery: 'guest.no-target',
  freeze: 'guest.frozen',
}

function reportRemoved(sid: string, old: ServiceState, collector: EventCollector): void {
  const problem = problemByState[old.state]
  const hasProblem = problem !== undefined && collector.hasReported(problem, sid)
  if (!hasProblem && !old.recovery && !old.isStuckReported) return
  collector.report('guest.unmanaged', sid, { guest: sid, node: old.node }, collector.managerTime)
}

/** Returns `{ planned: true }` if the node went down on purpose, or else `{}`, to spread into an event's details. */
const plannedFlag = (node: Pick<WatchedNode, 'planned'> | undefined): { planned?: true } =>
  node?.planned ? { planned: true } : {}
