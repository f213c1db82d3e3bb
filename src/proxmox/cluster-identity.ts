/**
 * Proves that a login as root@pam has reached the cluster that a job is for.
 *
 * root's address and password are configured apart from the cluster's token, so they can lead to another cluster, even to one
 * with the same name and node names. Each installation of Proxmox makes a certificate authority of its own, and a node that
 * joins takes over that of its cluster. So both clients are asked for it. Machines that were cloned share their authority,
 * which is why the addresses and states of the nodes are compared too. A clone in which those are equal passes.
 */
import { Unavailable, UserError } from '../core/errors.ts'
import { listUpNodes } from '../core/evidence/node-liveness.ts'
import { observe } from '../core/observed.ts'
import type { CallOptions } from './http/call-options.ts'
import type { ClusterStatus, Proxmox, ProxmoxRoot } from './port.ts'

interface Identity extends ClusterStatus {
  /** The fingerprint of pve-root-ca.pem. */
  authority: string
}

/**
 * @param cluster a client with a token of the job's cluster
 * @throws UserError `root-other-host`; Unavailable `root-unproven`, after which a job tries again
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

  // This can also differ within one cluster, at the moment when a node comes or goes.
  if (describeState(actual) !== describeState(expected)) throw new Unavailable('root-unproven', { service })
}

/** Makes the proof a part of `logIn`, so that no job can forget it. */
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

function hasOtherAddresses(actual: Identity, expected: Identity): boolean {
  return actual.members.some(({ name, ip }) => {
    const expectedIp = expected.members.find((member) => member.name === name)?.ip
    return ip !== undefined && expectedIp !== undefined && ip !== expectedIp
  })
}

const describeState = ({ cluster, members }: Identity): string =>
  JSON.stringify([cluster?.name, listUpNodes(members).toSorted()])
