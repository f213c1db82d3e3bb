/** Sends the requests by which pace.ts tells a slow cluster from a dead node. */
import { Agent } from 'undici'
import { type ConnectionOptions, createConnections } from './connections.ts'
import { type Deadline, startDeadline } from './deadline.ts'
import { exchange } from './exchange.ts'
import { type Control, wholeCluster } from './pace.ts'
import { waitLimitsMs } from './time-limits.ts'

/** Enough to find a quick node beside one that hangs and one that is off. */
const maxEndpoints = 3

interface ControlRequest {
  subject: string
  /** The endpoint that has the overdue request. */
  endpoint: string
  headers: Record<string, string>
  signal: AbortSignal
}

/** It opens new connections, because on an old one a node that has lost its power looks like a slow one. */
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
  const unanswered = new Set(isForCluster ? options.endpoints.order().slice(0, maxEndpoints) : [endpoint])

  async function ask(origin: string): Promise<number> {
    try {
      const { status } = await exchange(agent, { origin, path, method: 'GET', headers }, deadline.signal)
      if (status !== 200) throw new Error(`HTTP ${status}`)
      return deadline.waitedMs()
    } finally {
      unanswered.delete(origin)
    }
  }

  return {
    isAwaited: () => [...unanswered].some((origin) => !isIgnoredBy(origin)),
    durationMs: Promise.any([...unanswered].map(ask)).finally(() => {
      deadline.end()
      void agent.destroy()
    }),
  }
}
