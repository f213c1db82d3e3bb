/**
 * Creates the Proxmox clients that use the `access` token, which manages a cluster's users and permissions.
 *
 * The token is optional, and only workers have it. It is separate so that the `act` token, which makes all other
 * changes, doesn't need the privilege to grant privileges.
 */
import { createProxmoxAccess } from '../../proxmox/client.ts'
import type { AccessTokens, ProxmoxAccess } from '../../proxmox/port.ts'
import { readTlsTrust } from '../clusters.ts'
import type { Runtime } from '../runtime.ts'

export function openAccess(runtime: Pick<Runtime, 'config' | 'nodes'>): AccessTokens & { close(): Promise<void> } {
  const { clusters } = runtime.config
  const clients = new Map<string, ProxmoxAccess>()
  for (const { name, endpoints, tokens, tls } of clusters) {
    if (!tokens.access) continue
    const auth = { token: tokens.access }
    const nodes = runtime.nodes.get(name)
    clients.set(name, createProxmoxAccess({ cluster: name, endpoints, nodes, auth, tls: readTlsTrust({ tls }) }))
  }
  return {
    get: (cluster) => clients.get(cluster),
    // Returns the IDs of all tokens that Quorum itself uses on this cluster.
    own(cluster) {
      const tokens = clusters.find(({ name }) => name === cluster)?.tokens ?? {}
      return [tokens.read, tokens.act, tokens.access].flatMap((token) => token?.id ?? [])
    },
    close: async () => void (await Promise.all([...clients.values()].map((client) => client.close()))),
  }
}
