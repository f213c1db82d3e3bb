/**
 * The main fixture of the proof suite (`npm run proof`), which injects faults into jobs. It runs Redis, a simulated
 * cluster, a bot and one worker at a time, and plays the users who confirm, approve and enter passwords.
 *
 * A scenario types a command with `order`, injects a fault through the `around` or `intercept` hook, and calls
 * `runToEnd`. The worker "process" actually runs inside this one (see worker-process.ts), so it is cheap to kill and
 * replace.
 */
import { answerRootChecks } from '../../src/cluster/nodes/root-access.ts'
import { answerVolumeLists } from '../../src/cluster/storage/volume-lists.ts'
import { parseRedisUrl } from '../../src/config.ts'
import type { Message } from '../../src/core/message.ts'
import { pause } from '../../src/core/pause.ts'
import { JobStore } from '../../src/engine/jobs/job-store.ts'
import { takeover } from '../../src/engine/store/queues.ts'
import { connect, type Redis } from '../../src/engine/store/redis.ts'
import { labBlueprints } from '../../src/features/blueprints/blueprint-files.ts'
import { RightsReportStore } from '../../src/features/doctor/rights-board.ts'
import { createProxmox } from '../../src/proxmox/client.ts'
import type { Reply } from '../../src/simulator/base/reply.ts'
import type { InterceptedCall } from '../../src/simulator/model/intercept.ts'
import type { SimOptions } from '../../src/simulator/sim.ts'
import { loadProcessSettings } from '../fixtures/bot-and-worker.ts'
import { shortTakeoverMs, TestInstallation, until } from '../fixtures/test-installation.ts'
import type { Chat, Listed } from '../fixtures/web-chat.ts'
import { connectByPipes } from '../simulator/piped-nodes.ts'
import { withoutRandom } from './cluster-state.ts'
import { startWorkerProcess, type WorkerProcess } from './worker-process.ts'

export const prefix = 'proof'
const channel = 'general'
/** How many real milliseconds one simulated second takes on an idle machine. */
const usualSecondMs = 5
/**
 * How long the cluster needs to settle. HA checks its resources every 10 seconds, and migrates or restarts any that are
 * in the wrong place.
 */
const settleSeconds = 60
/** More than the number of points at which any job can be killed. A job that reaches this isn't making progress. */
const maxDeaths = 250
/** Longer than any job takes at the usual speed. */
const endTimeoutMs = 90_000

/**
 * Under Vitest, the worker connects to the cluster through pipes, without TLS. `npm run proof` uses real connections.
 */
const usesPipes = process.env.VITEST !== undefined

/** A change that Proxmox has carried out. */
export interface Effect {
  /** The method and path, such as `POST /nodes/pve1/qemu`. */
  call: string
  params: Readonly<Record<string, unknown>>
}

/** One Quorum installation and its simulated cluster, whose clock runs as fast as this machine can keep up with. */
export class ProofInstallation {
  readonly installation: TestInstallation
  readonly redis: Redis
  readonly effects: Effect[] = []
  /** Errors that Quorum didn't expect. */
  readonly faults: unknown[] = []
  /** A hook around everything that a job stores and every change that it sends to Proxmox. `proceed` performs it. */
  around: <T>(what: string, proceed: () => Promise<T>) => Promise<T> = (_, proceed) => proceed()
  /** A hook between the clients and the cluster. It is only called for write requests. */
  intercept: (call: InterceptedCall, carryOut: () => Promise<Reply>) => Promise<Reply> = (_, carryOut) => carryOut()
  /**
   * Simulates the user who runs a shell command that a waiting job shows. It is called repeatedly while that is shown.
   */
  paste: (line: string) => void = () => {}
  readonly pastedLines = new Set<string>()
  /**
   * Returns the minimum real duration of the next simulated second. A job's pauses are in real time, so a fast clock
   * makes them longer in simulated time.
   */
  findSecondMs: () => number | 'usual' = () => 'usual'
  bot!: Chat & { close(): Promise<void> }
  /** Environment variables for the next worker, such as the `QUORUM_DATA` of another host. */
  workerEnv: Record<string, string> = {}
  /** How many times more often than usual the next worker polls for what its jobs are waiting for. */
  tempo = 1
  /** How far the worker's clock is ahead of the cluster's. Increasing it makes jobs time out sooner. */
  workerAheadMs = 0
  #settings: object = {}
  readonly #firstFingerprints: string[]
  /**
   * Answers requests for storage contents in place of a worker. Some plans need them, and commands are planned before
   * the first worker starts.
   */
  readonly #volumeLists: { close(): Promise<void> }
  /**
   * Answers checks of root access, for which a plan would otherwise wait several seconds. Jobs still log in themselves.
   */
  readonly #rootChecks: { close(): Promise<void> }
  #worker: WorkerProcess | undefined
  #onKilled = () => {}
  /** The message revisions that we have already confirmed or approved. */
  readonly #decided = new Set<string>()
  readonly #usedLinks = new Set<string>()
  #isOpen = true
  #isPaused = false

  private constructor(installation: TestInstallation) {
    this.installation = installation
    this.#firstFingerprints = installation.sim.fingerprints
    this.redis = connect(parseRedisUrl(installation.redis.url)!, 'queue', () => {})
    const { endpoints, token, ca } = installation.sim
    const proxmox = createProxmox({ cluster: 'main', endpoints, auth: { token }, tls: { ca } })
    const redisAccess = { redis: this.redis, prefix, recordCrypto: installation.recordCrypto, now: Date.now }
    this.#volumeLists = answerVolumeLists(redisAccess, { get: () => proxmox }, () => {})
    this.#rootChecks = answerRootChecks(
      redisAccess,
      async () => [],
      () => {},
    )
  }

  static async open(
    options: SimOptions = {},
    prepare: (installation: TestInstallation) => Promise<void> = async () => {},
    readSettings: () => object = () => ({}),
  ) {
    const installation = await TestInstallation.start({ grant: 'setup-with-screens', ...options, speed: 0 })
    installation.isLab = true
    const proof = new ProofInstallation(installation)
    void proof.#tick()
    await prepare(installation)
    proof.#settings = { ...settingsOf(installation), ...readSettings() }
    installation.sim.cluster.intercept = (call, carryOut) => proof.#intercept(call, carryOut)
    proof.bot = await installation.bot(prefix, proof.#settings, { takeoverMs: shortTakeoverMs })
    // Announce that a worker has root's password, because commands are planned before the first worker starts.
    await new RightsReportStore(proof.redis, prefix, installation.recordCrypto).post('main', 'root', true)
    return proof
  }

  /** Advances the cluster's clock one second at a time, so that it never runs faster than a busy machine can follow. */
  async #tick(): Promise<void> {
    while (this.#isOpen) {
      if (!this.#isPaused) await this.installation.sim.cluster.clock.advance(1)
      const secondMs = this.findSecondMs()
      await new Promise((resolve) => setTimeout(resolve, secondMs === 'usual' ? usualSecondMs : secondMs))
    }
  }

  async #intercept(call: InterceptedCall, carryOut: () => Promise<Reply>): Promise<Reply> {
    if (call.method === 'GET' || call.path === '/access/ticket') return carryOut()
    const sent = `${call.method} ${call.path}`
    const carryOutAndRecord = async () => {
      const reply = await carryOut()
      this.effects.push({ call: sent, params: call.params })
      return reply
    }
    return this.around(withoutRandom(`${sent} ${JSON.stringify(call.params)}`), () =>
      this.intercept(call, carryOutAndRecord),
    )
  }

  /** Returns the settings that this installation's workers start with. */
  async readWorkerParts() {
    const env = { ...(await this.installation.environment(prefix, this.#settings)), ...this.workerEnv }
    return loadProcessSettings('root-worker', { ...env, LOG_LEVEL: 'silent' })
  }

  async startWorker(): Promise<void> {
    const { clock } = this.installation.sim.cluster
    const parts = await this.readWorkerParts()
    const { tempo } = this
    this.resetWorkerClock()
    this.#worker = await startWorkerProcess({
      ...parts,
      tempo,
      prepareNodes: (nodes) => usesPipes && connectByPipes(nodes, this.installation.sim, this.#firstFingerprints),
      clock: {
        now: () => clock.now() * 1000 + this.workerAheadMs,
        wait: (ms, signal) => (tempo > 1 ? pause(ms / tempo, signal) : clock.sleep(ms / 1000, signal).catch(() => {})),
      },
      storing: (what, write) => this.around(withoutRandom(what), write),
      onFault: (error) => this.faults.push(error),
    })
  }

  /** Sets the worker's clock to the real time. From there, it advances along with the cluster's clock. */
  resetWorkerClock(): void {
    this.workerAheadMs = Date.now() - this.installation.sim.cluster.clock.now() * 1000
  }

  async stopWorker(): Promise<void> {
    await this.#worker?.stop()
    this.#worker = undefined
  }

  /** Kills the worker immediately, like `kill -9`. `runToEnd` and `runUntil` then start the next one. */
  killWorker(): void {
    this.#worker?.kill()
    this.#worker = undefined
    this.#onKilled()
  }

  /** Runs a chat message's job to the end. Whenever the worker is killed, a new one takes over. */
  async runToEnd({ id }: Listed): Promise<Listed> {
    for (let deaths = 0; deaths < maxDeaths; deaths++) {
      const death = new Promise<undefined>((resolve) => {
        this.#onKilled = () => resolve(undefined)
      })
      await this.#takeOver()

      // Abort the wait if it loses the race. Otherwise each kill would leave another loop polling the bot.
      const waiting = new AbortController()
      const end = await Promise.race([death, this.endOf(id, waiting.signal)])
      waiting.abort()
      if (end) return end
    }
    throw new Error(`${id} does not end: ${JSON.stringify((await this.card(id)).message)}`)
  }

  /** Keeps a worker running until `isDone` is true. Whenever it is killed, a new one takes over. */
  async runUntil(what: string, isDone: () => Promise<unknown>): Promise<void> {
    for (let deaths = 0; deaths < maxDeaths * 4; deaths++) {
      if (!this.#worker) await this.#takeOver()

      const poll = async () => (this.#worker ? Boolean(await isDone()) && 'done' : 'killed')
      const result = await until(poll, what, endTimeoutMs).catch(async (error) => {
        throw new Error(`${error.message}; the channel: ${JSON.stringify(await this.messages()).slice(-4000)}`)
      })
      if (result === 'done') return
    }
    throw new Error(`${what} does not end`)
  }

  /**
   * Starts the next worker as if the previous one's locks had expired, which takes ten seconds of the cluster's time.
   */
  async #takeOver(): Promise<void> {
    this.#isPaused = true
    // Let the bot finish its events first. It wasn't killed, and would handle a click twice if it lost its lock.
    await until(async () => (await this.redis.llen(`${prefix}:inbox:active`)) === 0, 'the inbox')
    await this.installation.expireLocks(prefix)
    await this.installation.sim.cluster.clock.advance(takeover.lockDuration / 1000)
    await this.startWorker()
    this.#isPaused = false
  }

  /** Pauses the cluster's clock while `work` runs. */
  async whilePaused(work: () => Promise<void>): Promise<void> {
    this.#isPaused = true
    await work()
    this.#isPaused = false
  }

  /** Waits for HA and the nodes to settle. */
  settle = () => this.installation.sim.cluster.clock.sleep(settleSeconds)

  /**
   * Types a command, and confirms and approves it as needed. Resolves with the bot's reply once that has a job, a form
   * or a final state.
   */
  async order(line: string): Promise<Listed> {
    const answerId = await this.bot.ask('admin', this.#fillAddresses(line), channel)
    const poll = async () => {
      const card = await this.card(answerId)
      if (await this.#decide(card)) return undefined
      const { job, form } = card.message
      return job !== undefined || form || isFinal(card.message) ? card : undefined
    }
    return until(poll, `a job for ${line}`)
  }

  /** Replaces placeholders such as `{pve2}` with that host's address, whose port differs in each installation. */
  #fillAddresses(line: string): string {
    const { cluster, endpoints } = this.installation.sim
    return line.replace(/\{(pve\d)\}/g, (_, name) => endpoints[cluster.nodes.findIndex((node) => node.name === name)]!)
  }

  /** Enters root's password at the message's one-time link, if it has an unused one. */
  async #enterPassword({ text = '' }: Message): Promise<void> {
    const link = /http:\S+\/secret\/s-[\da-f]+/.exec(text)?.[0]
    if (link === undefined || this.#usedLinks.has(link)) return
    this.#usedLinks.add(link)

    const code = /\b\d{6}\b/.exec(text.replace(link, ''))![0]
    const secret = this.installation.sim.root.password
    await fetch(link, { method: 'POST', body: new URLSearchParams({ code, secret }) })
  }

  /** Confirms or approves a message, once per revision. Returns `false` if it isn't asking for either. */
  async #decide({ id, revision, message: { state, actions = [] } }: Listed): Promise<boolean> {
    const decision = actions.find((action) => action.id === 'confirm' || action.id === 'approve')?.id
    if (state !== 'waiting' || decision === undefined) return false
    const revisionKey = `${id} ${revision}`
    if (!this.#decided.has(revisionKey)) {
      this.#decided.add(revisionKey)
      await this.bot.click(decision === 'confirm' ? 'admin' : 'second', id, decision)
    }
    return true
  }

  /** Returns the name of the worker that runs a message's job, or `undefined` if it has no job. */
  async workerOf({ message: { job } }: Listed): Promise<string | undefined> {
    if (job === undefined) return undefined
    const jobStore = new JobStore(this.redis, prefix, this.installation.recordCrypto)
    // Wait for the record, because the message is shown before the job is stored.
    return (await until(() => jobStore.record(job), `the record of ${job}`)).worker
  }

  messages = (): Promise<Listed[]> => this.bot.messages(channel)

  card = async (id: string): Promise<Listed> => (await this.messages()).find((message) => message.id === id)!

  /** Runs the shell commands and enters the passwords that jobs are waiting for. Returns the channel's messages. */
  async doAsAsked(): Promise<Listed[]> {
    const messages = await this.messages()
    for (const { message } of messages) if (message.state === 'waiting') message.log?.forEach(this.paste)
    for (const { message } of messages) await this.#enterPassword(message)
    return messages
  }

  /** Waits until a message reaches its final state, and does whatever its job asks of the user in the meantime. */
  endOf(id: string, signal?: AbortSignal): Promise<Listed> {
    const poll = async () => {
      signal?.throwIfAborted()
      const messages = await this.doAsAsked()
      const card = messages.find((message) => message.id === id)!
      // A job asks for confirmation again if its plan has changed since the users confirmed it.
      return !(await this.#decide(card)) && isFinal(card.message) && card
    }
    return until(poll, `the end of ${id}`, endTimeoutMs).catch(async (error) => {
      throw new Error(`${error.message}; its card: ${JSON.stringify((await this.card(id)).message)}`)
    })
  }

  async close(): Promise<void> {
    this.#isOpen = false
    this.#worker?.kill()
    await this.#volumeLists.close()
    await this.#rootChecks.close()
    this.redis.disconnect()
    await this.installation.close()
  }
}

const isFinal = ({ state }: Message): boolean => ['ok', 'warning', 'failed', 'refused', 'info'].includes(state)

/** Returns a configuration with all tokens and root's password, which manages all of the simulator's hosts. */
function settingsOf({ sim, folder }: TestInstallation): object {
  const root = { password: sim.root.password }
  const tokens = { read: sim.readToken, act: sim.token, access: sim.accessToken }
  const tls = { ca: `${folder}/ca.pem` }
  return {
    clusters: [{ name: 'main', endpoints: sim.endpoints, tokens, tls, root }],
    hosts: sim.cluster.nodes.map(({ name }, i) => ({ name, endpoint: sim.endpoints[i], tls, ...root })),
    blueprints: labBlueprints,
    roles: [{ role: 'admin', who: ['web:admin', 'web:second'] }],
  }
}
