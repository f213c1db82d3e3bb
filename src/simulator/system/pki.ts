/**
 * Generates the simulator's certificate authorities and node certificates.
 *
 * As in Proxmox, each cluster or standalone node has its own authority, which signs its nodes' certificates. These are
 * real certificates, so clients verify TLS against the simulator just as they would against a cluster. We use elliptic
 * curve keys, which take only milliseconds to generate.
 */
import { X509Certificate } from 'node:crypto'
import { generate } from 'selfsigned'
import type { NodeCertificate } from '../model/model.ts'

const DAY_MS = 86_400_000

const authoritySubject = (id: string) => [
  { name: 'commonName', value: 'Proxmox Virtual Environment' },
  { shortName: 'OU', value: id },
  { name: 'organizationName', value: 'PVE Cluster Manager CA' },
]

export async function makeAuthority(id: string, nowMs: number): Promise<NodeCertificate> {
  const generated = await generate(authoritySubject(id), {
    ...certificateOptions(nowMs, 3650),
    extensions: [
      { name: 'basicConstraints', cA: true, critical: true },
      { name: 'keyUsage', keyCertSign: true, cRLSign: true, critical: true },
    ],
  })
  return toNodeCertificate(generated.cert, generated.private, [])
}

/** Issues a node's certificate. It is also valid for `127.0.0.1` and `localhost`, where the simulator listens. */
export async function makeNodeCertificate(
  ca: NodeCertificate,
  node: { name: string; domain: string; ip: string },
  nowMs: number,
): Promise<NodeCertificate> {
  const names = ['localhost', node.name, `${node.name}.${node.domain}`]
  const addresses = ['127.0.0.1', '::1', node.ip]
  const generated = await generate(
    [
      { shortName: 'OU', value: 'PVE Cluster Node' },
      { name: 'organizationName', value: 'Proxmox Virtual Environment' },
      { name: 'commonName', value: `${node.name}.${node.domain}` },
    ],
    {
      ...certificateOptions(nowMs, 730),
      ca: { key: ca.key, cert: ca.pem },
      extensions: [
        { name: 'basicConstraints', cA: false },
        { name: 'extKeyUsage', serverAuth: true },
        {
          name: 'subjectAltName',
          altNames: [
            // In X.509, type 7 is an IP address and type 2 is a DNS name.
            ...addresses.map((ip) => ({ type: 7 as const, ip })),
            ...names.map((value) => ({ type: 2 as const, value })),
          ],
        },
      ],
    },
  )
  return toNodeCertificate(generated.cert, generated.private, [...addresses, ...names])
}

/** Returns the options for a certificate that is valid from yesterday until `days` days from now. */
const certificateOptions = (nowMs: number, days: number) => ({
  keyType: 'ec' as const,
  curve: 'P-256' as const,
  algorithm: 'sha256',
  notBeforeDate: new Date(nowMs - DAY_MS),
  notAfterDate: new Date(nowMs + days * DAY_MS),
})

function toNodeCertificate(cert: string, key: string, sans: string[]): NodeCertificate {
  const pem = `${cert.trim()}\n`
  const x509 = new X509Certificate(pem)
  return {
    pem,
    key,
    sans,
    fingerprint: x509.fingerprint256,
    notBefore: Math.floor(Date.parse(x509.validFrom) / 1000),
    notAfter: Math.floor(Date.parse(x509.validTo) / 1000),
  }
}
