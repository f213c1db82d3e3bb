/**
 * The step of the `quorum setup` wizard that asks for a Proxmox cluster's address and name, and fetches the TLS
 * certificate of each node that the user entered.
 */
import { isIPv6 } from 'node:net'
import type { Config } from '../../config.ts'
import { type Certificate, readCertificate } from '../../proxmox/http/certificate.ts'
import { endpointOrigin } from '../../proxmox/http/endpoints.ts'
import { CliError } from '../cli-error.ts'
import type { SetupContext } from './context.ts'
import type { WizardTranslate } from './texts.ts'

export interface OnlineNode {
  endpoint: string
  certificate: Certificate
}

export interface ClusterNodes {
  name: string
  endpoints: string[]
  /** The nodes in `endpoints` that responded. There is at least one. */
  online: [OnlineNode, ...OnlineNode[]]
  /** The cluster's existing entry in `quorum.yaml`, if it has one. */
  configured?: Config['clusters'][number] | undefined
}

export const connectTimeoutMs = 5000

const clusterNamePattern = /^[A-Za-z0-9][\w.-]{0,62}$/

/**
 * Asks for the cluster's addresses and name. One address is enough, because Quorum discovers the other nodes at
 * runtime.
 */
export async function askForNodes(context: SetupContext): Promise<ClusterNodes> {
  const { flags, dialog, translate, installation } = context
  const { clusters } = installation.config

  const suggested = flags.cluster ? clusters.find(({ name }) => name === flags.cluster) : clusters[0]
  const { endpoints, online } = await dialog.ask(
    {
      message: translate('node'),
      flag: '--node',
      answer: flags.node?.join(' '),
      suggestion: suggested?.endpoints.join(' '),
    },
    (addresses) => reachNodes(addresses, context),
  )

  const name = await askForClusterName(endpoints, context)
  const configured = clusters.find((cluster) => cluster.name === name)

  // If the user entered only some of the configured nodes, keep the rest instead of dropping them.
  const isSubsetOfConfigured =
    configured !== undefined &&
    endpoints.length !== configured.endpoints.length &&
    endpoints.every((endpoint) => configured.endpoints.includes(endpoint))
  if (!isSubsetOfConfigured) return { name, endpoints, online, configured }

  const allNodes = await reachNodes(configured.endpoints.join(' '), context)
  return { name, ...allNodes, configured }
}

/**
 * Connects to each address in a list separated by spaces or commas. Throws if a new one, or every one, is unreachable.
 */
async function reachNodes(
  addresses: string,
  { dialog, translate, installation }: SetupContext,
): Promise<Pick<ClusterNodes, 'endpoints' | 'online'>> {
  const typedAddresses = addresses.trim().split(/[\s,]+/)
  const endpoints = [...new Set(typedAddresses.map((address) => readAddress(address, translate)))]
  const configuredEndpoints = installation.config.clusters.flatMap((cluster) => cluster.endpoints)

  const online: OnlineNode[] = []
  for (const endpoint of endpoints) {
    const certificate = await readCertificate(endpoint, connectTimeoutMs)
    if ('fingerprint' in certificate) {
      online.push({ endpoint, certificate })
      continue
    }

    const problem = translate('nodeSilent', { endpoint, why: certificate.why })
    // A configured node may just be switched off, but a new address that doesn't respond is probably a typo.
    if (!configuredEndpoints.includes(endpoint)) throw new CliError(problem)
    dialog.warn(problem)
  }

  const [first, ...others] = online
  if (!first) throw new CliError(translate('noNodeAnswers'))
  return { endpoints, online: [first, ...others] }
}

/**
 * Normalizes an address to an origin such as `https://pve1:8006`. Also accepts a bare IPv6 address, and a URL copied
 * from the browser such as `https://pve1:8006/#v1:0:18`.
 */
export function readAddress(address: string, translate: WizardTranslate): string {
  try {
    return endpointOrigin(isIPv6(address) ? `[${address}]` : address.replace(/\/(?:[#?].*|api2\/json\/?)$/, ''))
  } catch {
    throw new CliError(translate('nodeMalformed'))
  }
}

/**
 * Returns the cluster's name. If other clusters are configured and the address is unknown, we have to ask, because it
 * could belong to a new cluster or to one that has moved.
 */
function askForClusterName(
  endpoints: string[],
  { flags, dialog, translate, installation }: SetupContext,
): Promise<string> {
  const { clusters } = installation.config
  const owner = clusters.find((cluster) => cluster.endpoints.some((endpoint) => endpoints.includes(endpoint)))
  // The user is only asked if this is undefined or is rejected below.
  const answer = flags.cluster ?? (clusters.length === 0 ? 'main' : owner?.name)

  const message = translate('clusterName', { names: clusters.map(({ name }) => name).join(', ') || '-' })
  return dialog.ask({ message, flag: '--cluster', answer }, async (name) => {
    if (!clusterNamePattern.test(name)) throw new CliError(translate('nameMalformed'))
    if (owner && owner.name !== name) throw new CliError(translate('nodeOfOtherCluster', { name: owner.name }))
    return name
  })
}
