import type { Wait } from './time-limits.ts'

export interface CallOptions {
  signal?: AbortSignal
  /** How long the answer is worth waiting for, over all endpoints that are tried. A slow cluster gets more time. */
  wait?: Wait
  /** A limit that ignores how fast the cluster answers. Quorum's own code names a `wait` instead. */
  timeoutMs?: number
  /** The node to ask first, if one of the endpoints is its own. */
  prefer?: string
  /** Nodes to ask last: one that a drill shuts down, or one whose answer another node should confirm. */
  avoid?: readonly string[]
  /** Is told which endpoint has answered, for each request of the call. */
  onAnswer?(endpoint: string): void
}
