/**
 * Injects faults that stop or freeze a simulated guest without a Proxmox task, such as a crash or a kernel panic. Every
 * function throws a `RangeError` if the guest isn't running. A change of status appears in `/cluster/resources` after
 * pvestatd's next update, which is within ten seconds.
 *
 * The faults differ mainly in what they write to the node's system journal. That log is all that a client has to
 * distinguish a crash from an out-of-memory kill or a `poweroff` inside the guest.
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

/** Crashes the VM's QEMU process, or the container's init process, with a segmentation fault. */
export function crashGuest(sim: SimCluster, vmid: number): void {
  const { place, process } = findRunning(sim, vmid)
  const { type, pid } = process
  writeLog(place, type === 'lxc' ? segfault('systemd', pid, 'libc.so.6') : segfault('kvm', pid, 'qemu-system-x86_64'))
  kill(place, vmid)
}

/**
 * Simulates the kernel's out-of-memory killer. A VM is killed because its node has run out of memory, while a
 * container's init process is killed because the container has reached its own limit.
 */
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

/**
 * Builds the log messages for a container that is killed for lack of memory. Its processes aren't in the control group
 * of its systemd unit, so systemd logs an ordinary exit.
 */
function containerOomMessages(sim: SimCluster, process: GuestProcess): LogMessage[] {
  const limitedCgroup = `/lxc/${process.vmid}`
  const cgroup = `${limitedCgroup}/ns/init.scope`
  const residentBytes = getMemoryBytes(process.keys)
  return [
    ...oomKill({ command: 'systemd', pid: process.pid, cgroup, limitedCgroup, residentBytes }),
    ...guestEndMessages(sim, process),
  ]
}

/** Simulates a user running `poweroff` in the guest. The node logs only the cleanup, as it does after a `kill -9`. */
export function shutDownFromInside(sim: SimCluster, vmid: number): void {
  kill(findRunning(sim, vmid).place, vmid, 'shut-down')
}

const CONTAINER_RESTART_SECONDS = 4

/**
 * Simulates a user running `reboot` in the guest. A VM keeps its QEMU process. A container stops, and systemd starts it
 * again a few seconds later without a task.
 */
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

/** Makes the guest's kernel panic. Its process keeps running, so nothing changes in Proxmox's lists or logs. */
export function hangGuest(sim: SimCluster, vmid: number): void {
  findRunning(sim, vmid).process.trouble = 'panic'
}

/** Stops the VM's guest agent, while the rest of the VM keeps running. */
export function stopGuestAgent(sim: SimCluster, vmid: number): void {
  findRunningVm(sim, vmid).process.trouble = 'agent-stopped'
}

/** Puts the VM's screen into an unusual state, such as asleep. Booting the VM again clears the fault. */
export function setScreenFault(sim: SimCluster, vmid: number, fault: ScreenFault): void {
  findRunningVm(sim, vmid).process.screenFault = fault
}

/** Ends the guest's process without writing anything to the log. */
export function vanishGuest(sim: SimCluster, vmid: number): void {
  removeProcess(findRunning(sim, vmid).place, vmid)
}

/** Pauses the VM, as QEMU does after a failed disk write. Nothing is logged, and no storage shows a cause. */
export function freezeVm(sim: SimCluster, vmid: number): void {
  setQmpStatus(findRunningVm(sim, vmid).place, vmid, 'io-error')
}

/** Halts the VM, as QEMU does when KVM fails to execute an instruction. The QEMU process keeps running. */
export function haltVm(sim: SimCluster, vmid: number): void {
  setQmpStatus(findRunningVm(sim, vmid).place, vmid, 'internal-error')
}

/**
 * Fills the storage of the VM's first disk, freezes the VM, and returns the storage's name. Other guests on that
 * storage keep running, as if they weren't writing.
 */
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
