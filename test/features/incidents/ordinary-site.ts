/**
 * A small simulated cluster of VMs and containers, for checking that routine work such as backups, reboots and
 * migrations doesn't cause false alarms. Quorum's real poller and incident code watch the cluster, while the methods of
 * `OrdinarySite` make the API calls that an admin would make.
 */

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
  /** A VM that the tests delete and restore. */
  scratchVm: 107,
  /** A stopped VM that comes last when the classroom (see `desktops`) is backed up. */
  spareDesktop: 290,
}

/** The VMIDs of a classroom of desktops on pve3. There are more of them than the 25 tasks that a node lists. */
export const desktops = Array.from({ length: 28 }, (_, index) => 200 + index)

/** The guests that are checked with a probe. The other VMs are only checked through their guest agents. */
const probed = [vmids.vm, vmids.container, vmids.haContainer]

/**
 * How long to wait for a false alarm. The watcher reports a dead guest after 30 seconds and a restarted HA guest after
 * 20, and Proxmox's lists lag by 16 seconds.
 */
const settleSeconds = 60

export class OrdinarySite {
  readonly lab: OutageLab
  /**
   * How long pvestatd, Proxmox's statistics daemon, hangs in each round on every node. With 0, it updates every ten
   * seconds as usual.
   */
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

  /** Starts a new stall on each node whose current stall will have ended by the next poll. */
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

  /** Lets time pass while polling every two seconds, as a worker does. */
  watch = (seconds: number): Promise<void> => this.lab.pass(seconds)

  /** Polls until every task has finished. Throws if a task failed, because the test would then prove nothing. */
  async finish(): Promise<void> {
    const seenTasks = new Set<TaskRecord>()
    do {
      for (const task of this.#tasks.filter(isTaskRunning)) seenTasks.add(task)
      await this.watch(2)
    } while (this.#tasks.some(isTaskRunning))

    const failed = [...seenTasks].find(hasFailed)
    if (failed) throw new Error(`${failed.upid}: ${failed.lines.join('\n')}`)
  }

  /** Polls until `isDone` is true, for example because HA has acted, and then until every task has finished. */
  async watchUntil(isDone: () => boolean): Promise<void> {
    for (let seconds = 0; !isDone(); seconds += 2) {
      if (seconds > 600) throw new Error(`not done after ten minutes: ${isDone}`)
      await this.watch(2)
    }
    await this.finish()
  }

  /** Polls for long enough that a false alarm would appear. */
  settle = (): Promise<void> => this.watch(settleSeconds + this.stallSeconds)

  /**
   * Skips ahead to `time` (in seconds) without polling, for periods in which nothing happens. The watcher then
   * continues as if it had been polling.
   */
  async skipTo(time: number): Promise<void> {
    await this.sim.clock.advance(Math.max(0, time - this.sim.clock.now()))
    await this.watch(8)
  }

  /** Starts a task and polls until it has finished. */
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

  /** Backs up these guests with one job on each node that has any of them, and waits for the jobs. */
  async backUp(guests: readonly number[], mode: string): Promise<void> {
    for (const { name } of this.sim.nodes) {
      await this.lab.call('POST', `/nodes/${name}/vzdump`, { vmid: guests.join(), mode, storage: 'nas' })
    }
    await this.finish()
  }

  /** Returns pve2 if the guest is on pve1, and pve1 otherwise. */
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
    // Proxmox names a template's disks `base-…`.
    const stem = state === 'template' ? 'base' : 'vm'
    const format = diskKey === 'scsi0' ? 'qcow2' : 'raw'
    const keys = { [diskKey]: `nas:${vmid}/${stem}-${vmid}-disk-0.${format},size=${size}`, onboot: 1 }
    const agent = diskKey === 'scsi0' ? { agent: '1' } : {}
    addGuest(sim, { vmid, name: `guest${vmid}`, node, state, keys: { ...keys, ...agent } })
  }

  // Reading a 30 GiB disk takes about a minute, which is longer than the watcher waits for a stopped guest.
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
