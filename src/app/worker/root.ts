/**
 * Logs in as root@pam, for the calls that Proxmox refuses to API tokens, such as joining a cluster.
 *
 * The password comes from the node's entry under `hosts:` in quorum.yaml, else from `root:` of its cluster, else from a
 * person who enters it for one job. This file decides which address gets the password, and which certificate that
 * address must show.
 *
 * A node gets a new certificate when it joins a cluster. So besides the configured one, the fingerprint that the
 * cluster lists for that member is trusted.
 */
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
 * @param clients tell what identifies a cluster, and the certificate of a host that has joined it
 * @param ownCluster the cluster of the job. The hosts of other clusters are out of its reach.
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

  /** @throws UserError `ambiguous-entry`, unless the cluster's own password makes the entry needless */
  function findHost({ host, cluster }: RootPlace) {
    const lookup = findEntry('hosts', hosts, host, scope)
    const hasOwnPassword = findCluster(cluster)?.root?.password !== undefined
    if (lookup.kind === 'ambiguous' && !hasOwnPassword) throw toAmbiguityError(lookup.ambiguity)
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

  /** Read again each time, because the join may have ended a moment ago, in another process. */
  async function readMemberFingerprints({ host }: RootPlace): Promise<string[]> {
    const reading = clients.get(ownCluster).joinInfo(undefined, { avoid: [host], wait: 'probe' })
    const info = await bestEffort(reading, 'without it, only the configured certificate is trusted')
    const fingerprint = info?.members.find(({ name }) => name === host)?.fingerprint
    return fingerprint ? [fingerprint] : []
  }

  /** Each node keeps its own root password after a join, so that password is sent to the node's own address. */
  function chooseConnection(place: RootPlace): Omit<ProxmoxOptions, 'auth'> {
    const cluster = findCluster(place.cluster)
    const host = findHost(place)
    const usesClusterPassword = host?.password === undefined && cluster?.root?.password !== undefined
    if (cluster && (!host || usesClusterPassword)) {
      const { name, endpoints } = cluster
      const connection = { cluster: name, endpoints, nodes: nodes.get(name), tls: readTlsTrust(cluster) }
      // Without a stored password, a person has entered the one of this very node.
      return password(place) === undefined ? { ...connection, prefer: place.host } : connection
    }

    const { endpoint, tls } = requireHost(place.host)
    const configured = readTlsTrust(cluster?.endpoints.includes(endpoint) ? cluster : { tls })
    const trust = { ...configured, readMemberFingerprints: () => readMemberFingerprints(place) }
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

      // A host that is to join has no cluster to prove. The join checks its name, and that it is in none.
      if (place.cluster === undefined) return client
      return withClusterProof(client, clients.get(ownCluster), place.host)
    },
    async shows(host, fingerprint) {
      const { endpoint } = requireHost(host)
      const certificate = await inspectCertificate(endpoint, { fingerprints: [fingerprint] }, connectTimeoutMs)
      return certificate.kind === 'trusted'
    },
  }
}
