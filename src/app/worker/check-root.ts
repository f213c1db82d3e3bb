/**
 * Tests whether this worker can log in as root on some nodes, while a command is being planned.
 *
 * A wrong password, a second factor or an untrusted certificate would otherwise show only when the job is under way.
 * Each problem is returned as the code of the error that the person will read.
 */
import type { RootProblem } from '../../cluster/nodes/root-access.ts'
import { UserError } from '../../core/errors.ts'
import { redact } from '../../core/redact.ts'
import { CertificateMismatch, CertificateUntrusted } from '../../proxmox/errors/errors.ts'
import type { RootAccess } from '../../proxmox/port.ts'

/** Logs in on each node as a job would, and changes nothing. A node whose password a person will enter is left out. */
export function createRootChecker(root: RootAccess) {
  async function findProblem(cluster: string, node: string): Promise<RootProblem | undefined> {
    const client = root.open({ host: node, cluster })
    const signal = client.pace.signal('routine')
    try {
      const login = await client.logIn({ signal })
      if (login === 'wrong-password') return { node, code: 'root-password' }
      if (login === 'second-factor') return { node, code: 'root-login-second-factor' }

      await client.nodeVersion(node, { signal })
      return undefined
    } catch (error) {
      if (error instanceof UserError && error.code === 'root-other-host') return { node, code: error.code }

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
