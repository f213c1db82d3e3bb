/** The history of CPU, memory, disk and network use, from Proxmox's round-robin databases (`rrddata`). */
import type { CallOptions } from '../http/call-options.ts'
import type { GuestRef } from '../replies/resources.ts'
import { NodeUsageReply, UsageReply } from '../replies/usage.ts'
import { type Client, guestAt } from './api.ts'

/** An hour has a row for each minute. So has a day from Proxmox VE 9; before, it has one for each half hour. */
type Timeframe = 'hour' | 'day'

export const usageReads = ({ api, read }: Client) => ({
  /** The last 24 hours. */
  guestUsage: (guest: GuestRef, options?: CallOptions) =>
    read(UsageReply, guestAt(api(options), guest).rrddata.$get({ timeframe: 'day' })),
  guestUsageLastHour: (guest: GuestRef, options?: CallOptions) =>
    read(UsageReply, guestAt(api(options), guest).rrddata.$get({ timeframe: 'hour' })),
  /** Averages, oldest first. The last rows can be empty. */
  nodeUsage: (node: string, timeframe: Timeframe, options?: CallOptions) =>
    read(NodeUsageReply, api(options).nodes.$(node).rrddata.$get({ timeframe })),
})
