/**
 * The routine work that admins and schedules do on guests, such as backups, reboots and migrations. None of it should
 * open an incident. After each piece of work, the same guests are running as before.
 */
import { rebootFromInside, shutDownFromInside } from '../../../src/simulator/faults/guest-faults.ts'
import { bootAgain } from '../../../src/simulator/model/guest-system.ts'
import { nodeByName } from '../../../src/simulator/model/model.ts'
import { startTask } from '../../../src/simulator/system/tasks.ts'
import { desktops, type OrdinarySite, vmids } from './ordinary-site.ts'

export type Work = (site: OrdinarySite) => Promise<void>

const { vm, container, haVm, haContainer, stoppedVm, template, stoppedHaVm, scratchVm, spareDesktop } = vmids

/** Returns work that stops a guest with `verb`, leaves it off long enough for the watcher to notice, and starts it. */
const switchOffAndOn =
  (vmid: number, verb: string, params: object = {}): Work =>
  async (site) => {
    await site.power(vmid, verb, params)
    await site.watchUntil(() => !site.isRunning(vmid))
    await site.settle()
    await site.power(vmid, 'start')
    await site.watchUntil(() => site.isRunning(vmid))
  }

export const nightlyBackup: Work = (site) => site.backUp([vm, haVm, haContainer, template, stoppedHaVm], 'snapshot')

const backups: Record<string, Work> = {
  'back up in suspend mode': (site) => site.backUp([vm, container, haVm, haContainer], 'suspend'),
  'back up a VM in stop mode': (site) => site.backUp([vm], 'stop'),
  'back up a container in stop mode': (site) => site.backUp([container], 'stop'),
  'back up several guests in stop mode': (site) => site.backUp([vm, container, stoppedVm, scratchVm], 'stop'),
  'back up a VM that is off': (site) => site.backUp([stoppedVm], 'snapshot'),
  'back up the classroom in stop mode': (site) => site.backUp([...desktops, spareDesktop], 'stop'),
}

const power: Record<string, Work> = {
  async 'reboot guests by a task'(site) {
    for (const vmid of [vm, container, haVm, haContainer]) await site.power(vmid, 'reboot')
  },
  async 'reboot guests without HA from inside'(site) {
    for (const vmid of [vm, container]) rebootFromInside(site.sim, vmid)
  },
  async 'reboot VMs from inside that take 100 s to come back'(site) {
    for (const vmid of [vm, haVm]) bootAgain(site.lab.runningOn(vmid)!.processes.get(vmid)!, site.sim.clock.now() + 100)
    await site.watch(180)
  },
  // If HA checks during the four seconds in which the container is off, HA starts the container itself. The tasks and
  // lists then look exactly as they do after a crash, and the watcher warns. That is a known limitation, so we time
  // this reboot to fall between two of HA's rounds.
  async 'reboot HA guests from inside, between two rounds of HA'(site) {
    const { config, name } = site.lab.runningOn(haContainer)!
    await site.watchUntil(() => site.sim.clock.now() - config.ha.lrm.get(name)!.timestamp < 3)
    for (const vmid of [haVm, haContainer]) rebootFromInside(site.sim, vmid)
  },
  'shut a VM down': switchOffAndOn(vm, 'shutdown'),
  'stop a container': switchOffAndOn(container, 'stop'),
  'shut an HA VM down': switchOffAndOn(haVm, 'shutdown'),
  'stop an HA container': switchOffAndOn(haContainer, 'stop'),
  'hibernate a VM': switchOffAndOn(vm, 'suspend', { todisk: 1 }),
  async 'pause a VM'(site) {
    await site.power(vm, 'suspend')
    await site.settle()
    await site.power(vm, 'resume')
  },
  async 'stop a VM and start it at once'(site) {
    await site.power(vm, 'stop')
    await site.power(vm, 'start')
  },
  async 'start a VM for a moment'(site) {
    await site.power(stoppedVm, 'start')
    await site.watch(12)
    await site.power(stoppedVm, 'stop')
  },
  async 'shut down a VM that installs updates for longer than the task waits'(site) {
    site.lab.runningOn(vm)!.processes.get(vm)!.shutdownSeconds = 600
    await site.lab.call('POST', `${site.pathOf(vm)}/status/shutdown`, { timeout: 10 })
    await site.watch(20)
    await site.skipTo(site.sim.clock.now() + 580)

    shutDownFromInside(site.sim, vm)
    await site.settle()
    await site.power(vm, 'start')
  },
  async 'stop and start the whole classroom'(site) {
    await site.run('POST', '/nodes/pve3/stopall')
    await site.settle()
    await site.run('POST', '/nodes/pve3/startall', { vms: desktops.join() })
  },
  async 'shut the classroom down with a script'(site) {
    for (const vmid of desktops) await site.lab.call('POST', `${site.pathOf(vmid)}/status/shutdown`)
    await site.finish()
    await site.settle()

    for (const vmid of desktops) await site.lab.call('POST', `${site.pathOf(vmid)}/status/start`)
    await site.finish()
  },
}

const migrations: Record<string, Work> = {
  'migrate a running VM': (site) => site.migrate(vm, { online: 1 }),
  'migrate a container with a restart': (site) => site.migrate(container, { restart: 1 }),
  async 'shut a VM down, migrate it and start it'(site) {
    await site.power(vm, 'shutdown')
    await site.migrate(vm)
    await site.settle()
    await site.power(vm, 'start')
  },
  async 'migrate HA guests'(site) {
    for (const vmid of [haVm, haContainer]) {
      const target = site.otherNode(vmid)
      await site.migrate(vmid, vmid === haVm ? { online: 1 } : { restart: 1 })
      await site.watchUntil(() => site.lab.runningOn(vmid)?.name === target)
    }
  },
  // The simulator doesn't implement `migrateall`, so imitate it. In Proxmox, it is a task that starts one migration per
  // guest.
  async 'migrate all guests of a node'(site) {
    const source = nodeByName(site.sim, site.guest(vm).node)!
    startTask(site.sim, source, { type: 'migrateall', user: 'root@pam' }, (task) => task.sleep(30))
    await site.lab.call('POST', `${site.pathOf(container)}/migrate`, { target: site.otherNode(container), restart: 1 })
    await site.migrate(vm, { online: 1 })
  },
}

/** Returns work that snapshots the VM, rolls it back and deletes the snapshot. `vmstate: 1` includes its memory. */
const rollBack =
  (vmstate: 0 | 1): Work =>
  async (site) => {
    const path = `${site.pathOf(vm)}/snapshot`
    await site.run('POST', path, { snapname: 'before', vmstate })
    await site.run('POST', `${path}/before/rollback`)
    await site.settle()

    await site.run('DELETE', `${path}/before`)
    if (!site.isRunning(vm)) await site.power(vm, 'start')
  }

const upkeep: Record<string, Work> = {
  'roll a VM back': rollBack(0),
  'roll a VM back to its saved memory': rollBack(1),
  async 'delete a VM and restore it'(site) {
    await site.backUp([scratchVm], 'snapshot')
    const [nas] = site.sim.shared.values()
    const archive = nas!.volumes.findLast(({ content, vmid }) => content === 'backup' && vmid === scratchVm)!

    await site.power(scratchVm, 'stop')
    await site.run('DELETE', site.pathOf(scratchVm))
    await site.run('POST', '/nodes/pve2/qemu', { vmid: scratchVm, archive: `nas:${archive.name}`, storage: 'nas' })
    await site.settle()
    await site.power(scratchVm, 'start')
  },
  async 'let HA stop a VM, and take it out of HA'(site) {
    await site.ha('PUT', haVm, { state: 'stopped' })
    await site.watchUntil(() => !site.isRunning(haVm))
    await site.ha('DELETE', haVm)
    await site.settle()

    await site.lab.call('POST', '/cluster/ha/resources', { sid: `vm:${haVm}` })
    await site.watchUntil(() => site.isRunning(haVm))
  },
  async 'restart the worker while a container is backed up in stop mode'(site) {
    const { node } = site.guest(container)
    await site.lab.call('POST', `/nodes/${node}/vzdump`, { vmid: container, mode: 'stop', storage: 'nas' })
    await site.watch(30)
    site.lab.restartWorker()
    await site.finish()
  },
}

/** All kinds of work except the nightly backup, keyed by their description. */
export const ordinaryWork: Record<string, Work> = { ...backups, ...power, ...migrations, ...upkeep }
