/** A simulated cluster with a clock that only the test advances, and the means to bring it into a broken state. */
import { expect } from 'vitest'
import { createLoginsByEnteredPassword } from '../../src/cluster/hosts/root-login.ts'
import { Secret } from '../../src/core/secret.ts'
import { allRoutes } from '../../src/simulator/api.ts'
import { cutPower, powerOn } from '../../src/simulator/endpoints/nodes/node-power.ts'
import type { ConfigKeys } from '../../src/simulator/model/guests.ts'
import { nodeByName } from '../../src/simulator/model/model.ts'
import { addGuest } from '../../src/simulator/odd/add-guest.ts'
import { dispatch } from '../../src/simulator/requests/dispatch.ts'
import { loadSchema } from '../../src/simulator/schema/load.ts'
import { done } from '../commands/fixtures/ha-harness.ts'
import { CommandHarness } from '../commands/fixtures/harness.ts'
import type { TestSimOptions } from '../simulator/test-sim.ts'

type GuestState = Parameters<typeof addGuest>[1]['state']

/** The guest that every case is about. */
export const vmid = 100
const sharedDisk = { scsi0: 'Storage:vm-100-disk-0,size=8G' }

export class AdviceSite {
  readonly harness: CommandHarness

  constructor(harness: CommandHarness) {
    this.harness = harness

    const { cluster } = harness.sim
    cluster.clock.setSpeed(0)
    // As in the lab, `node wake` falls back on the simulator's own power switch.
    const switchPower = async (name: string) => powerOn(cluster, nodeByName(cluster, name)!)
    Object.assign(harness.powerDevices, { switchPower })
    // The admin works alone, so no command waits for a second person.
    Object.assign(harness.services, { approvals: () => 0 })
  }

  static async open(options: TestSimOptions = {}): Promise<AdviceSite> {
    return new AdviceSite(await CommandHarness.open(options))
  }

  get sim() {
    return this.harness.sim.cluster
  }
  get config() {
    return this.sim.nodes[0]!.config
  }
  get guest() {
    return this.config.guests.get(vmid)!
  }
  get process() {
    return this.sim.nodes.find(({ processes }) => processes.has(vmid))?.processes.get(vmid)
  }
  /** The guest's entry in the HA manager's status. */
  get service() {
    const services = this.config.ha.manager.service_status ?? {}
    return services[`vm:${vmid}`] ?? services[`ct:${vmid}`]
  }

  node = (name: string) => nodeByName(this.sim, name)!
  pass = (seconds: number) => this.sim.clock.advance(seconds)

  /** Advances the clock second by second until the condition holds. */
  async passUntil(condition: () => unknown): Promise<void> {
    for (let seconds = 0; seconds < 900 && !condition(); seconds++) await this.pass(1)
    expect(condition(), `${condition} never held`).toBeTruthy()
  }

  /** Adds the guest `app` on pve2, so that pve1 can go on answering, and waits until the cluster has picked it up. */
  async add(state: GuestState, keys: ConfigKeys = {}, node = 'pve2'): Promise<void> {
    addGuest(this.sim, { vmid, name: 'app', node, state, keys: 'rootfs' in keys ? keys : { ...sharedDisk, ...keys } })
    await this.pass(state === 'ha' ? 60 : 15)
  }

  /** Adds another HA guest, with its disk on shared storage. */
  async addOther(otherVmid: number, node: string): Promise<void> {
    const keys = { scsi0: `Storage:vm-${otherVmid}-disk-0,size=8G` }
    addGuest(this.sim, { vmid: otherVmid, name: `other${otherVmid}`, node, state: 'ha', keys })
    await this.pass(60)
  }

  /** Sends a request as root, as an admin does in Proxmox's own interface, where no plan of Quorum checks it. */
  async call(method: 'POST' | 'PUT' | 'DELETE', path: string, params: Record<string, string> = {}): Promise<void> {
    const { sim } = this
    const api = { sim, schema: loadSchema(sim.pve.version), routes: allRoutes() }
    const request = { method, path, credentials: {} }
    await dispatch(api, sim.nodes[0]!, request, { userid: 'root@pam' }, { params, encoding: 'form' })
  }

  async power(action: string, seconds = 30): Promise<void> {
    await this.call('POST', `/nodes/${this.guest.node}/${this.guest.type}/${vmid}/status/${action}`)
    await this.pass(seconds)
  }

  setHa = (params: Record<string, string>) => this.call('PUT', `/cluster/ha/resources/${vmid}`, params)

  /** Puts the guest into the HA group `prod`, which is a rule from Proxmox VE 9 on. */
  async prefer(nodes: string, { strict = false } = {}): Promise<void> {
    const flag = strict ? '1' : '0'
    if (this.sim.pve.version === '9.2') {
      const resources = `${this.guest.type === 'lxc' ? 'ct' : 'vm'}:${vmid}`
      const rule = { rule: 'prod', type: 'node-affinity', resources, nodes, strict: flag }
      return this.call('POST', '/cluster/ha/rules', rule)
    }
    await this.call('POST', '/cluster/ha/groups', { group: 'prod', nodes, restricted: flag })
    await this.setHa({ group: 'prod' })
  }

  relate = (affinity: 'positive' | 'negative', resources: string) =>
    this.call('POST', '/cluster/ha/rules', { rule: 'pair', type: 'resource-affinity', affinity, resources })

  limitStorage = (storage: string, nodes: string) => this.call('PUT', `/storage/${storage}`, { nodes })

  async cut(name: string, seconds: number): Promise<void> {
    cutPower(this.sim, this.node(name))
    await this.pass(seconds)
  }

  async restore(name: string, seconds = 400): Promise<void> {
    powerOn(this.sim, this.node(name))
    await this.pass(seconds)
  }

  /** Types a line as an admin, confirms it, and runs its job with the real worker, which gets root's password. */
  type(line: string) {
    const { proxmox, sim } = this.harness
    const root = createLoginsByEnteredPassword(proxmox) as never
    const askForSecret = async () => new Secret(String(sim.root.password))
    return done(this.harness, line, 'admin', { root, stepMethods: { askForSecret } })
  }

  say = (line: string) => this.harness.say(line, 'admin')
}
