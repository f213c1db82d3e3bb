/**
 * A small simulated cluster for the tests of HA groups, on Proxmox VE 8 (groups) or 9 (rules).
 *
 * It is cheap because the HA configuration is put straight into the simulator, and because the clock stands still
 * until a job waits. The guests are:
 *
 * | web (vm:100) | db (vm:101) | mail (vm:102) | old (vm:103)  | dns (ct:200) |
 * | on pve1      | on pve1     | on pve2       | pve3, stopped | on pve1      |
 */
import { expect, onTestFinished } from 'vitest'
import { interpolateUnchecked } from '../../../../src/core/language.ts'
import { type StepKey, toStepId } from '../../../../src/core/steps.ts'
import type { Outcome, RunContext } from '../../../../src/core/worker.ts'
import type { ConfigKeys } from '../../../../src/simulator/model/guests.ts'
import type { Intercept, InterceptedCall } from '../../../../src/simulator/model/intercept.ts'
import haConfig from '../../../../workers/ha/ha-config.ts'
import { done, type JobOverrides, runJob } from '../../../commands/fixtures/ha-harness.ts'
import { CommandHarness, type Enqueued } from '../../../commands/fixtures/harness.ts'

export const versions = ['8.4', '9.2'] as const
export type Version = (typeof versions)[number]

const sids = { web: 'vm:100', db: 'vm:101', mail: 'vm:102', old: 'vm:103', dns: 'ct:200' }
type GuestName = keyof typeof sids

interface GroupSetup {
  nodes: string
  guests: GuestName[]
  restricted?: true
  nofailback?: true
  /** Further keys of the group or rule, as Proxmox stores them. */
  keys?: ConfigKeys
}

export interface SiteSetup {
  groups?: Record<string, GroupSetup>
  /** The guests that HA manages although they are in no group. */
  managed?: GuestName[]
  /** Resource affinity rules, which exist only on version 9. They are named `together` and `apart`. */
  together?: GuestName[]
  apart?: GuestName[]
}

/** How often the HA manager acts. A job that looked more often would only read the same again. */
const haRoundSeconds = 10

/** Fills in the English texts of the `ha-config` worker, as the job runner does. */
export const translate = (key: string, values = {}): string =>
  interpolateUnchecked((haConfig.text.en.strings as Record<string, string>)[key] ?? key, values)

/** Opens a cluster that is closed when the current test ends. */
export async function openSite(pve: Version, setup: SiteSetup = {}): Promise<GroupSite> {
  const site = await GroupSite.open(pve, setup)
  onTestFinished(() => site.harness.close())
  return site
}

export class GroupSite {
  readonly harness: CommandHarness
  /** The writes that Proxmox has received, such as `PUT groups/shop nodes=pve1 restricted=0 digest`. */
  readonly writes: string[] = []
  /** Lets a test refuse, drop or follow the requests to Proxmox. */
  intercept: Intercept = (_call, carryOut) => carryOut()
  readonly #pve: Version

  private constructor(harness: CommandHarness, pve: Version) {
    this.harness = harness
    this.#pve = pve
  }

  static async open(pve: Version, setup: SiteSetup = {}): Promise<GroupSite> {
    const site = new GroupSite(await CommandHarness.open({ pve, speed: 0 }), pve)
    // The simulator would take real seconds to report that a node doesn't respond.
    site.cluster.clock.pause = async () => {}
    await site.#createGuests()
    site.#configure(setup)
    await site.pass(60)

    site.cluster.intercept = (call, carryOut) => {
      if (call.method !== 'GET') site.writes.push(formatWrite(call))
      return site.intercept(call, carryOut)
    }
    return site
  }

  async #createGuests(): Promise<void> {
    const { proxmox } = this.harness
    const vm = { memory: 64, scsi0: 'Storage:1', net0: 'virtio,bridge=vmbr0' }
    const ostemplate = 'local:vztmpl/debian-12-standard_12.12-1_amd64.tar.zst'

    await proxmox.createGuest('pve1', 'qemu', { ...vm, vmid: 100, name: 'web', start: true })
    await proxmox.createGuest('pve1', 'qemu', { ...vm, vmid: 101, name: 'db', start: true })
    await proxmox.createGuest('pve2', 'qemu', { ...vm, vmid: 102, name: 'mail', start: true })
    await proxmox.createGuest('pve3', 'qemu', { ...vm, vmid: 103, name: 'old' })
    await proxmox.createGuest('pve1', 'lxc', {
      vmid: 200,
      hostname: 'dns',
      storage: 'Storage',
      ostemplate,
      start: true,
    })
    await this.pass(60)
  }

  #configure({ groups = {}, managed = [], together, apart }: SiteSetup): void {
    for (const guest of managed) this.#addResource(guest, {})

    for (const [name, { nodes, guests, restricted, nofailback, keys }] of Object.entries(groups)) {
      if (this.#pve === '8.4') {
        this.ha.groups.set(name, { nodes, restricted: restricted ? 1 : 0, nofailback: nofailback ? 1 : 0, ...keys })
        for (const guest of guests) this.#addResource(guest, { group: name })
      } else {
        this.#addRule(name, guests, { nodes, strict: restricted ? 1 : 0, ...keys })
        for (const guest of guests) this.#addResource(guest, { failback: nofailback ? 0 : 1 })
      }
    }

    if (together) this.#addRule('together', together, { affinity: 'positive' })
    if (apart) this.#addRule('apart', apart, { affinity: 'negative' })
  }

  #addResource(guest: GuestName, keys: ConfigKeys): void {
    const sid = sids[guest]
    const state = guest === 'old' ? 'stopped' : 'started'
    this.ha.resources.set(sid, { sid, type: guest === 'dns' ? 'ct' : 'vm', keys: { state, ...keys } })
  }

  #addRule(rule: string, guests: GuestName[], keys: ConfigKeys): void {
    const type = 'nodes' in keys ? 'node-affinity' : 'resource-affinity'
    const resources = guests.map((guest) => sids[guest]).join()
    this.ha.rules.set(rule, { rule, type, order: this.ha.rules.size + 1, keys: { resources, ...keys } })
  }

  get cluster() {
    return this.harness.sim.cluster
  }

  get ha() {
    return this.cluster.nodes[0]!.config.ha
  }

  /** Returns the simulator's record of a guest, which has its node and its configuration (`keys`). */
  guest(name: GuestName) {
    return this.cluster.nodes[0]!.config.guests.get(Number(sids[name].slice(3)))!
  }

  /** Returns a guest's HA settings as Proxmox stores them, or `undefined` if HA doesn't manage it. */
  resource(name: GuestName): ConfigKeys | undefined {
    return this.ha.resources.get(sids[name])?.keys
  }

  /** Returns the stored keys of a group, or on version 9 of its rule. */
  group(name: string): ConfigKeys | undefined {
    return this.ha.groups.get(name) ?? this.ha.rules.get(name)?.keys
  }

  pass(seconds: number): Promise<void> {
    return this.cluster.clock.advance(seconds)
  }

  say(line: string, who?: string) {
    return this.harness.say(line, who)
  }

  /** Returns the rows of `ha groups`: name, nodes, restricted, failback and guests. */
  async listGroups(): Promise<string[][]> {
    return (await this.say('ha groups')).table?.rows ?? []
  }

  /** Types a line that must be accepted, confirms it if asked, and runs its job if it has one. */
  async run(line: string, overrides: JobOverrides = {}) {
    const card = await done(this.harness, line, 'operator', this.#createContext(overrides))
    expect(card.error, line).toBeUndefined()
    return card
  }

  /** Types a line that is queued without a question, and returns its job without running it. */
  async plan(line: string): Promise<Enqueued> {
    expect(await this.say(line), line).toMatchObject({ state: 'queued' })
    return this.harness.enqueued.at(-1)!
  }

  runJob(job: Enqueued, overrides: JobOverrides = {}): Promise<Outcome> {
    return runJob(this.harness, job, undefined, this.#createContext(overrides))
  }

  #createContext(overrides: JobOverrides): JobOverrides {
    const pollUntil: RunContext<unknown, never>['pollUntil'] = async (check, { timeoutMs }) => {
      for (let waitedSeconds = 0; ; waitedSeconds += haRoundSeconds) {
        const value = await check()
        if (value !== undefined || waitedSeconds * 1000 >= timeoutMs) return value
        await this.pass(haRoundSeconds)
      }
    }

    // Like the job runner, run each step only once, so that two which share a name and a key show.
    const results = new Map<string, unknown>()
    async function run(name: string, work: () => Promise<unknown>, key?: StepKey): Promise<unknown> {
      const id = toStepId(name, key)
      if (!results.has(id)) results.set(id, await work())
      return results.get(id)
    }
    return { translate, pollUntil, ...overrides, stepMethods: { run, ...overrides.stepMethods } } as JobOverrides
  }
}

/** Formats a request with its parameters in alphabetical order. The digest's value is left out. */
function formatWrite({ method, path, params: { digest, ...params } }: InterceptedCall): string {
  const pairs = Object.entries(params).map(([key, value]) => `${key}=${value}`)
  const parts = [method, decodeURIComponent(path).replace('/cluster/ha/', ''), ...pairs.sort()]
  if (digest) parts.push('digest')
  return parts.join(' ')
}
