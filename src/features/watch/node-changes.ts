/**
 * Infers why a guest under high availability (HA) is on another node. Proxmox shows where the guest is, but not how it
 * got there.
 *
 * After a node failure, the HA manager takes a guest through the states `fence` and `recovery`; in a migration, through
 * `migrate` or `relocate`. These states can pass between two polls, so the old node's state is used as well. For
 * example, a guest that was `started` on pve1 and is `started` on pve2 was recovered if pve1 is offline, and migrated
 * if it is online.
 */
import type { ManagedService } from '../../proxmox/port.ts'
import type { Draft } from './copy-on-write.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { ServiceState, WatchedNode, WatchState } from './state.ts'

/** A guest under HA before and after, with what explains the difference. */
export interface ServiceChange {
  sid: string
  old: ServiceState
  now: ManagedService
  before: WatchState
  snapshot: ClusterSnapshot
  nodes: Draft<WatchedNode>
}

/** HA waits at least a minute before it takes guests from a lost node; this leaves room for late rounds of the manager. */
const fencedAfterMs = 35_000
/** After so long without a snapshot, the guest may have been recovered or migrated: nobody can tell which. */
const maxExplainableGapMs = 55_000
/** A guest that HA fails back at once may be listed on the other node for only one round of the manager. */
const roundTripMs = 10_000

const migrationStates = new Set(['migrate', 'relocate', 'request_start_balance'])
const settledStates = new Set(['started', 'request_stop', 'stopped'])

const isMigrating = (state: string): boolean => migrationStates.has(state)
const isFenced = (state: string): boolean => state === 'fence' || state === 'recovery'

export const getSourceNode = ({ old, nodes }: Pick<ServiceChange, 'old' | 'nodes'>): WatchedNode | undefined =>
  old.node === undefined ? undefined : nodes.get(old.node)

/**
 * - `recovered`: HA restarted the guest after its node failed.
 * - `moved`: it migrated.
 * - `failed`: a migration ended with the guest still on the old node.
 * - `unwatched`: it is on another node after a gap between snapshots, for an unknown reason.
 */
type NodeChangeReason = 'recovered' | 'moved' | 'failed' | 'unwatched'

/** Returns undefined if there is nothing to report. The first condition that applies decides. */
export function explainNodeChange(change: ServiceChange): NodeChangeReason | undefined {
  const { old, now: current, snapshot, before } = change
  if (current.state === 'error' || old.state === 'error') return undefined

  const hasFencingEnded = isFenced(old.state) && !isFenced(current.state)
  if (hasFencingEnded) {
    const staysDown = current.state === 'stopped' || current.state === 'freeze'
    return staysDown ? undefined : 'recovered'
  }

  if (old.node === current.node) return hasMigrationFailed(change) ? 'failed' : undefined

  // While HA is disarmed, people may migrate guests; HA learns of it when it is armed again.
  if (before.ha.isDisarmed || snapshot.manager?.disarm) return undefined

  if (wasSourceOffline(change)) return 'recovered'
  if (snapshot.gapMs > maxExplainableGapMs) return 'unwatched'
  if (isMigrating(old.state)) return isSourceFenced(change) ? 'recovered' : 'moved'
  if (isSourceLost(change)) return 'recovered'

  // HA only takes note of a stopped guest that a person migrated.
  return old.state === 'stopped' ? undefined : 'moved'
}

function hasMigrationFailed({ sid, old, now: current, before, snapshot }: ServiceChange): boolean {
  const vmid = sid.split(':')[1]!
  if (before.tasks.busy?.includes(vmid)) return false

  const wasMigrating = isMigrating(old.state) && old.state !== 'request_start_balance'
  const isTooSoonForRoundTrip = Math.max(snapshot.gapMs, snapshot.simulatedGapMs ?? 0) <= roundTripMs
  return wasMigrating && settledStates.has(current.state) && isTooSoonForRoundTrip
}

function isSourceLost(change: ServiceChange): boolean {
  const source = getSourceNode(change)
  return source !== undefined && !source.isOnline && source.ha !== 'maintenance'
}

/** No migration can have started on a node that is offline in both snapshots. */
function wasSourceOffline(change: ServiceChange): boolean {
  const { old, before } = change
  const source = old.node === undefined ? undefined : before.nodes[old.node]
  return !isMigrating(old.state) && source?.isOnline === false && isSourceLost(change)
}

/** Whether the old node has been offline for so long that the migration cannot have succeeded. */
function isSourceFenced(change: ServiceChange): boolean {
  const source = getSourceNode(change)
  return source !== undefined && !source.isOnline && change.snapshot.watchedMs - source.since >= fencedAfterMs
}
