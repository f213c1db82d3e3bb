/**
 * Creates Proxmox clients that log in as `root@pam`, for the calls that Proxmox doesn't allow to API tokens, such as
 * joining a cluster. This file decides which address a root password is sent to, and which certificate that address
 * must present.
 *
 * The password comes from the first of these that exists:
 *
 * 1. The node's entry under `hosts:` in `quorum.yaml`.
 * 2. The `root:` setting of its cluster.
 * 3. A user, who enters it for a single job.
 *
 * A node gets a new certificate when it joins a cluster, so we also trust the fingerprint that the cluster lists for
 * it.
 */
import { readJoinInfo } from '../../cluster/nodes/membership/join-info.ts'
import { findEntry, listOwnHosts, toAmbiguityError } from '../../cluster/nodes/ownership.ts'
import type { Config } from '../../config.ts'
import { UserError } from '../../core/errors.ts'
import { bestEffort } from '../../core/observed.ts'
import type { Secret } from '../../core/secret.ts'
import { createProxmoxRoot, type ProxmoxOptions } from '../../proxmox/client.ts'
import { withClusterProof } from '../../proxmox/cluster-identity.ts'
import { inspectCertificate } from '../../proxmox/http/certificate.ts'
import type { Clusters, RootAccess, RootPlace } from '../../proxmox/port.ts'
import { scopeOfNodes } from '../cluster-entries.ts'
import { readTlsTrust } from '../clusters.ts'
import type { Runtime } from '../runtime.ts'

const connectTimeoutMs = 3000

/**
 * Returns the root access for one cluster's jobs. Most of its methods take a `RootPlace`, which is `{ host }` for an
 * entry under `hosts:`, or `{ host, cluster }` for any node that is already a member.
 *
 * @param clients used to read a cluster's identity, and the certificate of a host that has joined it
 * @param ownCluster the job's cluster. Hosts that belong to other clusters can't be reached.
 */
export function openRoot(
  config: Pick<Config, 'clusters' | 'hosts'>,
  nodes: Runtime['nodes'],
  clients: Pick<Clusters, 'get'>,
  ownCluster: string,
): RootAccess {
  const { clusters, hosts } = config
  const scope = scopeOfNodes({ config, nodes }, ownCluster)
  const findCluster = (name: string | undefined) => clusters.find((cluster) => cluster.name === name)
  const findOwnHost = (name: string) => listOwnHosts(hosts, scope).find((host) => host.name === name)

  /**
   * Returns the node's `hosts:` entry, if it has one that belongs to this cluster.
   *
   * @throws UserError `ambiguous-entry` if we can't tell which cluster the entry belongs to, unless the cluster's own
   *   password makes the entry unnecessary
   */
  function findHost({ host, cluster }: RootPlace) {
    const lookup = findEntry('hosts', hosts, host, scope)
    const hasClusterPassword = findCluster(cluster)?.root?.password !== undefined
    if (lookup.kind === 'ambiguous' && !hasClusterPassword) throw toAmbiguityError(lookup.ambiguity)
    return findOwnHost(host)
  }

  const password = (place: RootPlace): Secret | undefined =>
    findHost(place)?.password ?? findCluster(place.cluster)?.root?.password

  /** @throws UserError `unknown-host`, `ambiguous-entry` */
  function requireHost(name: string) {
    const host = findHost({ host: name })
    if (host) return host

    const names = listOwnHosts(hosts, scope).map((known) => known.name)
    throw new UserError('unknown-host', { given: name, hosts: names.join(', ') || '-' })
  }

  /**
   * Returns the fingerprint that the cluster lists for the host, if any. It isn't cached, because another process may
   * have finished the join a moment ago.
   */
  async function readMemberFingerprints({ host }: RootPlace): Promise<string[]> {
    const request = readJoinInfo(clients.get(ownCluster), undefined, { avoid: [host], wait: 'probe' })
    const info = await bestEffort(request, 'without it, only the configured certificate is trusted')
    const fingerprint = info?.members.find(({ name }) => name === host)?.fingerprint
    return fingerprint ? [fingerprint] : []
  }

  /**
   * Chooses where to connect: the cluster's endpoints if the node has no `hosts:` entry or uses the cluster's password,
   * and otherwise the address in its entry. A node keeps its own root password after joining, so we send that password
   * to the node's own address.
   */
  function chooseConnection(place: RootPlace): Omit<ProxmoxOptions, 'auth'> {
    const cluster = findCluster(place.cluster)
    const host = findHost(place)
    const usesClusterPassword = host?.password === undefined && cluster?.root?.password !== undefined
    if (cluster && (!host || usesClusterPassword)) {
      const { name, endpoints } = cluster
      const connection = { cluster: name, endpoints, nodes: nodes.get(name), tls: readTlsTrust(cluster) }
      // Without a stored password, the user entered this particular node's, so prefer that node.
      return password(place) === undefined ? { ...connection, prefer: place.host } : connection
    }

    const { endpoint, tls } = requireHost(place.host)
    // If the host's address is also one of the cluster's endpoints, the cluster's TLS settings apply instead of its
    // own.
    const configuredTrust = readTlsTrust(cluster?.endpoints.includes(endpoint) ? cluster : { tls })
    const trust = { ...configuredTrust, readMemberFingerprints: () => readMemberFingerprints(place) }
    return { cluster: place.host, endpoints: [endpoint], tls: trust }
  }

  return {
    isPinned({ host, cluster: name }) {
      const cluster = findCluster(name)
      const endpoint = findOwnHost(host)?.endpoint
      if (!cluster || endpoint === undefined) return false
      return cluster.endpoints.includes(endpoint) && (cluster.tls.fingerprints ?? []).length > 0
    },
    knows: ({ host, cluster }) => (findOwnHost(host)?.password ?? findCluster(cluster)?.root?.password) !== undefined,
    password,
    open(place, rootPassword = password(place)) {
      if (!rootPassword) throw new Error(`root's password of ${JSON.stringify(place)} is unknown`)
      const client = createProxmoxRoot({ ...chooseConnection(place), auth: { root: { password: rootPassword } } })

      // Verify on login that the node belongs to our cluster, except for a host that has yet to join. The join itself
      // checks that host's name, and that it isn't in any cluster.
      if (place.cluster === undefined) return client
      return withClusterProof(client, clients.get(ownCluster), place.host)
    },
    // Returns whether the host currently presents the certificate with this fingerprint.
    async shows(host, fingerprint) {
      const { endpoint } = requireHost(host)
      const certificate = await inspectCertificate(endpoint, { fingerprints: [fingerprint] }, connectTimeoutMs)
      return certificate.kind === 'trusted'
    },
  }
}
