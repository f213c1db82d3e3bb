/**
 * Sends a "control": a cheap request for the Proxmox version. When a real request is overdue, `pace.ts` uses the
 * control's response time to tell whether the whole cluster is slow or a single node is dead.
 */
import { Agent } from 'undici'
import { type ConnectionOptions, createConnections } from './connections.ts'
import { type Deadline, startDeadline } from './deadline.ts'
import { exchange } from './exchange.ts'
import { type Control, wholeCluster } from './pace.ts'
import { waitLimitsMs } from './time-limits.ts'

/** How many endpoints a cluster-wide control queries. Three finds a fast node even if one hangs and one is off. */
const maxEndpoints = 3

interface ControlRequest {
  /** The node to test, or `wholeCluster`. */
  subject: string
  /** The endpoint that the overdue request was sent to. */
  endpoint: string
  headers: Record<string, string>
  signal: AbortSignal
}

/**
 * Starts a control, which succeeds as soon as any queried endpoint responds. It opens new connections, because on an
 * existing one a node that has lost power looks the same as a slow node.
 */
export function sendControl(
  options: ConnectionOptions,
  { subject, endpoint, headers, signal }: ControlRequest,
): Control {
  const deadline = startDeadline(waitLimitsMs.usual, signal)
  const limitHandshake = (): Deadline => startDeadline(waitLimitsMs.usual, signal)
  const { connect, isIgnoredBy } = createConnections(options, limitHandshake)
  const agent = new Agent({ connect, pipelining: 0 })

  const isForCluster = subject === wholeCluster
  const path = isForCluster ? '/api2/json/version' : `/api2/json/nodes/${encodeURIComponent(subject)}/version`
  const pendingOrigins = new Set(isForCluster ? options.endpoints.order().slice(0, maxEndpoints) : [endpoint])

  async function measureResponseTime(origin: string): Promise<number> {
    try {
      const { status } = await exchange(agent, { origin, path, method: 'GET', headers }, deadline.signal)
      if (status !== 200) throw new Error(`HTTP ${status}`)
      return deadline.waitedMs()
    } finally {
      pendingOrigins.delete(origin)
    }
  }

  return {
    // We only wait for endpoints that have accepted the TCP connection, since the others are probably powered off.
    isAwaited: () => [...pendingOrigins].some((origin) => !isIgnoredBy(origin)),
    durationMs: Promise.any([...pendingOrigins].map(measureResponseTime)).finally(() => {
      deadline.end()
      void agent.destroy()
    }),
  }
}
