/** The history of CPU, memory, disk and network use, from Proxmox's round-robin databases (`rrddata`). */
import type { CallOptions } from '../http/call-options.ts'
import type { GuestRef } from '../replies/resources.ts'
import { NodeUsageReply, type Timeframe, UsageReply } from '../replies/usage.ts'
import { type Client, guestAt } from './api.ts'

export const usageReads = ({ api, read }: Client) => ({
  /** Averages, oldest first. */
  guestUsage: (guest: GuestRef, timeframe: Timeframe, options?: CallOptions) =>
    read(UsageReply, guestAt(api(options), guest).rrddata.$get({ timeframe })),
  /** Averages, oldest first. The last rows can be empty. */
  nodeUsage: (node: string, timeframe: Timeframe, options?: CallOptions) =>
    read(NodeUsageReply, api(options).nodes.$(node).rrddata.$get({ timeframe })),
})
