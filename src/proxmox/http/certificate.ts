/**
 * Inspects a node's TLS certificate by completing a handshake, without sending a request.
 *
 * By default, a Proxmox node's certificate is signed by its cluster's own CA, which nothing else trusts.
 * `readCertificate` fetches the certificate so that a user can compare its fingerprint, and `inspectCertificate` checks
 * whether the configured trust settings would accept it.
 */
import type { X509Certificate } from 'node:crypto'
import type { Socket } from 'node:net'
import { hostOf } from '../../config/address.ts'
import { CertificateMismatch, CertificateUntrusted } from '../errors/errors.ts'
import { startDeadline } from './deadline.ts'
import { type Pace, wholeCluster } from './pace.ts'
import { NotConnected, type TlsTrust, trustingConnector } from './tls.ts'

export interface Certificate {
  fingerprint: string
  subject: string
  issuer: string
  /** The expiry time in milliseconds since the epoch. */
  validUntil: number
}

/** The result of checking a node's certificate. */
export type CertificateInspection =
  | ({ kind: 'trusted' } & Certificate)
  /** The certificate isn't one of the pinned ones. `got` is its fingerprint, if the node presented one. */
  | { kind: 'other-certificate'; got: string | undefined }
  /** The certificate has an untrusted issuer, is for a different name or has expired. `code` is Node's error code. */
  | { kind: 'untrusted'; code: string }
  /** We couldn't connect. `isLate` means that the port is open, but the handshake didn't finish in time. */
  | { kind: 'silent'; why: string; isLate?: boolean }

/**
 * Connects and verifies the certificate the same way as the API client, but sends no request. Never rejects.
 * @param pace The cluster's measured response times. If given, the timeout is extended for a slow cluster.
 */
export function inspectCertificate(
  endpoint: string,
  trust: TlsTrust,
  timeoutMs: number,
  pace?: Pace,
): Promise<CertificateInspection> {
  const url = new URL(endpoint)
  const { port, protocol, host } = url
  const hostname = hostOf(url)

  let trustedCertificate: X509Certificate | undefined
  let pendingSocket: Socket | undefined
  const keepSocket = (socket: Socket): void => {
    pendingSocket = socket
  }
  // The connector calls `keepSocket` as soon as the socket exists, and the last argument if it trusts the certificate.
  const connect = trustingConnector(trust, keepSocket, (certificate) => {
    trustedCertificate = certificate
  })

  return new Promise((resolve) => {
    // The deadline's timer also keeps the process alive. The socket is unref'd, so a CLI command would otherwise exit
    // before the handshake finishes.
    const deadline = startDeadline(timeoutMs, undefined, pace?.stretch('attempt', wholeCluster))
    deadline.signal.addEventListener('abort', () => {
      resolve({ kind: 'silent', why: 'ETIMEDOUT', isLate: pendingSocket?.connecting === false })
      pendingSocket?.destroy()
    })
    connect({ hostname, port: port || '443', protocol, host }, (error, socket) => {
      deadline.end()
      if (error) return resolve(describeFailure(error))

      socket.destroy()
      if (!trustedCertificate) return resolve({ kind: 'other-certificate', got: undefined })
      resolve({ kind: 'trusted', ...describeCertificate(trustedCertificate) })
    })
  })
}

const impossibleFingerprint = '00'.repeat(32)

/** Returns the certificate that a node presents, whoever issued it, or the reason why it couldn't be read. */
export async function readCertificate(endpoint: string, timeoutMs: number): Promise<Certificate | { why: string }> {
  // Pin a fingerprint that can't match, so that the rejection reveals the real one, and then connect again with that.
  // This way we don't need a connector that accepts every certificate.
  let inspection = await inspectCertificate(endpoint, { fingerprints: [impossibleFingerprint] }, timeoutMs)
  if (inspection.kind === 'other-certificate' && inspection.got !== undefined) {
    inspection = await inspectCertificate(endpoint, { fingerprints: [inspection.got] }, timeoutMs)
  }
  return inspection.kind === 'trusted' || inspection.kind === 'silent' ? inspection : { why: inspection.kind }
}

/** Extracts the fields that we show. Node provides no `subject` if a certificate only has alternative names. */
const describeCertificate = ({ fingerprint256, subject = '', issuer = '', validTo }: X509Certificate): Certificate => ({
  fingerprint: fingerprint256,
  subject: subject.replaceAll('\n', ', '),
  issuer: issuer.replaceAll('\n', ', '),
  validUntil: Date.parse(validTo),
})

function describeFailure(error: Error): CertificateInspection {
  const cause = error instanceof NotConnected ? error.cause : error
  if (cause instanceof CertificateMismatch) return { kind: 'other-certificate', got: cause.got }
  if (cause instanceof CertificateUntrusted) return { kind: 'untrusted', code: cause.code }
  const { code, message } = cause as { code?: unknown; message?: string }
  return { kind: 'silent', why: typeof code === 'string' ? code : (message ?? String(cause)) }
}
