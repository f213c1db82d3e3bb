/**
 * Computes the disk and network rates of guests for the `top` command.
 *
 * Proxmox lists this traffic only as totals since a guest's start, so a rate takes two readings. To answer at once, the
 * watcher stores an earlier reading in Redis, from the list of guests that it polls anyway. For example, 300 MB more
 * than 30 seconds of uptime ago is 10 MB/s.
 */
import type { RemoteStore } from '../../engine/messaging/remote-answers.ts'
import type { Guest, Proxmox } from '../../proxmox/port.ts'

type CounterRow = [vmid: number, uptimeSeconds: number, diskBytes: number, networkBytes: number]

/** The rows are arrays, which keeps the record of 10,000 guests small. */
export interface CounterReading {
  rows: CounterRow[]
}

export interface CounterStore {
  read(cluster: string): Promise<CounterReading | undefined>
  save(cluster: string, reading: CounterReading): Promise<void>
}

/** Bytes a second. `disk` is absent where Proxmox does not count it. */
export interface Rates {
  disk?: number
  network: number
  periodSeconds: number
}

const readIntervalMs = 30_000
/** Uptimes are whole seconds, so a shorter period would be too inexact. */
const minPeriodSeconds = 9
/** An average over a longer time says little about now. */
const maxPeriodSeconds = 300

function toRow({ vmid, uptime, counters }: Guest): CounterRow | undefined {
  return counters && [vmid, uptime, counters.diskread + counters.diskwrite, counters.netin + counters.netout]
}

export const takeReading = (guests: readonly Guest[]): CounterReading => ({
  rows: guests.map(toRow).filter((row) => row !== undefined),
})

/** The rates by VMID. The clock is each guest's own uptime, which Proxmox reads together with its counters. */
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

/** There are no rates across a restart or a migration, after which the uptime and the counters begin again. */
function compareRows(before: CounterRow, after: CounterRow): Rates | undefined {
  const [, uptimeBefore, diskBefore, networkBefore] = before
  const [, uptime, disk, network] = after

  const periodSeconds = uptime - uptimeBefore
  if (periodSeconds < minPeriodSeconds || periodSeconds > maxPeriodSeconds) return undefined
  if (network < networkBefore) return undefined

  const rates: Rates = { network: (network - networkBefore) / periodSeconds, periodSeconds }
  // Proxmox lists 0 for a VM that did not answer in time. The next total would then look like the work of one period.
  if (diskBefore > 0 && disk >= diskBefore) rates.disk = (disk - diskBefore) / periodSeconds
  return rates
}

interface Recording {
  /** Milliseconds. */
  now(): number
  /** It must not throw. */
  save(reading: CounterReading): void
}

/**
 * A client that takes a reading from its list of resources every 30 s. It saves the one before, so that the saved reading is
 * always old enough to compare with. Only the first is saved at once.
 */
export function withCounterReadings<P extends Pick<Proxmox, 'resources'>>(proxmox: P, { now, save }: Recording): P {
  let last: { reading: CounterReading; atMs: number } | undefined

  const resources: Proxmox['resources'] = async (options) => {
    const listed = await proxmox.resources(options)
    const ageMs = last ? now() - last.atMs : Number.POSITIVE_INFINITY
    if (ageMs >= 0 && ageMs < readIntervalMs) return listed

    // Another worker may have been the watcher since the last reading.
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
