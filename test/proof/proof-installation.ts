import { answerRootChecks } from '../../src/cluster/nodes/root-access.ts'
import { answerVolumeLists } from '../../src/cluster/storage/volume-lists.ts'
import { parseRedisUrl } from '../../src/config.ts'
import type { Message } from '../../src/core/message.ts'
import { pause } from '../../src/core/pause.ts'
import { Runs } from '../../src/engine/jobs/runs.ts'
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
/** A second of the cluster passes in so many milliseconds, when this machine is idle. */
const usualSecondMs = 5
/** HA looks at its resources every 10 s, and migrates or restarts what is in the wrong place. */
const settleSeconds = 60
/** More deaths than any job has points at which it can die: it makes no progress. */
const maxDeaths = 250
/** More than any job takes at that speed. */
const endTimeoutMs = 90_000

/** In the tests, the worker reaches the cluster without TLS. `npm run proof` uses real connections. */
const usesPipes = process.env.VITEST !== undefined

/** A change that Proxmox has carried out. */
export interface Effect {
  /** `POST /nodes/pve1/qemu` */
  call: string
  params: Readonly<Record<string, unknown>>
}

/** One installation with its cluster: Redis, a bot in this process, and one worker process after the other. */
export class ProofInstallation {
  readonly installation: TestInstallation
  readonly redis: Redis
  readonly effects: Effect[] = []
  /** Errors that the product did not expect. */
  readonly faults: unknown[] = []
  /** Called for everything that a job stores, and for every change that it sends to Proxmox. `proceed` does it. */
  around: <T>(what: string, proceed: () => Promise<T>) => Promise<T> = (_, proceed) => proceed()
  /** Stands between the clients and the cluster, for changes only. */
  intercept: (call: InterceptedCall, carryOut: () => Promise<Reply>) => Promise<Reply> = (_, carryOut) => carryOut()
  /** What a person does with each shell line that a waiting job shows. It is called again for as long as the line is shown. */
  paste: (line: string) => void = () => {}
  readonly pastedLines = new Set<string>()
  /** How long the next second of the cluster lasts at least. A job's pauses are real, so a fast clock stretches them. */
  findSecondMs: () => number | 'usual' = () => 'usual'
  bot!: Chat & { close(): Promise<void> }
  /** Variables for the next worker process, such as the `QUORUM_DATA` of another host. */
  workerEnv: Record<string, string> = {}
  /** How much more often the next worker process reads what its jobs wait for. */
  tempo = 1
  /** How far the worker's clock is ahead of the cluster's. Adding to it brings the time limits of jobs closer. */
  workerAheadMs = 0
  #settings: object = {}
  readonly #firstFingerprints: string[]
  /** Orders are planned before the first worker starts, and some plans ask a worker for the contents of storages. */
  readonly #volumeLists: { close(): Promise<void> }
  /** A plan would wait seconds for a root worker. Jobs still log in themselves. */
  readonly #rootChecks: { close(): Promise<void> }
  #worker: WorkerProcess | undefined
  #killed = () => {}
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
    // Orders are planned before the first worker starts, which has root's password.
    await new RightsReportStore(proof.redis, prefix, installation.recordCrypto).post('main', 'root', true)
    return proof
  }

  /** Time passes only as fast as this machine can follow, however busy it is. */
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
    const noted = async () => {
      const reply = await carryOut()
      this.effects.push({ call: sent, params: call.params })
      return reply
    }
    return this.around(withoutRandom(`${sent} ${JSON.stringify(call.params)}`), () => this.intercept(call, noted))
  }

  /** What a worker process of this installation starts with. */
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

  resetWorkerClock(): void {
    this.workerAheadMs = Date.now() - this.installation.sim.cluster.clock.now() * 1000
  }

  async stopWorker(): Promise<void> {
    await this.#worker?.stop()
    this.#worker = undefined
  }

  /** kill -9 in this instant. `runJobs` starts the next process. */
  killWorker(): void {
    this.#worker?.kill()
    this.#worker = undefined
    this.#killed()
  }

  /** Runs the job of a card to its end. When its worker process is killed, another one takes over. */
  async runToEnd({ id }: Listed): Promise<Listed> {
    for (let deaths = 0; deaths < maxDeaths; deaths++) {
      const death = new Promise<undefined>((resolve) => {
        this.#killed = () => resolve(undefined)
      })
      await this.#takeOver()

      // The wait that loses the race must end, or each death would leave one more that polls the bot.
      const waiting = new AbortController()
      const end = await Promise.race([death, this.endOf(id, waiting.signal)])
      waiting.abort()
      if (end) return end
    }
    throw new Error(`${id} does not end: ${JSON.stringify((await this.card(id)).message)}`)
  }

  /** Keeps a worker process running until `isDone` holds. When it is killed, another one takes over. */
  async runUntil(what: string, isDone: () => Promise<unknown>): Promise<void> {
    for (let deaths = 0; deaths < maxDeaths * 4; deaths++) {
      if (!this.#worker) await this.#takeOver()

      const look = async () => (this.#worker ? Boolean(await isDone()) && 'done' : 'killed')
      const result = await until(look, what, endTimeoutMs).catch(async (error) => {
        throw new Error(`${error.message}; the channel: ${JSON.stringify(await this.messages()).slice(-4000)}`)
      })
      if (result === 'done') return
    }
    throw new Error(`${what} does not end`)
  }

  /** The next process takes over when the locks of the killed one have expired: after ten seconds of the cluster's time. */
  async #takeOver(): Promise<void> {
    this.#isPaused = true
    // The bot was not killed: without its lock it would handle a click a second time.
    await until(async () => (await this.redis.llen(`${prefix}:inbox:active`)) === 0, 'the inbox')
    await this.installation.expireLocks(prefix)
    await this.installation.sim.cluster.clock.advance(takeover.lockDuration / 1000)
    await this.startWorker()
    this.#isPaused = false
  }

  /** No time passes on the cluster during `work`. */
  async whilePaused(work: () => Promise<void>): Promise<void> {
    this.#isPaused = true
    await work()
    this.#isPaused = false
  }

  /** Lets HA and the nodes come to rest. */
  settle = () => this.installation.sim.cluster.clock.sleep(settleSeconds)

  /** Types a line and takes every decision that its card asks for. Resolves with the card once it has a job, a form or an end. */
  async order(line: string): Promise<Listed> {
    const answerId = await this.bot.ask('admin', this.#fillAddresses(line), channel)
    const look = async () => {
      const card = await this.card(answerId)
      if (await this.#decide(card)) return undefined
      const { job, form } = card.message
      return job !== undefined || form || isFinal(card.message) ? card : undefined
    }
    return until(look, `a job for ${line}`)
  }

  /** `{pve2}` stands for the address of that host, whose port is another one in each installation. */
  #fillAddresses(line: string): string {
    const { cluster, endpoints } = this.installation.sim
    return line.replace(/\{(pve\d)\}/g, (_, name) => endpoints[cluster.nodes.findIndex((node) => node.name === name)]!)
  }

  /** Enters root's password at the one-time link of a message, if it has one that was not used yet. */
  async #enterPassword({ text = '' }: Message): Promise<void> {
    const link = /http:\S+\/secret\/s-[\da-f]+/.exec(text)?.[0]
    if (link === undefined || this.#usedLinks.has(link)) return
    this.#usedLinks.add(link)

    const code = /\b\d{6}\b/.exec(text.replace(link, ''))![0]
    const secret = this.installation.sim.root.password
    await fetch(link, { method: 'POST', body: new URLSearchParams({ code, secret }) })
  }

  /** Confirms or approves what a card asks. False if it asks for nothing. */
  async #decide({ id, revision, message: { state, actions = [] } }: Listed): Promise<boolean> {
    const decision = actions.find((action) => action.id === 'confirm' || action.id === 'approve')?.id
    if (state !== 'waiting' || decision === undefined) return false
    const asked = `${id} ${revision}`
    if (!this.#decided.has(asked)) {
      this.#decided.add(asked)
      await this.bot.click(decision === 'confirm' ? 'admin' : 'second', id, decision)
    }
    return true
  }

  /** The name of the worker that runs the job of a card; undefined for a card without a job. */
  async workerOf({ message: { job } }: Listed): Promise<string | undefined> {
    if (job === undefined) return undefined
    const runs = new Runs(this.redis, prefix, this.installation.recordCrypto)
    // The card is shown before the job is stored.
    return (await until(() => runs.record(job), `the record of ${job}`)).worker
  }

  messages = (): Promise<Listed[]> => this.bot.messages(channel)

  card = async (id: string): Promise<Listed> => (await this.messages()).find((message) => message.id === id)!

  /** Pastes the lines and enters the passwords that jobs wait for. Returns the messages of the channel. */
  async doAsAsked(): Promise<Listed[]> {
    const messages = await this.messages()
    for (const { message } of messages) if (message.state === 'waiting') message.log?.forEach(this.paste)
    for (const { message } of messages) await this.#enterPassword(message)
    return messages
  }

  endOf(id: string, signal?: AbortSignal): Promise<Listed> {
    const look = async () => {
      signal?.throwIfAborted()
      const messages = await this.doAsAsked()
      const card = messages.find((message) => message.id === id)!
      // A job that finds another plan than people have confirmed asks them again.
      return !(await this.#decide(card)) && isFinal(card.message) && card
    }
    return until(look, `the end of ${id}`, endTimeoutMs).catch(async (error) => {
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

/** The configuration of an installation that may do everything, and that manages all hosts of the simulator. */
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
