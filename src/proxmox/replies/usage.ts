/** Schemas for the usage history (`rrddata`) of guests and nodes: CPU, memory, disk and network over time. */
import { z } from 'zod'
import { Num } from './parse.ts'

/**
 * The period that `rrddata` covers, which determines how much time each row represents:
 * - `hour`: 1 minute.
 * - Since Proxmox VE 9: 1 minute for `day`, 30 minutes for `week` and `month`, and 6 hours for `year`.
 * - Before that, `day` to `year` have 70 rows each, of 30 minutes, 3 hours, 12 hours and 7 days respectively.
 */
export type Timeframe = 'hour' | 'day' | 'week' | 'month' | 'year'

const Measured = Num.optional().catch(undefined)

/** The percentage of time in which at least one process was waiting for the resource. Since Proxmox VE 9. */
const pressures = { pressurecpusome: Measured, pressureiosome: Measured, pressurememorysome: Measured }

/**
 * One sample of a guest's usage. `time` is in seconds, `cpu` from 0 to 1, memory in bytes, and disk and network in
 * bytes per second. The measurements are missing for times when the guest was stopped.
 */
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
 * One sample of a node's usage. `time` is in seconds, `cpu` and `iowait` from 0 to 1, memory in bytes, and network in
 * bytes per second. The measurements are missing for times when the node was off. `memavailable` and `arcsize` (the ZFS
 * cache) exist since Proxmox VE 9.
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
