/**
 * Verifies that a `root@pam` login has reached the cluster that a job is meant for.
 *
 * The address and password for root are configured separately from the cluster's API token, so they could point to a
 * different cluster, even one with the same name and node names. Every Proxmox installation generates its own
 * certificate authority (CA), and a node adopts the cluster's CA when it joins. We therefore ask both clients for the
 * CA and compare the results.
 *
 * Cloned machines share a CA, so we also compare the nodes' addresses and online states. A clone that matches in those
 * too isn't detected.
 */
import { Unavailable, UserError } from '../core/errors.ts'
import { listUpNodes } from '../core/evidence/node-liveness.ts'
import { observe } from '../core/observed.ts'
import type { CallOptions } from './http/call-options.ts'
import type { ClusterStatus, Proxmox, ProxmoxRoot } from './port.ts'

interface Identity extends ClusterStatus {
  /** The fingerprint of the cluster's CA certificate, `pve-root-ca.pem`. */
  authority: string
}

/**
 * Throws unless both clients are connected to the same cluster and `node` is a member of it.
 * @param cluster A client that uses an API token of the job's cluster.
 * @throws UserError `root-other-host` if they definitely differ
 * @throws Unavailable `root-unproven` if we can't tell right now, which makes a job retry
 */
export async function requireSameCluster(
  root: Proxmox,
  cluster: Proxmox,
  node: string,
  options?: CallOptions,
): Promise<void> {
  const service = `Proxmox ${cluster.cluster}`
  const identities = await observe(Promise.all([readIdentity(root, options), readIdentity(cluster, options)]))
  if (!identities.isKnown) throw new Unavailable('root-unproven', { service, cause: identities.reason })

  const [actual, expected] = identities.value
  const hasNode = actual.members.some(({ name }) => name === node)
  if (!hasNode || actual.authority !== expected.authority || hasOtherAddresses(actual, expected)) {
    throw new UserError('root-other-host', { node, cluster: cluster.cluster })
  }

  // A different state isn't conclusive, because a node may have gone on- or offline between the two requests.
  if (describeState(actual) !== describeState(expected)) throw new Unavailable('root-unproven', { service })
}

/** Returns a root client whose `logIn` also runs `requireSameCluster`, so that a job can't forget the check. */
export function withClusterProof(root: ProxmoxRoot, cluster: Proxmox, node: string): ProxmoxRoot {
  return {
    ...root,
    async logIn(options) {
      const result = await root.logIn(options)
      if (result === 'in') await requireSameCluster(root, cluster, node, options)
      return result
    },
  }
}

async function readIdentity(proxmox: Proxmox, options?: CallOptions): Promise<Identity> {
  const status = await proxmox.clusterStatus(options)
  const node = status.members.find(({ local }) => local)?.name
  if (node === undefined) throw new Error('the status names no local node')

  const authority = await proxmox.authorityFingerprint(node, { ...options, prefer: node })
  if (authority === undefined) throw new Error(`${node} lists no pve-root-ca.pem`)
  return { ...status, authority }
}

/** Returns whether a node that both sides know by name has a different IP address on each. */
function hasOtherAddresses(actual: Identity, expected: Identity): boolean {
  return actual.members.some(({ name, ip }) => {
    const expectedIp = expected.members.find((member) => member.name === name)?.ip
    return ip !== undefined && expectedIp !== undefined && ip !== expectedIp
  })
}

/** Serializes the cluster's name and its online nodes, so that they can be compared. */
const describeState = ({ cluster, members }: Identity): string =>
  JSON.stringify([cluster?.name, listUpNodes(members).toSorted()])
