/**
 * Checks the address of a host that somebody named in the chat, and reads its certificate. Nothing but a TLS handshake
 * is sent.
 *
 * The join will later send root's password to this host. A new Proxmox host has a self-signed certificate, so no
 * authority can vouch for it. Instead the plan fixes one IP address and one fingerprint, which a person confirms.
 * Loopback and link-local addresses are refused, unless the cluster's own address is of the same kind.
 */
import { lookup } from 'node:dns/promises'
import { BlockList, isIP } from 'node:net'
import { z } from 'zod'
import { hostOf, isLinkLocal, isLoopback } from '../../../config/address.ts'
import { UserError } from '../../../core/errors.ts'
import { type Certificate, readCertificate } from '../../../proxmox/http/certificate.ts'
import { endpointOrigin } from '../../../proxmox/http/endpoints.ts'

/** A host that quorum.yaml does not list, with the address and certificate that people saw when they confirmed its join. */
export const NewHost = z.object({
  /** `https://IP:PORT`. A name is resolved only once, so that it cannot lead elsewhere after the check. */
  endpoint: z.string(),
  /** SHA-256 of its certificate, `AB:CD:…`. */
  fingerprint: z.string(),
  /** The hosts that quorum.yaml has at other addresses. Their stored passwords would be meant for a member of that name. */
  reservedNames: z.array(z.string()),
})
export type NewHost = z.output<typeof NewHost>

const connectTimeoutMs = 3000

/** Unspecified, multicast and broadcast addresses. */
const nonHostAddresses = new BlockList()
nonHostAddresses.addSubnet('0.0.0.0', 8)
nonHostAddresses.addSubnet('224.0.0.0', 3)
nonHostAddresses.addAddress('::', 'ipv6')
nonHostAddresses.addSubnet('ff00::', 8, 'ipv6')

/** Whether it can only be the name of a node: it has no domain and no port. */
export const isNodeName = (text: string): boolean => /^[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?$/i.test(text)

/**
 * Reads `10.0.0.4`, `fd00::4`, `pve4.example.com:8006` or `https://10.0.0.4:8006/` as `https://HOST:PORT`.
 * @throws UserError `join-bad-address`, which does not repeat the text, since it may contain a password
 */
export function parseAddress(typed: string): string {
  if (/[\s\\?#]/.test(typed)) throw new UserError('join-bad-address')

  try {
    return endpointOrigin(isIP(typed) === 6 ? `[${typed}]` : typed)
  } catch {
    throw new UserError('join-bad-address')
  }
}

/** An endpoint as people type it: `10.0.0.4`, with the port only if it is not 8006. */
export const formatAddress = (endpoint: string): string => endpoint.replace(/^https:\/\/|:8006$/g, '')

export const ipOf = (endpoint: string): string => hostOf(new URL(endpoint))

/**
 * The endpoint with an IP address in the place of its name.
 * @param clusterUrl an endpoint of the cluster
 * @throws UserError `join-unknown-name`, `join-local-address`
 */
export async function resolveAddress(endpoint: string, clusterUrl: string): Promise<string> {
  const address = formatAddress(endpoint)
  const addresses = await lookup(hostOf(new URL(endpoint)), { all: true }).catch((cause: unknown) => {
    throw new UserError('join-unknown-name', { address }, { cause })
  })
  // Sorted, because the plan must be the same when it is confirmed and approved.
  const [resolved] = addresses.toSorted((a, b) => a.family - b.family || a.address.localeCompare(b.address))
  if (!resolved) throw new UserError('join-unknown-name', { address })
  if (!isPlausibleNodeAddress(resolved.address, hostOf(new URL(clusterUrl))))
    throw new UserError('join-local-address', { address })

  const port = endpoint.slice(endpoint.lastIndexOf(':'))
  return resolved.family === 6 ? `https://[${resolved.address}]${port}` : `https://${resolved.address}${port}`
}

/** Loopback and link-local addresses lead to Quorum's own machine and to its cloud provider, unless the cluster is there too. */
function isPlausibleNodeAddress(ip: string, clusterHost: string): boolean {
  if (nonHostAddresses.check(ip, isIP(ip) === 6 ? 'ipv6' : 'ipv4')) return false
  if (isLoopback(ip)) return isLoopback(clusterHost)
  return !isLinkLocal(ip) || isLinkLocal(clusterHost)
}

/** @throws UserError `join-no-answer` */
export async function readHostCertificate(endpoint: string): Promise<Certificate> {
  const certificate = await readCertificate(endpoint, connectTimeoutMs)
  if ('fingerprint' in certificate) return certificate

  throw new UserError('join-no-answer', { address: formatAddress(endpoint) }, { raw: certificate.why })
}

/**
 * Accepts the certificate that a person has named by its fingerprint. Without one, it must look like the certificate that
 * Proxmox VE generates. That proves nothing, but it tells a mistyped address from a host.
 * @throws UserError `join-other-fingerprint`, `join-foreign-certificate`
 */
export function refuseUnfitCertificate(
  endpoint: string,
  { fingerprint, subject }: Certificate,
  expected: string | undefined,
): void {
  const address = formatAddress(endpoint)
  if (expected === undefined) {
    if (subject.includes('OU=PVE Cluster Node')) return
    throw new UserError('join-foreign-certificate', { address }, { raw: subject || undefined })
  }

  const normalizeFingerprint = (text: string): string => text.replaceAll(':', '').toUpperCase()
  if (normalizeFingerprint(expected) !== normalizeFingerprint(fingerprint))
    throw new UserError('join-other-fingerprint', { address, fingerprint })
}
