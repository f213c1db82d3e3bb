/**
 * Opens the clients with the `access` token, which manages the users and permissions of a cluster.
 *
 * It is optional, and separate so that the acting token needs no right to grant rights. Only workers have it.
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
    own(cluster) {
      const tokens = clusters.find(({ name }) => name === cluster)?.tokens ?? {}
      return [tokens.read, tokens.act, tokens.access].flatMap((token) => token?.id ?? [])
    },
    close: async () => void (await Promise.all([...clients.values()].map((client) => client.close()))),
  }
}
