/** The Proxmox API calls for the history of CPU, memory, disk and network usage (`rrddata`). */
import type { CallOptions } from '../http/call-options.ts'
import type { GuestRef } from '../replies/resources.ts'
import { NodeUsageReply, type Timeframe, UsageReply } from '../replies/usage.ts'
import { type Client, guestAt } from './api.ts'

export const usageReads = ({ api, read }: Client) => ({
  /** Returns a guest's average usage per interval, oldest first. */
  guestUsage: (guest: GuestRef, timeframe: Timeframe, options?: CallOptions) =>
    read(UsageReply, guestAt(api(options), guest).rrddata.$get({ timeframe })),
  /** Returns a node's average usage per interval, oldest first. The last rows may be empty. */
  nodeUsage: (node: string, timeframe: Timeframe, options?: CallOptions) =>
    read(NodeUsageReply, api(options).nodes.$(node).rrddata.$get({ timeframe })),
})
