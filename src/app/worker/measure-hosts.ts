/**
 * Inspects ("measures") standalone Proxmox hosts, for the checks that run before they create or join a cluster.
 *
 * The cluster's API tokens don't exist on such a host yet, so we query it at its own address with the root password. A
 * user is waiting for the result, so a host that can't be read in time doesn't fail the others. It is returned as not
 * measured, with the reason.
 */
import { type NodeFacts, notMeasured } from '../../cluster/nodes/node-check.ts'
import { readClocks, readNodes } from '../../cluster/nodes/node-facts.ts'
import { isUp } from '../../core/evidence/node-liveness.ts'
import { bestEffort } from '../../core/observed.ts'
import type { ProxmoxPort } from '../../core/ports.ts'
import type { HostMeasurements } from '../../core/services.ts'
import { CertificateMismatch, CertificateUntrusted } from '../../proxmox/errors/errors.ts'
import type { ProxmoxRoot, RootAccess } from '../../proxmox/port.ts'

/**
 * Returns a function that reads the facts of the named hosts. It then reads the clocks of those hosts and of the
 * cluster's nodes together, because only times taken at the same moment can be compared.
 */
export function createHostMeasurer(root: RootAccess, clusters: { get(name: string): ProxmoxPort }) {
  return async (cluster: string, names: readonly string[]): Promise<HostMeasurements> => {
    const proxmox = clusters.get(cluster)
    // One timeout covers all reads. It is short enough for the result to reach the bot before it stops waiting.
    const signal = proxmox.pace.signal('survey')
    const withPassword = names.filter((host) => root.knows({ host }))
    const clients = withPassword.map((host) => root.open({ host }))

    try {
      // List the cluster's nodes while we inspect the hosts. If that fails, `resources` is undefined and we skip their
      // clocks.
      const [resources, ...measured] = await Promise.all([
        bestEffort(proxmox.resources({ signal }), 'a node whose clock was not read gets no offset'),
        ...withPassword.map((host, i) => measure(host, clients[i]!, signal)),
      ])

      const onlineHosts = withPassword
        .map((node, i) => ({ node, proxmox: clients[i]! }))
        .filter((_, i) => measured[i]!.online)
      const onlineNodes = (resources?.nodes ?? []).filter(isUp).map(({ name }) => ({ node: name, proxmox }))
      const clocks = await readClocks([...onlineHosts, ...onlineNodes], signal)

      const withoutPassword = names.filter((host) => !withPassword.includes(host))
      return { hosts: [...measured, ...withoutPassword.map((host) => notMeasured(host, 'no-login'))], clocks }
    } finally {
      await Promise.all(clients.map((client) => client.close().catch(() => {})))
    }
  }
}

async function measure(host: string, client: ProxmoxRoot, signal: AbortSignal): Promise<NodeFacts> {
  try {
    // Start reading before the login has finished, because a user is waiting. Both calls share the same login.
    const factsPromise = bestEffort(readNodes(client, undefined, signal), 'the host is then shown as not measured')
    if ((await client.logIn({ signal })) !== 'in') return notMeasured(host, 'no-login')

    const facts = await factsPromise
    if (!facts) return notMeasured(host, 'no-answer')

    // If the name isn't listed, the configured address belongs to a different host.
    const hostFacts = facts.hosts.find(({ name }) => name === host)
    return hostFacts ? { ...hostFacts, standalone: 'measured' } : notMeasured(host, 'other-host')
  } catch (error) {
    const isCertificateError = error instanceof CertificateMismatch || error instanceof CertificateUntrusted
    return notMeasured(host, isCertificateError ? 'other-certificate' : 'no-answer')
  }
}
