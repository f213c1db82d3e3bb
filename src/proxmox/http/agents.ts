/**
 * Holds the undici agents (connection pools) for one cluster. Writes, quick reads and heavy reads (slow ones, which tie
 * up one of a node's API workers) each have their own agent, because they differ in whether and for how long they may
 * reuse a connection.
 */
import { Agent, type buildConnector } from 'undici'
import { type ConnectionOptions, type Connections, createConnections } from './connections.ts'
import { startDeadline } from './deadline.ts'
import type { Endpoints } from './endpoints.ts'
import { wholeCluster } from './pace.ts'

/**
 * How long we keep idle connections. pveproxy (Proxmox's HTTP server) closes them after 5 s, so we close them earlier
 * to avoid sending a request on a connection that is being closed.
 */
const keepAliveMs = 3_000
/**
 * The keep-alive time for heavy reads. On a reused connection, a dead endpoint looks like a slow one, so these reads
 * only reuse a connection that has just delivered a response.
 */
const heavyKeepAliveMs = 1000
export const maxConnections = 24
/** WebSocket limits. pveproxy sends at most 128 KiB per message, so we disconnect rather than buffer far more. */
const webSocket = { maxPayloadSize: 1024 * 1024, maxFragments: 1024 }

export class Agents {
  readonly connections: Connections
  readonly writeAgent: Agent
  readonly #readAgent: Agent
  readonly #heavyAgent: Agent
  readonly #freshAgent: Agent
  readonly #endpoints: Endpoints

  constructor(options: ConnectionOptions) {
    const { endpoints, connectTimeoutMs } = options
    this.#endpoints = endpoints
    // The callback starts the timeout for a TLS handshake, which `stretch` extends if the cluster is slow.
    this.connections = createConnections(options, () =>
      startDeadline(connectTimeoutMs, undefined, endpoints.pace.stretch('attempt', wholeCluster)),
    )

    this.#readAgent = this.#createAgent(keepAliveOptions(keepAliveMs))
    // Use a new connection for each write (`pipelining: 0` disables keep-alive). If the server closed a reused
    // connection, we couldn't tell whether it had received the write.
    this.writeAgent = this.#createAgent({ pipelining: 0, webSocket })
    // Heavy reads are already limited per node. Give them their own pool so that they don't block quick reads.
    this.#heavyAgent = this.#createAgent({ ...keepAliveOptions(heavyKeepAliveMs), connections: null })
    // Used while a slow read occupies one of pveproxy's workers: a new connection always goes to a free worker.
    this.#freshAgent = this.#createAgent({ pipelining: 0, connections: null })
  }

  chooseReadAgent(endpoint: string, { isHeavy }: { isHeavy: boolean }): Agent {
    if (this.#endpoints.hasBusyProxy(endpoint)) return this.#freshAgent
    return isHeavy ? this.#heavyAgent : this.#readAgent
  }

  /**
   * Creates an agent whose sockets are destroyed when `signal` aborts. We need this because `WebSocket.close` waits
   * indefinitely for the server's reply, and undici doesn't expose the underlying socket.
   */
  createAbortableAgent(signal: AbortSignal): Agent {
    signal.throwIfAborted()
    const connect: buildConnector.connector = (options, callback) =>
      this.connections.connect(options, destroySocketOnAbort(signal, callback))

    const agent = this.#createAgent({ connect, pipelining: 0, webSocket })
    signal.addEventListener('abort', () => void agent.destroy(), { once: true })
    return agent
  }

  async destroy(): Promise<void> {
    const agents = [this.#readAgent, this.writeAgent, this.#heavyAgent, this.#freshAgent]
    await Promise.all(agents.map((agent) => agent.destroy()))
  }

  #createAgent(overrides: Agent.Options): Agent {
    return new Agent({
      connect: this.connections.connect,
      connections: maxConnections,
      // Disable undici's timeouts, because a `Deadline` limits the whole request.
      headersTimeout: 0,
      bodyTimeout: 0,
      ...overrides,
    })
  }
}

const keepAliveOptions = (ms: number): Agent.Options => ({ keepAliveTimeout: ms, keepAliveMaxTimeout: ms })

/** Wraps a connector's callback, so that the socket that it receives is destroyed when `signal` aborts. */
function destroySocketOnAbort(signal: AbortSignal, callback: buildConnector.Callback): buildConnector.Callback {
  return (...result) => {
    const [, socket] = result
    signal.addEventListener('abort', () => socket?.destroy(), { once: true })
    callback(...result)
  }
}
