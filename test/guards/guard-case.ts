/**
 * Triggers one refusal on a new simulated cluster, whose clock moves only while something waits.
 *
 * A case without `meanwhile` is refused by its plan. With it, the line is confirmed and approved, the cluster then changes, and the
 * worker's own code must refuse. The engine would plan again first, so this stands for a change after that last plan.
 */
import { expect, onTestFinished } from 'vitest'
import { UserError } from '../../src/core/errors.ts'
import { Secret } from '../../src/core/secret.ts'
import type { JobRequest, Outcome, RunContext, WorkerStrings } from '../../src/core/worker.ts'
import { createProxmox, createProxmoxWriter } from '../../src/proxmox/client.ts'
import { KnownNodes } from '../../src/proxmox/http/known-nodes.ts'
import { cutPower } from '../../src/simulator/endpoints/nodes/node-power.ts'
import { addGuest } from '../../src/simulator/odd/add-guest.ts'
import type { Scenario } from '../../src/simulator/scenarios.ts'
import { CommandHarness, catalogue, type Enqueued, strings } from '../commands/fixtures/harness.ts'

export type Change = (site: Site) => unknown

export interface GuardCase {
  code: string
  line: string
  /** @default cluster, with the stopped VM 100 `web` on pve3 and on shared storage */
  scenario?: Scenario
  given?: Change
  /** Changes the cluster while the card waits for its confirmation. */
  beforeConfirm?: Change
  /** Changes the cluster before the job begins, or before its step `atStep`. */
  meanwhile?: Change
  atStep?: string
  /** The calls that the job may still send after that change. Without it, there must be none. */
  mayWrite?: RegExp
}

/** Reaches the simulator without sockets, because the TLS handshakes of so many new clusters are slow. */
function connectInProcess({ sim, reader, proxmox }: CommandHarness): void {
  const { endpoints, token, readToken, ca, connect } = sim
  // A real machine may have the address that a simulated node names, so none is learned.
  const nodes = Object.assign(new KnownNodes(), { connectInProcess: connect, learn: () => {} })
  const connection = { cluster: 'main', endpoints, nodes, tls: { ca } }
  Object.assign(reader, createProxmox({ ...connection, auth: { token: readToken } }))
  Object.assign(proxmox, createProxmoxWriter({ ...connection, auth: { token } }))
}

/** What a case can do to its cluster. */
export class Site {
  readonly harness: CommandHarness
  readonly writes: string[] = []
  /** Takes the place of ADDRESS in the line. */
  hostAddress = ''
  /** What happens as expected before a step of the job, by the name of the step. */
  readonly beforeStep = new Map<string, () => unknown>()
  readonly #rewrites: [path: RegExp, rewrite: (data: never) => unknown][] = []

  constructor(harness: CommandHarness) {
    this.harness = harness
    this.cluster.clock.pause = this.cluster.clock.advance
    this.cluster.intercept = async ({ method, path }, carryOut) => {
      if (method !== 'GET') this.writes.push(`${method} ${path}`)

      const reply = await carryOut()
      const rewrite = this.#rewrites.find(([pattern]) => pattern.test(path))?.[1]
      return rewrite ? Object.assign(reply, { data: rewrite(reply.data as never) }) : reply
    }
  }

  get cluster() {
    return this.harness.sim.cluster
  }

  get config() {
    return this.node(1).config
  }

  node = (number: number) => this.cluster.nodes[number - 1]!
  wait = (seconds: number) => this.cluster.clock.advance(seconds)
  setKeys = (keys: object, vmid = 100) => Object.assign(this.config.guests.get(vmid)!.keys, keys)

  /** Makes Proxmox report a state that the simulator does not reach by itself. */
  rewrite<Data>(path: RegExp, rewrite: (data: Data) => unknown): void {
    this.#rewrites.push([path, rewrite])
  }

  /** Adds VM 100 `web`, or replaces it. */
  addVm(settings: Partial<Parameters<typeof addGuest>[1]> = {}) {
    const { vmid = 100 } = settings
    const keys = { scsi0: `Storage:vm-${vmid}-disk-0,size=1G` }
    return addGuest(this.cluster, { vmid, name: 'web', node: 'pve3', state: 'stopped', keys, ...settings })
  }

  async addHaVm(): Promise<void> {
    this.addVm({ state: 'ha' })
    await this.wait(60)
  }

  async powerOff(...numbers: number[]): Promise<void> {
    for (const number of numbers) cutPower(this.cluster, this.node(number))
    await this.wait(40)
  }
}

export const inTurn =
  (...changes: Change[]): Change =>
  async (site) => {
    for (const change of changes) await change(site)
  }

export async function openSite(scenario: Scenario): Promise<Site> {
  const harness = await CommandHarness.open({ scenario, speed: 0 })
  connectInProcess(harness)
  onTestFinished(() => harness.close())
  harness.grants.push({ role: 'admin', who: ['web:approver'] })

  const site = new Site(harness)
  if (scenario === 'cluster') site.addVm()
  return site
}

/** Confirms and approves a plan, as far as it needs that, and returns its job. */
export async function approve({ harness }: Site, card: Awaited<ReturnType<CommandHarness['say']>>): Promise<Enqueued> {
  expect(card.error).toBeUndefined()
  if (harness.enqueued.length === 0) await harness.click(card.key, 'confirm', 'admin')
  if (harness.enqueued.length === 0) await harness.click(card.key, 'approve', 'approver')
  return harness.enqueued[0]!
}

export async function expectRefusal(guard: GuardCase): Promise<void> {
  const { code, line, scenario = 'cluster', given, beforeConfirm, meanwhile, mayWrite } = guard
  const site = await openSite(scenario)
  const { harness } = site
  await given?.(site)
  const card = await harness.say(line.replace('ADDRESS', site.hostAddress), 'admin')

  if (meanwhile) {
    expect(await runJob(site, await approve(site, card), guard)).toBe(code)
    expect(site.writes.filter((call) => !mayWrite?.test(call))).toEqual([])
    return
  }

  if (beforeConfirm) {
    expect(card.state).toBe('waiting')
    await beforeConfirm(site)
    const { message, reply } = await harness.click(card.key, 'confirm', 'admin')
    expect((message.error ?? reply?.error)?.code).toBe(code)
  } else {
    expect(card.error?.code).toBe(code)
  }
  expect(harness.enqueued).toEqual([])
}

/** Every wait of a job ends after this many reads, also one of days. */
const readsPerWait = 3
const secondsBetweenReads = 20

/** Returns the code with which the job is refused, or says that it has finished. */
export async function runJob(
  site: Site,
  job: Enqueued,
  { meanwhile, atStep }: Partial<GuardCase> = {},
): Promise<string> {
  const { harness } = site
  let hasChanged = false
  async function changeOnce(): Promise<void> {
    if (hasChanged) return
    hasChanged = true
    await meanwhile?.(site)
    site.writes.length = 0
  }

  const { proxmox, drills, powerDevices, drains, power, restoreTests } = harness
  const context: Partial<RunContext<unknown, WorkerStrings>> = {
    job: { ...job, attempt: 1, ordered: { node: job.node, at: job.since }, mayHaveActed: false },
    proxmox,
    strings: strings.en,
    signal: new AbortController().signal,
    inStorageTurn: (_turn, work) => work(),
    async startTaskOnce(name, { send }) {
      if (name === atStep) await changeOnce()
      return send()
    },
    async applyOnce(_name, { isDone, send }) {
      if (await isDone()) return 'there'
      await send()
      return 'made'
    },
    async waitForTask(_name, upid) {
      await site.wait(secondsBetweenReads)
      return { upid, exit: 'OK', log: [], starttime: job.since }
    },
    async runStep(step, work) {
      const name = typeof step === 'string' ? step : step.name
      site.beforeStep.get(name)?.()
      if (name === atStep) await changeOnce()
      return work()
    },
    async pollUntil(read) {
      for (let count = 1; count < readsPerWait; count++) {
        const value = await read()
        if (value !== undefined) return value
        await site.wait(secondsBetweenReads)
      }
      return read()
    },
    runChild: (_place, request) => run(request),
    async forEachGuest(vmids, work) {
      for (const index of vmids.keys()) await work(index)
    },
    secret: async () => new Secret(harness.sim.root.password),
    translate: (key, ..._values) => key,
    userError: UserError.unchecked,
    beginRound: () => {},
    addCardFields: async () => {},
    expectChanges: async () => {},
    postInThread: async () => {},
    endExpectation: async () => {},
    readStopRequest: async () => undefined,
  }
  const run = ({ worker, payload }: JobRequest): Promise<Outcome> =>
    worker.run({ ...context, drills, powerDevices, drains, power, restoreTests, payload } as never)

  if (atStep === undefined) await changeOnce()
  try {
    await run({ worker: catalogue.worker(job.worker)!, payload: job.payload })
    return 'the job has finished'
  } catch (error) {
    const refusal = error instanceof UserError ? error : harness.services.explain(error)
    if (!refusal) throw error
    return refusal.code
  }
}
