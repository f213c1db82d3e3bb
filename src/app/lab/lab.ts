/**
 * `quorum lab`: a whole Quorum in front of a simulated Proxmox cluster, for trying it out and for development.
 *
 * This process runs the simulator and a simulated UPS, and starts a private Redis unless REDIS_URL is set. The bot and
 * a worker are its child processes. A child that ends is started again, so that people can kill one and see its jobs go
 * on.
 */
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { loadConfig, readEnvironment } from '../../config.ts'
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import { startPrivateRedis } from '../../engine/store/private-redis.ts'
import { nextUpdates } from '../../simulator/model/packages.ts'
import type { UpsSettings } from '../../simulator/model/ups.ts'
import { type RunningSim, type SimOptions, startSim } from '../../simulator/sim.ts'
import { QUORUM_GUEST } from '../../simulator/small-sites.ts'
import { startUps } from '../../simulator/ups/nut-server.ts'
import { LabChild, type LabSettings } from '../lab-child.ts'
import { onBuild } from '../on-build.ts'

interface LabOptions {
  simulator: SimOptions
  /** Restarts the bot and the worker after each build. */
  isWatching: boolean
  /** The language of what is printed. */
  language: Language
  print: (line: string) => void
}

const texts = defineTexts({
  en: {
    welcome: `Quorum lab is ready: a SIMULATED Proxmox VE {version} cluster.
  Open     {chatUrl}
  Type     /pve {firstLine}
  Nodes    {endpoints}
  Root     {password}  (root's password on the simulated nodes)
  Control  {control}
  Log      {logFile}
  Stop     Ctrl-C`,
    newBuild: 'New build: restarting the bot and the worker.',
    firstLines: {
      blueprint: 'blueprint plan azuay',
      vm: 'vm create name:web1 iso:debian-12.iso cores:2 memory:4G disk:32G',
      cluster: 'cluster create office',
    },
  },
  es: {
    welcome: `El laboratorio de Quorum está listo: un clúster SIMULADO de Proxmox VE {version}.
  Abre      {chatUrl}
  Escribe   /pve {firstLine}
  Nodos     {endpoints}
  Root      {password}  (la contraseña de root en los nodos simulados)
  Control   {control}
  Registro  {logFile}
  Detener   Ctrl-C`,
    newBuild: 'Nueva compilación: se reinician el bot y el worker.',
    firstLines: {
      blueprint: 'plano planificar azuay',
      vm: 'vm crear web1 iso:debian-12.iso',
      cluster: 'cluster crear oficina',
    },
  },
})

const upsRule = { runtimeLeftMs: 600_000, countdownMs: 30_000, forceAfterMs: 60_000, stableForMs: 20_000 }

/** The countdown begins 15 seconds after a power cut, and the battery outlasts the shutdown at any speed of the clock. */
const battery: Partial<UpsSettings> = {
  fullRuntimeSeconds: upsRule.runtimeLeftMs / 1000 + 15,
  rechargeSeconds: 60,
  pace: 'real',
}

export async function runLab(options: LabOptions): Promise<{ close(): Promise<void> }> {
  const environment = readEnvironment()
  const config = loadConfig({ role: 'lab' })
  const folder = join(environment.dataDir, 'lab')
  mkdirSync(folder, { recursive: true, mode: 0o700 })

  const redis = environment.redis ? undefined : await startPrivateRedis({ dir: folder, kind: 'lab' })
  const sim = await startSim({ ...options.simulator, grant: 'setup-with-screens' })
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
      runsQuorumOn: options.simulator.scenario === 'pair' ? { guest: QUORUM_GUEST } : undefined,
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

  const { clock } = sim.cluster
  const readClock = () => ({ at: Date.now(), shows: clock.now() * 1000, speed: clock.speed })
  const bot = new LabChild('lab-bot', settings, readClock)
  const worker = new LabChild('lab-worker', settings, readClock)
  clock.follow(() => {
    for (const child of [bot, worker]) child.sendClock()
  })

  const [chatUrl] = await Promise.all([bot.ready, worker.ready])
  // The lab always configures the web chat, so its bot reports an address.
  printWelcome(options, sim, chatUrl!, logFile)

  const restartChildren = (): void => {
    options.print(texts[options.language].newBuild)
    for (const child of [bot, worker]) child.restart()
  }
  const stopWatching = options.isWatching ? onBuild(restartChildren) : undefined

  return {
    async close() {
      stopWatching?.()
      await Promise.all([bot.stop(), worker.stop()])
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

const isClustered = ({ cluster }: RunningSim): boolean => cluster.nodes.some(({ config }) => config.corosync)

function suggestFirstLine(sim: RunningSim, { simulator, language }: LabOptions): string {
  const { firstLines } = texts[language]

  // The blueprint creates the cluster itself, and refuses one with another name.
  if (simulator.scenario === 'azuay') return firstLines.blueprint
  return isClustered(sim) || simulator.scenario === 'single' ? firstLines.vm : firstLines.cluster
}

function printWelcome(options: LabOptions, sim: RunningSim, chatUrl: string, logFile: string): void {
  const welcome = interpolate(texts[options.language].welcome, {
    version: sim.cluster.pve.full,
    chatUrl,
    firstLine: suggestFirstLine(sim, options),
    endpoints: sim.endpoints.join('  '),
    password: sim.root.password,
    control: sim.control,
    logFile,
  })
  for (const line of welcome.split('\n')) options.print(line)
}
