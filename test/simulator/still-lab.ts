/**
 * A simulated cluster whose clock only moves when the test advances it, with helpers that the tests of logs and faults
 * share, such as starting a guest or reading a node's syslog.
 */
import { findGuestOnNode } from '../../src/simulator/endpoints/guests/guest-configs.ts'
import type { NodeContext } from '../../src/simulator/model/model.ts'
import type { TaskRecord } from '../../src/simulator/model/task-record.ts'
import type { SchemaVersion } from '../../src/simulator/schema/load.ts'
import { Caller } from './calls.ts'
import { startTestSim } from './test-sim.ts'

const CONTAINER_TEMPLATE = 'local:vztmpl/debian-12-standard_12.12-1_amd64.tar.zst'

export class StillLab extends Caller {
  static async start(pve: SchemaVersion = '9.2'): Promise<StillLab> {
    return new StillLab(
      await startTestSim({ port: 0, seed: 5, speed: 0, pve, grant: 'administrator', transport: 'tls' }),
    )
  }

  get cluster() {
    return this.sim.cluster
  }

  /** Returns a node in the form that the simulator's functions take. */
  place(name: string): NodeContext {
    return { sim: this.cluster, node: this.cluster.nodes.find((node) => node.name === name)! }
  }

  pass(seconds: number): Promise<void> {
    return this.cluster.clock.advance(seconds)
  }

  override async end(task: TaskRecord): Promise<TaskRecord> {
    while (task.endtime === undefined) await this.pass(0.5)
    return task
  }

  /** Creates a guest with a disk on `local-lvm`, starts it, and waits until pvestatd has seen it. */
  async addRunningGuest(node: string, type: 'qemu' | 'lxc', vmid: number): Promise<void> {
    const vm = { scsi0: 'local-lvm:1', net0: 'virtio,bridge=vmbr0' }
    const container = { ostemplate: CONTAINER_TEMPLATE, rootfs: 'local-lvm:1', storage: 'local-lvm', unprivileged: 1 }
    const settings = type === 'qemu' ? vm : container
    await this.run('POST', `/nodes/${node}/${type}`, { vmid, ...settings })
    if (!findGuestOnNode(this.place(node), vmid)) throw new Error(`guest ${vmid} was not created`)

    await this.run('POST', `/nodes/${node}/${type}/${vmid}/status/start`)
    await this.pass(10)
  }

  async syslog(node: string, params: Record<string, unknown> = {}): Promise<string[]> {
    const { data, reason } = await this.call('GET', `/nodes/${node}/syslog`, { limit: 5000, ...params })
    if (!Array.isArray(data)) throw new Error(reason)
    return data.map(({ t }) => t)
  }

  /** Runs `act`, and returns the syslog lines that `node` wrote in the meantime. */
  async logOf(node: string, act: () => unknown): Promise<string> {
    const start = (await this.syslog(node)).length
    await act()
    return (await this.syslog(node, { start })).join('\n')
  }

  /** Posts to the simulator's control API, which isn't part of Proxmox. */
  async control(path: string, body: unknown): Promise<{ status: number; body: unknown }> {
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
    const response = await fetch(`${this.sim.control}/api/lab${path}`, request)
    return { status: response.status, body: await response.json() }
  }
}
