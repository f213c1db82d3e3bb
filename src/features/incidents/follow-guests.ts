/** Keeps the guests of an incident in agreement with what their nodes show. */
import { findTrouble, isSettled, isStoppedByHa, markDown, markRunning, type ObservedGuest } from './affected.ts'
import type { Affected, Incident } from './incidents.ts'
import { followsGuests, hasProblem, selfFencingTime } from './outage.ts'
import type { ClusterReading } from './read-cluster.ts'
import { msBetween } from './timeline.ts'

/** A guest counts as stopped for good only after this time without an event, because Proxmox may still start it at boot. */
const startTimeoutMs = 60_000

/**
 * Updates all guests of an incident. Returns the same object if nothing changed.
 * @param at ISO 8601, Proxmox's clock: when the cluster was read
 */
export function followGuests(incident: Incident, reading: Partial<ClusterReading>, at: string): Incident {
  const { guests, isQuorate, deletedGuests = [] } = reading
  if (!guests) return incident

  const current = new Map(guests.map((seen) => [seen.guest, seen]))
  return mapGuests(incident, (guest) => {
    const seen = current.get(guest.guest)
    if (!seen) {
      if (!isQuorate) return guest
      if (deletedGuests.includes(guest.guest)) return markDeleted(guest)

      const isFollowed = guest.state === 'down' || (guest.state === 'running' && followsGuests(incident))
      return isFollowed ? { ...markDown(guest, at), trouble: { kind: 'unlisted' } } : guest
    }
    if (isBetweenNodes(guest, seen, reading)) return guest

    // Nothing moves without quorum: a node that has the guest elsewhere has missed its last move.
    const isOutdated = isQuorate === false && seen.node !== guest.node && !seen.running
    if (isOutdated) return guest.state === 'off' ? guest : markDown(guest, at)
    return followGuest(guest, seen, incident, at)
  })
}

/** In a live migration, there is a moment in which neither node shows the VM as working. */
function isBetweenNodes(guest: Affected, seen: ObservedGuest, { nodes = [] }: Partial<ClusterReading>): boolean {
  if (guest.state !== 'running' || seen.running || seen.isUnreachable) return false
  if (!nodes.some(({ name, answers }) => name === guest.node && answers)) return false

  const isLive = seen.isMigrating === true && seen.haState !== 'relocate'
  const hasJustMoved = seen.node !== guest.node && (seen.running === undefined || seen.condition === 'paused')
  return isLive || hasJustMoved
}

/** No node answers, so the state of every guest is unknown, and a reset that was predicted may have happened. */
export function forgetGuestStates(incident: Incident, at: string): Incident {
  if (!followsGuests(incident)) return incident
  const next = mapGuests(incident, (guest) =>
    guest.state === 'off' ? guest : markDown(guest, stopTime(guest, incident, at)),
  )
  if (!next.outage || next.outage.resetting.length === 0) return next
  return { ...next, outage: { ...next.outage, resetting: [] } }
}

function mapGuests(incident: Incident, change: (guest: Affected) => Affected): Incident {
  const affected = incident.affected.map(change)
  return JSON.stringify(affected) === JSON.stringify(incident.affected) ? incident : { ...incident, affected }
}

function followGuest(known: Affected, seen: ObservedGuest, incident: Incident, at: string): Affected {
  if (known.isDeleted || (known.state !== 'down' && !followsGuests(incident))) return known

  const sinceMs = Date.parse(known.downSince ?? incident.openedAt)
  // If Quorum's clock is behind that of the cluster, the guest's own creation can seem later than the failure.
  if ((seen.replacedAt ?? 0) > Math.max(sinceMs, known.createdAtMs ?? 0)) return markDeleted(known)

  const guest = { ...known, node: seen.node, haState: seen.haState }
  const runsWhileFrozen = seen.running === true && seen.haState === 'freeze'
  if (isSettled(seen) || runsWhileFrozen) return followRunning(guest, seen, incident, at)

  const isStoppedByPerson = seen.haState === undefined && (seen.stopRequestedAt ?? 0) > sinceMs
  if (guest.state === 'off' || isStoppedByHa(seen) || isStoppedByPerson) return markOff(guest)

  const down = markDown(guest, stopTime(guest, incident, at))
  if (seen.isUnreachable) return down
  if (seen.running === true) return { ...guest, isSeenStopped: undefined, stopped: undefined, trouble: undefined }
  // A single request without an answer changes nothing, unless the guest was seen running on another node.
  if (seen.running === undefined) return known.node === seen.node ? guest : down

  const trouble = findTrouble(seen)
  if (trouble) return { ...down, trouble }

  // Proxmox starts no guest at boot until the node has quorum.
  const mayStart = hasProblem(incident, 'quorum') || msBetween(incident.lastAt, at) < startTimeoutMs
  if (mayStart && !known.stopped) return { ...down, isSeenStopped: true }
  return { ...down, isSeenStopped: true, stopped: true }
}

function followRunning(guest: Affected, { uptime }: ObservedGuest, incident: Incident, at: string): Affected {
  // The uptime of a process that hung or was halted includes the time in which it did not work.
  if (guest.trouble && guest.trouble.kind !== 'unlisted') return markRunning(guest, Date.parse(at), incident)

  const startedAtMs = uptime === undefined ? 0 : Date.parse(at) - uptime * 1000

  // Its node may have reset itself and started it again between two readings.
  const stoppedAt = stopTime(guest, incident, at)
  const hasRestarted = guest.state === 'running' && guest.node === guest.from && startedAtMs > Date.parse(stoppedAt)
  return markRunning(hasRestarted ? markDown(guest, stoppedAt) : guest, startedAtMs, incident)
}

/** When a guest that was running has stopped: when its node reset itself, or else when that was noticed. */
function stopTime({ node = '', downSeconds }: Affected, incident: Incident, noticedAt: string): string {
  // A node that was still seen after its predicted reset is no longer listed as resetting.
  if (!incident.outage?.resetting.includes(node)) return noticedAt

  const resetAt = selfFencingTime(incident, node)
  if (resetAt === undefined || downSeconds !== undefined || msBetween(resetAt, noticedAt) < 0) return noticedAt

  const quorumBackAt = incident.problems.findLast(({ key }) => key === 'quorum')?.over ?? noticedAt
  return msBetween(resetAt, quorumBackAt) >= 0 ? resetAt : noticedAt
}

const markOff = (guest: Affected): Affected => ({
  ...guest,
  state: 'off',
  stopped: undefined,
  isSeenStopped: undefined,
  trouble: undefined,
})

const markDeleted = (guest: Affected): Affected => ({ ...markOff(guest), isDeleted: true })
