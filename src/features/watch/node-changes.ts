import type { ManagedService } from '../../proxmox/port.ts'
import type { Draft } from './copy-on-write.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { NodeState, ServiceState, WatchState } from './state.ts'

/** A guest under HA before and after, with what explains the difference. */
export interface ServiceChange {
  sid: string
  old: ServiceState
  now: ManagedService
  before: WatchState
  snapshot: ClusterSnapshot
  nodes: Draft<NodeState>
}

/** HA waits at least a minute before it takes guests from a lost node; this leaves room for late rounds of the manager. */
const fencedAfterMs = 35_000
/** After so long without a snapshot, the guest may have been recovered or migrated: nobody can tell which. */
const unwatchedMs = 55_000
/** A guest can leave and return within two rounds of the HA manager. */
const roundTripMs = 20_000

const migrationStates = new Set(['migrate', 'relocate', 'request_start_balance'])
const settledStates = new Set(['started', 'request_stop', 'stopped'])

const isMigrating = (state: string): boolean => migrationStates.has(state)
const isFenced = (state: string): boolean => state === 'fence' || state === 'recovery'

/** The node that the guest was on. */
export const sourceOf = ({ old, nodes }: Pick<ServiceChange, 'old' | 'nodes'>): NodeState | undefined =>
  old.node === undefined ? undefined : nodes.get(old.node)

/**
 * Why a guest is on another node now, or still on the old one after a migration. `unwatched`: on another node, reason
 * unknown. Undefined: nothing to report. The first condition that applies decides.
 */
export function explainNodeChange(change: ServiceChange): 'recovered' | 'moved' | 'failed' | 'unwatched' | undefined {
  const { old, now, snapshot, before } = change
  if (now.state === 'error' || old.state === 'error') return undefined
  if (isFenced(old.state) && !isFenced(now.state)) {
    return now.state === 'stopped' || now.state === 'freeze' ? undefined : 'recovered'
  }
  if (old.node === now.node) return hasMigrationFailed(change) ? 'failed' : undefined
  // While HA is disarmed, people may migrate guests; HA learns of it when it is armed again.
  if (before.ha.isDisarmed || snapshot.manager?.disarm) return undefined
  if (wasSourceOffline(change)) return 'recovered'
  if (snapshot.gapMs > unwatchedMs) return 'unwatched'
  if (isMigrating(old.state)) return isSourceFenced(change) ? 'recovered' : 'moved'
  if (isSourceLost(change)) return 'recovered'
  // HA only takes note of a stopped guest that a person migrated.
  return old.state === 'stopped' ? undefined : 'moved'
}

const hasMigrationFailed = ({ sid, old, now, before, snapshot }: ServiceChange): boolean =>
  !before.tasks.busy?.includes(sid.split(':')[1]!) &&
  isMigrating(old.state) &&
  old.state !== 'request_start_balance' &&
  settledStates.has(now.state) &&
  snapshot.gapMs <= roundTripMs

const isSourceLost = (change: ServiceChange): boolean => {
  const source = sourceOf(change)
  return source !== undefined && !source.isOnline && source.ha !== 'maintenance'
}

/** Offline in both snapshots: no migration can have started there. */
const wasSourceOffline = (change: ServiceChange): boolean => {
  const { old, before } = change
  const source = old.node === undefined ? undefined : before.nodes[old.node]
  return !isMigrating(old.state) && source?.isOnline === false && isSourceLost(change)
}

/** Offline for so long that the migration cannot have succeeded. */
const isSourceFenced = (change: ServiceChange): boolean => {
  const source = sourceOf(change)
  return source !== undefined && !source.isOnline && change.snapshot.watchedMs - source.since >= fencedAfterMs
}
