/**
 * The cluster for the tests of `vm create`. Its clock only moves while a job waits, and every test finds it in the same
 * state. The nodes differ, so that each choice has one right answer:
 *
 * | Node | Cores | Memory  | Free   |
 * |------|-------|---------|--------|
 * | pve1 | 24    | 64 GiB  | 20 GiB |
 * | pve2 | 8     | 32 GiB  | 30 GiB |
 * | pve3 | 16    | 128 GiB | 25 GiB |
 *
 * Both templates are on pve1. The disk of 9000 is on its local thin pool. `cloud` (9001) has cloud-init, and is on the
 * shared NFS storage `NASAccess`.
 */

import { afterAll, beforeAll, beforeEach } from 'vitest'
import { UserError } from '../../../../src/core/errors.ts'
import { interpolateUnchecked } from '../../../../src/core/language.ts'
import type { Field } from '../../../../src/core/message.ts'
import type { ChangeRequest, TaskRequest } from '../../../../src/core/step-runner.ts'
import { type StepKey, StoredSteps, toStepId } from '../../../../src/core/steps.ts'
import { GiB } from '../../../../src/core/values/args.ts'
import type { Outcome } from '../../../../src/core/worker.ts'
import { explain } from '../../../../src/proxmox/explain.ts'
import { Reply } from '../../../../src/simulator/base/reply.ts'
import type { GuestConfig } from '../../../../src/simulator/model/guests.ts'
import type { InterceptedCall } from '../../../../src/simulator/model/intercept.ts'
import { type JobOverrides, runJob } from '../../../commands/fixtures/ha-harness.ts'
import { CommandHarness, catalogue, type Enqueued, strings } from '../../../commands/fixtures/harness.ts'
import { MemoryConfigStore } from '../../../commands/fixtures/memory-config-store.ts'
import type { TestSimOptions } from '../../../simulator/test-sim.ts'

type Row = Record<string, unknown>

class Site {
  harness!: CommandHarness
  /** Values that replace the simulator's in `GET /cluster/resources`, by the row's ID, such as `node/pve1`. */
  rows: Record<string, Row> = {}
  /** Runs before each request. It may throw, or return data to respond with in place of the simulator. */
  beforeCall: ((call: InterceptedCall) => unknown) | undefined
  /** The requests other than GET that the cluster has received in this test. */
  writes: Omit<InterceptedCall, 'socket'>[] = []
  #restore = (): void => {}

  get cluster() {
    return this.harness.sim.cluster
  }
  get config() {
    return this.cluster.nodes[0]!.config
  }

  node = (name: string) => this.cluster.nodes.find((node) => node.name === name)!
  storage = (name: string) => this.config.storages.get(name)!
  keysOf = (vmid: number) => this.config.guests.get(vmid)!.keys
  named = (name: string) => [...this.config.guests.values()].filter(({ keys }) => keys.name === name)
  isRunning = (vmid: number) => this.cluster.nodes.some(({ processes }) => processes.has(vmid))

  setRow(id: string, values: Row): void {
    this.rows[id] = { ...this.rows[id], ...values }
  }

  addGuest(vmid: number, keys: GuestConfig['keys'], more: Partial<GuestConfig> = {}): void {
    const defaults = { type: 'qemu' as const, node: 'pve1', template: false, pending: {}, snapshots: [] }
    this.config.guests.set(vmid, { ...defaults, vmid, keys: { ...keys }, ...more })
  }

  addIso(node: string, file: string): void {
    const { volumes } = this.node(node).local.get('local')!
    volumes.push({ name: `iso/${file}`, content: 'iso', format: 'iso', size: 1, ctime: 1 })
  }

  /** Types `vm create app` with these arguments, and returns the reply. */
  say = (args = '') => this.harness.say(`vm create app ${args}`)
  explain = (args = '') => this.say(`${args} --explain`)

  /** Types `vm create app` with these arguments, and returns its job without running it. */
  queue = (args = ''): Promise<Job> => this.queueLine(`vm create app ${args}`)

  async queueLine(line: string): Promise<Job> {
    const card = await this.harness.say(line)
    if (card.state !== 'queued') throw new Error(`no job for "${line}": ${JSON.stringify(card)}`)
    return new Job(this, this.harness.enqueued.at(-1)!)
  }

  create = async (args = '') => (await this.queue(args)).run()

  async open(options: TestSimOptions): Promise<void> {
    this.harness = await CommandHarness.open({ ...options, speed: 0 })
    this.#addCloudTemplate()
    this.cluster.intercept = (call, carryOut) => this.#respond(call, carryOut)

    const { guests, storages, ha, options: datacenter } = this.config
    const parts: [object, object][] = [
      [this.config, { guests, storages, ha, options: datacenter }],
      [this.cluster, { shared: this.cluster.shared }],
    ]
    for (const node of this.cluster.nodes) {
      parts.push([node, { local: node.local, interfaces: node.interfaces, vnets: [], tasks: [], processes: new Map() }])
    }
    const saved = parts.map(([target, state]) => [target, structuredClone(state)] as const)
    this.#restore = () => {
      for (const [target, state] of saved) Object.assign(target, structuredClone(state))
    }
  }

  async reset(): Promise<void> {
    this.#restore()
    this.rows = {
      'node/pve1': { maxcpu: 24, maxmem: 64 * GiB, mem: 44 * GiB },
      'node/pve2': { maxcpu: 8, maxmem: 32 * GiB, mem: 2 * GiB },
      'node/pve3': { maxcpu: 16, maxmem: 128 * GiB, mem: 103 * GiB },
    }
    this.beforeCall = undefined
    this.writes = []
    this.harness.jobs.views = []
    this.harness.services.configStore = new MemoryConfigStore()
    for (const { node } of await this.harness.drains.list()) await this.harness.drains.delete('main', node)
  }

  #addCloudTemplate(): void {
    const image = { content: 'images', format: 'qcow2', vmid: 9001, ctime: 1 } as const
    const { volumes } = this.cluster.shared.get('nfs:172.16.1.20:/volume1/NASAccess')!
    volumes.push({ ...image, name: '9001/base-9001-disk-0.qcow2', size: 4 * GiB })
    volumes.push({ ...image, name: '9001/vm-9001-cloudinit.qcow2', size: 4096 })
    this.storage('NASAccess').content.push('images')
    const keys = {
      name: 'cloud',
      cores: 2,
      memory: '1024',
      boot: 'order=scsi0',
      scsi0: 'NASAccess:9001/base-9001-disk-0.qcow2,size=4G',
      ide2: 'NASAccess:9001/vm-9001-cloudinit.qcow2,media=cdrom',
      net0: 'virtio=BC:24:11:00:00:01,bridge=vmbr0,firewall=1,tag=20',
    }
    this.addGuest(9001, keys, { template: true })
  }

  async #respond(call: InterceptedCall, carryOut: () => Promise<Reply>): Promise<Reply> {
    const { method, path, params } = call
    if (method !== 'GET') this.writes.push({ method, path, params })
    const data = await this.beforeCall?.(call)
    if (data !== undefined) return new Reply(data as Reply['data'])

    const reply = await carryOut()
    // Quorum asks a node about its `unknown` storages, and must get no better answer there.
    if (/^\/nodes\/\w+\/storage$/.test(path)) return new Reply([])
    if (path !== '/cluster/resources') return reply
    return new Reply((reply.data as Row[]).map((row) => ({ ...row, ...this.rows[String(row.id)] })) as Reply['data'])
  }
}

/** Opens the cluster for the tests of the current file or `describe` block. */
export function useSite(options: TestSimOptions = {}): Site {
  const site = new Site()
  beforeAll(() => site.open(options))
  beforeEach(() => site.reset())
  afterAll(() => site.harness.close())
  return site
}

/** Ends a run of a job, as the death of its process would. */
export class Crash extends Error {}

/** A job that keeps the results of its steps in memory, so that a test can crash it and run it again. */
class Job {
  id: string
  steps: Record<string, { result: unknown }> = {}
  upids = new Map<string, string>()
  /** The names that other jobs have claimed, such as `vmid:100`. */
  reservedByOthers: string[] = []
  /** Runs after Proxmox has started a task, and before the job stores its ID. */
  afterSend: ((step: string, upid: string) => unknown) | undefined
  readonly cardFields: Field[] = []
  readonly storageTurns: unknown[] = []
  readonly expiries: unknown[] = []
  readonly order: Enqueued
  readonly #site: Site
  #hasBegun = false

  constructor(site: Site, order: Enqueued) {
    this.#site = site
    this.order = order
    this.id = order.id
  }

  get worker() {
    return catalogue.worker(this.order.worker)!
  }

  /** The context of the worker's hooks, such as `leftovers`. */
  get hookContext() {
    const { payload, node, since } = this.order
    const job = { id: this.id, cluster: 'main', language: 'en', tz: 'UTC', ordered: { node, at: since } }
    return {
      payload,
      job: { ...job, mayHaveSentWrite: this.#hasBegun },
      proxmox: this.#site.harness.proxmox,
      strings: strings.en,
      results: new StoredSteps(this.steps),
      upids: [...this.upids.values()],
    }
  }

  /** Forgets the steps and tasks, as when Redis loses its data or a user presses Retry. */
  forget(): void {
    this.steps = {}
    this.upids = new Map()
  }

  async run(): Promise<Outcome> {
    const { job } = this.hookContext
    const texts = this.worker.text.en.strings as Record<string, string>
    this.#hasBegun = true
    return runJob(this.#site.harness, this.order, undefined, {
      job,
      stepMethods: this.#createStepMethods(job.mayHaveSentWrite),
      reserve: async (name: string) => !this.reservedByOthers.includes(name),
      addCardFields: async (fields: Field[]) => void this.cardFields.push(...fields),
      expiries: { add: async (_job: string, expiry: unknown) => void this.expiries.push(expiry) },
      translate: (key: string, values = {}) => interpolateUnchecked(texts[key]!, values),
    } as never)
  }

  /** Runs the job, and returns the code of the error that it fails with. */
  async fail(): Promise<string> {
    const error = await this.run().catch((thrown: unknown) => thrown)
    if (error instanceof UserError) return error.code
    throw new Error(`the job didn't fail with a user error: ${JSON.stringify(error)}`, { cause: error })
  }

  #createStepMethods(mayHaveSentWrite: boolean): JobOverrides['stepMethods'] {
    return {
      run: async (name: string, work: () => Promise<unknown>, key?: StepKey) => {
        const id = toStepId(name, key)
        this.steps[id] ??= { result: await work() }
        return this.steps[id].result
      },
      change: async (name: string, { isDone, send }: ChangeRequest, key?: StepKey) => {
        const id = toStepId(name, key)
        if (id in this.steps) return this.steps[id]!.result

        const result = (await isDone()) ? 'there' : 'made'
        if (result === 'made') await send()
        this.steps[id] = { result }
        return result
      },
      hasFinished: (name: string, key?: StepKey) => toStepId(name, key) in this.steps,
      startTask: async (name: string, task: TaskRequest, key?: StepKey) => {
        const id = toStepId(name, key)
        const earlier = this.upids.get(id) ?? (mayHaveSentWrite ? await this.#findTask(task) : undefined)
        const upid = earlier ?? (await this.#send(name, task))
        this.upids.set(id, upid)
        return upid
      },
      limitStorageLoad: (step: string, load: string, work: () => Promise<unknown>) => {
        this.storageTurns.push({ step, load })
        return work()
      },
    }
  }

  async #send(step: string, task: TaskRequest): Promise<string> {
    const upid = await task.send().catch((error: unknown) => {
      throw explain(error, { cluster: 'main', user: this.#site.harness.sim.token.id }) ?? error
    })
    await this.afterSend?.(step, upid)
    return upid
  }

  async #findTask({ node, types, id, isOurs = async () => true }: TaskRequest): Promise<string | undefined> {
    const tasks = this.#site.node(node).tasks.filter((task) => types.includes(task.type) && task.id === id)
    for (const { upid, endtime } of tasks) {
      if (await isOurs({ upid, id: id!, running: endtime === undefined })) return upid
    }
    return undefined
  }
}
