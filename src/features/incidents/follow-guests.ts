/**
 * Updates the guests of an open incident from a fresh reading of the cluster, between events.
 *
 * Events do not tell everything. A guest outside of Proxmox's high availability (HA) simply starts again when its node
 * boots, or stays stopped. An admin may stop or delete it meanwhile. And a node that runs HA guests resets itself about
 * a minute after it has lost quorum (self-fencing), possibly between two readings.
 *
 * So each guest becomes `running`, `down` or `off` (stopped on purpose) by what its node shows. Its downtime is dated
 * from its uptime and the predicted reset where these are known, instead of the time of the reading.
 */
import {
  adoptReportedDowntime,
  findTrouble,
  isSettled,
  isStoppedByHa,
  markDown,
  markRunning,
  type ObservedGuest,
} from './affected.ts'
import { markLost } from './cut-off.ts'
import type { AffectedGuest, Incident } from './incidents.ts'
import { followsGuests, hasProblem, selfFencingTime } from './outage.ts'
import type { ClusterReading } from './read-cluster.ts'
import { msBetween } from './timeline.ts'

/** HA works in rounds, so one of its guests counts as stopped only after this time without an event. */
const haStartTimeoutMs = 60_000

/**
 * Updates all guests of an incident. Returns the same object if nothing changed.
 * @param at ISO 8601, Proxmox's clock: when the cluster was read
 */
export function followGuests(incident: Incident, reading: Partial<ClusterReading>, at: string): Incident {
  const { guests, isQuorate, deletedGuests = [] } = reading
  if (!guests) return incident

  const observedBySid = new Map(guests.map((observed) => [observed.guest, observed]))
  return mapGuests(incident, (guest) => {
    const observed = observedBySid.get(guest.guest)
    if (!observed) {
      if (!isQuorate) return guest
      if (deletedGuests.includes(guest.guest)) return markDeleted(guest)

      const isFollowed = guest.state === 'down' || (guest.state === 'running' && followsGuests(incident))
      return isFollowed ? { ...markDown(guest, at), trouble: { kind: 'unlisted' } } : guest
    }
    if (isBetweenNodes(guest, observed, reading)) return guest

    // Nothing moves without quorum: a node that has the guest elsewhere has missed its last move.
    const isOutdated = isQuorate === false && observed.node !== guest.node && !observed.running
    if (isOutdated) return guest.state === 'off' ? guest : markDown(guest, at)
    return followGuest(guest, observed, incident, reading, at)
  })
}

/** In a live migration, there is a moment in which neither node shows the VM as working. */
function isBetweenNodes(
  guest: AffectedGuest,
  observed: ObservedGuest,
  { nodes = [] }: Partial<ClusterReading>,
): boolean {
  if (guest.state !== 'running' || observed.running || observed.isUnreachable) return false
  if (!nodes.some(({ name, answers }) => name === guest.node && answers)) return false

  const isLive = observed.isMigrating === true && observed.haState !== 'relocate'
  const hasJustMoved =
    observed.node !== guest.node && (observed.running === undefined || observed.condition === 'paused')
  return isLive || hasJustMoved
}

/** No node answers, so the state of every guest is unknown, and a reset that was predicted may have happened. */
export function forgetGuestStates(incident: Incident, at: string): Incident {
  if (!followsGuests(incident)) return incident
  const next = mapGuests(incident, (guest) =>
    guest.state === 'off' ? guest : markDown(guest, estimateStopTime(guest, incident, at)),
  )
  if (!next.outage || next.outage.resetting.length === 0) return next
  return { ...next, outage: { ...next.outage, resetting: [] } }
}

function mapGuests(incident: Incident, update: (guest: AffectedGuest) => AffectedGuest): Incident {
  const affected = incident.affected.map(update)
  return JSON.stringify(affected) === JSON.stringify(incident.affected) ? incident : { ...incident, affected }
}

function followGuest(
  recorded: AffectedGuest,
  observed: ObservedGuest,
  incident: Incident,
  reading: Partial<ClusterReading>,
  at: string,
): AffectedGuest {
  if (recorded.isDeleted || (recorded.state !== 'down' && !followsGuests(incident))) return recorded

  const sinceMs = Date.parse(recorded.downSince ?? incident.openedAt)
  // If Quorum's clock is behind that of the cluster, the guest's own creation can seem later than the failure.
  if ((observed.replacedAt ?? 0) > Math.max(sinceMs, recorded.createdAtMs ?? 0)) return markDeleted(recorded)

  // A reading without a prediction keeps the last one, so that a single failed request does not change the card.
  const failover = observed.failover?.recovery ? observed.failover : recorded.failover
  const guest = { ...recorded, node: observed.node, haState: observed.haState, failover }
  const runsWhileFrozen = observed.running === true && observed.haState === 'freeze'
  if (isSettled(observed) || runsWhileFrozen)
    return { ...followRunning(guest, observed, incident, at), signal: observed.signal }

  const isStoppedByPerson = observed.haState === undefined && (observed.stopRequestedAt ?? 0) > sinceMs
  if (guest.state === 'off' || isStoppedByHa(observed) || isStoppedByPerson) return markOff(guest)

  const down = markLost(guest, observed, estimateStopTime(guest, incident, at))
  // A node that has reset itself can vote again before any reading has missed it, and its API comes later.
  const wasThereAtBoot = reading.awaitedBoots?.includes(observed.node) && !hasMigratedIn(observed, incident)
  const mayHaveReset = reading.isQuorate === false || wasThereAtBoot
  const isBootingWithoutApi = mayHaveReset && reading.nodesWithoutApi?.includes(observed.node)
  if (observed.isUnreachable || isBootingWithoutApi) return down
  if (observed.running === true) return { ...guest, isSeenStopped: undefined, stopped: undefined, trouble: undefined }
  // A single request without an answer changes nothing, unless the guest was seen running on another node.
  if (observed.running === undefined) return recorded.node === observed.node ? guest : down

  const trouble = findTrouble(observed)
  if (trouble) return { ...down, trouble }

  if (reading.awaitedBoots?.includes(observed.node)) return { ...down, isSeenStopped: true, stopped: undefined }

  // Proxmox starts no guest at boot until the node has quorum.
  const lacksQuorum = hasProblem(incident, 'quorum') || reading.isQuorate === false
  const mayStartByHa = observed.haState !== undefined && msBetween(incident.lastAt, at) < haStartTimeoutMs
  if ((lacksQuorum || mayStartByHa) && !recorded.stopped) return { ...down, isSeenStopped: true }
  return { ...down, isSeenStopped: true, stopped: true }
}

/** HA on a booting node can take a VM back, live, before the node's API answers. */
function hasMigratedIn({ guest, node }: ObservedGuest, { timeline }: Incident): boolean {
  const events = timeline.flatMap(({ event }) => event ?? [])
  const arrival = events.findLastIndex(
    (event) => event.kind === 'guest.moved' && event.guest === guest && event.to === node,
  )
  const loss = events.findLastIndex(({ kind }) => ['node.lost', 'quorum.lost', 'cluster.unseen'].includes(kind))
  return guest.startsWith('vm:') && arrival > loss
}

function followRunning(guest: AffectedGuest, { uptime }: ObservedGuest, incident: Incident, at: string): AffectedGuest {
  // The uptime of a process that hung or was halted includes the time in which it did not work.
  if (guest.trouble && guest.trouble.kind !== 'unlisted') return markRunning(guest, Date.parse(at), incident)

  const startedAtMs = uptime === undefined ? 0 : Date.parse(at) - uptime * 1000

  // Its node may have reset itself and started it again between two readings.
  const stoppedAt = estimateStopTime(guest, incident, at)
  const hasRestarted = guest.state === 'running' && guest.node === guest.from && startedAtMs > Date.parse(stoppedAt)
  const running = markRunning(hasRestarted ? markDown(guest, stoppedAt) : guest, startedAtMs, incident)

  // The watcher may have reported this start before any reading showed the guest running.
  const isFirstDowntime = guest.downSeconds === undefined && running.downSeconds !== undefined
  return isFirstDowntime ? adoptReportedDowntime(running, incident) : running
}

/** When a guest that was running has stopped: when its node reset itself, or else when that was noticed. */
function estimateStopTime({ node = '', downSeconds }: AffectedGuest, incident: Incident, noticedAt: string): string {
  // A node that was still seen after its predicted reset is no longer listed as resetting.
  if (!incident.outage?.resetting.includes(node)) return noticedAt

  const resetAt = selfFencingTime(incident, node)
  if (resetAt === undefined || downSeconds !== undefined || msBetween(resetAt, noticedAt) < 0) return noticedAt

  const quorumBackAt = incident.problems.findLast(({ key }) => key === 'quorum')?.over ?? noticedAt
  return msBetween(resetAt, quorumBackAt) >= 0 ? resetAt : noticedAt
}

const markOff = (guest: AffectedGuest): AffectedGuest => ({
  ...guest,
  state: 'off',
  stopped: undefined,
  isSeenStopped: undefined,
  trouble: undefined,
})

const markDeleted = (guest: AffectedGuest): AffectedGuest => ({ ...markOff(guest), isDeleted: true })
