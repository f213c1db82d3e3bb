/**
 * Describes Proxmox's apt repositories for the simulator. Each is identified by a handle: a channel such as
 * `enterprise` for Proxmox VE itself, or a name such as `ceph-squid-enterprise` for that channel of a Ceph release.
 */
import type { SimCluster, SimNode } from './model.ts'

const CHANNEL_NAMES: Record<string, string> = {
  enterprise: 'Enterprise',
  'no-subscription': 'No-Subscription',
  test: 'Test',
}
const SUITES = { '7.2': 'bullseye', '8.4': 'bookworm', '9.2': 'trixie' }
/**
 * The Ceph releases that have these channels. Before Proxmox VE 8, Ceph had no enterprise or no-subscription
 * repository.
 */
const CEPH_RELEASES = { '7.2': [], '8.4': ['quincy', 'reef', 'squid'], '9.2': ['squid', 'tentacle'] }

/** Returns whether each configured repository is enabled. A fresh installation has only `enterprise`. */
export const configuredRepositories = (node: SimNode): Partial<Record<string, boolean>> =>
  node.repositories ?? { enterprise: true }

export function standardHandles(sim: SimCluster): string[] {
  const channels = Object.keys(CHANNEL_NAMES)
  const cephHandles = CEPH_RELEASES[sim.pve.version].flatMap((release) =>
    channels.map((channel) => `ceph-${release}-${channel}`),
  )
  return [...channels, ...cephHandles]
}

interface Repository {
  name: string
  uri: string
  suite: string
  component: string
  path: string
}

export function describeRepository(sim: SimCluster, handle: string): Repository {
  // Split `ceph-squid-enterprise` into `ceph-squid` and `enterprise`. Any other handle is a channel of `pve`.
  const [, product = 'pve', channel = handle] = /^(ceph-[a-z]+)-(.+)$/.exec(handle) ?? []
  const server = channel === 'enterprise' ? 'https://enterprise.proxmox.com' : 'http://download.proxmox.com'
  return {
    name: CHANNEL_NAMES[channel] ?? channel,
    uri: `${server}/debian/${product}`,
    suite: SUITES[sim.pve.version],
    component: product === 'pve' ? `pve-${channel}` : channel,
    path: findPath(sim, handle),
  }
}

function findPath(sim: SimCluster, handle: string): string {
  const extension = sim.pve.version === '9.2' ? 'sources' : 'list'
  if (handle.startsWith('ceph-')) return `/etc/apt/sources.list.d/ceph.${extension}`
  if (handle === 'enterprise') return `/etc/apt/sources.list.d/pve-enterprise.${extension}`
  return extension === 'list' ? '/etc/apt/sources.list' : '/etc/apt/sources.list.d/proxmox.sources'
}

/**
 * Returns the errors that `apt-get update` prints for each enabled enterprise repository, since no simulated node has a
 * subscription.
 */
export function refreshErrors(sim: SimCluster, node: SimNode): string[] {
  const refused = Object.entries(configuredRepositories(node))
    .filter(([handle, isEnabled]) => isEnabled && handle.endsWith('enterprise'))
    .map(([handle]) => describeRepository(sim, handle))
  const response = '401  Unauthorized [IP: 203.0.113.10 443]'
  return [
    ...refused.flatMap(({ uri, suite }, i) => [`Err:${i + 1} ${uri} ${suite} InRelease`, `  ${response}`]),
    ...refused.map(({ uri, suite }) => `E: Failed to fetch ${uri}/dists/${suite}/InRelease  ${response}`),
  ]
}

/**
 * Replaces the node's Ceph repositories with this one, because `pveceph install` overwrites the file that lists them.
 */
export function replaceCephRepository(node: SimNode, handle: string): void {
  const others = Object.entries(configuredRepositories(node)).filter(([existing]) => !existing.startsWith('ceph-'))
  node.repositories = { ...Object.fromEntries(others), [handle]: true }
}
