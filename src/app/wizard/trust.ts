/**
 * The step of `quorum setup` that decides how the certificates of a cluster's nodes are verified.
 *
 * By default a Proxmox cluster signs its certificates with an authority of its own, which no machine trusts. So the
 * person compares one fingerprint before any password is sent. Over that connection the setup can fetch the cluster's
 * authority, which covers the other nodes and later renewals. Fingerprints are pinned only if no authority fits.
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

/** How quorum.yaml will verify the nodes. */
export type Trust =
  | { kind: 'unchanged' }
  | { kind: 'system' }
  | { kind: 'authority'; pem: string }
  | { kind: 'pins'; fingerprints: string[] }

const systemAuthorities: TlsTrust = {}

/** Shows the certificate of a node and has it confirmed, before any secret is sent there. */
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

  return { endpoint, tls: { fingerprints: [fingerprint] } }
}

/** Prefers an authority, because a pinned fingerprint stops working when the certificate is renewed. */
export async function chooseTrust(
  cluster: ClusterNodes,
  first: TrustedNode,
  auth: Auth,
  context: SetupContext,
): Promise<Trust> {
  const { flags, dialog, translate } = context
  const { online, configured } = cluster
  if (flags.ca) return { kind: 'authority', pem: await readAuthorityFile(flags.ca, online, context) }

  const configuredTrust = readConfiguredTrust(cluster)
  const hasOfflineNodes = online.length < cluster.endpoints.length
  const prefersConfigured = configuredTrust.ca || hasOfflineNodes
  if (prefersConfigured && (await verifiesAll(configuredTrust, online))) return { kind: 'unchanged' }

  if (await verifiesAll(systemAuthorities, online)) return { kind: 'system' }

  const pem = await withSetupClient(first, auth, (client) => client.clusterAuthority())
  if (await verifiesAll({ ca: pem }, online)) return { kind: 'authority', pem }

  // No authority covers all nodes, so each is pinned. The first one was confirmed before the login.
  for (const node of online.slice(1)) await confirmCertificate(node, cluster, context)
  dialog.warn(translate('pinned'))

  const fingerprints = online.map(({ certificate }) => certificate.fingerprint)
  if (hasOfflineNodes) fingerprints.push(...(configured?.tls.fingerprints ?? []))
  return { kind: 'pins', fingerprints: [...new Set(fingerprints)] }
}

/** Also reads the line of openssl, `sha256 Fingerprint=AB:CD:…`. */
export const toHexDigits = (fingerprint: string): string => fingerprint.replace(/^.*=|[\s:]/g, '').toUpperCase()

function readConfiguredTrust({ configured }: Pick<ClusterNodes, 'configured'>): TlsTrust {
  if (!configured || (configured.tls.ca && !existsSync(configured.tls.ca))) return systemAuthorities
  return readTlsTrust(configured)
}

async function readAuthorityFile(path: string, nodes: OnlineNode[], { translate }: AccessContext): Promise<string> {
  // The copy is readable by everybody, so a private key in the same file is left out.
  const certificates = readText(path).match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []
  const pem = `${certificates.join('\n')}\n`
  if (!(await verifiesAll({ ca: pem }, nodes))) throw new CliError(translate('authorityDiffers', { path }))
  return pem
}

async function verifiesAll(trust: TlsTrust, nodes: OnlineNode[]): Promise<boolean> {
  const results = await Promise.all(nodes.map(({ endpoint }) => inspectCertificate(endpoint, trust, connectTimeoutMs)))
  return results.every(({ kind }) => kind === 'trusted')
}
