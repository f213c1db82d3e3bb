/**
 * Stores with an incident our prediction of what HA will do with the guests of a failed node.
 *
 * The prediction depends on each guest's start blockers: the disks, bridges or devices that would prevent it from
 * starting on another node. Only the guest's own node can report those, so a worker process reads them in advance and
 * the incident stores them. Any process can then redo the prediction while the node is down, for example after an admin
 * has changed an HA group.
 */
import type { HaSnapshot } from '../../cluster/guests/ha-state.ts'
import type { StartBlocker } from '../../cluster/guests/start-blockers.ts'
import {
  type FindStartBlockers,
  type PredictedRecovery,
  predictRecoveries,
} from '../../cluster/ha/prediction/recovery.ts'
import type { ObservedGuest } from './affected.ts'
import type { AffectedGuest, Incident } from './incidents.ts'

/** Returns a function that looks up the start blockers stored in these incidents, by guest and node. */
export function indexStoredBlockers(incidents: readonly Incident[]): FindStartBlockers {
  const blockersByGuest = new Map<string, readonly StartBlocker[]>()
  for (const { guest, state, failover } of incidents.flatMap(({ affected }) => affected)) {
    // Ignore guests that aren't down anymore, because they may have been reconfigured since.
    if (state !== 'down') continue

    if (failover?.startBlockers) blockersByGuest.set(`${guest} ${failover.node}`, failover.startBlockers)
  }
  return (sid, node) => blockersByGuest.get(`${sid} ${node}`)
}

/**
 * Adds to each HA guest its start blockers and, if its node isn't responding, the prediction of its recovery.
 *
 * @param ha HA's state and rules, or `undefined` if they weren't read.
 */
export function addFailovers(
  guests: readonly ObservedGuest[],
  ha: HaSnapshot | undefined,
  findStartBlockers: FindStartBlockers,
): ObservedGuest[] {
  const failedNodes = new Set(guests.filter(({ isUnreachable }) => isUnreachable).map(({ node }) => node))
  const recoveries = ha && predictRecoveries(ha, [...failedNodes], findStartBlockers)

  return guests.map((observed) => {
    const { guest, node, haState } = observed
    if (haState === undefined) return observed

    const failover = { node, startBlockers: findStartBlockers(guest, node), recovery: recoveries?.get(guest) }
    return { ...observed, failover }
  })
}

/** Returns the stored prediction for a guest, unless the guest has since moved to another node. */
export function findStoredRecovery({ node, failover }: AffectedGuest): PredictedRecovery | undefined {
  return failover?.node === node ? failover?.recovery : undefined
}
