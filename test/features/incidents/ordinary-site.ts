/** A small site with VMs and containers, watched by the real poller and incident code, and the calls with which people use it. */

import { GIB } from '../../../src/simulator/base/sizes.ts'
import { stallStatistics } from '../../../src/simulator/faults/stalled-statistics.ts'
import type { GuestConfig } from '../../../src/simulator/model/guests.ts'
import type { Method } from '../../../src/simulator/model/intercept.ts'
import { nodeByName, type SimCluster } from '../../../src/simulator/model/model.ts'
import type { TaskRecord } from '../../../src/simulator/model/task-record.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { hasFailed, isTaskRunning } from '../../../src/simulator/system/tasks.ts'
import { OutageLab } from './outage-lab.ts'

export const vmids = {
  vm: 100,
  container: 101,
  haVm: 102,
  haContainer: 103,
  stoppedVm: 104,
  template: 105,
  stoppedHaVm: 106,
  /** It is deleted and restored. */
  scratchVm: 107,
  /** It is the last guest of the classroom's backup, and is off. */
  spareDesktop: 290,
}

/** More than the 25 tasks that a node lists. They are on pve3. */
export const desktops = Array.from({ length: 28 }, (_, index) => 200 + index)

/** The other VMs have only their agents. */
const probed = [vmids.vm, vmids.container, vmids.haContainer]

/** The watcher reports a death after 30 s, and the restart of an HA guest after 20 s. The lists are 16 s late. */
const settleSeconds = 60

export class OrdinarySite {
  readonly lab: OutageLab
  /** How long pvestatd hangs in each round, on every node. With 0 it keeps its ten seconds. */
  stallSeconds = 0

  static async start(): Promise<OrdinarySite> {
    const site = new OrdinarySite(await OutageLab.start({ nodeCount: 3, guests: [], probed }))
    addGuests(site.sim)
    await site.ha('PUT', vmids.stoppedHaVm, { state: 'stopped' })
    await site.watch(180)
    return site
  }

  private constructor(lab: OutageLab) {
    this.lab = lab
    lab.afterPoll = () => this.#stallPvestatd()
  }

  get sim(): SimCluster {
    return this.lab.sim
  }

  get #tasks(): TaskRecord[] {
    return this.sim.nodes.flatMap(({ tasks }) => tasks)
  }

  #stallPvestatd(): void {
    const { stallSeconds } = this
    if (stallSeconds === 0) return

    const now = this.sim.clock.now()
    for (const node of this.sim.nodes) {
      if ((node.stall?.until ?? 0) <= now + 2) stallStatistics(this.sim, node, stallSeconds)
    }
  }

  guest = (vmid: number): GuestConfig => this.lab.configOf(vmid)
  isRunning = (vmid: number): boolean => this.lab.runningOn(vmid) !== undefined

  /** Polls every two seconds, as a worker does. */
  watch = (seconds: number): Promise<void> => this.lab.pass(seconds)

  /** Watches until every task has ended. Throws if one of them failed, since the day would then prove nothing. */
  async finish(): Promise<void> {
    const running = new Set<TaskRecord>()
    do {
      for (const task of this.#tasks.filter(isTaskRunning)) running.add(task)
      await this.watch(2)
    } while (this.#tasks.some(isTaskRunning))

    const failed = [...running].find(hasFailed)
    if (failed) throw new Error(`${failed.upid}: ${failed.lines.join('\n')}`)
  }

  /** Watches until HA has done something. */
  async watchUntil(isDone: () => boolean): Promise<void> {
    for (let seconds = 0; !isDone(); seconds += 2) {
      if (seconds > 600) throw new Error(`not done after ten minutes: ${isDone}`)
      await this.watch(2)
    }
    await this.finish()
  }

  /** Long enough for a false alarm to show. */
  settle = (): Promise<void> => this.watch(settleSeconds + this.stallSeconds)

  /** Lets a time pass in which nothing happens, without polls. The watcher then goes on as if it had polled. */
  async skipTo(time: number): Promise<void> {
    await this.sim.clock.advance(Math.max(0, time - this.sim.clock.now()))
    await this.watch(8)
  }

  /** Starts a task and watches until it has ended. */
  async run(method: Method, path: string, params: object = {}): Promise<void> {
    await this.lab.call(method, path, params)
    await this.finish()
  }

  pathOf(vmid: number): string {
    const { node, type } = this.guest(vmid)
    return `/nodes/${node}/${type}/${vmid}`
  }

  power = (vmid: number, verb: string, params: object = {}): Promise<void> =>
    this.run('POST', `${this.pathOf(vmid)}/status/${verb}`, params)

  ha = (method: Method, vmid: number, params: object = {}) =>
    this.lab.call(method, `/cluster/ha/resources/${vmid}`, params)

  /** One job for these guests on each node that has some of them. */
  async backUp(guests: readonly number[], mode: string): Promise<void> {
    for (const { name } of this.sim.nodes) {
      await this.lab.call('POST', `/nodes/${name}/vzdump`, { vmid: guests.join(), mode, storage: 'nas' })
    }
    await this.finish()
  }

  /** pve1 or pve2, whichever does not have the guest. */
  otherNode = (vmid: number): string => (this.guest(vmid).node === 'pve1' ? 'pve2' : 'pve1')

  migrate = (vmid: number, params: object = {}): Promise<void> =>
    this.run('POST', `${this.pathOf(vmid)}/migrate`, { target: this.otherNode(vmid), ...params })
}

function addGuests(sim: SimCluster): void {
  const options = { server: '192.0.2.20', export: '/nas', path: '/mnt/pve/nas' }
  const content = ['images', 'rootdir', 'backup']
  nodeByName(sim, 'pve1')!.config.storages.set('nas', {
    storage: 'nas',
    type: 'nfs',
    content,
    shared: true,
    disable: false,
    options,
  })
  sim.shared.set('nfs:192.0.2.20:/nas', { total: 100_000 * GIB, baseUsed: 0, volumes: [] })

  type State = Parameters<typeof addGuest>[1]['state']
  function add(vmid: number, node: string, state: State, diskKey: 'scsi0' | 'rootfs', size: string): void {
    const stem = state === 'template' ? 'base' : 'vm'
    const format = diskKey === 'scsi0' ? 'qcow2' : 'raw'
    const keys = { [diskKey]: `nas:${vmid}/${stem}-${vmid}-disk-0.${format},size=${size}`, onboot: 1 }
    const agent = diskKey === 'scsi0' ? { agent: '1' } : {}
    addGuest(sim, { vmid, name: `guest${vmid}`, node, state, keys: { ...keys, ...agent } })
  }

  // To read 30 GiB takes about a minute, which is longer than the watcher waits for a stopped guest.
  add(vmids.vm, 'pve1', 'running', 'scsi0', '8G')
  add(vmids.container, 'pve1', 'running', 'rootfs', '30G')
  add(vmids.haVm, 'pve2', 'ha', 'scsi0', '4G')
  add(vmids.haContainer, 'pve2', 'ha', 'rootfs', '4G')
  add(vmids.stoppedVm, 'pve1', 'stopped', 'scsi0', '30G')
  add(vmids.template, 'pve2', 'template', 'scsi0', '8G')
  add(vmids.stoppedHaVm, 'pve2', 'ha', 'scsi0', '8G')
  add(vmids.scratchVm, 'pve2', 'running', 'scsi0', '2G')
  for (const vmid of desktops) add(vmid, 'pve3', 'running', 'scsi0', '1G')
  add(vmids.spareDesktop, 'pve3', 'stopped', 'scsi0', '60G')
}
