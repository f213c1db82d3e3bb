/**
 * Finds how long a cluster needs on battery, from the start of its shutdown until its nodes are off.
 *
 * The duration of the last shutdown, plus a minute for the nodes, is used while the cluster has no more guests than it
 * had then. Otherwise the time is estimated. Guests stop in groups, by the `order` in their Proxmox option `startup`,
 * and one group is assumed to ignore the request until it is forced.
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
  /** `guests-unknown`: an estimate without the guests, which could not be read. */
  basis: 'measured' | 'estimated' | 'guests-unknown'
}

export interface ShutdownSources {
  /** Absent in a process without a token. */
  proxmox: Pick<Proxmox, 'resources' | 'guestConfig' | 'pace'> | undefined
  rule: UpsRule | undefined
  record: ShutdownRecord | undefined
}

interface StoppableGuest {
  node: string
  isHaManaged: boolean
  /** Absent if its configuration was not read. */
  startup: Startup | undefined
}

/** An assumption: guests that obey are off after this time. */
const groupSeconds = 30
/** An assumption: the guests of a node share its disks, and each needs a task. */
const secondsPerGuest = 1
/** HA takes up to three rounds of 10 s to release its guests. */
const haSeconds = 30

/** The start order is only in the configuration of each guest, so every guest in the sample costs a request. */
const sampleSize = 12

/** There is no time for a cluster that has neither a rule nor a measured shutdown. */
export async function findNeededTime(sources: ShutdownSources): Promise<NeededTime | undefined> {
  const { rule, record } = sources
  const measured = record?.lastMeasured
  const measuredSeconds = Math.ceil((measured?.durationMs ?? 0) / 1000) + nodeReserveSeconds
  if (!rule) return measured && { seconds: measuredSeconds, basis: 'measured' }

  const guests = record?.phase === 'down' ? record.guests : await readRunningGuests(sources)
  const estimatedSeconds = estimateSeconds(guests ?? [], rule)
  if (!measured) return { seconds: estimatedSeconds, basis: guests ? 'estimated' : 'guests-unknown' }

  const addedCount = (guests?.length ?? 0) - measured.guestCount
  if (addedCount <= 0) return { seconds: measuredSeconds, basis: 'measured' }
  return { seconds: Math.max(estimatedSeconds, measuredSeconds + addedCount * secondsPerGuest), basis: 'estimated' }
}

/** One group of the start order is assumed to have a guest that must be forced. */
function estimateSeconds(guests: readonly StoppableGuest[], rule: UpsRule): number {
  const forceAfterSeconds = Math.ceil(rule.forceAfterMs / 1000)
  const orders = new Set<number | undefined>()
  const countsByNode = new Map<string, number>()
  for (const { node, startup } of guests) {
    if (startup) orders.add(startup.order)
    countsByNode.set(node, (countsByNode.get(node) ?? 0) + 1)
  }

  const otherGroupsSeconds = Math.max(0, orders.size - 1) * Math.min(groupSeconds, forceAfterSeconds)
  const fullestNodeSeconds = Math.max(0, ...countsByNode.values()) * secondsPerGuest
  const releaseSeconds = guests.some(({ isHaManaged }) => isHaManaged) ? haSeconds : 0
  return releaseSeconds + forceAfterSeconds + otherGroupsSeconds + fullestNodeSeconds + nodeReserveSeconds
}

/** Start orders come from a sample of the guests, and for the others from the last shutdown. */
async function readRunningGuests({ proxmox, record }: ShutdownSources): Promise<StoppableGuest[] | undefined> {
  if (!proxmox) return undefined
  // The wait is short, because people need the state of the UPS most when the nodes do not answer.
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

/** Guests that others depend on tend to be the oldest, and so to have the lowest VMIDs. */
const pickSample = (guests: readonly Guest[]): Guest[] =>
  guests.toSorted((a, b) => a.vmid - b.vmid).slice(0, sampleSize)
