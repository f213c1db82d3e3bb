import { z } from 'zod'
import { Num } from './parse.ts'

/**
 * The periods of `rrddata`. A row of an hour is a minute. From Proxmox VE 9 so is one of a day; one of a week or month is 30
 * minutes, and one of a year 6 hours. Before, a day to a year have 70 rows, of 30 minutes, 3 hours, 12 hours and 7 days.
 */
export type Timeframe = 'hour' | 'day' | 'week' | 'month' | 'year'

const Measured = Num.optional().catch(undefined)

/** From Proxmox VE 9: the percentage of the time in which at least one process waited for the resource. */
const pressures = { pressurecpusome: Measured, pressureiosome: Measured, pressurememorysome: Measured }

/** `time` in seconds, `cpu` from 0 to 1, memory in bytes, the rest in bytes a second. Absent while the guest was stopped. */
export type UsageSample = z.output<typeof UsageReply>[number]

export const UsageReply = z.array(
  z.object({
    time: Num,
    cpu: Measured,
    mem: Measured,
    maxmem: Measured,
    diskread: Measured,
    diskwrite: Measured,
    netin: Measured,
    netout: Measured,
    ...pressures,
  }),
)

/**
 * `time` in seconds, `cpu` and `iowait` from 0 to 1, memory in bytes, the network in bytes a second. Absent while the node was
 * off. `memavailable` and `arcsize` (the cache of ZFS) exist from Proxmox VE 9.
 */
export type NodeUsageSample = z.output<typeof NodeUsageReply>[number]

export const NodeUsageReply = z.array(
  z.object({
    time: Num,
    cpu: Measured,
    iowait: Measured,
    loadavg: Measured,
    memtotal: Measured,
    memused: Measured,
    memavailable: Measured,
    arcsize: Measured,
    swapused: Measured,
    netin: Measured,
    netout: Measured,
    ...pressures,
  }),
)
