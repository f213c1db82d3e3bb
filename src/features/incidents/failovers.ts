/**
 * Keeps in an incident what HA will do with the guests of a failed node.
 *
 * That depends on each guest's disks, bridges and devices, which only its own node gives out. So the worker reads them
 * in advance, and the incident stores them. Every process can then repeat the prediction from the incident while the
 * node is down, for example after somebody has changed a group.
 */
import { type HaSnapshot, vmidOfSid } from '../../cluster/guests/ha-state.ts'
import type { StartBlocker } from '../../cluster/guests/start-blockers.ts'
import {
  type FindStartBlockers,
  type PredictedRecovery,
  predictRecoveries,
} from '../../cluster/ha/prediction/recovery.ts'
import type { ObservedGuest } from './affected.ts'
import type { AffectedGuest, Incident } from './incidents.ts'

/** Returns a function that looks up the start blockers which these incidents have stored. */
export function indexStoredBlockers(incidents: readonly Incident[]): FindStartBlockers {
  const blockersByGuest = new Map<string, readonly StartBlocker[]>()
  for (const { guest, node, state, failover, isTied } of incidents.flatMap(({ affected }) => affected)) {
    // A guest that runs again may have been changed since.
    if (state !== 'down') continue

    if (failover?.startBlockers) blockersByGuest.set(`${guest} ${failover.node}`, failover.startBlockers)
    else if (isTied) blockersByGuest.set(`${guest} ${node}`, [blockEverywhere(guest)])
  }
  return (sid, node) => blockersByGuest.get(`${sid} ${node}`)
}

/** Earlier releases stored that a guest can start on no other node, but not why. */
function blockEverywhere(sid: string): StartBlocker {
  return { code: 'ha-local-disk', values: { key: `${vmidOfSid(sid)}.conf`, storage: '', nodes: '' } }
}

/**
 * Adds to each HA guest its start blockers and, if its node does not answer, the prediction of its recovery.
 * @param ha left out if it was not read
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

/** Returns the stored prediction, if it is about the node on which the guest still is. */
export function findStoredRecovery({ node, failover, isTied }: AffectedGuest): PredictedRecovery | undefined {
  if (failover && failover.node === node) return failover.recovery
  return isTied ? { outcome: 'down', code: 'local-disk' } : undefined
}
