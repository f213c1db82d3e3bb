/** The step of `quorum setup` that asks for the address of a cluster and reads the certificates of its nodes. */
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
  online: [OnlineNode, ...OnlineNode[]]
  /** What quorum.yaml says about this cluster, if it has it already. */
  configured?: Config['clusters'][number] | undefined
}

export const connectTimeoutMs = 5000

const clusterNamePattern = /^[A-Za-z0-9][\w.-]{0,62}$/

/** Asks where the cluster is. One address is enough, since a running Quorum learns the others from the cluster. */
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

  // Naming some of the configured nodes must not drop the others.
  const namesOnlySome =
    configured !== undefined &&
    endpoints.length !== configured.endpoints.length &&
    endpoints.every((endpoint) => configured.endpoints.includes(endpoint))
  if (!namesOnlySome) return { name, endpoints, online, configured }

  const allNodes = await reachNodes(configured.endpoints.join(' '), context)
  return { name, ...allNodes, configured }
}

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
    // A configured node may be off for now, while a new address that does not answer is probably mistyped.
    if (!configuredEndpoints.includes(endpoint)) throw new CliError(problem)
    dialog.warn(problem)
  }

  const [first, ...others] = online
  if (!first) throw new CliError(translate('noNodeAnswers'))
  return { endpoints, online: [first, ...others] }
}

/** Also reads what people copy from the browser, such as `https://pve1:8006/#v1:0:18`, and an IPv6 address without brackets. */
export function readAddress(address: string, translate: WizardTranslate): string {
  try {
    return endpointOrigin(isIPv6(address) ? `[${address}]` : address.replace(/\/(?:[#?].*|api2\/json\/?)$/, ''))
  } catch {
    throw new CliError(translate('nodeMalformed'))
  }
}

/** An unknown address can be a new cluster or a moved one, and only the person knows which. */
function askForClusterName(
  endpoints: string[],
  { flags, dialog, translate, installation }: SetupContext,
): Promise<string> {
  const { clusters } = installation.config
  const owner = clusters.find((cluster) => cluster.endpoints.some((endpoint) => endpoints.includes(endpoint)))
  const answer = flags.cluster ?? (clusters.length === 0 ? 'main' : owner?.name)

  const message = translate('clusterName', { names: clusters.map(({ name }) => name).join(', ') || '-' })
  return dialog.ask({ message, flag: '--cluster', answer }, async (name) => {
    if (!clusterNamePattern.test(name)) throw new CliError(translate('nameMalformed'))
    if (owner && owner.name !== name) throw new CliError(translate('nodeOfOtherCluster', { name: owner.name }))
    return name
  })
}
