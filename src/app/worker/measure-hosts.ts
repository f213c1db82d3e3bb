/**
 * Reads the facts of hosts that are in no cluster yet, for the checks before they create or join one.
 *
 * A cluster's tokens do not exist on such a host, so it is asked at its own address with root's password. A person is
 * waiting for the answer. A host that cannot be read in time is therefore returned as not measured, with the reason,
 * and does not fail the others.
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
 * Measures hosts that are in no cluster, each by its own API as root. The clocks of all hosts and of the cluster's nodes
 * are read together, because only times from the same moment can be compared.
 */
export function createHostMeasurer(root: RootAccess, clusters: { get(name: string): ProxmoxPort }) {
  return async (cluster: string, names: readonly string[]): Promise<HostMeasurements> => {
    const proxmox = clusters.get(cluster)
    const signal = proxmox.pace.signal('survey')
    const withPassword = names.filter((host) => root.knows({ host }))
    const clients = withPassword.map((host) => root.open({ host }))

    try {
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
    // The read starts before the login has ended, since somebody waits for the answer. Both use the same login.
    const reading = bestEffort(readNodes(client, undefined, signal), 'the host is then shown as not measured')
    if ((await client.logIn({ signal })) !== 'in') return notMeasured(host, 'no-login')

    const facts = await reading
    if (!facts) return notMeasured(host, 'no-answer')

    const hostFacts = facts.hosts.find(({ name }) => name === host)
    return hostFacts ? { ...hostFacts, standalone: 'measured' } : notMeasured(host, 'other-host')
  } catch (error) {
    const isCertificateError = error instanceof CertificateMismatch || error instanceof CertificateUntrusted
    return notMeasured(host, isCertificateError ? 'other-certificate' : 'no-answer')
  }
}
