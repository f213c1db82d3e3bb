/**
 * Works out why an HA-managed guest is now on a different node. Proxmox shows where the guest is, but not how it got
 * there.
 *
 * After a node failure, the HA manager moves a guest through the states `fence` and `recovery`. In a migration, it goes
 * through `migrate` or `relocate`. These states can come and go between two polls, so we also look at the old node. For
 * example, a guest that was `started` on pve1 and is now `started` on pve2 was recovered if pve1 is offline, and
 * migrated if pve1 is online.
 */
import { isHaMoving } from '../../core/evidence/ha-protection.ts'
import type { ManagedService } from '../../proxmox/port.ts'
import type { CopyOnWriteRecord } from './copy-on-write.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { ServiceState, WatchedNode, WatchState } from './state.ts'

/** An HA guest's state in the previous and current poll, with the context needed to explain the difference. */
export interface ServiceChange {
  sid: string
  old: ServiceState
  now: ManagedService
  before: WatchState
  snapshot: ClusterSnapshot
  nodes: CopyOnWriteRecord<WatchedNode>
}

/**
 * How long a node must be offline before we assume fencing. HA waits at least a minute before it takes over a lost
 * node's guests, and we leave a margin for late rounds of the manager.
 */
const fencedAfterMs = 35_000
/** After a longer gap between snapshots, we can't tell whether a guest was recovered or migrated. */
const maxExplainableGapMs = 55_000
/** In a longer gap, a guest could have migrated and been failed back by HA, which can take just one manager round. */
const roundTripMs = 10_000

const settledStates = new Set(['started', 'request_stop', 'stopped'])

const isFenced = (state: string): boolean => state === 'fence' || state === 'recovery'

export const getSourceNode = ({ old, nodes }: Pick<ServiceChange, 'old' | 'nodes'>): WatchedNode | undefined =>
  old.node === undefined ? undefined : nodes.get(old.node)

/**
 * Why a guest did or didn't change nodes:
 *
 * - `recovered`: HA restarted the guest after its node failed.
 * - `moved`: the guest migrated.
 * - `failed`: a migration ended with the guest still on the old node.
 * - `unwatched`: the guest is on another node after a gap between snapshots, and we don't know why.
 */
type NodeChangeReason = 'recovered' | 'moved' | 'failed' | 'unwatched'

/** Returns the reason for the change, or `undefined` if there is nothing to report. The first matching rule wins. */
export function explainNodeChange(change: ServiceChange): NodeChangeReason | undefined {
  const { old, now: current, snapshot, before } = change
  if (current.state === 'error' || old.state === 'error') return undefined

  // Leaving `fence` or `recovery` means that HA has recovered the guest, unless it is to stay off.
  const hasFencingEnded = isFenced(old.state) && !isFenced(current.state)
  if (hasFencingEnded) {
    const staysDown = current.state === 'stopped' || current.state === 'freeze'
    return staysDown ? undefined : 'recovered'
  }

  if (old.node === current.node) return hasMigrationFailed(change) ? 'failed' : undefined

  // While HA is disarmed, users may migrate guests themselves. HA only notices once it is armed again.
  if (before.ha.isDisarmed || snapshot.manager?.disarm) return undefined

  // The guest is on another node, and we saw no fencing. Decide by the state of the node that it came from.
  if (wasSourceOffline(change)) return 'recovered'
  if (snapshot.gapMs > maxExplainableGapMs) return 'unwatched'
  if (isHaMoving(old.state)) return isSourceFenced(change) ? 'recovered' : 'moved'
  if (isSourceLost(change)) return 'recovered'

  // For a stopped guest, HA is only taking note of a migration that a user made.
  return old.state === 'stopped' ? undefined : 'moved'
}

/** Returns whether a guest that is still on the same node has just finished an unsuccessful migration. */
function hasMigrationFailed({ sid, old, now: current, before, snapshot }: ServiceChange): boolean {
  const vmid = sid.split(':')[1]!
  // HA abandons a move that it began only because another task had locked the guest. That isn't a failure.
  if (before.tasks.busy?.includes(vmid)) return false

  // `request_start_balance` only picks the node for a start, so staying on the same node is a normal result.
  const wasMigrating = isHaMoving(old.state) && old.state !== 'request_start_balance'
  const isTooSoonForRoundTrip = Math.max(snapshot.gapMs, snapshot.simulatedGapMs ?? 0) <= roundTripMs
  return wasMigrating && settledStates.has(current.state) && isTooSoonForRoundTrip
}

function isSourceLost(change: ServiceChange): boolean {
  const source = getSourceNode(change)
  return source !== undefined && !source.isOnline && source.ha !== 'maintenance'
}

/** Returns whether the old node was offline in both snapshots, in which case no migration can have started on it. */
function wasSourceOffline(change: ServiceChange): boolean {
  const { old, before } = change
  const source = old.node === undefined ? undefined : before.nodes[old.node]
  return !isHaMoving(old.state) && source?.isOnline === false && isSourceLost(change)
}

/** Returns whether the old node has been offline for so long that the migration can't have succeeded. */
function isSourceFenced(change: ServiceChange): boolean {
  const source = getSourceNode(change)
  return source !== undefined && !source.isOnline && change.snapshot.watchedMs - source.since >= fencedAfterMs
}
