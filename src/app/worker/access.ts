import { createProxmoxAccess } from '../../proxmox/client.ts'
import type { AccessTokens, ProxmoxAccess } from '../../proxmox/port.ts'
import { readTlsTrust } from '../clusters.ts'
import type { Runtime } from '../runtime.ts'

/** Clients with the token that manages users and permissions. Only workers have it. */
export function openAccess(runtime: Pick<Runtime, 'config' | 'nodes'>): AccessTokens & { close(): Promise<void> } {
  const { clusters } = runtime.config
  const opened = new Map<string, ProxmoxAccess>()
  for (const { name, endpoints, tokens, tls } of clusters) {
    if (!tokens.access) continue
    const auth = { token: tokens.access }
    const nodes = runtime.nodes.get(name)
    opened.set(name, createProxmoxAccess({ cluster: name, endpoints, nodes, auth, tls: readTlsTrust({ tls }) }))
  }
  return {
    get: (cluster) => opened.get(cluster),
    own(cluster) {
      const tokens = clusters.find(({ name }) => name === cluster)?.tokens ?? {}
      return [tokens.read, tokens.act, tokens.access].flatMap((token) => token?.id ?? [])
    },
    close: async () => void (await Promise.all([...opened.values()].map((client) => client.close()))),
  }
}
