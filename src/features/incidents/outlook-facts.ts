/**
 * Extracts the facts for an "outlook" from a snapshot of HA. An outlook is the short text in replies such as `down`
 * that says what is broken, what happens next and what to do.
 *
 * Proxmox has no field for some of these facts. We derive how long a node has been offline from the timestamps that
 * each node's HA service (LRM) writes. Which guests were running on a failed node, and whether they can start
 * elsewhere, comes from the open incidents, which recorded it at the time of the failure.
 */
import { type HaSnapshot, judgeHaSnapshot, sidOf } from '../../cluster/guests/ha-state.ts'
import { lacksDiskOn } from '../../cluster/guests/stranded/stranded.ts'
import { isGuestBroken } from '../../cluster/guests/troubles.ts'
import type { OutlookFacts, OutlookGuest, OutlookNode } from '../../cluster/ha/prediction/forecast.ts'
import { type PredictedRecovery, predictRecoveries } from '../../cluster/ha/prediction/recovery.ts'
import { type GuestCondition, isSwitchedOff, judgeGuest } from '../../core/evidence/guest-condition.ts'
import { type HaVerdict, listDeadLrmNodes, protectionOf } from '../../core/evidence/ha-protection.ts'
import { hasLeftCluster } from '../../core/evidence/node-liveness.ts'
import { indexStoredBlockers } from './failovers.ts'
import type { Incident } from './incidents.ts'
import { isClusterOutage } from './outage.ts'

type Guest = HaSnapshot['guests'][number]

export function outlookNode(
  { nodes, entries, manager, cutOffNodes }: HaSnapshot & { cutOffNodes?: readonly string[] },
  name: string,
): OutlookNode {
  // Treat the status `unknown` as online too, because a node has it for the first seconds after it starts.
  if (nodes.some((node) => node.name === name && !hasLeftCluster(node))) return { name, state: 'online' }

  const outlook: OutlookNode = {
    name,
    state: manager?.nodes[name] === 'fence' ? 'fencing' : 'offline',
    isOff: manager?.lrms[name]?.mode === 'shutdown',
  }

  if (cutOffNodes?.includes(name)) outlook.isCutOff = true

  const offlineSeconds = secondsSinceSeen(entries, name)
  if (offlineSeconds !== undefined) outlook.offlineSeconds = offlineSeconds

  // We can only tell that this node was the HA manager until another node takes over.
  const isManager = entries.some(({ type, node }) => type === 'master' && node === name)
  if (isManager) outlook.isManager = true
  return outlook
}

/**
 * Returns how long ago the node's HA service last wrote its timestamp, which it normally does every few seconds. We use
 * the other nodes' newest timestamp as the current time on the cluster's clock.
 */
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

/** Returns whether a guest in this condition is working, or `undefined` if the condition doesn't tell. */
function isRunning(condition: GuestCondition): boolean | undefined {
  if (condition === 'works') return true
  return condition === 'stopped' || condition === 'paused' || isGuestBroken(condition) ? false : undefined
}

/**
 * Returns the guest's HA state, or `undefined` if HA doesn't manage it. Unless it is in `error`, a guest that HA should
 * keep stopped counts as `stopped`, whatever HA is doing with it right now.
 */
function findHaState({ managed, entries }: HaSnapshot, sid: string): string | undefined {
  const requestedState = managed.find((resource) => resource.sid === sid)?.state
  if (requestedState === undefined || requestedState === 'ignored') return undefined

  const entry = entries.find((status) => status.type === 'service' && status.sid === sid)
  const state = entry?.crmState ?? entry?.state ?? 'started'
  if (state === 'error') return state
  if (requestedState === 'stopped' || requestedState === 'disabled') return 'stopped'
  // The guest is supposed to run, so if it is stopped, HA is about to start it.
  return state === 'stopped' ? 'request_start' : state
}

/** Returns the facts that can prevent HA from recovering guests, whichever node they are on. */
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
 * Returns the guests that are running on a node, or were when it failed, along with all of its HA guests. After a
 * failure, Proxmox's list no longer shows their names or which non-HA guests were running, so we take both from the
 * open incidents.
 */
export function outlookGuestsOfNode(
  snapshot: HaSnapshot,
  node: OutlookNode,
  incidents: readonly Incident[],
): OutlookGuest[] {
  const affected = incidents
    .filter((incident) => incident.node === node.name || isClusterOutage(incident))
    .flatMap((incident) => incident.affected)
  const names = new Map(affected.filter(({ isDeleted }) => !isDeleted).map(({ guest, name }) => [guest, name]))
  const downGuests = new Set(affected.filter(({ state }) => state === 'down').map(({ guest }) => guest))
  // For a failed node, only fall back on Proxmox's outdated list if no incident has recorded any guests.
  const isListReliable = node.state === 'online' || affected.length === 0

  // The incident of another node knows what this one lacks for a guest that HA has recovered from there.
  const stillDown = incidents.flatMap((incident) => incident.affected).filter(({ state }) => state === 'down')
  const blockersBySid = new Map(stillDown.map(({ guest, failover }) => [guest, failover?.startBlockers]))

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
      isStranded: lacksDiskOn(blockersBySid.get(guest.guest) ?? [], node.name),
    }))
}

/** Predicts what HA will do with a failed node's guests. Only the incidents know about their disks and devices. */
export const predictFailedNode = (
  snapshot: HaSnapshot,
  node: string,
  incidents: readonly Incident[],
): Map<string, PredictedRecovery> => predictRecoveries(snapshot, [node], indexStoredBlockers(incidents))
