/**
 * Detects that a guest starts from a stale replica after its node was shut down cleanly.
 *
 * We assume that a running guest writes all the time, so its replica is only complete after a sync that follows the
 * guest's stop. A power cut always loses the writes since the last sync, and isn't recorded.
 */
import { type GuestConfig, guestsOn } from '../model/guests.ts'
import type { Cause } from '../model/harm.ts'
import type { NodeContext, SimCluster, SimNode } from '../model/model.ts'
import { jobsOf, lastSyncAt, type ReplicationJob } from '../model/replication.ts'
import { findPowerCause } from './nodes.ts'
import { recordHarm } from './record.ts'

/** Where and when each guest last stopped, in whole seconds like the times of a replication job. */
const lastStops = new WeakMap<GuestConfig, { node: string; at: number }>()
/** The nodes whose replica of the guest was incomplete when the guest's own node was shut down. */
const staleReplicas = new WeakMap<GuestConfig, { nodes: string[]; cause: Cause | undefined }>()
/** The guests that HA has moved to a stale replica, with the request that shut their old node down. */
const staleGuests = new WeakMap<GuestConfig, Cause | undefined>()

export function noteLastWrite({ clock }: SimCluster, guest: GuestConfig): void {
  lastStops.set(guest, { node: guest.node, at: Math.floor(clock.now()) })
}

/** Returns when the guest last wrote to its disks on this node, or 0 if it hasn't since it got there. */
function findLastWrite(node: SimNode, guest: GuestConfig): number {
  if (node.processes.has(guest.vmid)) return Number.POSITIVE_INFINITY

  const lastStop = lastStops.get(guest)
  return lastStop?.node === node.name ? lastStop.at : 0
}

/** Remembers which replicas of the node's guests are incomplete. Call this just before the node goes off. */
export function noteReplicasAtHalt(sim: SimCluster, node: SimNode, how: 'shutdown' | 'cut'): void {
  const cause = how === 'shutdown' ? findPowerCause(node) : undefined
  for (const guest of guestsOn(node.config, node)) {
    const lastWrite = findLastWrite(node, guest)
    const isStale = (job: ReplicationJob): boolean => lastSyncAt(job, sim.clock.now()) < lastWrite
    const staleJobs = jobsOf(node.config, guest).filter(isStale)
    staleReplicas.set(guest, { nodes: staleJobs.map(({ target }) => target), cause })
  }
}

/** Remembers that HA recovers the guest to `target`. Unlike a migration, a recovery can't sync the replica first. */
export function noteRecovery(guest: GuestConfig, target: string): void {
  const stale = staleReplicas.get(guest)
  if (stale?.nodes.includes(target)) staleGuests.set(guest, stale.cause)
}

/** Records harm if the guest that is starting has been recovered to a stale replica. */
export function noteStartFromReplica({ sim, node }: NodeContext, guest: GuestConfig): void {
  const cause = staleGuests.get(guest)
  staleGuests.delete(guest)
  staleReplicas.delete(guest)
  recordHarm(sim, cause, { kind: 'stale-replica', node: node.name, vmids: [guest.vmid], subject: node.name })
}
