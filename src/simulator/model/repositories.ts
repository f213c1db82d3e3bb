/** Proxmox's repositories, by their handle: `enterprise`, or `ceph-squid-enterprise` for the same channel of Ceph. */
import type { SimCluster, SimNode } from './model.ts'

const CHANNEL_NAMES: Record<string, string> = {
  enterprise: 'Enterprise',
  'no-subscription': 'No-Subscription',
  test: 'Test',
}
const SUITES = { '7.2': 'bullseye', '8.4': 'bookworm', '9.2': 'trixie' }
/** Before Proxmox VE 8, Ceph had neither an enterprise nor a no-subscription repository. */
const CEPH_RELEASES = { '7.2': [], '8.4': ['quincy', 'reef', 'squid'], '9.2': ['squid', 'tentacle'] }

export const configuredRepositories = (node: SimNode): Partial<Record<string, boolean>> =>
  node.repositories ?? { enterprise: true }

export function standardHandles(sim: SimCluster): string[] {
  const channels = Object.keys(CHANNEL_NAMES)
  const ofCeph = CEPH_RELEASES[sim.pve.version].flatMap((release) => channels.map((one) => `ceph-${release}-${one}`))
  return [...channels, ...ofCeph]
}

interface Repository {
  name: string
  uri: string
  suite: string
  component: string
  path: string
}

export function describeRepository(sim: SimCluster, handle: string): Repository {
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
  const ending = sim.pve.version === '9.2' ? 'sources' : 'list'
  if (handle.startsWith('ceph-')) return `/etc/apt/sources.list.d/ceph.${ending}`
  if (handle === 'enterprise') return `/etc/apt/sources.list.d/pve-enterprise.${ending}`
  return ending === 'list' ? '/etc/apt/sources.list' : '/etc/apt/sources.list.d/proxmox.sources'
}

/** What `apt-get update` says about each enterprise repository, since no simulated node has a subscription. */
export function refreshErrors(sim: SimCluster, node: SimNode): string[] {
  const refused = Object.entries(configuredRepositories(node))
    .filter(([handle, isEnabled]) => isEnabled && handle.endsWith('enterprise'))
    .map(([handle]) => describeRepository(sim, handle))
  const answer = '401  Unauthorized [IP: 203.0.113.10 443]'
  return [
    ...refused.flatMap(({ uri, suite }, i) => [`Err:${i + 1} ${uri} ${suite} InRelease`, `  ${answer}`]),
    ...refused.map(({ uri, suite }) => `E: Failed to fetch ${uri}/dists/${suite}/InRelease  ${answer}`),
  ]
}

/** `pveceph install` overwrites the file with the repositories of Ceph. */
export function replaceCephRepository(node: SimNode, handle: string): void {
  const others = Object.entries(configuredRepositories(node)).filter(([one]) => !one.startsWith('ceph-'))
  node.repositories = { ...Object.fromEntries(others), [handle]: true }
}
