import type { Config } from '../../config.ts'
import { Refused } from '../../core/errors.ts'
import type { Secret } from '../../core/secret.ts'
import { createProxmoxRoot, type ProxmoxOptions } from '../../proxmox/client.ts'
import { lookAtCertificate } from '../../proxmox/http/certificate.ts'
import type { Clusters, RootAccess, RootPlace } from '../../proxmox/port.ts'
import { readTlsTrust } from '../clusters.ts'
import type { Runtime } from '../runtime.ts'

const connectTimeoutMs = 3000

/**
 * Logs in as root@pam on configured hosts and clusters, for the calls that Proxmox refuses to tokens.
 * @param clients are asked for the certificate of a host that has joined their cluster
 */
export function openRoot(
  { clusters, hosts }: Pick<Config, 'clusters' | 'hosts'>,
  nodes: Runtime['nodes'] = new Map(),
  clients?: Clusters,
): RootAccess {
  const findHost = (name: string) => hosts.find((host) => host.name === name)
  const findCluster = (name: string | undefined) => clusters.find((cluster) => cluster.name === name)

  const password = ({ host, cluster }: RootPlace): Secret | undefined =>
    findHost(host)?.password ?? findCluster(cluster)?.root?.password

  /** @throws Refused `unknown-host` */
  function requireHost(name: string) {
    const host = findHost(name)
    if (host) return host
    throw new Refused('unknown-host', { given: name, hosts: hosts.map((known) => known.name).join(', ') || '-' })
  }

  /** Read again each time, because the join may have ended a moment ago, in another process. */
  async function readMemberFingerprints({ host, cluster }: RootPlace): Promise<string[]> {
    if (!clients) return []

    const names = cluster === undefined ? clients.names : [cluster]
    const options = { avoid: [host], timeoutMs: connectTimeoutMs }
    const infos = await Promise.all(
      names.map((name) =>
        clients
          .get(name)
          .joinInfo(undefined, options)
          .catch(() => undefined),
      ),
    )
    return infos.flatMap((info) => info?.members.find(({ name }) => name === host)?.fingerprint ?? [])
  }

  /** Each node keeps its own root password after a join, so that password is sent to the node's own address. */
  function connectionTo(place: RootPlace): Omit<ProxmoxOptions, 'auth'> {
    const cluster = findCluster(place.cluster)
    const host = findHost(place.host)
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
      const endpoint = findHost(host)?.endpoint
      if (!cluster || endpoint === undefined) return false
      return cluster.endpoints.includes(endpoint) && (cluster.tls.fingerprints ?? []).length > 0
    },
    knows: (place) => password(place) !== undefined,
    password,
    open(place, given = password(place)) {
      if (!given) throw new Error(`root's password of ${JSON.stringify(place)} is unknown`)
      return createProxmoxRoot({ ...connectionTo(place), auth: { root: { password: given } } })
    },
    async shows(host, fingerprint) {
      const { endpoint } = requireHost(host)
      const certificate = await lookAtCertificate(endpoint, { fingerprints: [fingerprint] }, connectTimeoutMs)
      return certificate.kind === 'trusted'
    },
  }
}
