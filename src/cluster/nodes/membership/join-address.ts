/**
 * Validates the address in `cluster join 10.0.0.4` and reads that host's certificate. Nothing but a TLS handshake is
 * sent.
 *
 * The join will later send root's password to this host. A new Proxmox host has a self-signed certificate, so no
 * certificate authority can vouch for it. Instead we pin one IP address and one fingerprint, and a user confirms both.
 * Loopback and link-local addresses are rejected, unless the cluster's own address is of the same kind.
 */
import { lookup } from 'node:dns/promises'
import { BlockList, isIP } from 'node:net'
import { z } from 'zod'
import { hostOf, isLinkLocal, isLoopback } from '../../../config/address.ts'
import { UserError } from '../../../core/errors.ts'
import { type Certificate, readCertificate } from '../../../proxmox/http/certificate.ts'
import { endpointOrigin } from '../../../proxmox/http/endpoints.ts'

/** A host that isn't in quorum.yaml, with the address and certificate that the user saw when confirming the join. */
export const NewHost = z.object({
  /** `https://IP:PORT`. A hostname is resolved only once, so that it can't point elsewhere after the check. */
  endpoint: z.string(),
  /** The SHA-256 fingerprint of its certificate, as `AB:CD:…`. */
  fingerprint: z.string(),
  /**
   * The names of the hosts that quorum.yaml lists at other addresses. The new host can't use one of them, because the
   * password stored under that name would then apply to it.
   */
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

/** Returns whether the text is a plain node name such as `pve4`, without a domain or port. */
export const isNodeName = (text: string): boolean => /^[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?$/i.test(text)

/**
 * Normalizes `10.0.0.4`, `fd00::4`, `pve4.example.com:8006` or `https://10.0.0.4:8006/` to `https://HOST:PORT`.
 * @throws UserError `join-bad-address`. The error doesn't include the input, which might contain a password.
 */
export function parseAddress(typed: string): string {
  if (/[\s\\?#]/.test(typed)) throw new UserError('join-bad-address')

  try {
    return endpointOrigin(isIP(typed) === 6 ? `[${typed}]` : typed)
  } catch {
    throw new UserError('join-bad-address')
  }
}

/** Formats an endpoint the way users type it, such as `10.0.0.4`. The port is only included if it isn't 8006. */
export const formatAddress = (endpoint: string): string => endpoint.replace(/^https:\/\/|:8006$/g, '')

export const ipOf = (endpoint: string): string => hostOf(new URL(endpoint))

/**
 * Returns the endpoint with its hostname replaced by an IP address.
 * @param clusterUrl Any endpoint of the cluster.
 * @throws UserError `join-unknown-name`, `join-local-address`
 */
export async function resolveAddress(endpoint: string, clusterUrl: string): Promise<string> {
  const address = formatAddress(endpoint)
  const addresses = await lookup(hostOf(new URL(endpoint)), { all: true }).catch((cause: unknown) => {
    throw new UserError('join-unknown-name', { address }, { cause })
  })
  // Sort the addresses, because the plan must come out the same when it is rebuilt for confirmation and approval.
  const [resolved] = addresses.toSorted((a, b) => a.family - b.family || a.address.localeCompare(b.address))
  if (!resolved) throw new UserError('join-unknown-name', { address })
  if (!isPlausibleNodeAddress(resolved.address, hostOf(new URL(clusterUrl))))
    throw new UserError('join-local-address', { address })

  const port = endpoint.slice(endpoint.lastIndexOf(':'))
  return resolved.family === 6 ? `https://[${resolved.address}]${port}` : `https://${resolved.address}${port}`
}

/**
 * Returns whether a node could have this address. Loopback and link-local addresses lead to Quorum's own machine or its
 * cloud provider, so we only allow them if the cluster uses that kind of address too.
 */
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
 * Throws unless the certificate has the fingerprint that the user gave. If they gave none, it must look like one that
 * Proxmox VE generates. That proves nothing, but it catches a mistyped address.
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
