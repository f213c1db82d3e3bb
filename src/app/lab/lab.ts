/**
 * Runs `quorum lab`: a complete Quorum connected to a simulated Proxmox cluster, for trying it out and for development.
 *
 * This process hosts the simulator and its surroundings (see `lab-site.ts`). The bot and a worker run as child
 * processes and are restarted if they exit, so users can kill one and watch its jobs continue.
 */

import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import { SerialQueue } from '../../features/course/classroom/serial-queue.ts'
import type { RunningSim, SimOptions } from '../../simulator/sim.ts'
import { LabChild } from '../lab-child.ts'
import { onBuild } from '../on-build.ts'
import { isClustered, startLabSite } from './lab-site.ts'

interface LabOptions {
  simulator: SimOptions
  /** Whether to restart the bot and the worker after each build. */
  isWatching: boolean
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

export async function runLab(options: LabOptions): Promise<{ close(): Promise<void> }> {
  const site = await startLabSite(options.simulator)
  const { sim, settings } = site

  const { clock } = sim.cluster
  // Send the children the simulated time (`shows`), the real time (`at`) and the speed, so they can follow the clock.
  const readClock = () => ({ at: Date.now(), shows: clock.now() * 1000, speed: clock.speed })
  const bot = new LabChild('lab-bot', settings, readClock)
  let worker = new LabChild('lab-worker', settings, readClock)
  clock.follow(() => {
    for (const child of [bot, worker]) child.sendClock()
  })

  const [chatUrl] = await Promise.all([bot.ready, worker.ready])

  // Extend the simulator's reset to replace the worker. That keeps jobs for the old cluster from reaching the new one,
  // and discards the worker's in-memory state.
  const resetCluster = sim.reset
  const resets = new SerialQueue()
  let isClosing = false
  sim.reset = (scenario) =>
    resets.run(async () => {
      await worker.kill()
      await resetCluster(scenario)
      await bot.forgetCluster()
      if (isClosing) return

      settings.resets = (settings.resets ?? 0) + 1
      worker = new LabChild('lab-worker', settings, readClock)
      await worker.ready
    })

  // The lab always configures the web chat, so its bot reports an address.
  printWelcome(options, sim, chatUrl!, settings.logFile)

  const restartChildren = (): void => {
    options.print(texts[options.language].newBuild)
    for (const child of [bot, worker]) child.restart()
  }
  const stopWatching = options.isWatching ? onBuild(restartChildren) : undefined

  return {
    async close() {
      isClosing = true
      stopWatching?.()
      await Promise.all([bot.stop(), worker.stop()])
      await site.close()
    },
  }
}

/** Returns a first command for the user to try, which depends on the scenario. */
function suggestFirstCommand(sim: RunningSim, { simulator, language }: LabOptions): string {
  const { firstLines } = texts[language]

  // Don't suggest `cluster create` here. The blueprint creates the cluster itself, and rejects one with another name.
  if (simulator.scenario === 'azuay') return firstLines.blueprint
  return isClustered(sim) || simulator.scenario === 'single' ? firstLines.vm : firstLines.cluster
}

function printWelcome(options: LabOptions, sim: RunningSim, chatUrl: string, logFile: string): void {
  const welcome = interpolate(texts[options.language].welcome, {
    version: sim.cluster.pve.full,
    chatUrl,
    firstLine: suggestFirstCommand(sim, options),
    endpoints: sim.endpoints.join('  '),
    password: sim.root.password,
    control: sim.control,
    logFile,
  })
  for (const line of welcome.split('\n')) options.print(line)
}
