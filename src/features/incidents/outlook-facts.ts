/**
 * Extracts from a snapshot of Proxmox's high availability (HA) the facts for an "outlook": the short text that says
 * what is broken, what happens next and what to do.
 *
 * Proxmox has no field for some of them. How long a node has been offline follows from the timestamps that each node's
 * HA service (LRM) writes. Which guests ran on a failed node, and whether they can start elsewhere, comes from the open
 * incidents, which recorded it at the time of the failure.
 */
import { type HaSnapshot, judgeHaSnapshot, sidOf } from '../../cluster/guests/ha-state.ts'
import { isGuestBroken } from '../../cluster/guests/troubles.ts'
import type { OutlookFacts, OutlookGuest, OutlookNode } from '../../cluster/ha/prediction/forecast.ts'
import { type PredictedRecovery, predictRecoveries } from '../../cluster/ha/prediction/recovery.ts'
import { type GuestCondition, isSwitchedOff, judgeGuest } from '../../core/evidence/guest-condition.ts'
import { type HaVerdict, listDeadLrmNodes, protectionOf } from '../../core/evidence/ha-protection.ts'
import { hasLeftCluster } from '../../core/evidence/node-liveness.ts'
import { indexStoredBlockers } from './failovers.ts'
import type { Incident } from './incidents.ts'
import { isOutage } from './outage.ts'

type Guest = HaSnapshot['guests'][number]

export function outlookNode(
  { nodes, entries, manager, cutOffNodes }: HaSnapshot & { cutOffNodes?: readonly string[] },
  name: string,
): OutlookNode {
  // In the first seconds after its start, the status of an online node is `unknown`.
  if (nodes.some((node) => node.name === name && !hasLeftCluster(node))) return { name, state: 'online' }

  const outlook: OutlookNode = {
    name,
    state: manager?.nodes[name] === 'fence' ? 'fencing' : 'offline',
    isOff: manager?.lrms[name]?.mode === 'shutdown',
  }

  if (cutOffNodes?.includes(name)) outlook.isCutOff = true

  const offlineSeconds = secondsSinceSeen(entries, name)
  if (offlineSeconds !== undefined) outlook.offlineSeconds = offlineSeconds

  // Once another node has taken over as HA master, nothing tells which node was it before.
  const isManager = entries.some(({ type, node }) => type === 'master' && node === name)
  if (isManager) outlook.isManager = true
  return outlook
}

/** Each node's HA service writes the time every few seconds; the newest of the others is "now" on the cluster's clock. */
function secondsSinceSeen(entries: HaSnapshot['entries'], name: string): number | undefined {
  const times = entries.flatMap(({ type, node, timestamp }) =>
    (type === 'lrm' || type === 'master') && timestamp !== undefined ? [{ node, timestamp }] : [],
  )
  const ownTimestamps = times.filter(({ node }) => node === name).map(({ timestamp }) => timestamp)
  const otherTimestamps = times.filter(({ node }) => node !== name).map(({ timestamp }) => timestamp)
  if (ownTimestamps.length === 0 || otherTimestamps.length === 0) return undefined
  return Math.max(0, Math.max(...otherTimestamps) - Math.max(...ownTimestamps))
}

export function outlookGuest(snapshot: HaSnapshot, guest: Guest, ha: HaVerdict): OutlookGuest {
  const sid = sidOf(guest)
  const haState = findHaState(snapshot, sid)

  const condition = judgeGuest(guest)
  const outlook: OutlookGuest = {
    guest: sid,
    running: isRunning(condition),
    condition,
    protection: protectionOf(ha, sid),
  }
  if (guest.name) outlook.name = guest.name
  if (haState) outlook.haState = haState
  return outlook
}

function isRunning(condition: GuestCondition): boolean | undefined {
  if (condition === 'works') return true
  return condition === 'stopped' || condition === 'paused' || isGuestBroken(condition) ? false : undefined
}

/** A guest that HA is to keep stopped counts as `stopped`, whatever HA does with it at the moment. */
function findHaState({ managed, entries }: HaSnapshot, sid: string): string | undefined {
  const requestedState = managed.find((resource) => resource.sid === sid)?.state
  if (requestedState === undefined || requestedState === 'ignored') return undefined

  const entry = entries.find((status) => status.type === 'service' && status.sid === sid)
  const state = entry?.crmState ?? entry?.state ?? 'started'
  if (state === 'error') return state
  if (requestedState === 'stopped' || requestedState === 'disabled') return 'stopped'
  return state === 'stopped' ? 'request_start' : state
}

/** What keeps HA from recovering guests, whichever node they are on. */
export function outlookCluster(
  snapshot: HaSnapshot,
): Pick<OutlookFacts, 'hasQuorum' | 'isHaDisarmed' | 'deadLrmNodes'> {
  const { entries } = snapshot
  return {
    deadLrmNodes: listDeadLrmNodes(judgeHaSnapshot(snapshot)),
    hasQuorum: entries.every(({ type, quorate }) => type !== 'quorum' || quorate !== false),
    isHaDisarmed: entries.some(({ armedState }) => armedState?.startsWith('disarm')),
  }
}

/**
 * The guests that run on a node, or ran there when it failed. Which guests without HA ran is known to the open incidents,
 * and so are their names; the cluster's list forgets both.
 */
export function outlookGuestsOfNode(
  snapshot: HaSnapshot,
  node: OutlookNode,
  incidents: readonly Incident[],
): OutlookGuest[] {
  const affected = incidents
    .filter((incident) => incident.node === node.name || isOutage(incident))
    .flatMap((incident) => incident.affected)
  const names = new Map(affected.filter(({ isDeleted }) => !isDeleted).map(({ guest, name }) => [guest, name]))
  const downGuests = new Set(affected.filter(({ state }) => state === 'down').map(({ guest }) => guest))
  const isListReliable = node.state === 'online' || affected.length === 0

  const ha = judgeHaSnapshot(snapshot)
  const recoveries = node.state === 'online' ? undefined : predictFailedNode(snapshot, node.name, incidents)
  return snapshot.guests
    .filter((guest) => guest.node === node.name && !guest.template)
    .map((guest) => ({ ...outlookGuest(snapshot, guest, ha), isListed: isListReliable && !isSwitchedOff(guest) }))
    .filter(({ guest, haState, isListed }) => haState !== undefined || downGuests.has(guest) || isListed)
    .map(({ isListed, ...guest }) => ({
      ...guest,
      name: names.get(guest.guest) ?? guest.name,
      recovery: recoveries?.get(guest.guest),
    }))
}

/** Predicts what HA does with the guests of a node that has failed. Only an incident knows their disks and devices. */
export const predictFailedNode = (
  snapshot: HaSnapshot,
  node: string,
  incidents: readonly Incident[],
): Map<string, PredictedRecovery> => predictRecoveries(snapshot, [node], indexStoredBlockers(incidents))
