/**
 * Estimates how much battery time a cluster needs, from the start of its shutdown until its nodes are off.
 *
 * If we have measured a shutdown and the cluster has no more guests than it had then, we use that duration plus a
 * minute for the nodes. Otherwise we estimate. Guests stop in groups, by the `order` in their Proxmox `startup` option,
 * and we assume that one group ignores the request and has to be forced off.
 *
 * For example, ten HA guests in three groups on one node, with `forceAfter: 2m`, need 280 seconds: 120 for the forced
 * group, 2 × 30 for the other groups, 1 for each guest, 30 for HA and 60 for the node.
 */
import { parseStartup, type Startup } from '../../cluster/guests/config/startup.ts'
import type { Guest, Proxmox } from '../../proxmox/port.ts'
import type { UpsRule } from './power.ts'
import { nodeReserveSeconds } from './shutdown/battery.ts'
import type { ShutdownRecord } from './shutdown-record.ts'

export interface NeededTime {
  seconds: number
  /** How the time was determined. `guests-unknown` is an estimate made without the guests, which couldn't be read. */
  basis: 'measured' | 'estimated' | 'guests-unknown'
}

export interface ShutdownSources {
  /** Undefined in a process that has no Proxmox API token. */
  proxmox: Pick<Proxmox, 'resources' | 'guestConfig' | 'pace'> | undefined
  /** The settings for shutting down automatically on battery, if that is enabled. */
  rule: UpsRule | undefined
  /** The stored record of the cluster's last shutdown. */
  record: ShutdownRecord | undefined
}

interface StoppableGuest {
  node: string
  isHaManaged: boolean
  /** The guest's `startup` option. Undefined if we didn't read its configuration. */
  startup: Startup | undefined
}

/** How long we assume that a group of well-behaved guests takes to shut down. */
const groupSeconds = 30
/** The extra time that we assume per guest, since a node's guests share its disks and each needs its own task. */
const secondsPerGuest = 1
/** HA takes up to three rounds of 10 seconds to release its guests. */
const haSeconds = 30

/** How many guests we read the start order of. Each one costs a request, as it is only in the guest's configuration. */
const sampleSize = 12

/** Returns the time needed, or `undefined` if the cluster has neither a UPS rule nor a measured shutdown. */
export async function findNeededTime(sources: ShutdownSources): Promise<NeededTime | undefined> {
  const { rule, record } = sources
  const measured = record?.lastMeasured
  const measuredSeconds = Math.ceil((measured?.durationMs ?? 0) / 1000) + nodeReserveSeconds
  if (!rule) return measured && { seconds: measuredSeconds, basis: 'measured' }

  // While the cluster is off, use the guests that were running when it was shut down.
  const guests = record?.phase === 'down' ? record.guests : await readRunningGuests(sources)
  const estimatedSeconds = estimateSeconds(guests ?? [], rule)
  if (!measured) return { seconds: estimatedSeconds, basis: guests ? 'estimated' : 'guests-unknown' }

  // If guests were added since the measurement, it may be too short, so use the estimate if that is longer.
  const addedCount = (guests?.length ?? 0) - measured.guestCount
  if (addedCount <= 0) return { seconds: measuredSeconds, basis: 'measured' }
  return { seconds: Math.max(estimatedSeconds, measuredSeconds + addedCount * secondsPerGuest), basis: 'estimated' }
}

/** Estimates the duration of a shutdown, using the formula in the example at the top of this file. */
function estimateSeconds(guests: readonly StoppableGuest[], rule: UpsRule): number {
  const forceAfterSeconds = Math.ceil(rule.forceAfterMs / 1000)
  const startOrders = new Set<number | undefined>()
  const countsByNode = new Map<string, number>()
  for (const { node, startup } of guests) {
    if (startup) startOrders.add(startup.order)
    countsByNode.set(node, (countsByNode.get(node) ?? 0) + 1)
  }

  const otherGroupsSeconds = Math.max(0, startOrders.size - 1) * Math.min(groupSeconds, forceAfterSeconds)
  const fullestNodeSeconds = Math.max(0, ...countsByNode.values()) * secondsPerGuest
  const releaseSeconds = guests.some(({ isHaManaged }) => isHaManaged) ? haSeconds : 0
  return releaseSeconds + forceAfterSeconds + otherGroupsSeconds + fullestNodeSeconds + nodeReserveSeconds
}

/**
 * Returns the running guests, or `undefined` if they can't be read. Reads the start order for a sample of them, and
 * takes that of the others from the last shutdown.
 */
async function readRunningGuests({ proxmox, record }: ShutdownSources): Promise<StoppableGuest[] | undefined> {
  if (!proxmox) return undefined
  // Use a short timeout, because users most need the UPS status when the nodes aren't responding.
  const resources = await proxmox.pace.tryWithin('probe', (signal) => proxmox.resources({ signal }))
  if (!resources || resources.hidden?.some(({ list }) => list === 'guests')) return undefined

  const running = resources.guests.filter(({ template, status }) => !template && status !== 'stopped')
  const startups = new Map(record?.guests.map(({ vmid, startup }) => [vmid, startup]))
  const readStartup = async (guest: Guest): Promise<void> => {
    const config = await proxmox.pace.tryWithin('probe', (signal) => proxmox.guestConfig(guest, { signal }))
    if (config) startups.set(guest.vmid, parseStartup(config.startup))
  }
  await Promise.all(pickSample(running).map(readStartup))

  return running.map(({ vmid, node, haState }) => ({
    node,
    isHaManaged: haState !== undefined,
    startup: startups.get(vmid),
  }))
}

/** Picks the guests with the lowest VMIDs, since guests that others depend on tend to be the oldest. */
const pickSample = (guests: readonly Guest[]): Guest[] =>
  guests.toSorted((a, b) => a.vmid - b.vmid).slice(0, sampleSize)
