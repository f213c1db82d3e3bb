/**
 * Opens TLS connections to a cluster's nodes, with separate timeouts for the TCP connection and the TLS handshake.
 *
 * A running machine's kernel accepts a connection immediately, however busy the machine is, but the handshake needs
 * `pveproxy`, the Proxmox API server. So we only extend the handshake timeout for a slow cluster, and a powered-off
 * node takes no longer to detect than usual.
 */
import type { Socket } from 'node:net'
import type { buildConnector } from 'undici'
import { type Deadline, startDeadline } from './deadline.ts'
import type { Endpoints } from './endpoints.ts'
import { memberConnector, NotConnected, type SocketWatcher, type TlsTrust, trustingConnector } from './tls.ts'

export interface ConnectionOptions {
  endpoints: Endpoints
  tls: TlsTrust
  connectTimeoutMs: number
}

export interface Connections {
  connect: buildConnector.connector
  /** Returns whether we are connecting to this endpoint and it hasn't even accepted the TCP connection yet. */
  isIgnoredBy(endpoint: string): boolean
}

/** Creates the connector for undici. `limitHandshake` starts the handshake deadline for each new socket. */
export function createConnections(options: ConnectionOptions, limitHandshake: () => Deadline): Connections {
  /** The sockets that haven't finished their handshake yet, each with its host. */
  const pendingSockets = new Map<Socket, string>()

  function enforceTimeouts(socket: Socket, host: string): void {
    const tcpDeadline = startDeadline(options.connectTimeoutMs)
    const handshakeDeadline = limitHandshake()
    pendingSockets.set(socket, host)

    for (const { signal, unref } of [tcpDeadline, handshakeDeadline]) {
      unref()
      signal.addEventListener('abort', () => socket.destroy(socket.connecting ? notAccepted(host) : signal.reason))
    }
    const end = (): void => {
      tcpDeadline.end()
      handshakeDeadline.end()
      pendingSockets.delete(socket)
    }
    // `connect` fires when the TCP connection is accepted, and `secureConnect` when the TLS handshake is done.
    socket.once('connect', tcpDeadline.end).once('secureConnect', end).once('close', end)
  }

  return {
    connect: createConnector(options, enforceTimeouts),
    isIgnoredBy: (endpoint) =>
      [...pendingSockets].some(([socket, host]) => socket.connecting && host === new URL(endpoint).host),
  }
}

const notAccepted = (host: string): Error =>
  Object.assign(new Error(`connect ETIMEDOUT ${host}`), { code: 'ETIMEDOUT' })

/**
 * Creates a connector that verifies configured endpoints with the configured TLS settings. Any other endpoint was
 * discovered from the cluster, and must present the certificate that a trusted node reported for it.
 */
function createConnector({ endpoints, tls }: ConnectionOptions, watch: SocketWatcher): buildConnector.connector {
  // Unlike `trustingConnector`, this can retry a rejected certificate with the fingerprints that the members report.
  const configuredConnector = memberConnector(tls, watch)
  const connectorsByFingerprint = new Map<string, buildConnector.connector>()
  return (options, callback) => {
    const endpoint = `https://${options.host}`
    const inProcessStream = endpoints.connectInProcess(endpoint)
    // undici accepts any stream as a socket, but expects the callback to be asynchronous.
    if (inProcessStream) return queueMicrotask(() => callback(null, inProcessStream as Socket))

    if (endpoints.isConfigured(endpoint)) return configuredConnector(options, callback)

    if (!endpoints.mayLeadTo(endpoint)) return callback(new NotConnected(new Error('a simulated address')), null)

    const fingerprint = endpoints.fingerprintAt(endpoint)
    if (fingerprint === undefined) return callback(new NotConnected(new Error('not a member any more')), null)

    const connector =
      connectorsByFingerprint.get(fingerprint) ?? trustingConnector({ fingerprints: [fingerprint] }, watch)
    connectorsByFingerprint.set(fingerprint, connector)
    connector(options, callback)
  }
}
