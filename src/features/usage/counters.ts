/**
 * Computes the disk and network rates of guests for the `top` command.
 *
 * Proxmox only reports this traffic as totals since the guest started, so a rate needs two readings. To let `top` reply
 * immediately, the cluster watcher stores an earlier reading in Redis, taken from the guest list that it polls anyway.
 * For example, if a total has grown by 300 MB over 30 seconds of uptime, the rate is 10 MB/s.
 */
import type { RemoteStore } from '../../engine/messaging/remote-answers.ts'
import type { Guest, Proxmox } from '../../proxmox/port.ts'

type CounterRow = [vmid: number, uptimeSeconds: number, diskBytes: number, networkBytes: number]

/** The totals of all guests at one moment. Rows are arrays to keep the record small even with 10,000 guests. */
export interface CounterReading {
  rows: CounterRow[]
}

export interface CounterStore {
  read(cluster: string): Promise<CounterReading | undefined>
  save(cluster: string, reading: CounterReading): Promise<void>
}

/** Rates in bytes per second, averaged over `periodSeconds`. `disk` is undefined if Proxmox didn't count it. */
export interface Rates {
  disk?: number
  network: number
  periodSeconds: number
}

const readIntervalMs = 30_000
/** The shortest period to compute a rate over. Uptimes are whole seconds, so shorter ones are too imprecise. */
const minPeriodSeconds = 9
/** The longest period to compute a rate over. A longer average says little about the present. */
const maxPeriodSeconds = 300

function toRow({ vmid, uptime, counters }: Guest): CounterRow | undefined {
  return counters && [vmid, uptime, counters.diskread + counters.diskwrite, counters.netin + counters.netout]
}

export const takeReading = (guests: readonly Guest[]): CounterReading => ({
  rows: guests.map(toRow).filter((row) => row !== undefined),
})

/** Returns the rates by VMID. Time is measured by each guest's uptime, which Proxmox samples with its counters. */
export function computeRates(earlier: CounterReading | undefined, guests: readonly Guest[]): Map<number, Rates> {
  const earlierByVmid = new Map(earlier?.rows.map((row) => [row[0], row]))

  const ratesByVmid = new Map<number, Rates>()
  for (const guest of guests) {
    const before = earlierByVmid.get(guest.vmid)
    const after = toRow(guest)
    const rates = before && after && compareRows(before, after)
    if (rates) ratesByVmid.set(guest.vmid, rates)
  }
  return ratesByVmid
}

/** Returns `undefined` if the period is unsuitable, or if a restart or migration has reset the uptime and counters. */
function compareRows(before: CounterRow, after: CounterRow): Rates | undefined {
  const [, uptimeBefore, diskBefore, networkBefore] = before
  const [, uptime, disk, network] = after

  const periodSeconds = uptime - uptimeBefore
  if (periodSeconds < minPeriodSeconds || periodSeconds > maxPeriodSeconds) return undefined
  if (network < networkBefore) return undefined

  const rates: Rates = { network: (network - networkBefore) / periodSeconds, periodSeconds }
  // Ignore an earlier total of 0, which Proxmox reports for a VM that didn't respond in time. The guest's whole total
  // would otherwise look like the traffic of one period.
  if (diskBefore > 0 && disk >= diskBefore) rates.disk = (disk - diskBefore) / periodSeconds
  return rates
}

interface RecorderOptions {
  /** Returns the current time in milliseconds. */
  now(): number
  /** Stores a reading. Must not throw. */
  save(reading: CounterReading): void
}

/**
 * Wraps a Proxmox client so that its `resources()` calls also take a counter reading every 30 s. Each time we save the
 * previous reading rather than the new one, so that the saved one is old enough to compare with. The new reading is
 * only saved if we have no recent previous one.
 */
export function withCounterReadings<P extends Pick<Proxmox, 'resources'>>(
  proxmox: P,
  { now, save }: RecorderOptions,
): P {
  let last: { reading: CounterReading; atMs: number } | undefined

  const resources: Proxmox['resources'] = async (options) => {
    const listed = await proxmox.resources(options)
    const ageMs = last ? now() - last.atMs : Number.POSITIVE_INFINITY
    // A negative age means that the clock was set back, in which case we take a new reading.
    if (ageMs >= 0 && ageMs < readIntervalMs) return listed

    // Don't save a previous reading that is too old. Another worker may have been watching in the meantime.
    const reading = takeReading(listed.guests)
    save(last && ageMs < 3 * readIntervalMs ? last.reading : reading)
    last = { reading, atMs: now() }
    return listed
  }
  return { ...proxmox, resources }
}

const purpose = 'guest-counters'

export function openCounterStore({ redis, prefix, recordCrypto }: Omit<RemoteStore, 'now'>): CounterStore {
  const getRedisKey = (cluster: string): string => `${prefix}:${purpose}:${cluster}`
  return {
    read: async (cluster) =>
      recordCrypto.unwrap<CounterReading>(purpose, cluster, await redis.get(getRedisKey(cluster))),
    async save(cluster, reading) {
      await redis.set(getRedisKey(cluster), recordCrypto.wrap(purpose, cluster, reading), 'EX', maxPeriodSeconds)
    },
  }
}
