/**
 * The work of guests, and how long it makes a node and its other guests wait. The fields are those of pvestatd. The
 * amounts and the waiting times are invented: no recording has a cluster under load.
 *
 * pvestatd is Proxmox's status daemon. "Pressure" is Linux's measure of how much of the time processes wait for the
 * CPU, the disks or memory. Here it is zero until the guests and tasks of a node want 70 % of its CPU or disks, or 90 %
 * of its memory, and then grows linearly.
 *
 * Only changes of the load are stored, with their time, so the figures of any past moment can be computed for a chart.
 */

import { MIB } from '../base/sizes.ts'
import type { GuestConfig } from './guests.ts'
import type { SimCluster, SimNode } from './model.ts'

const TRAFFIC_KEYS = ['diskread', 'diskwrite', 'netin', 'netout'] as const

/** Bytes a second, or their sum over some time. */
type Traffic = Record<(typeof TRAFFIC_KEYS)[number], number>

/** What is left out stays idle. */
export interface Load extends Partial<Traffic> {
  /** The share of its cores that it wants, from 0 to 1. */
  cpu?: number
  /** The share of its memory in use. A VM without a balloon driver reports the host's figure, which can be above 1. */
  memory?: number
}

export interface LoadChange {
  at: number
  load: Load
}

/**
 * Makes a guest busy from now on, whenever and wherever it runs. An empty load makes it idle again.
 * @throws RangeError if there is no such guest, or a figure is negative or no number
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

/** The bytes that a running guest moves between two times. */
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

/** A backup reads as fast as the disks allow. A live migration sends memory, and fills a link of 1 Gbit/s with it. */
const TRAFFIC_BY_TASK_TYPE: Record<string, Partial<Traffic>> = {
  vzdump: { diskread: 380 * MIB, netout: 100 * MIB },
  qmigrate: { netout: 110 * MIB },
  vzmigrate: { diskread: 110 * MIB, netout: 110 * MIB },
  qmclone: { diskread: 190 * MIB, diskwrite: 190 * MIB },
  qmmove: { diskread: 190 * MIB, diskwrite: 190 * MIB },
  qmrestore: { diskwrite: 380 * MIB, netin: 100 * MIB },
}

/** The percentage of time spent waiting for a resource. It begins when `from` of it is wanted. */
const toPressure = (wantedShare: number, from: number): number =>
  Math.min(90, Math.max(0, ((wantedShare - from) / (1 - from)) * 30))

/** What the present guests and the tasks of a node want from it at any time. Idle guests are summed up once. */
export class NodeLoad {
  readonly #node: SimNode
  readonly #busyResidents: HostedGuest[]
  readonly #busyTasks: SimNode['tasks']
  readonly #idle: Demand = { cores: 0, memoryBytes: 0, diskread: 0, diskwrite: 0, netin: 0, netout: 0 }
  #last: { time: number; demand: Demand } | undefined

  constructor(node: SimNode, residents: readonly HostedGuest[]) {
    this.#node = node
    this.#busyResidents = residents.filter(({ guest }) => guest.loadChanges !== undefined)
    this.#busyTasks = node.tasks.filter(({ type }) => type in TRAFFIC_BY_TASK_TYPE)

    for (const { cores, memoryBytes } of residents) {
      this.#idle.cores += cores * IDLE_CPU_SHARE
      this.#idle.memoryBytes += memoryBytes * IDLE_MEMORY_SHARE
    }
  }

  /** Each figure of a history's row asks for the same time, so the last answer is kept. */
  demand(time: number): Demand {
    if (this.#last?.time !== time) this.#last = { time, demand: this.#sumDemand(time) }
    return this.#last.demand
  }

  #sumDemand(time: number): Demand {
    const demand = { ...this.#idle }
    const addTraffic = (traffic: Partial<Traffic>): void => {
      for (const key of TRAFFIC_KEYS) demand[key] += traffic[key] ?? 0
    }

    for (const { guest, startedAt, cores, memoryBytes } of this.#busyResidents) {
      if (time < startedAt) continue
      const load = findLoad(guest, time)
      demand.cores += cores * ((load.cpu ?? IDLE_CPU_SHARE) - IDLE_CPU_SHARE)
      demand.memoryBytes += memoryBytes * ((load.memory ?? IDLE_MEMORY_SHARE) - IDLE_MEMORY_SHARE)
      addTraffic(load)
    }

    for (const { type, starttime, endtime = time } of this.#busyTasks) {
      if (starttime <= time && time <= endtime) addTraffic(TRAFFIC_BY_TASK_TYPE[type]!)
    }
    return demand
  }

  /** The share of the wanted CPU time that guests get. */
  grantedCpuShare(time: number): number {
    return Math.min(1, this.#node.hardware.cpus / this.demand(time).cores)
  }

  /** In percent. The node and each of its guests wait equally long. */
  pressure(time: number) {
    const { cpus, memory: totalBytes } = this.#node.hardware
    const { cores, memoryBytes, diskread, diskwrite } = this.demand(time)
    const cpu = toPressure(cores / cpus, 0.7)
    const io = toPressure((diskread + diskwrite) / DISK_BYTES_PER_SECOND, 0.7)
    const memory = toPressure(memoryBytes / totalBytes, 0.9)

    return {
      pressurecpusome: cpu,
      pressurecpufull: cpu * 0.8,
      pressureiosome: io,
      pressureiofull: io * 0.8,
      pressurememorysome: memory,
      pressurememoryfull: memory * 0.8,
    }
  }

  /** From 0 to 1. */
  iowait(time: number): number {
    return this.pressure(time).pressureiosome / 200
  }
}
