/**
 * Verifies the certificate of a Proxmox node before any credentials are sent to it.
 *
 * Nodes usually have certificates from their cluster's own authority, so there are three kinds of trust: the system's
 * authorities, a given authority (`ca`), and pinned SHA-256 fingerprints. No setting turns verification off. With pins
 * alone Node's own check is disabled, and the fingerprint is compared here before undici gets the socket.
 */
import type { X509Certificate } from 'node:crypto'
import { Socket } from 'node:net'
import { createSecureContext, type SecureContext, type TLSSocket } from 'node:tls'
import { buildConnector } from 'undici'
import { bestEffort } from '../../core/observed.ts'
import { CertificateMismatch, CertificateUntrusted } from '../errors/errors.ts'

/** How the certificates of a cluster are verified. Without settings: by the authorities of the system, as for web sites. */
export interface TlsTrust {
  /** PEM of the authority that has signed the certificates, `/etc/pve/pve-root-ca.pem`. Names are checked too. */
  ca?: string | undefined
  /** SHA-256 fingerprints, `AB:CD:…`, of which a node must show one. With `ca`, both must hold. */
  fingerprints?: readonly string[] | undefined
  /**
   * Asked when these settings refuse a certificate: the fingerprints that a trusted member of a cluster reports for the host.
   * A join replaces the certificate that the configuration names.
   */
  readMemberFingerprints?: (() => Promise<string[]>) | undefined
}

/** No connection was made, so nothing was sent. `cause` says why. */
export class NotConnected extends Error {
  constructor(cause: unknown) {
    super(cause instanceof Error ? cause.message : String(cause), { cause })
  }
}

/** Gets each new socket, and destroys it if it takes too long to connect. */
export type SocketWatcher = (socket: Socket, host: string) => void

/** Milliseconds, or a function that keeps the time itself. */
type ConnectLimit = number | SocketWatcher

/**
 * A connector for undici that verifies the server before undici gets the socket. `onTrusted` is called with each certificate that
 * is trusted.
 */
export function trustingConnector(
  trust: TlsTrust,
  limit: ConnectLimit,
  onTrusted?: (certificate: X509Certificate) => void,
): buildConnector.connector {
  const pins = (trust.fingerprints ?? []).map(normalizeFingerprint)
  const isPinned = pins.length > 0
  const settings = { timeout: typeof limit === 'number' ? limit : 0, secureContext: loadSecureContext(trust) }
  const connect = buildConnector(isPinned ? { ...settings, ...pinningSettings(trust) } : settings)

  return (options, callback) => {
    const connecting: unknown = connect(options, (...result) => {
      const [error, socket] = result
      const endpoint = `https://${options.host}`
      if (error) return callback(new NotConnected(asUntrusted(endpoint, error) ?? error), null)

      // It is asked for only once: Node 20 takes it off the chain, and a second call gives the next one, the authority's.
      const certificate = isPinned || onTrusted ? (socket as TLSSocket).getPeerX509Certificate() : undefined
      const mismatch = isPinned ? findMismatch(endpoint, pins, certificate) : undefined
      if (mismatch) {
        socket.destroy()
        return callback(new NotConnected(mismatch), null)
      }

      if (certificate) onTrusted?.(certificate)
      callback(null, socket)
    })

    if (!(connecting instanceof Socket)) return
    // While a call waits, its deadline keeps the process alive. A connection alone must not.
    connecting.unref()
    if (typeof limit === 'function') limit(connecting, options.host ?? options.hostname)
  }
}

/** Like `trustingConnector`, but after a refused certificate it connects again with `readMemberFingerprints`. */
export function memberConnector(trust: TlsTrust, limit: ConnectLimit): buildConnector.connector {
  const { readMemberFingerprints } = trust
  let connector = trustingConnector(trust, limit)
  if (!readMemberFingerprints) return connector

  return (options, callback) => {
    connector(options, async (...firstResult) => {
      const cause = firstResult[0]?.cause
      const isRefused = cause instanceof CertificateMismatch || cause instanceof CertificateUntrusted
      const fingerprints = isRefused ? await bestEffort(readMemberFingerprints(), 'the certificate stays refused') : []
      const pins = (fingerprints ?? []).filter(isFingerprint)
      if (pins.length === 0) return callback(...firstResult)

      const memberPinnedConnector = trustingConnector({ fingerprints: pins }, limit)
      memberPinnedConnector(options, (...secondResult) => {
        if (secondResult[0] === null) connector = memberPinnedConnector
        callback(...secondResult)
      })
    })
  }
}

const isFingerprint = (text: string): boolean => /^(?:[\dA-F]{2}:){31}[\dA-F]{2}$/i.test(text)

const secureContexts = new Map<TlsTrust['ca'], SecureContext>()

/** Created once for each authority, because Node would otherwise read it again for every connection. */
function loadSecureContext({ ca }: TlsTrust): SecureContext {
  const context = secureContexts.get(ca) ?? createSecureContext({ ca })
  secureContexts.set(ca, context)
  return context
}

// With pins alone there is no authority by which Node could verify the certificate, so it must not reject it. Instead `findMismatch`
// checks every socket before undici gets it and writes the first byte. A resumed TLS session has no certificate to compare,
// hence no session cache.
function pinningSettings(trust: TlsTrust): { rejectUnauthorized: boolean; maxCachedSessions: number } {
  return { rejectUnauthorized: trust.ca !== undefined, maxCachedSessions: 0 }
}

/** The names of all errors with which Node refuses a certificate: https://nodejs.org/api/tls.html#x509-certificate-error-codes */
const certificateErrors = /CERT|SIGNATURE|ISSUER|INVALID_CA|INVALID_PURPOSE|PATH_LENGTH|HOSTNAME_MISMATCH/

function asUntrusted(endpoint: string, error: Error): CertificateUntrusted | undefined {
  const { code } = error as { code?: unknown }
  return typeof code === 'string' && certificateErrors.test(code) ? new CertificateUntrusted(endpoint, code) : undefined
}

function findMismatch(endpoint: string, pins: readonly string[], certificate: X509Certificate | undefined) {
  const actualFingerprint = certificate?.fingerprint256
  return actualFingerprint !== undefined && pins.includes(actualFingerprint)
    ? undefined
    : new CertificateMismatch(endpoint, pins, actualFingerprint)
}

/** In upper case with colons, as Node and Proxmox write it. @throws TypeError for anything but 32 bytes in hex */
function normalizeFingerprint(text: string): string {
  const hex = text
    .trim()
    .replace(/^sha-?256[:= ]\s*/i, '')
    .replaceAll(':', '')
  if (!/^[\dA-F]{64}$/i.test(hex)) throw new TypeError(`not a SHA-256 fingerprint: ${JSON.stringify(text)}`)
  return (hex.toUpperCase().match(/../g) as string[]).join(':')
}
