/**
 * The step of the `quorum setup` wizard that decides how Quorum verifies the TLS certificates of a cluster's nodes.
 *
 * By default, a Proxmox cluster signs its certificates with its own certificate authority (CA), which no machine
 * trusts. So we have the user compare one fingerprint before we send any password. Over that verified connection we can
 * fetch the cluster's CA, which also covers the other nodes and future renewals. We only pin fingerprints if no CA
 * works.
 */
import { existsSync } from 'node:fs'
import { inspectCertificate } from '../../proxmox/http/certificate.ts'
import type { Auth } from '../../proxmox/http/credentials.ts'
import type { TrustedNode } from '../../proxmox/http/login.ts'
import type { TlsTrust } from '../../proxmox/http/tls.ts'
import { withSetupClient } from '../../proxmox/setup-client.ts'
import { CliError } from '../cli-error.ts'
import { readTlsTrust } from '../clusters.ts'
import type { AccessContext, SetupContext } from './context.ts'
import { readText } from './installation.ts'
import { type ClusterNodes, connectTimeoutMs, type OnlineNode } from './nodes.ts'

/**
 * What to write to `quorum.yaml`: keep the current setting, use the system's CAs, use a specific CA, or pin
 * fingerprints.
 */
export type Trust =
  | { kind: 'unchanged' }
  | { kind: 'system' }
  | { kind: 'authority'; pem: string }
  | { kind: 'pins'; fingerprints: string[] }

/** With neither a CA nor fingerprints set, certificates are verified against the system's CAs. */
const systemAuthorities: TlsTrust = {}

/**
 * Shows a node's certificate and makes sure that it can be trusted. Call this before sending any secret to the node.
 *
 * We check it against `--fingerprint` or `--ca` if either is set. Otherwise the user has to confirm it, unless the
 * configured or system trust already verifies it.
 */
export async function confirmCertificate(
  node: OnlineNode,
  cluster: Pick<ClusterNodes, 'configured'>,
  context: AccessContext,
): Promise<TrustedNode> {
  const { flags, dialog, translate } = context
  const { endpoint } = node

  const { fingerprint, subject, issuer, validUntil } = node.certificate
  const date = new Date(validUntil).toISOString().slice(0, 10)
  dialog.info(translate('certificate', { endpoint, subject, issuer, date, fingerprint }))

  if (flags.fingerprint) {
    const expected = flags.fingerprint.flatMap((list) => list.split(',')).map(toHexDigits)
    if (!expected.includes(toHexDigits(fingerprint))) throw new CliError(translate('fingerprintDiffers', { endpoint }))
  } else if (flags.ca) {
    await readAuthorityFile(flags.ca, [node], context)
  } else if (!(await verifiesAll(readConfiguredTrust(cluster), [node]))) {
    dialog.info(translate('compareCertificate'))
    await dialog.confirmTrust(translate('sameFingerprint'), translate('fingerprintMissing', { fingerprint }))
  }

  // Pin the certificate that we just checked, for the wizard's own requests. `chooseTrust` decides what is saved.
  return { endpoint, tls: { fingerprints: [fingerprint] } }
}

/**
 * Chooses how to verify the nodes, using the first of these that covers all online nodes: `--ca`, the existing setting,
 * the system's CAs, the cluster's own CA, and finally pinned fingerprints. Pins come last because they stop working
 * when a certificate is renewed.
 */
export async function chooseTrust(
  cluster: ClusterNodes,
  first: TrustedNode,
  auth: Auth,
  context: SetupContext,
): Promise<Trust> {
  const { flags, dialog, translate } = context
  const { online, configured } = cluster
  if (flags.ca) return { kind: 'authority', pem: await readAuthorityFile(flags.ca, online, context) }

  // Only keep the existing setting if it is a CA, or if it may be needed for nodes that we can't check right now.
  const configuredTrust = readConfiguredTrust(cluster)
  const hasOfflineNodes = online.length < cluster.endpoints.length
  const prefersConfigured = configuredTrust.ca || hasOfflineNodes
  if (prefersConfigured && (await verifiesAll(configuredTrust, online))) return { kind: 'unchanged' }

  if (await verifiesAll(systemAuthorities, online)) return { kind: 'system' }

  const pem = await withSetupClient(first, auth, (client) => client.clusterAuthority())
  if (await verifiesAll({ ca: pem }, online)) return { kind: 'authority', pem }

  // No CA covers all nodes, so pin each one. The first node was already confirmed before the login.
  for (const node of online.slice(1)) await confirmCertificate(node, cluster, context)
  dialog.warn(translate('pinned'))

  const fingerprints = online.map(({ certificate }) => certificate.fingerprint)
  // We can't fetch an offline node's certificate, so keep the old pins too.
  if (hasOfflineNodes) fingerprints.push(...(configured?.tls.fingerprints ?? []))
  return { kind: 'pins', fingerprints: [...new Set(fingerprints)] }
}

/** Normalizes a fingerprint to uppercase hex digits. Also accepts OpenSSL's output, `sha256 Fingerprint=AB:CD:…`. */
export const toHexDigits = (fingerprint: string): string => fingerprint.replace(/^.*=|[\s:]/g, '').toUpperCase()

function readConfiguredTrust({ configured }: Pick<ClusterNodes, 'configured'>): TlsTrust {
  if (!configured || (configured.tls.ca && !existsSync(configured.tls.ca))) return systemAuthorities
  return readTlsTrust(configured)
}

/** Returns the certificates in a PEM file, and throws unless they verify all of `nodes`. */
async function readAuthorityFile(path: string, nodes: OnlineNode[], { translate }: AccessContext): Promise<string> {
  // Keep only the certificates. Our copy is world-readable, and the file may also contain a private key.
  const certificates = readText(path).match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []
  const pem = `${certificates.join('\n')}\n`
  if (!(await verifiesAll({ ca: pem }, nodes))) throw new CliError(translate('authorityDiffers', { path }))
  return pem
}

async function verifiesAll(trust: TlsTrust, nodes: OnlineNode[]): Promise<boolean> {
  const results = await Promise.all(nodes.map(({ endpoint }) => inspectCertificate(endpoint, trust, connectTimeoutMs)))
  return results.every(({ kind }) => kind === 'trusted')
}
