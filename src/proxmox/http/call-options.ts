/** The options that Proxmox client calls accept for cancellation, timeouts and choosing which node to contact. */
import type { Wait } from './time-limits.ts'

export interface CallOptions {
  signal?: AbortSignal
  /** A named timeout, such as `urgent`, that covers all endpoints tried. It is extended if the cluster is slow. */
  wait?: Wait
  /** A fixed timeout that ignores how fast the cluster is responding. Quorum's own code uses `wait` instead. */
  timeoutMs?: number
  /** The node to try first, if we know an endpoint for it. */
  prefer?: string
  /**
   * Nodes to try last, such as one that a drill is shutting down, or one whose response another node should confirm.
   */
  avoid?: readonly string[]
  /** Called with the endpoint that responded, once for each request that the call makes. */
  onAnswer?(endpoint: string): void
}
