import type { EventKind } from '../../core/cluster-events.ts'
import { isFamiliarHaState } from '../../core/evidence/ha-protection.ts'
import type { ManagedService } from '../../proxmox/port.ts'
import { type Draft, TableDraft } from './copy-on-write.ts'
import type { EventCollector } from './event-collector.ts'
import { foundCause } from './found-faults.ts'
import { explainNodeChange, type ServiceChange, sourceOf } from './node-changes.ts'
import { inferFencing, plannedFlag } from './nodes.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { NodeState, ServiceState, WatchState } from './state.ts'
import { canGetStuck } from './stuck.ts'

export interface ComparedServices {
  services: TableDraft<ServiceState>
  /** Guests that were removed from HA since the previous snapshot. */
  removed: readonly string[]
  /** Guests in a state that must end, or not yet running after a recovery: few, however many guests there are. */
  unsettled: readonly string[]
}

type ReportGuestEvent = (kind: EventKind, details: object) => void

/** For a snapshot without a current manager status. */
export const keepServices = ({ services }: WatchState): ComparedServices => ({
  services: new TableDraft(services),
  removed: [],
  unsettled: [],
})

/**
 * Reports what happened to guests under HA: recovered, moved, failed, frozen, without a target, removed while HA still
 * had to do something. Reads the manager's status, whose entries are all of the same moment, unlike the list of
 * `/cluster/ha/status/current`. A guest that is new under HA is reported only if HA has given it up.
 */
export function compareServices(
  before: WatchState,
  snapshot: ClusterSnapshot,
  nodes: Draft<NodeState>,
  collector: EventCollector,
): ComparedServices {
  const services = new TableDraft(before.services)
  const current = snapshot.manager?.services ?? {}
  const unsettled: string[] = []

  const sids = Object.keys(current)
  for (const sid of sids) {
    const now = current[sid]!
    let service = services.get(sid)
    if (!service) {
      service = newService(now, snapshot)
      services.set(sid, service)
      if (now.state === 'error') collector.report('guest.error', sid, { guest: sid, node: now.node, cause: foundCause })
    } else if (!isUnchanged(service, now)) {
      service = compareService({ sid, old: service, now, before, snapshot, nodes }, collector)
      services.set(sid, service)
    }

    if (service.recovery || canGetStuck(service.state)) unsettled.push(sid)
  }

  // With equal numbers none was removed, which saves a pass over all of them.
  const removed = services.size === sids.length ? [] : services.keepOnly((sid) => Object.hasOwn(current, sid))
  const oldServices = new TableDraft(before.services)
  for (const sid of removed) reportRemoved(sid, oldServices.get(sid)!, collector)

  return { services, removed, unsettled }
}

function isUnchanged(old: ServiceState, now: ManagedService): boolean {
  const isSameStatus = old.state === now.state && old.node === now.node && old.target === now.target
  const isCountingSnapshots = old.state === 'recovery' && old.noTargetCount !== noTargetSnapshots
  return isSameStatus && old.recovery === undefined && !isCountingSnapshots
}

/** In one snapshot, HA may still be choosing a node. */
const noTargetSnapshots = 2

function newService({ node, state, target }: ManagedService, { watchedMs }: ClusterSnapshot): ServiceState {
  return { node, state, target, since: watchedMs }
}

function compareService(change: ServiceChange, collector: EventCollector): ServiceState {
  const { sid, old, now, snapshot } = change
  const report: ReportGuestEvent = (kind, details) =>
    collector.report(kind, sid, { guest: sid, node: now.node, ...details }, collector.managerTime)

  const next = newService(now, snapshot)
  if (old.state === now.state && old.node === now.node) next.since = old.since
  if (old.isStuckReported && next.since === old.since) next.isStuckReported = true
  if (old.recovery) next.recovery = old.recovery

  reportNodeChange(change, next, collector, report)
  if (old.state !== now.state) reportStateChange(change, report)

  if (now.state === 'recovery') {
    next.noTargetCount = Math.min((old.noTargetCount ?? 0) + 1, noTargetSnapshots)
    const isNew = next.noTargetCount === noTargetSnapshots && old.noTargetCount !== noTargetSnapshots
    if (isNew) report('guest.no-target', plannedFlag(sourceOf(change)))
  }
  return next
}

function reportStateChange(change: ServiceChange, report: ReportGuestEvent): void {
  const { old, now, snapshot, before } = change
  if (old.state === 'error' && isFamiliarHaState(now.state)) report('guest.error-cleared', {})
  if (now.state === 'error') report('guest.error', describeStartFailure(now))

  const isDisarmed = before.ha.isDisarmed || snapshot.manager?.disarm
  if (now.state === 'freeze' && !isDisarmed) report('guest.frozen', describeFreeze(change))
}

/** States of a guest that should be running. */
const runningStates = new Set(['started', 'request_start', 'request_start_balance', 'migrate', 'relocate'])

function reportNodeChange(
  change: ServiceChange,
  next: ServiceState,
  collector: EventCollector,
  report: ReportGuestEvent,
): void {
  const { old, now, nodes, snapshot } = change
  const route = { from: old.node, to: now.node }

  const reason = explainNodeChange(change)
  if (reason === 'failed') report('guest.move-failed', { from: old.node, to: old.target })
  if (reason === 'unwatched') report('guest.moved', { ...route, cause: 'unwatched' })
  if (reason === 'moved') {
    const hasFailedThere = old.node !== undefined && now.failedNodes?.includes(old.node)
    report('guest.moved', { ...route, cause: hasFailedThere ? 'start-failed' : undefined })
  }
  if (reason !== 'recovered') return

  if (old.node !== undefined && old.node !== now.node) inferFencing(old.node, nodes, collector)
  const source = sourceOf(change)
  report('guest.recovered', { ...route, ...plannedFlag(source) })

  if (!runningStates.has(now.state)) return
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

/** An LRM freezes its guests when it restarts for an update, and when its node reboots. Only the first has this mode. */
function describeFreeze({ now, snapshot }: ServiceChange) {
  const mode = now.node === undefined ? undefined : snapshot.manager?.lrms[now.node]?.mode
  return mode === 'restart' ? { planned: true, cause: 'lrm-restart' } : {}
}

/** Reported problems that end when HA no longer manages the guest, because HA will not solve them any more. */
const problemOfState: Readonly<Record<string, EventKind>> = {
  error: 'guest.error',
  recovery: 'guest.no-target',
  freeze: 'guest.frozen',
}

function reportRemoved(sid: string, old: ServiceState, collector: EventCollector): void {
  const problem = problemOfState[old.state]
  const hasProblem = problem !== undefined && collector.hasReported(problem, sid)
  if (!hasProblem && !old.recovery && !old.isStuckReported) return
  collector.report('guest.unmanaged', sid, { guest: sid, node: old.node }, collector.managerTime)
}
