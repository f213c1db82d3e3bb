/**
 * Ways in which a guest ends or freezes without a task. `/cluster/resources` shows each after pvestatd's next update,
 * so within ten seconds. All throw a `RangeError` unless the guest runs.
 *
 * They differ mainly in what they leave in the node's journal, which is all that a client has for telling a crash from
 * an out-of-memory kill or a `poweroff` inside the guest.
 */
import { findGuestOnNode } from '../endpoints/guests/guest-configs.ts'
import { kill, launch, removeProcess, setQmpStatus } from '../endpoints/qemu/qemu-process.ts'
import { guestEndMessages, guestUnit } from '../logs/guest-messages.ts'
import { type LogMessage, writeLog } from '../logs/journal.ts'
import { oomKill, segfault } from '../logs/kernel-messages.ts'
import { unitOutOfMemory } from '../logs/system-messages.ts'
import { listUsedStorages } from '../model/drives.ts'
import { bootAgain } from '../model/guest-system.ts'
import type { GuestProcess, ScreenFault } from '../model/guests.ts'
import type { NodeContext, SimCluster } from '../model/model.ts'
import { getMemoryBytes } from '../model/stats.ts'
import { fillStorage } from './storage-faults.ts'

interface RunningGuest {
  place: NodeContext
  process: GuestProcess
}

function findRunning(sim: SimCluster, vmid: number): RunningGuest {
  for (const node of sim.nodes) {
    const process = node.processes.get(vmid)
    if (process) return { place: { sim, node }, process }
  }
  throw new RangeError(`No guest ${vmid} is running.`)
}

/** QEMU, or the init of a container, ends with a segmentation fault. */
export function crashGuest(sim: SimCluster, vmid: number): void {
  const { place, process } = findRunning(sim, vmid)
  const { type, pid } = process
  writeLog(place, type === 'lxc' ? segfault('systemd', pid, 'libc.so.6') : segfault('kvm', pid, 'qemu-system-x86_64'))
  kill(place, vmid)
}

/** A VM is killed because its node has no memory left, the init of a container because of the container's own limit. */
export function killGuestForMemory(sim: SimCluster, vmid: number): void {
  const { place, process } = findRunning(sim, vmid)
  writeLog(place, process.type === 'lxc' ? containerOomMessages(sim, process) : vmOomMessages(sim, process))
  removeProcess(place, vmid)
}

function vmOomMessages(sim: SimCluster, process: GuestProcess): LogMessage[] {
  const unit = guestUnit(process)
  const residentBytes = getMemoryBytes(process.keys)
  return [
    ...oomKill({ command: 'kvm', pid: process.pid, cgroup: `/qemu.slice/${unit}`, residentBytes }),
    ...guestEndMessages(sim, process, unitOutOfMemory(sim, unit)),
  ]
}

/** The processes of a container are not in the control group of its unit, so systemd sees an ordinary end. */
function containerOomMessages(sim: SimCluster, process: GuestProcess): LogMessage[] {
  const limitedCgroup = `/lxc/${process.vmid}`
  const cgroup = `${limitedCgroup}/ns/init.scope`
  const residentBytes = getMemoryBytes(process.keys)
  return [
    ...oomKill({ command: 'systemd', pid: process.pid, cgroup, limitedCgroup, residentBytes }),
    ...guestEndMessages(sim, process),
  ]
}

/** Somebody types `poweroff` in the guest. The node logs only the cleanup, as it does after a `kill -9`. */
export function shutDownFromInside(sim: SimCluster, vmid: number): void {
  kill(findRunning(sim, vmid).place, vmid, 'shut-down')
}

const CONTAINER_RESTART_SECONDS = 4

/** Somebody types `reboot` in the guest. A VM keeps its process. A container stops, and systemd starts it without a task. */
export function rebootFromInside(sim: SimCluster, vmid: number): void {
  const { place, process } = findRunning(sim, vmid)
  if (process.type === 'qemu') {
    bootAgain(process, sim.clock.now())
    return
  }

  const { node } = place
  kill(place, vmid, 'shut-down')
  sim.clock.after(CONTAINER_RESTART_SECONDS, () => {
    const guest = findGuestOnNode(place, vmid)
    if (guest && node.power === 'on' && !node.processes.has(vmid)) launch(place, guest)
  })
}

/** The guest's kernel panics. Its process goes on, so nothing that Proxmox lists or logs changes. */
export function hangGuest(sim: SimCluster, vmid: number): void {
  findRunning(sim, vmid).process.trouble = 'panic'
}

/** The guest agent ends, and the rest of the VM goes on. */
export function stopGuestAgent(sim: SimCluster, vmid: number): void {
  findRunningVm(sim, vmid).process.trouble = 'agent-stopped'
}

/** Lasts until the VM boots again. */
export function setScreenFault(sim: SimCluster, vmid: number, fault: ScreenFault): void {
  findRunningVm(sim, vmid).process.screenFault = fault
}

/** The process ends, and the log has no line about it. */
export function vanishGuest(sim: SimCluster, vmid: number): void {
  removeProcess(findRunning(sim, vmid).place, vmid)
}

/** QEMU pauses the VM after a write has failed. It logs nothing, and no storage shows why. */
export function freezeVm(sim: SimCluster, vmid: number): void {
  setQmpStatus(findRunningVm(sim, vmid).place, vmid, 'io-error')
}

/** KVM fails to run an instruction, and QEMU halts the VM. Its process stays. */
export function haltVm(sim: SimCluster, vmid: number): void {
  setQmpStatus(findRunningVm(sim, vmid).place, vmid, 'internal-error')
}

/** Fills the storage of the VM's first disk and returns its name. Other guests on it go on, as if they did not write. */
export function freezeOnFullStorage(sim: SimCluster, vmid: number): string {
  const { place, process } = findRunningVm(sim, vmid)
  const [storage] = listUsedStorages(process.keys)
  if (storage === undefined) throw new RangeError(`VM ${vmid} has no disk.`)

  fillStorage(sim, place.node, storage)
  freezeVm(sim, vmid)
  return storage
}

function findRunningVm(sim: SimCluster, vmid: number): RunningGuest {
  const running = findRunning(sim, vmid)
  if (running.process.type === 'lxc') throw new RangeError(`${vmid} is a container, and only a VM can have this fault.`)
  return running
}
