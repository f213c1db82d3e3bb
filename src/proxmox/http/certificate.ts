/**
 * Looks at the TLS certificate of a node without sending a request.
 *
 * By default a Proxmox node has a certificate from its cluster's own authority, which nothing else trusts.
 * `readCertificate` fetches it so that a person can compare the fingerprint, and `inspectCertificate` says whether the
 * configured trust would accept it.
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
  /** Milliseconds since the epoch. */
  validUntil: number
}

/** The result of checking the certificate of a node. */
export type CertificateInspection =
  | ({ kind: 'trusted' } & Certificate)
  | { kind: 'other-certificate'; got: string | undefined }
  /** Not signed by a trusted authority, for another name, or expired; `code` is Node's. */
  | { kind: 'untrusted'; code: string }
  /** `isLate`: the machine has accepted the connection, so its port is open. */
  | { kind: 'silent'; why: string; isLate?: boolean }

/** Connects and verifies the certificate as the client does, and sends nothing. Never rejects. */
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
  let opening: Socket | undefined
  const keepSocket = (socket: Socket): void => {
    opening = socket
  }
  const connect = trustingConnector(trust, keepSocket, (certificate) => {
    trustedCertificate = certificate
  })

  return new Promise((resolve) => {
    // The connector's socket does not keep the process alive, so without this timer a command would end before the answer.
    const deadline = startDeadline(timeoutMs, undefined, pace?.stretch('attempt', wholeCluster))
    deadline.signal.addEventListener('abort', () => {
      resolve({ kind: 'silent', why: 'ETIMEDOUT', isLate: opening?.connecting === false })
      opening?.destroy()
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

/** The certificate that a node shows, regardless of its issuer, so that a person can compare it. Sends nothing. */
export async function readCertificate(endpoint: string, timeoutMs: number): Promise<Certificate | { why: string }> {
  // A refused pin names the fingerprint, so there is no need for a connector that accepts every certificate.
  let inspection = await inspectCertificate(endpoint, { fingerprints: [impossibleFingerprint] }, timeoutMs)
  if (inspection.kind === 'other-certificate' && inspection.got !== undefined) {
    inspection = await inspectCertificate(endpoint, { fingerprints: [inspection.got] }, timeoutMs)
  }
  return inspection.kind === 'trusted' || inspection.kind === 'silent' ? inspection : { why: inspection.kind }
}

/** Node gives no subject for a certificate that has only alternative names. */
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
