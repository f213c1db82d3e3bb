/**
 * Runs the test cases for Quorum's safety checks ("guards"). Each case sets up a dangerous situation on a new simulated
 * cluster, types a command and expects a specific error. The cluster's clock only moves while something is waiting.
 *
 * A case can expect the error at one of three points:
 * - By default, the command is rejected as soon as it is planned.
 * - With `beforeConfirm`, the cluster changes while the plan is waiting for confirmation, and the click is rejected.
 * - With `meanwhile`, the command is confirmed and approved, then the cluster changes, and the worker's own code must
 *   reject it. The real engine would first plan again, so this represents a change after that last plan.
 */

import { expect, onTestFinished } from 'vitest'
import { guardClients } from '../../src/cluster/guests/guards/guarded-client.ts'
import { UserError } from '../../src/core/errors.ts'
import { Secret } from '../../src/core/secret.ts'
import type { JobRequest, Outcome, RunContext, WorkerStrings } from '../../src/core/worker.ts'
import { createProxmox, createProxmoxWriter } from '../../src/proxmox/client.ts'
import { KnownNodes } from '../../src/proxmox/http/known-nodes.ts'
import { cutPower } from '../../src/simulator/endpoints/nodes/node-power.ts'
import { addGuest } from '../../src/simulator/odd/add-guest.ts'
import type { Scenario } from '../../src/simulator/scenarios.ts'
import type { SimOptions } from '../../src/simulator/sim.ts'
import { fakeSteps } from '../commands/fixtures/fake-steps.ts'
import { CommandHarness, catalogue, type Enqueued, strings } from '../commands/fixtures/harness.ts'

/** A change to the simulated cluster. It is awaited if it returns a promise. */
export type Change = (site: Site) => unknown

export interface GuardCase {
  /** The expected error code. */
  code: string
  /** The command to type. */
  line: string
  /** The simulator's scenario. The default is `cluster`, plus the stopped VM 100 `web` on pve3 and shared storage. */
  scenario?: Scenario
  /** Changes the cluster before the command is typed. */
  given?: Change
  /** Changes the cluster while the plan is waiting for confirmation. */
  beforeConfirm?: Change
  /** Changes the cluster before the job starts, or before the step `atStep` if that is set. */
  meanwhile?: Change
  atStep?: string
  /** Matches the writes that the job may still send after that change. If omitted, it must not send any. */
  mayWrite?: RegExp
}

/**
 * Connects the harness to the simulator without sockets, because the TLS handshakes for so many new clusters are slow.
 */
function connectInProcess({ sim, reader, proxmox }: CommandHarness): void {
  const { endpoints, token, readToken, ca, connect } = sim
  // Don't learn the addresses that the simulated nodes announce, because a real machine could have one of them.
  const nodes = Object.assign(new KnownNodes(), { connectInProcess: connect, learn: () => {} })
  const connection = { cluster: 'main', endpoints, nodes, tls: { ca } }
  Object.assign(reader, createProxmox({ ...connection, auth: { token: readToken } }))
  Object.assign(proxmox, createProxmoxWriter({ ...connection, auth: { token } }))
}

/** A case's simulated cluster, with helpers for changing it. */
export class Site {
  readonly harness: CommandHarness
  /** The write requests that the cluster has received, as `METHOD path`. */
  readonly writes: string[] = []
  /** The values that the job has put into its texts. */
  readonly translated: unknown[] = []
  /** Replaces `ADDRESS` in the case's command. */
  hostAddress = ''
  /** Expected events to trigger before a step of the job, such as an admin's manual action, by step name. */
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

  /** Returns a node by its number, so `node(1)` is pve1. */
  node = (number: number) => this.cluster.nodes[number - 1]!
  wait = (seconds: number) => this.cluster.clock.advance(seconds)
  setKeys = (keys: object, vmid = 100) => Object.assign(this.config.guests.get(vmid)!.keys, keys)

  /** Rewrites the responses for matching paths, to report a state that the simulator can't otherwise reach. */
  rewrite<Data>(path: RegExp, rewrite: (data: Data) => unknown): void {
    this.#rewrites.push([path, rewrite])
  }

  /** Adds a VM, by default VM 100 `web`. Replaces any guest with the same VMID. */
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

/** Combines changes into one that applies them in order. */
export const inTurn =
  (...changes: Change[]): Change =>
  async (site) => {
    for (const change of changes) await change(site)
  }

export async function openSite(scenario: Scenario, options: Pick<SimOptions, 'pve'> = {}): Promise<Site> {
  const harness = await CommandHarness.open({ scenario, speed: 0, ...options })
  connectInProcess(harness)
  onTestFinished(() => harness.close())
  harness.grants.push({ role: 'admin', who: ['web:approver'] })

  const site = new Site(harness)
  if (scenario === 'cluster') site.addVm()
  return site
}

/** Confirms and approves a plan as far as necessary, and returns the queued job. */
export async function approve({ harness }: Site, card: Awaited<ReturnType<CommandHarness['say']>>): Promise<Enqueued> {
  expect(card.error).toBeUndefined()
  if (harness.enqueued.length === 0) await harness.click(card.key, 'confirm', 'admin')
  if (harness.enqueued.length === 0) await harness.click(card.key, 'approve', 'approver')
  return harness.enqueued[0]!
}

/** Runs a case and asserts that the command is rejected with its error code. */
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

/** The most times that a job polls during one wait, even if it would really wait for days. */
const readsPerWait = 3
const secondsBetweenReads = 20

/**
 * Runs a job's worker directly, with a stub in place of the job engine, and applies `meanwhile` at the right moment.
 * Returns the error code with which the job is rejected, or `'the job has finished'`.
 */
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
    // Only the writes after the change are of interest.
    site.writes.length = 0
  }

  const { proxmox, drills, powerDevices, drains, power, restoreTests } = harness
  const context: Partial<RunContext<unknown, WorkerStrings>> = {
    job: { ...job, attempt: 1, ordered: { node: job.node, at: job.since }, mayHaveSentWrite: false },
    strings: strings.en,
    signal: new AbortController().signal,
    step: fakeSteps({
      async run(name, work) {
        site.beforeStep.get(name)?.()
        if (name === atStep) await changeOnce()
        return work()
      },
      async startTask(name, { send }) {
        if (name === atStep) await changeOnce()
        return send()
      },
      async waitForTask(_name, upid) {
        await site.wait(secondsBetweenReads)
        return { upid, exit: 'OK', log: [], starttime: job.since }
      },
      runPart: (_position, request) => run(request),
      askForSecret: async () => new Secret(harness.sim.root.password),
    }),
    async pollUntil(read) {
      for (let count = 1; count < readsPerWait; count++) {
        const value = await read()
        if (value !== undefined) return value
        await site.wait(secondsBetweenReads)
      }
      return read()
    },
    async forEachGuest(vmids, work) {
      for (const index of vmids.keys()) await work(index)
    },
    translate(key, ...values) {
      site.translated.push(...values)
      return key
    },
    userError: UserError.unchecked,
    beginRound: () => {},
    addCardFields: async () => {},
    expectChanges: async () => {},
    postInThread: async () => {},
    endExpectation: async () => {},
    work: harness.services.work,
    readStopRequest: async () => undefined,
  }
  function run({ worker, payload }: JobRequest): Promise<Outcome> {
    const guardedJob = { record: job, worker, signal: context.signal! }
    const clients = guardClients({ proxmox, root: undefined }, guardedJob, harness.services.configStore)
    return worker.run({ ...context, ...clients, drills, powerDevices, drains, power, restoreTests, payload } as never)
  }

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
