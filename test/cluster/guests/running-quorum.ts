import { localMembership } from '../../../src/app/membership.ts'
import { startWorker } from '../../../src/app/worker/worker.ts'
import { loadConfig, readEnvironment } from '../../../src/config.ts'
import { createProxmoxWriter } from '../../../src/proxmox/client.ts'
import type { SimOptions } from '../../../src/simulator/sim.ts'
import { realTakeover, TestInstallation } from '../../fixtures/test-installation.ts'
import { Channel, guestsOf } from './installation.ts'

export type RunningQuorum = Awaited<ReturnType<typeof startQuorum>>

/** A simulated cluster with a bot and a root worker in this process. `student` is an operator of the pool `class` only. */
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
  const env = await installation.environment('site', settings)
  const worker = await startWorker({
    tempo: 4,
    config: loadConfig({ role: 'root-worker', env }),
    environment: readEnvironment({ ...env, ...realTakeover, LOG_LEVEL: 'error' }),
    key: Buffer.from(env.QUORUM_KEY!, 'hex'),
    membership: localMembership(true),
    root: true,
  })
  const chat = await installation.bot('site', settings)
  const proxmox = createProxmoxWriter({ cluster: 'main', endpoints, auth: { token }, tls: { ca } })
  return {
    installation,
    chat,
    cluster,
    proxmox,
    channel: (user?: string) => new Channel(chat, user),
    guest: (name: string) => guestsOf(installation).find((one) => one.name === name)!,
    async close() {
      await worker.close()
      await proxmox.close()
      await installation.close()
    },
  }
}
