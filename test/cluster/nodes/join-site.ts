/**
 * A small simulated site for tests that type `cluster join` and run its job, without Redis.
 *
 * The cluster `office` has the members pve1 and pve2, and pve3 is a freshly installed host. Each has a root password of
 * its own. The simulator's clock stands still, and only moves while the job waits.
 */
import { afterAll, afterEach, beforeAll, beforeEach, onTestFinished, vi } from 'vitest'
import { createHostMeasurer } from '../../../src/app/worker/measure-hosts.ts'
import { openRoot } from '../../../src/app/worker/root.ts'
import type { Config } from '../../../src/config.ts'
import { UserError } from '../../../src/core/errors.ts'
import { createTranslate } from '../../../src/core/language.ts'
import type { Field, MessageError } from '../../../src/core/message.ts'
import { Secret } from '../../../src/core/secret.ts'
import type { Outcome } from '../../../src/core/worker.ts'
import type { ProxmoxRoot, RootAccess } from '../../../src/proxmox/port.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import type { InterceptedCall } from '../../../src/simulator/model/intercept.ts'
import { nodeByName, type SimNode } from '../../../src/simulator/model/model.ts'
import type { RunningSim } from '../../../src/simulator/sim.ts'
import { formCluster } from '../../../src/simulator/system/hosts.ts'
import { toMessageError } from '../../../src/syntax/error-message.ts'
import clusterJoin from '../../../workers/cluster/cluster-join.ts'
import { fakeSteps } from '../../commands/fixtures/fake-steps.ts'
import { runJob } from '../../commands/fixtures/ha-harness.ts'
import { CommandHarness, catalogue, type Enqueued, strings } from '../../commands/fixtures/harness.ts'
import { startTestSim } from '../../simulator/test-sim.ts'

export const passwordOf = (name: string): string => `password-of-${name}`

export const translateJoinText = createTranslate(clusterJoin.text.en.strings)

/**
 * Shortens the real second for which the client waits before it repeats a call that a node couldn't forward. That
 * happens in every join, until the new node has its certificate.
 */
function shortenRetryPause() {
  const realSetTimeout = setTimeout
  const quickSetTimeout = (run: () => void, ms?: number, ...args: []) =>
    realSetTimeout(run, ms === 1000 ? 20 : ms, ...args)
  return vi.spyOn(globalThis, 'setTimeout').mockImplementation(quickSetTimeout as never)
}

/** How a job has ended, with what it has put on its card. It has an `error` if it has failed. */
type JobEnd = Partial<Outcome> & { error?: MessageError; cardFields: Field[] }

/** Replaces members of the worker's context. `step` replaces only the methods that it lists. */
type Overrides = Record<string, unknown> & { step?: Parameters<typeof fakeSteps>[0] }

export class JoinSite {
  sim!: RunningSim
  harness!: CommandHarness
  /** The entries under `hosts:` in quorum.yaml, as the root worker reads them. */
  hosts!: { name: string; endpoint: string; password?: Secret; tls: object }[]
  /** The cluster's entry in quorum.yaml. */
  clusterEntry!: { name: string; endpoints: string[]; tls: object; root?: { password: Secret } }
  /** Every request that the simulator has received. */
  calls: InterceptedCall[] = []
  /** What the user was asked for outside the chat. */
  questions: string[] = []
  /** What the user enters, in order. */
  answers: string[] = []
  /** Replaces some calls of the root client for a host. */
  rootCalls: Record<string, (real: ProxmoxRoot) => Partial<ProxmoxRoot>> = {}

  /** Returns a site that is reset before each test of the file. */
  static forEachTest(): JoinSite {
    const site = new JoinSite()
    beforeAll(() => site.#start())
    beforeEach(() => site.reset(['pve1', 'pve2']))
    afterEach(() => site.harness.closeClients())
    afterAll(() => site.sim.close())
    return site
  }

  /** Returns a site for the current test alone. */
  static async open(): Promise<JoinSite> {
    const site = new JoinSite()
    await site.#start()
    onTestFinished(async () => {
      await site.harness.closeClients()
      await site.sim.close()
    })
    await site.reset(['pve1', 'pve2'])
    return site
  }

  async #start(): Promise<void> {
    this.sim = await startTestSim({ port: 0, scenario: 'empty', speed: 0, transport: 'pipes' })
    // Proxmox delays its response to a failed login, which would take real time while the clock stands still.
    this.sim.cluster.clock.pause = async () => {}
  }

  async reset(members: string[]): Promise<void> {
    const { sim } = this
    await this.harness?.closeClients()
    await sim.reset('empty')
    formCluster(members.map(this.node), 'office')
    for (const { name, shadow } of sim.cluster.nodes) shadow.set('root@pam', passwordOf(name))

    Object.assign(this, { calls: [], questions: [], answers: [], rootCalls: {} })
    sim.cluster.intercept = (call, carryOut) => {
      this.calls.push(call)
      return carryOut()
    }

    this.harness = new CommandHarness(sim)
    this.harness.services.now = () => sim.cluster.clock.now() * 1000
    this.clusterEntry = { name: 'main', endpoints: sim.endpoints.slice(0, members.length), tls: {} }
    this.hosts = sim.cluster.nodes.map(({ name, certificate }, i) => ({
      name,
      endpoint: sim.endpoints[i]!,
      password: new Secret(passwordOf(name)),
      tls: { fingerprints: [certificate.fingerprint] },
    }))
  }

  node = (name: string): SimNode => nodeByName(this.sim.cluster, name)!

  /** Returns a node's address as a user types it, such as `127.0.0.1:41234`. */
  addressOf = (name: string): string => this.hosts.find((host) => host.name === name)!.endpoint.replace('https://', '')

  /** Returns a member's entry in the cluster's `corosync.conf`. */
  entryOf = (name: string) => this.node('pve1').config.corosync!.nodes.find((entry) => entry.name === name)

  /** The parameters of each request to join. */
  get joinRequests() {
    const requests = this.calls.filter(({ method, path }) => method === 'POST' && path === '/cluster/config/join')
    return requests.map(({ params }) => params)
  }

  /** The password of each login, in order. */
  get loginPasswords() {
    return this.calls.filter(({ path }) => path === '/access/ticket').map(({ params }) => params.password)
  }

  /** Gives a node another network card, with an address such as `10.9.0.1/24`. */
  addAddress(name: string, cidr: string): void {
    const { interfaces } = this.node(name)
    const [address = '', netmask = ''] = cidr.split('/')
    const iface = `eno${interfaces.length}`
    interfaces.push({ iface, type: 'eth', method: 'static', active: 1, priority: 9, address, netmask, cidr })
  }

  /** Sets a corosync link of the cluster, on which pve1 has `NETWORK.1/24` and pve2 has `NETWORK.2/24`. */
  addLink(number: 0 | 1 | 2 | 7, network: string): void {
    for (const entry of this.node('pve1').config.corosync!.nodes) {
      entry[`ring${number}`] = `${network}.${entry.nodeid}`
      this.addAddress(entry.name, `${network}.${entry.nodeid}/24`)
    }
  }

  /** Cuts the power of nodes, and lets the others notice. */
  async powerOff(...names: string[]): Promise<void> {
    for (const name of names) cutPower(this.sim.cluster, this.node(name))
    await this.sim.cluster.clock.advance(10)
  }

  /** Lets plans see the hosts' network cards, as they do if a root worker is running. */
  measureHosts(): void {
    this.harness.services.measureHosts = createHostMeasurer(this.openRoot(), { get: () => this.harness.proxmox })
  }

  plan = (line: string) => this.harness.say(line, 'admin')

  /** Types a line and confirms it. Returns its job without running it. */
  async order(line: string): Promise<Enqueued> {
    const { key, error } = await this.plan(line)
    if (error) throw new Error(`${line}: ${error.says}`)

    const jobCount = this.harness.enqueued.length
    await this.harness.click(key, 'confirm', 'admin')
    return this.harness.enqueued[jobCount]!
  }

  /** Types a line, confirms it and runs its job. */
  join = async (line: string, overrides: Overrides = {}): Promise<JobEnd> => this.run(await this.order(line), overrides)

  async run(job: Enqueued, overrides: Overrides = {}): Promise<JobEnd> {
    const cardFields: Field[] = []
    const askForSecret = async (_step: string, { label }: { label: string }) => {
      this.questions.push(label)
      return new Secret(this.answers.shift()!)
    }
    const context = {
      root: this.openRoot(),
      translate: translateJoinText,
      pollUntil: this.#pollUntil,
      addCardFields: async (fields: Field[]) => void cardFields.push(...fields),
      ...overrides,
      step: fakeSteps({ askForSecret, ...overrides.step }),
    }

    const timers = shortenRetryPause()
    try {
      return { ...(await runJob(this.harness, job, undefined, context as never)), cardFields }
    } catch (error) {
      if (!(error instanceof UserError)) throw error
      const ownErrors = catalogue.worker(job.worker)!.text.en.errors
      return { error: toMessageError(strings.en, ownErrors, error, { job: job.id }), cardFields }
    } finally {
      timers.mockRestore()
    }
  }

  /** Polls every second while a join normally lasts, and then every minute, so that a timeout takes few requests. */
  #pollUntil = async <T>(check: () => Promise<T | undefined>, { timeoutMs }: { timeoutMs: number }) => {
    for (let waitedSeconds = 0; ;) {
      const value = await check()
      if (value !== undefined || waitedSeconds * 1000 >= timeoutMs) return value

      const stepSeconds = waitedSeconds < 12 ? 1 : 60
      await this.sim.cluster.clock.advance(stepSeconds)
      waitedSeconds += stepSeconds
    }
  }

  openRoot(): RootAccess {
    const config = { hosts: this.hosts, clusters: [this.clusterEntry] } as unknown as Config
    const root = openRoot(config, new Map(), { get: () => this.harness.proxmox }, 'main')
    return {
      ...root,
      open: (place, password) => {
        const real = root.open(place, password)
        return { ...real, ...this.rootCalls[place.host]?.(real) }
      },
    }
  }
}
