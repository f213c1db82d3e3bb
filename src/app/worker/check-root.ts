/**
 * Tests whether this worker can log in as root on a set of nodes, while a command is still being planned.
 *
 * Otherwise a wrong password, a required second factor or an untrusted certificate would only show up once the job is
 * running. Each problem is returned as the code of the error message that the user will see.
 */
import type { RootProblem } from '../../cluster/nodes/root-access.ts'
import { UserError } from '../../core/errors.ts'
import { CertificateMismatch, CertificateUntrusted } from '../../proxmox/errors/errors.ts'
import type { RootAccess } from '../../proxmox/port.ts'

/**
 * Returns a function that logs in to each node the way a job would, without changing anything. It skips nodes without a
 * configured password, because a user will enter theirs later.
 */
export function createRootChecker(root: RootAccess) {
  async function findProblem(cluster: string, node: string): Promise<RootProblem | undefined> {
    const client = root.open({ host: node, cluster })
    const signal = client.pace.signal('routine')
    try {
      const login = await client.logIn({ signal })
      if (login === 'wrong-password') return { node, code: 'root-password' }
      if (login === 'second-factor') return { node, code: 'root-login-second-factor' }

      // Make one real request to the node, to check that it can be reached with this login.
      await client.nodeVersion(node, { signal })
      return undefined
    } catch (error) {
      // `root-other-host` comes from the check that the node really belongs to this cluster.
      if (error instanceof UserError && error.code === 'root-other-host') return { node, code: error.code }

      const isUntrusted = error instanceof CertificateMismatch || error instanceof CertificateUntrusted
      return { node, code: isUntrusted ? 'root-untrusted' : 'root-unreachable', raw: (error as Error).message }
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
