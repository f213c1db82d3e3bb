/**
 * Provides the configurations of many guests, for the safety checks that have to cover every guest.
 *
 * Proxmox only serves one configuration per request, and none for a guest on an offline node. So worker processes read
 * a few guests at a time in the background (`refreshConfigs`) and store the result. A plan uses what is stored, and
 * reads other guests for as long as a user can be expected to wait. Its job then reads the rest.
 *
 * Only the settings that describe a guest's hardware and addresses are stored. Others, such as notes and cloud-init
 * passwords, can hold secrets.
 */
import { listAbsentNodes } from '../../../core/evidence/node-liveness.ts'
import { bestEffort, known, type Observed, observe, type Reason, unobserved } from '../../../core/observed.ts'
import { requestEach } from '../../../core/parallel.ts'
import { steadyNow } from '../../../core/time.ts'
import { isMissingGuestConfig } from '../../../proxmox/errors/faults.ts'
import type { Guest, GuestConfig, Proxmox, Resources } from '../../../proxmox/port.ts'
import { createConfigReader } from './config-reader.ts'
import type { ConfigStore, StoredConfig } from './config-store.ts'

const numberedKeys = /^(?:ide|sata|scsi|virtio|mp|unused|efidisk|tpmstate|net|ipconfig)\d+$/
const deviceKeys = /^(?:hostpci|usb|serial|parallel|dev|virtiofs)\d+$/
const otherKeys = /^(?:rootfs|agent|balloon|cicustom|cores|cpu|hookscript|machine|memory|onboot|sockets|template)$/
const isStoredKey = (key: string): boolean => numberedKeys.test(key) || deviceKeys.test(key) || otherKeys.test(key)

/** How much work `readGuestConfigs` may spend. The times are in milliseconds since it began. */
export interface Effort {
  /** How long to keep reading guests that have no current entry in the store. */
  missingMs: number
  /** How long to keep reading guests that do have one, oldest entry first. */
  storedMs: number
}

export const efforts = {
  /** For a plan, which has to answer within 3 s. */
  plan: { missingMs: 1000, storedMs: 0 },
  /** For a frequent change. It covers every guest, but in a large cluster it relies on the store for most. */
  job: { missingMs: Number.POSITIVE_INFINITY, storedMs: 2000 },
  /** For a change that can't be undone. It reads every guest again. */
  exhaustive: { missingMs: Number.POSITIVE_INFINITY, storedMs: Number.POSITIVE_INFINITY },
} as const satisfies Record<string, Effort>

/** In a cluster with at most this many guests, reading them all takes so little time that even a plan does it. */
const smallClusterSize = 16

export interface ConfigContext {
  proxmox: Proxmox
  configStore: ConfigStore
  signal: AbortSignal
}

export interface GuestWithConfig {
  guest: Guest
  /** If this comes from the store, it only has the settings that `isStoredKey` accepts. */
  config: GuestConfig
}

export interface UnreadGuest {
  guest: Guest
  reason: Reason
}

/** A guest that there was no time for is in neither list. One on an offline node is in both if it is in the store. */
export interface GuestConfigs {
  configs: GuestWithConfig[]
  unread: UnreadGuest[]
}

interface ConfigRequest {
  resources: Pick<Resources, 'guests' | 'nodes'>
  guests: readonly Guest[]
  effort: Effort
  /**
   * Returns whether a stored configuration would make the caller refuse or ask. Such a guest is read again first, so
   * that an outdated entry can't stand in the way of a user who has just removed the cause.
   */
  isSuspect?(config: GuestConfig): boolean
}

/** Returns the configurations of `guests`, from the store or from Proxmox, and stores those that it has read. */
export async function readGuestConfigs(context: ConfigContext, request: ConfigRequest): Promise<GuestConfigs> {
  const { proxmox, configStore } = context
  const { resources, guests, effort, isSuspect = () => false } = request
  if (guests.length === 0) return { configs: [], unread: [] }

  const stored = await configStore.load(proxmox.cluster)
  const offlineNodes = new Set(listAbsentNodes(resources.nodes))
  const reachable = guests.filter(({ node }) => !offlineNodes.has(node))

  // Give each guest the time until which it may still be read, with the most important guests first.
  const findCurrent = (guest: Guest): StoredConfig | undefined => findCurrentEntry(stored, guest, Date.now())
  const isStoredSuspect = (guest: Guest): boolean => isSuspect(stored.get(guest.vmid)?.config ?? {})
  const storedMs = resources.guests.length <= smallClusterSize ? effort.missingMs : effort.storedMs
  const queue = reachable
    .map((guest) => ({ guest, rank: isStoredSuspect(guest) ? -1 : (findCurrent(guest)?.readAtMs ?? 0) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ guest, rank }) => ({ guest, limitMs: rank > 0 ? storedMs : effort.missingMs }))
  const readings = await readAndStore(context, queue, stored)

  const result: GuestConfigs = { configs: [], unread: [] }
  for (const guest of guests) {
    const isOffline = offlineNodes.has(guest.node)
    const reading = readings.get(guest.vmid)
    if (reading === 'deleted') continue

    if (isOffline) result.unread.push({ guest, reason: unobserved('offline').reason })
    else if (reading?.isKnown === false) result.unread.push({ guest, reason: reading.reason })

    const storedEntry = isOffline ? stored.get(guest.vmid) : findCurrent(guest)
    if (reading?.isKnown) result.configs.push(reading.value)
    else if (storedEntry && !reading) result.configs.push({ guest, config: storedEntry.config })
  }
  return result
}

/** Limits the requests per refresh, whatever the cluster's size. A large cluster needs several refreshes. */
const maxGuestsPerRefresh = 20
/**
 * The limit for HA guests that haven't been read on their current node, as after Quorum's first start or a drain. It is
 * higher because an alert can't predict their restarts until then, and each guest needs this only once.
 */
const maxNewHaGuestsPerRefresh = 300
/** How long until an entry is due to be read again. It is still used in the meantime. */
const freshForMs = 5 * 60_000

/**
 * Reads one batch of guests in the background. HA guests that have no entry from their current node come first, because
 * an alert needs their configurations after that node has failed. Then come guests without a current entry, and then
 * those with the oldest.
 * @returns all stored configurations by VMID
 */
export async function refreshConfigs(
  context: ConfigContext,
  { guests, nodes }: Resources,
  nowMs: number,
): Promise<Map<number, StoredConfig>> {
  const { proxmox, configStore } = context
  const stored = await configStore.load(proxmox.cluster)

  const offlineNodes = new Set(listAbsentNodes(nodes))
  const due = guests
    .filter(({ node }) => !offlineNodes.has(node))
    .map((guest) => ({ guest, readAtMs: findCurrentEntry(stored, guest, nowMs)?.readAtMs ?? 0 }))
    // An entry from the future is due too, because the clock has been set back.
    .filter(({ readAtMs }) => Math.abs(nowMs - readAtMs) >= freshForMs)
    .sort((a, b) => a.readAtMs - b.readAtMs || Number(!a.guest.haState) - Number(!b.guest.haState))
    .map(({ guest }) => guest)
  const isNewHaGuest = ({ vmid, node, haState }: Guest): boolean =>
    haState !== undefined && stored.get(vmid)?.node !== node
  const queue = [
    ...due.filter(isNewHaGuest).slice(0, maxNewHaGuestsPerRefresh),
    ...due.filter((guest) => !isNewHaGuest(guest)).slice(0, maxGuestsPerRefresh),
  ]

  const changes = new Map<number, StoredConfig | undefined>()
  const readGuest = createConfigReader(proxmox, nodes, { signal: context.signal })
  await requestEach(queue, async (guest) => {
    const config = await readGuest(guest)
    // Keep the old entry if the request fails. The node may have just failed, and then that entry is all we have.
    if (config.isKnown) changes.set(guest.vmid, toEntry({ guest, config: config.value }, nowMs))
  })

  const listedVmids = new Set(guests.map(({ vmid }) => vmid))
  for (const vmid of stored.keys()) if (!listedVmids.has(vmid)) changes.set(vmid, undefined)
  await configStore.save(proxmox.cluster, changes)

  for (const [vmid, entry] of changes) {
    if (entry) stored.set(vmid, entry)
    else stored.delete(vmid)
  }
  return stored
}

/** How far the uptime in the guest list can lag behind the real one. */
const uptimeLagSeconds = 30

/**
 * Returns the guest's entry unless the guest list shows that it may be outdated. Proxmox doesn't announce changes to a
 * configuration, but a guest that was renamed, moved, started or stopped has often been changed too.
 */
function findCurrentEntry(
  stored: ReadonlyMap<number, StoredConfig>,
  { vmid, node, name, status, uptime }: Guest,
  nowMs: number,
): StoredConfig | undefined {
  const entry = stored.get(vmid)
  if (entry?.node !== node || entry.name !== name || entry.status !== status) return undefined
  if (entry.readAtMs === 0) return undefined
  if (status === 'stopped') return entry

  // A guest that has run all along has gained as much uptime as the entry is old.
  const ageSeconds = (nowMs - entry.readAtMs) / 1000
  const leastUptime = entry.uptimeSeconds + Math.max(0, ageSeconds - uptimeLagSeconds)
  return uptime >= leastUptime ? entry : undefined
}

const toEntry = ({ guest, config }: GuestWithConfig, readAtMs: number): StoredConfig => ({
  config: Object.fromEntries(Object.entries(config).filter(([key]) => isStoredKey(key))),
  node: guest.node,
  name: guest.name,
  status: guest.status,
  uptimeSeconds: guest.uptime,
  readAtMs,
})

/** The reasons for a failed read that concern the guest's whole node. */
const silentReasons: readonly Reason['kind'][] = ['offline', 'no-answer']

type ConfigReading = Observed<GuestWithConfig> | 'deleted'

/** Reads the queued guests in order, skips each one whose time limit has passed, and updates the store. */
async function readAndStore(
  context: ConfigContext,
  queue: readonly { guest: Guest; limitMs: number }[],
  stored: ReadonlyMap<number, StoredConfig>,
): Promise<Map<number, ConfigReading>> {
  const beganAtMs = steadyNow()
  const readings = new Map<number, ConfigReading>()
  // Once a node has proved unreachable, skip its other guests, because each request would take seconds to fail.
  const failureByNode = new Map<string, ConfigReading>()

  await requestEach(queue, async ({ guest, limitMs }) => {
    if (steadyNow() - beganAtMs >= limitMs) return

    const reading = failureByNode.get(guest.node) ?? (await readConfig(context, guest))
    readings.set(guest.vmid, reading)
    const isNodeSilent = reading !== 'deleted' && !reading.isKnown && silentReasons.includes(reading.reason.kind)
    if (isNodeSilent) failureByNode.set(guest.node, reading)
  })

  const changes = new Map<number, StoredConfig | undefined>()
  for (const [vmid, reading] of readings) {
    const oldEntry = stored.get(vmid)
    if (reading === 'deleted') changes.set(vmid, undefined)
    else if (reading.isKnown) changes.set(vmid, toEntry(reading.value, Date.now()))
    // Make the entry of an unreadable guest outdated, so that the next plan tries the guest too and asks about it.
    else if (oldEntry) changes.set(vmid, { ...oldEntry, readAtMs: 0 })
  }
  await bestEffort(context.configStore.save(context.proxmox.cluster, changes), 'the guests are then read again')
  return readings
}

/** Reads one guest. If it has been deleted or migrated since it was listed, a new list shows which of the two. */
async function readConfig({ proxmox, signal }: ConfigContext, listed: Guest): Promise<ConfigReading> {
  const read = async (guest: Guest): Promise<GuestWithConfig> => ({
    guest,
    config: await proxmox.guestConfig(guest, { signal }),
  })
  const readAfterMove = async (error: unknown): Promise<GuestWithConfig | undefined> => {
    if (!isMissingGuestConfig(error)) throw error

    proxmox.memo?.forget()
    const moved = (await proxmox.resources({ signal })).guests.find(({ vmid }) => vmid === listed.vmid)
    return moved && read(moved)
  }

  const reading = await observe(read(listed).catch(readAfterMove))
  if (!reading.isKnown) return reading
  return reading.value ? known(reading.value) : 'deleted'
}
