/**
 * Verifies a Proxmox node's certificate before any credentials are sent to it.
 *
 * Nodes usually have certificates from their cluster's own CA, so we support three ways to trust them: the system's
 * CAs, a specific CA (`ca`), and pinned SHA-256 fingerprints. No setting turns verification off. If only pins are
 * configured, we disable Node's own check and instead compare the fingerprint here, before undici gets the socket.
 */
import type { X509Certificate } from 'node:crypto'
import { Socket } from 'node:net'
import { createSecureContext, type SecureContext, type TLSSocket } from 'node:tls'
import { buildConnector } from 'undici'
import { bestEffort } from '../../core/observed.ts'
import { CertificateMismatch, CertificateUntrusted } from '../errors/errors.ts'

/** How to verify a cluster's certificates. If nothing is set, the system's CAs are used, as for any website. */
export interface TlsTrust {
  /** The signing CA in PEM format, such as the contents of `/etc/pve/pve-root-ca.pem`. Host names are checked too. */
  ca?: string | undefined
  /** SHA-256 fingerprints (`AB:CD:…`), one of which the node must present. If `ca` is also set, both must match. */
  fingerprints?: readonly string[] | undefined
  /**
   * Called if the settings above reject a certificate. Returns the fingerprints that a trusted cluster member reports
   * for the host. We need this because joining a cluster replaces the host's configured certificate.
   */
  readMemberFingerprints?: (() => Promise<string[]>) | undefined
}

/** Thrown if no connection was established, which means that nothing was sent. `cause` has the reason. */
export class NotConnected extends Error {
  constructor(cause: unknown) {
    super(cause instanceof Error ? cause.message : String(cause), { cause })
  }
}

/** Called with each new socket. It must destroy the socket if connecting takes too long. */
export type SocketWatcher = (socket: Socket, host: string) => void

/** A connection timeout in milliseconds, or a function that enforces the timeout itself. */
type ConnectLimit = number | SocketWatcher

/**
 * Creates an undici connector that verifies the server before handing over the socket. `onTrusted` is called with each
 * certificate that passes.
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

      const certificate = isPinned || onTrusted ? (socket as TLSSocket).getPeerX509Certificate() : undefined
      const mismatch = isPinned ? findMismatch(endpoint, pins, certificate) : undefined
      if (mismatch) {
        socket.destroy()
        return callback(new NotConnected(mismatch), null)
      }

      if (certificate) onTrusted?.(certificate)
      callback(null, socket)
    })

    // `connect` also returns the socket immediately, while it is still connecting, so we can set it up here.
    if (!(connecting instanceof Socket)) return
    // Don't let a connection keep the process alive. While a call is waiting, its deadline does that.
    connecting.unref()
    if (typeof limit === 'function') limit(connecting, options.host ?? options.hostname)
  }
}

/** Like `trustingConnector`, but retries a rejected certificate with the pins from `readMemberFingerprints`. */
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
        // If that worked, keep using the new pins for later connections.
        if (secondResult[0] === null) connector = memberPinnedConnector
        callback(...secondResult)
      })
    })
  }
}

const isFingerprint = (text: string): boolean => /^(?:[\dA-F]{2}:){31}[\dA-F]{2}$/i.test(text)

const secureContexts = new Map<TlsTrust['ca'], SecureContext>()

/** Returns the TLS context for a CA. It is cached, because Node would otherwise parse the CA for every connection. */
function loadSecureContext({ ca }: TlsTrust): SecureContext {
  const context = secureContexts.get(ca) ?? createSecureContext({ ca })
  secureContexts.set(ca, context)
  return context
}

// With pins but no CA, Node has nothing to verify the certificate against, so it must not reject it. Instead,
// `findMismatch` checks every socket before undici gets it and writes the first byte. The session cache is disabled
// because a resumed TLS session has no certificate to compare.
function pinningSettings(trust: TlsTrust): { rejectUnauthorized: boolean; maxCachedSessions: number } {
  return { rejectUnauthorized: trust.ca !== undefined, maxCachedSessions: 0 }
}

/**
 * Matches the codes with which Node rejects a certificate, except some for revocation lists, which we don't use. See
 * https://nodejs.org/api/tls.html#x509-certificate-error-codes
 */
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

/**
 * Formats a fingerprint the way Node and Proxmox do, in upper case with colons. Accepts a `sha256:` prefix.
 * @throws TypeError unless it is 32 bytes in hex
 */
function normalizeFingerprint(text: string): string {
  const hex = text
    .trim()
    .replace(/^sha-?256[:= ]\s*/i, '')
    .replaceAll(':', '')
  if (!/^[\dA-F]{64}$/i.test(hex)) throw new TypeError(`not a SHA-256 fingerprint: ${JSON.stringify(text)}`)
  return (hex.toUpperCase().match(/../g) as string[]).join(':')
}
