import { type RootProblem, rootCheckTimeoutMs } from '../../cluster/nodes/root-access.ts'
import { redact } from '../../core/redact.ts'
import { CertificateMismatch, CertificateUntrusted } from '../../proxmox/errors.ts'
import type { Clusters, RootAccess } from '../../proxmox/port.ts'

/** Logs in on each node as a job would, and changes nothing. A node whose password a person will enter is left out. */
export function createRootChecker(root: RootAccess, clusters: Pick<Clusters, 'get'>) {
  async function findProblem(cluster: string, node: string): Promise<RootProblem | undefined> {
    const signal = AbortSignal.timeout(rootCheckTimeoutMs)
    const client = root.open({ host: node, cluster })
    try {
      const login = await client.logIn({ signal })
      if (login === 'wrong-password') return { node, code: 'root-password' }
      if (login === 'second-factor') return { node, code: 'root-login-second-factor' }

      // An entry under `hosts:` can lead to a host of the same name outside of this cluster.
      const [reached, wanted] = await Promise.all([
        client.clusterStatus({ signal }),
        clusters.get(cluster).clusterStatus({ signal }),
      ])
      const isMember = reached.members.some(({ name }) => name === node)
      if (!isMember || reached.cluster?.name !== wanted.cluster?.name) return { node, code: 'root-other-host' }

      await client.nodeVersion(node, { signal })
      return undefined
    } catch (error) {
      const isUntrusted = error instanceof CertificateMismatch || error instanceof CertificateUntrusted
      return { node, code: isUntrusted ? 'root-untrusted' : 'root-unreachable', raw: redact((error as Error).message) }
    } finally {
      await client.close()
    }
  }

  return async (cluster: string, nodes: readonly string[]): Promise<RootProblem[]> => {
    const withPassword = nodes.filter((host) => root.knows({ host, cluster }))
    const results = await Promise.all(withPassword.map((node) => findProblem(cluster, node)))
    return results.filter((problem) => problem !== undefined)
  }
}
