export interface CallOptions {
  signal?: AbortSignal
  /** Milliseconds over headers and body together, and over all endpoints that are tried. */
  timeoutMs?: number
  /** The node to ask first, if one of the endpoints is its own. */
  prefer?: string
  /** Nodes to ask last: one that a drill shuts down, or one whose answer another node should confirm. */
  avoid?: readonly string[]
}
