/**
 * A complete Quorum installation for end-to-end tests, configured by the real `quorum setup` and backed by simulated
 * clusters and a private Redis.
 *
 * Call `addCluster` for each cluster. Then call either `start`, which runs the bot and a worker in this process, or
 * `startProcess`, which runs them in a child process.
 */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { parse, stringify } from 'yaml'
import { localMembership } from '../../../src/app/membership.ts'
import type { SetupFlags } from '../../../src/app/wizard/context.ts'
import { createFlagDialog } from '../../../src/app/wizard/dialog.ts'
import { runSetup } from '../../../src/app/wizard/run-setup.ts'
import { textsIn } from '../../../src/app/wizard/texts.ts'
import { readEnvFiles } from '../../../src/config/env-file.ts'
import { startPrivateRedis } from '../../../src/engine/store/private-redis.ts'
import type { RunningSim } from '../../../src/simulator/sim.ts'
import { longTakeoverMs, startLocalBot, startLocalWorker } from '../../fixtures/bot-and-worker.ts'
import { childEnv } from '../../fixtures/child-env.ts'
import { findFreePort } from '../../fixtures/free-port.ts'
import { until } from '../../until.ts'

const cli = join(import.meta.dirname, '../../../dist/src/cli.js')
const steppedClock = new URL('../../fixtures/stepped-clock.mjs', import.meta.url).href

interface Readiness {
  ok: boolean
  parts: { undelivered?: string[] }
}

interface QuorumProcess {
  /** Sets the process's wall clock back by one hour. */
  setClockBack(): Promise<void>
  readReadiness(): Promise<Readiness>
}

export class LocalInstallation {
  readonly clusters = new Map<string, RunningSim>()
  readonly #folder = mkdtempSync(join(tmpdir(), 'quorum-night-'))
  readonly #env = { QUORUM_CONFIG: join(this.#folder, 'quorum.yaml'), QUORUM_DATA: join(this.#folder, 'data') }
  readonly #running: { close(): Promise<unknown> }[]

  #redisUrl = ''

  /** @param chat the fake chat platform, which `close` shuts down last */
  constructor(chat: { close(): Promise<unknown> }) {
    this.#running = [chat]
  }

  /** Runs `quorum setup` against a simulated cluster, which is closed with the installation. */
  async addCluster(cluster: string, sim: RunningSim, flags: Partial<SetupFlags>): Promise<void> {
    this.#running.push(sim)
    this.clusters.set(cluster, sim)

    const login = { node: sim.endpoints, fingerprint: sim.fingerprints, password: sim.root.password }
    const dialog = createFlagDialog(textsIn('en'), () => {})
    await runSetup({ language: 'en', cluster, ...login, ...flags }, dialog, this.#env)
  }

  /** Runs `quorum` in a child process and returns its stdout. Call `start` first. */
  readonly runQuorum = async (args: string[]): Promise<string> => {
    const env = { ...childEnv, ...this.#env, REDIS_URL: this.#redisUrl }
    return (await promisify(execFile)(process.execPath, [cli, ...args], { cwd: this.#folder, env })).stdout
  }

  /**
   * Starts Redis, a worker and the bot, and waits until the clusters are being monitored.
   * @param sections top-level sections that replace those in quorum.yaml
   */
  async start(sections: object = {}, workerTempo = 4): Promise<void> {
    await this.#writeConfig(sections)

    const redis = await startPrivateRedis({ dir: this.#folder, kind: 'test' })
    this.#running.push({ close: () => redis.stop() })
    this.#redisUrl = redis.url
    const { variables } = readEnvFiles(this.#env, ['bot', 'worker'])
    const env = { ...this.#env, ...variables, REDIS_URL: redis.url, LOG_LEVEL: 'silent' }
    const options = {
      takeoverMs: longTakeoverMs,
      membership: localMembership(false),
      // Use the simulated cluster's faster clock, because incidents wait for a minute to pass on the cluster.
      labTime: () => Math.round(this.clusters.get('main')!.cluster.clock.now() * 1000),
    }

    const untilWatched = this.#countPolls()
    this.#running.push(await startLocalWorker(env, { ...options, tempo: workerTempo }))
    this.#running.push(await startLocalBot(env, { ...options, tempo: 10 }))
    await untilWatched()
  }

  /** Runs `quorum start` in a child process, so that its clock can be changed without affecting the chat or cluster. */
  async startProcess(): Promise<QuorumProcess> {
    await this.#writeConfig({})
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

  async #writeConfig(sections: object): Promise<void> {
    const written = parse(readFileSync(this.#env.QUORUM_CONFIG, 'utf8'))
    const clusters = written.clusters.map((cluster: object) => ({ ...cluster, poll: '250ms' }))
    const http = { listen: '127.0.0.1:0', monitoring: { listen: '127.0.0.1:0' } }
    if (written.chat.web) written.chat.web.listen = `127.0.0.1:${await findFreePort()}`
    writeFileSync(this.#env.QUORUM_CONFIG, stringify({ ...written, clusters, http, ...sections }))
  }

  /** Starts counting status polls. Returns a function that waits until every cluster has had more than 10. */
  #countPolls(): () => Promise<unknown> {
    const unwatched = new Set(this.clusters.keys())
    const pollsByCluster = new Map<string, number>()
    for (const [name, { cluster }] of this.clusters) {
      cluster.intercept = ({ path }, carryOut) => {
        if (path === '/cluster/status') pollsByCluster.set(name, (pollsByCluster.get(name) ?? 0) + 1)
        if ((pollsByCluster.get(name) ?? 0) > 10) unwatched.delete(name)
        return carryOut()
      }
    }
    return () => until(() => unwatched.size === 0, 'the watcher to know the healthy clusters', 60_000)
  }

  async close(): Promise<void> {
    for (const running of this.#running.reverse()) await running.close()
    rmSync(this.#folder, { recursive: true, force: true })
  }
}
