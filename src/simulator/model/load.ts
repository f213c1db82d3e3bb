/**
 * Simulates busy guests and their effect on a node. `setLoad` makes a guest use CPU, memory, disks or the network, and
 * `NodeLoad` adds up the guests and tasks of a node. Only changes of load are stored, each with its time, so a chart
 * can compute the values for any past moment.
 *
 * "Pressure" is Linux's measure of how much of the time processes wait for the CPU, disks or memory. Here it is zero
 * until demand reaches 70% of the node's CPU or disk bandwidth, or 90% of its memory, and then grows linearly.
 *
 * The field names are those of pvestatd, Proxmox's statistics daemon. The amounts and waiting times are made up,
 * because none of our recordings shows a real cluster under load.
 */

import { MIB } from '../base/sizes.ts'
import type { GuestConfig } from './guests.ts'
import type { SimCluster, SimNode } from './model.ts'

const TRAFFIC_KEYS = ['diskread', 'diskwrite', 'netin', 'netout'] as const

/** Either rates in bytes per second, or totals in bytes over some period. */
type Traffic = Record<(typeof TRAFFIC_KEYS)[number], number>

/** How busy a guest is. Omitted fields stay at their idle level. */
export interface Load extends Partial<Traffic> {
  /** The fraction of its cores that the guest wants to use, from 0 to 1. */
  cpu?: number
  /**
   * The fraction of its memory in use. This can exceed 1, because a VM without a balloon driver reports the size of its
   * process on the host.
   */
  memory?: number
}

export interface LoadChange {
  at: number
  load: Load
}

/**
 * Makes a guest busy from now on, whenever and wherever it runs. An empty `load` makes it idle again.
 *
 * @throws RangeError if the guest doesn't exist, a value is negative or not finite, or `cpu` is above 1
 */
export function setLoad(sim: SimCluster, vmid: number, load: Load): void {
  const guest = sim.nodes.flatMap(({ config }) => config.guests.get(vmid) ?? [])[0]
  if (!guest) throw new RangeError(`there is no guest ${vmid}`)

  for (const [key, value] of Object.entries(load)) {
    if (!Number.isFinite(value) || value < 0) throw new RangeError(`${key} must be a number from 0`)
  }
  if ((load.cpu ?? 0) > 1) throw new RangeError('cpu must be at most 1')

  guest.loadChanges ??= []
  guest.loadChanges.push({ at: sim.clock.now(), load })
}

export const findLoad = (guest: GuestConfig, time: number): Load =>
  guest.loadChanges?.findLast(({ at }) => at <= time)?.load ?? {}

/** Returns the bytes that a running guest transfers between two times: a small idle rate, plus its load. */
export function countTraffic({ vmid, loadChanges = [] }: GuestConfig, from: number, to: number): Traffic {
  const seconds = to - from
  const bytes = {
    diskread: seconds * 4096,
    diskwrite: seconds * 2048,
    netin: seconds * (220 + (vmid % 7) * 31),
    netout: seconds * (90 + (vmid % 5) * 17),
  }

  for (const [index, { at, load }] of loadChanges.entries()) {
    const endsAt = loadChanges[index + 1]?.at ?? to
    const busySeconds = Math.max(0, Math.min(endsAt, to) - Math.max(at, from))
    for (const key of TRAFFIC_KEYS) bytes[key] += busySeconds * (load[key] ?? 0)
  }

  for (const key of TRAFFIC_KEYS) bytes[key] = Math.round(bytes[key])
  return bytes
}

export interface HostedGuest {
  guest: GuestConfig
  startedAt: number
  cores: number
  memoryBytes: number
}

interface Demand extends Traffic {
  cores: number
  memoryBytes: number
}

const IDLE_CPU_SHARE = 0.05
const IDLE_MEMORY_SHARE = 0.6
const DISK_BYTES_PER_SECOND = 400 * MIB

/**
 * The traffic that each kind of task causes, in bytes per second. A backup reads as fast as the disks allow, and a live
 * migration fills a 1 Gbit/s link with the VM's memory.
 */
const TRAFFIC_BY_TASK_TYPE: Record<string, Partial<Traffic>> = {
  vzdump: { diskread: 380 * MIB, netout: 100 * MIB },
  qmigrate: { netout: 110 * MIB },
  vzmigrate: { diskread: 110 * MIB, netout: 110 * MIB },
  qmclone: { diskread: 190 * MIB, diskwrite: 190 * MIB },
  qmmove: { diskread: 190 * MIB, diskwrite: 190 * MIB },
  qmrestore: { diskwrite: 380 * MIB, netin: 100 * MIB },
}

/**
 * Returns the percentage of time spent waiting for a resource. It is 0 until the demanded fraction reaches `threshold`,
 * 30 at full demand, and never more than 90.
 */
const toPressure = (wantedShare: number, threshold: number): number =>
  Math.min(90, Math.max(0, ((wantedShare - threshold) / (1 - threshold)) * 30))

/**
 * Computes what a node's current guests and its tasks demand from it at any given time. The idle demand is summed only
 * once, so that each query only has to look at busy guests and tasks.
 */
export class NodeLoad {
  readonly #node: SimNode
  readonly #busyGuests: HostedGuest[]
  readonly #busyTasks: SimNode['tasks']
  readonly #idleDemand: Demand = { cores: 0, memoryBytes: 0, diskread: 0, diskwrite: 0, netin: 0, netout: 0 }
  #cached: { time: number; demand: Demand } | undefined

  constructor(node: SimNode, guests: readonly HostedGuest[]) {
    this.#node = node
    this.#busyGuests = guests.filter(({ guest }) => guest.loadChanges !== undefined)
    this.#busyTasks = node.tasks.filter(({ type }) => type in TRAFFIC_BY_TASK_TYPE)

    for (const { cores, memoryBytes } of guests) {
      this.#idleDemand.cores += cores * IDLE_CPU_SHARE
      this.#idleDemand.memoryBytes += memoryBytes * IDLE_MEMORY_SHARE
    }
  }

  /** Returns the total demand. Caches the last result, because all values in a row of a chart use the same time. */
  demand(time: number): Demand {
    if (this.#cached?.time !== time) this.#cached = { time, demand: this.#sumDemand(time) }
    return this.#cached.demand
  }

  #sumDemand(time: number): Demand {
    const demand = { ...this.#idleDemand }
    const addTraffic = (traffic: Partial<Traffic>): void => {
      for (const key of TRAFFIC_KEYS) demand[key] += traffic[key] ?? 0
    }

    for (const { guest, startedAt, cores, memoryBytes } of this.#busyGuests) {
      if (time < startedAt) continue
      const load = findLoad(guest, time)
      // The guest's idle share is already included, so add only the difference.
      demand.cores += cores * ((load.cpu ?? IDLE_CPU_SHARE) - IDLE_CPU_SHARE)
      demand.memoryBytes += memoryBytes * ((load.memory ?? IDLE_MEMORY_SHARE) - IDLE_MEMORY_SHARE)
      addTraffic(load)
    }

    for (const { type, starttime, endtime = time } of this.#busyTasks) {
      if (starttime <= time && time <= endtime) addTraffic(TRAFFIC_BY_TASK_TYPE[type]!)
    }
    return demand
  }

  /** Returns the fraction of the demanded CPU time that guests actually get. */
  grantedCpuShare(time: number): number {
    return Math.min(1, this.#node.hardware.cpus / this.demand(time).cores)
  }

  /** Returns the pressure values in percent. They are the same for the node and for each of its guests. */
  pressure(time: number) {
    const { cpus, memory: totalBytes } = this.#node.hardware
    const { cores, memoryBytes, diskread, diskwrite } = this.demand(time)
    const cpu = toPressure(cores / cpus, 0.7)
    const io = toPressure((diskread + diskwrite) / DISK_BYTES_PER_SECOND, 0.7)
    const memory = toPressure(memoryBytes / totalBytes, 0.9)

    // `some` means that at least one process is waiting, and `full` that all are. We assume a fixed ratio between them.
    return {
      pressurecpusome: cpu,
      pressurecpufull: cpu * 0.8,
      pressureiosome: io,
      pressureiofull: io * 0.8,
      pressurememorysome: memory,
      pressurememoryfull: memory * 0.8,
    }
  }

  /** Returns the fraction of CPU time spent waiting for I/O. We use half of the I/O pressure, which is in percent. */
  iowait(time: number): number {
    return this.pressure(time).pressureiosome / 200
  }
}
