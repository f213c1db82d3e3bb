/** Starts what surrounds the lab's bot and worker: the simulator, a simulated UPS, and a private Redis unless REDIS_URL is set. */

import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { loadConfig, readEnvironment } from '../../config.ts'
import { startPrivateRedis } from '../../engine/store/private-redis.ts'
import { refuseOldServerAt } from '../../engine/store/redis-info.ts'
import { nextUpdates } from '../../simulator/model/packages.ts'
import type { UpsSettings } from '../../simulator/model/ups.ts'
import { type RunningSim, type SimOptions, startSim } from '../../simulator/sim.ts'
import { QUORUM_GUEST } from '../../simulator/small-sites.ts'
import { startUps } from '../../simulator/ups/nut-server.ts'
import type { LabSettings } from '../lab-child.ts'

interface LabSite {
  sim: RunningSim
  /** Tells the bot and the worker where all of it is. */
  settings: LabSettings
  close(): Promise<void>
}

const upsRule = { runtimeLeftMs: 600_000, countdownMs: 30_000, forceAfterMs: 60_000, stableForMs: 20_000 }

/** The countdown begins 15 seconds after a power cut, and the battery outlasts the shutdown at any speed of the clock. */
const battery: Partial<UpsSettings> = {
  fullRuntimeSeconds: upsRule.runtimeLeftMs / 1000 + 15,
  rechargeSeconds: 60,
  pace: 'real',
}

export async function startLabSite(simulator: SimOptions): Promise<LabSite> {
  const environment = readEnvironment()
  const config = loadConfig({ role: 'lab' })
  const folder = join(environment.dataDir, 'lab')

  if (environment.redis) await refuseOldServerAt(environment.redis)
  const redis = environment.redis ? undefined : await startPrivateRedis({ dir: folder, kind: 'lab' })
  mkdirSync(folder, { recursive: true, mode: 0o700 })

  const sim = await startSim({ ...simulator, grant: 'setup-with-screens' })
  for (const node of sim.cluster.nodes) node.updates = nextUpdates(sim.cluster, node)
  const ups = await startUps(sim.cluster, battery)

  const ca = join(folder, 'pve-root-ca.pem')
  writeFileSync(ca, sim.ca)
  const logFile = join(folder, 'lab.log')
  writeFileSync(logFile, '')

  const settings: LabSettings = {
    cluster: {
      // Servers without a cluster each answer for themselves, so only one of them can be the endpoint.
      endpoints: isClustered(sim) ? sim.endpoints : sim.endpoints.slice(0, 1),
      act: sim.token,
      read: sim.readToken,
      access: sim.accessToken,
      ca,
      ups: { address: ups.address, name: ups.name, shutdown: upsRule },
      runsQuorumOn: simulator.scenario === 'pair' ? { guest: QUORUM_GUEST } : undefined,
    },
    hosts: sim.cluster.nodes.map(({ name }, i) => ({ name, endpoint: sim.endpoints[i]! })),
    rootPassword: sim.root.password,
    logFile,
    control: sim.control,
    linkPort: await findFreePort(),
    redisUrl: redis?.url,
    // Each lab starts with a new cluster, so what an earlier lab stored in Redis must not be read.
    prefix: `${config.redis.prefix}-lab-${randomUUID().slice(0, 8)}`,
  }

  return {
    sim,
    settings,
    async close() {
      await ups.close()
      await sim.close()
      await redis?.stop()
    },
  }
}

async function findFreePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  await once(server.close(), 'close')
  return port
}

export const isClustered = ({ cluster }: RunningSim): boolean => cluster.nodes.some(({ config }) => config.corosync)
