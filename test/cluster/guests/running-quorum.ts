/** Starts a complete Quorum on a simulated cluster, for the end-to-end tests of creating guests. */
import { createProxmoxWriter } from '../../../src/proxmox/client.ts'
import type { SimOptions } from '../../../src/simulator/sim.ts'
import { TestInstallation } from '../../fixtures/test-installation.ts'
import { Channel, guestsOf } from './installation.ts'

export type RunningQuorum = Awaited<ReturnType<typeof startQuorum>>

/**
 * Starts the simulator, a bot and a worker with root access, all in this process. The users `admin` and `operator` are
 * admins, and `student` is an operator for the pool `class` only.
 */
export async function startQuorum(options: SimOptions) {
  const installation = await TestInstallation.start({ speed: 50, ...options })
  const { endpoints, token, readToken, ca, root, cluster, control } = installation.sim
  const hosts = cluster.nodes.map(({ name, certificate }, i) => ({
    name,
    endpoint: endpoints[i],
    tls: { fingerprints: [certificate.fingerprint] },
    ...root,
  }))
  const settings = {
    hosts,
    clusters: [
      {
        name: 'main',
        endpoints,
        tokens: { read: readToken, act: token },
        tls: { ca: `${installation.folder}/ca.pem` },
        root,
      },
    ],
    power: Object.fromEntries(hosts.map(({ name }) => [name, { webhook: `${control}/api/lab/nodes/${name}` }])),
    roles: [
      { role: 'admin', who: ['web:admin', 'web:operator'] },
      { role: 'operator', who: ['web:student'], pools: ['class'] },
    ],
  }
  await installation.localWorker('site', settings, { root: true, tempo: 4 })
  const chat = await installation.bot('site', settings)
  const proxmox = createProxmoxWriter({ cluster: 'main', endpoints, auth: { token }, tls: { ca } })
  return {
    installation,
    chat,
    cluster,
    proxmox,
    channel: (user?: string) => new Channel(chat, user),
    guest: (name: string) => guestsOf(installation).find((guest) => guest.name === name)!,
    async close() {
      await proxmox.close()
      await installation.close()
    },
  }
}
