/**
 * Opens the connections to the nodes of a cluster, and limits the time for that.
 *
 * The kernel of a running machine accepts a connection at once, however busy it is. The TLS handshake then needs
 * pveproxy. So only the handshake gets more time on a slow cluster, and a node that is off costs the same as ever.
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
  /** The machine has not even accepted a connection that is being opened. */
  isIgnoredBy(endpoint: string): boolean
}

export function createConnections(options: ConnectionOptions, limitHandshake: () => Deadline): Connections {
  const opening = new Map<Socket, string>()

  function watch(socket: Socket, host: string): void {
    const acceptance = startDeadline(options.connectTimeoutMs)
    const handshake = limitHandshake()
    opening.set(socket, host)

    for (const { signal, unref } of [acceptance, handshake]) {
      unref()
      signal.addEventListener('abort', () => socket.destroy(socket.connecting ? notAccepted(host) : signal.reason))
    }
    const end = (): void => {
      acceptance.end()
      handshake.end()
      opening.delete(socket)
    }
    socket.once('connect', acceptance.end).once('secureConnect', end).once('close', end)
  }

  return {
    connect: createConnector(options, watch),
    isIgnoredBy: (endpoint) =>
      [...opening].some(([socket, host]) => socket.connecting && host === new URL(endpoint).host),
  }
}

const notAccepted = (host: string): Error =>
  Object.assign(new Error(`connect ETIMEDOUT ${host}`), { code: 'ETIMEDOUT' })

/** Checks configured endpoints as the configuration says. For others, a trusted node has named the certificate. */
function createConnector({ endpoints, tls }: ConnectionOptions, watch: SocketWatcher): buildConnector.connector {
  const configuredConnector = memberConnector(tls, watch)
  const connectorsByFingerprint = new Map<string, buildConnector.connector>()
  return (options, callback) => {
    const endpoint = `https://${options.host}`
    const pipe = endpoints.connectInProcess(endpoint)
    // undici needs only a stream, but expects it after this call has returned.
    if (pipe) return queueMicrotask(() => callback(null, pipe as Socket))

    if (endpoints.isConfigured(endpoint)) return configuredConnector(options, callback)

    const fingerprint = endpoints.fingerprintAt(endpoint)
    if (fingerprint === undefined) return callback(new NotConnected(new Error('not a member any more')), null)

    const connector =
      connectorsByFingerprint.get(fingerprint) ?? trustingConnector({ fingerprints: [fingerprint] }, watch)
    connectorsByFingerprint.set(fingerprint, connector)
    connector(options, callback)
  }
}
