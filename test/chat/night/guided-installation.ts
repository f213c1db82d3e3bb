import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { parse, stringify } from 'yaml'
import { localMembership } from '../../../src/app/membership.ts'
import { createFlagDialog } from '../../../src/app/wizard/dialog.ts'
import { runSetup } from '../../../src/app/wizard/run-setup.ts'
import { textsIn } from '../../../src/app/wizard/texts.ts'
import { readEnvFiles } from '../../../src/config/env-file.ts'
import { startPrivateRedis } from '../../../src/engine/store/private-redis.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { type RunningSim, startSim } from '../../../src/simulator/sim.ts'
import { longTakeoverMs, startLocalBot, startLocalWorker } from '../../fixtures/bot-and-worker.ts'
import { childEnv } from '../../fixtures/child-env.ts'
import { until } from '../../until.ts'
import type { Chat, Shown } from './chats.ts'

const cli = join(import.meta.dirname, '../../../dist/src/cli.js')
const steppedClock = new URL('../../fixtures/stepped-clock.mjs', import.meta.url).href

interface Readiness {
  ok: boolean
  parts: { undelivered?: string[] }
}

interface QuorumProcess {
  /** By an hour. */
  setClockBack(): Promise<void>
  readReadiness(): Promise<Readiness>
}

/** An installation that `quorum setup` has made. In each cluster db1 runs on pve2 without HA, and old1 is stopped on pve1. */
export class GuidedInstallation {
  readonly chat: Chat
  readonly clusters = new Map<string, RunningSim>()
  readonly #folder = mkdtempSync(join(tmpdir(), 'quorum-night-'))
  readonly #env = { QUORUM_CONFIG: join(this.#folder, 'quorum.yaml'), QUORUM_DATA: join(this.#folder, 'data') }
  readonly #running: { close(): Promise<unknown> }[]

  constructor(chat: Chat) {
    this.chat = chat
    this.#running = [chat]
  }

  async setUp(cluster: string): Promise<void> {
    const sim = await startSim({ port: 0, seed: 5, speed: 15 })
    this.#running.push(sim)
    this.clusters.set(cluster, sim)
    addGuest(sim.cluster, { vmid: 102, name: 'db1', node: 'pve2', state: 'running', keys: {} })
    addGuest(sim.cluster, { vmid: 103, name: 'old1', node: 'pve1', state: 'stopped', keys: {} })
    sim.cluster.nodes[1]!.wakeonlan = 'bc:24:11:00:00:02'

    const login = { node: sim.endpoints, fingerprint: sim.fingerprints, password: sim.root.password }
    const dialog = createFlagDialog(textsIn('en'), () => {})
    await runSetup({ language: 'en', cluster, ...login, ...this.chat.setupFlags }, dialog, this.#env)
  }

  /** @param sections replace those of quorum.yaml */
  async start(sections: object = {}): Promise<void> {
    this.#writeConfig(sections)

    const redis = await startPrivateRedis({ dir: this.#folder, kind: 'test' })
    this.#running.push({ close: () => redis.stop() })
    const { variables } = readEnvFiles(this.#env, ['bot', 'worker'])
    const env = { ...this.#env, ...variables, REDIS_URL: redis.url, LOG_LEVEL: 'silent' }
    const options = {
      takeoverMs: longTakeoverMs,
      membership: localMembership(false),
      // Incidents wait for a minute to pass on the cluster, whose clock runs faster here.
      labTime: () => Math.round(this.clusters.get('main')!.cluster.clock.now() * 1000),
    }

    const untilWatched = this.#countPolls()
    this.#running.push(await startLocalWorker(env, { ...options, tempo: 4 }))
    this.#running.push(await startLocalBot(env, { ...options, tempo: 10 }))
    await untilWatched()
  }

  /** Runs `quorum start` in a process of its own, whose clock can be set without that of the chat or the cluster. */
  async startProcess(): Promise<QuorumProcess> {
    this.#writeConfig({})
    const untilWatched = this.#countPolls()
    const env = { ...childEnv, ...this.#env, PATH: process.env.PATH }
    const args = ['--import', steppedClock, cli, 'start']
    const child = spawn(process.execPath, args, { cwd: this.#folder, env, stdio: ['ignore', 'pipe', 'inherit'] })
    const exited = once(child, 'exit')
    this.#running.push({ close: async () => child.kill() && exited })

    const lines: string[] = []
    createInterface({ input: child.stdout }).on('line', (line) => lines.push(line))
    const lineWith = (text: string) => until(() => lines.find((line) => line.includes(text)), text, 120_000)
    await lineWith('Quorum is ready')
    const [monitoringUrl] = /http:[/\d.:]+/.exec(await lineWith('"monitoring"'))!
    await untilWatched()

    return {
      async setClockBack() {
        lines.length = 0
        child.kill('SIGUSR2')
        await lineWith('The clock was set back')
      },
      readReadiness: async () => (await fetch(`${monitoringUrl}/readyz`)).json() as Promise<Readiness>,
    }
  }

  #writeConfig(sections: object): void {
    const written = parse(readFileSync(this.#env.QUORUM_CONFIG, 'utf8'))
    const clusters = written.clusters.map((cluster: object) => ({ ...cluster, poll: '250ms' }))
    const http = { listen: '127.0.0.1:0', monitoring: { listen: '127.0.0.1:0' } }
    writeFileSync(this.#env.QUORUM_CONFIG, stringify({ ...written, clusters, http, ...sections }))
  }

  /** Returns a function that waits until every cluster has been polled several times. */
  #countPolls(): () => Promise<unknown> {
    const unwatched = new Set(this.clusters.keys())
    const looksByCluster = new Map<string, number>()
    for (const [name, { cluster }] of this.clusters) {
      cluster.intercept = ({ path }, carryOut) => {
        if (path === '/cluster/status') looksByCluster.set(name, (looksByCluster.get(name) ?? 0) + 1)
        if ((looksByCluster.get(name) ?? 0) > 10) unwatched.delete(name)
        return carryOut()
      }
    }
    return () => until(() => unwatched.size === 0, 'the watcher to know the healthy clusters', 60_000)
  }

  failNode(cluster: string): void {
    const simulated = this.clusters.get(cluster)!.cluster
    cutPower(simulated, simulated.nodes[1]!)
  }

  /** The types of the tasks that Quorum has started in a cluster. */
  tasks(cluster: string): string[] {
    const all = this.clusters.get(cluster)!.cluster.nodes.flatMap(({ tasks }) => tasks)
    return all.filter(({ upid }) => upid.includes('quorum@')).map(({ upid }) => upid.split(':').slice(5, 7).join(' '))
  }

  /** Waits for the first new direct message that fits, after the person has done something. */
  async answerTo(user: string, act: () => Promise<unknown>, fits: RegExp): Promise<Shown> {
    const earlier = new Set(this.chat.direct(user).map(({ id }) => id))
    await act()
    return waitFor(() => this.chat.direct(user).filter(({ id }) => !earlier.has(id)), fits)
  }

  ask(user: string, line: string, fits: RegExp): Promise<Shown> {
    return this.answerTo(user, () => this.chat.type(user, line), fits)
  }

  async close(): Promise<void> {
    for (const running of this.#running.reverse()) await running.close()
    rmSync(this.#folder, { recursive: true, force: true })
  }
}

/** Waits for a message whose text, followed by the labels of its buttons in brackets, fits. */
export async function waitFor(list: () => Shown[], fits: RegExp): Promise<Shown> {
  const whole = ({ text, buttons }: Shown): string => `${text}\n${buttons.map((label) => `[${label}]`).join(' ')}`
  try {
    return await until(() => list().find((shown) => fits.test(whole(shown))), String(fits), 40_000)
  } catch (error) {
    throw new Error(`${(error as Error).message}; the messages are:\n${list().map(whole).join('\n---\n')}`)
  }
}
