/**
 * Builds the lines that a simulated node writes to its system log when a task begins, and when a guest's process starts
 * or exits. For example, starting VM 100 logs `start VM 100: UPID:…` and then `Started 100.scope.`
 */
import type { GuestProcess } from '../model/guests.ts'
import { isPve9, type NodeContext, type SimCluster } from '../model/model.ts'
import type { TaskRecord } from '../model/task-record.ts'
import { type LogMessage, writeLog } from './journal.ts'
import { kernel } from './kernel-messages.ts'
import { unitEnded, unitJob } from './system-messages.ts'

/** For each task type, the text that its process logs at the start, followed by the VMID. Other types log nothing. */
const WORKER_LINE_BY_TASK: Record<string, string> = {
  qmstart: 'start VM',
  qmstop: 'stop VM',
  qmshutdown: 'shutdown VM',
  qmreboot: 'requesting reboot of VM',
  qmpause: 'suspend VM',
  qmsuspend: 'suspend VM',
  qmresume: 'resume VM',
  qmdestroy: 'destroy VM',
  vzstart: 'starting CT',
  vzstop: 'stopping CT',
  vzshutdown: 'shutdown CT',
  vzreboot: 'requesting reboot of CT',
}

export function logWorkerStart(place: NodeContext, { type, id, upid, tag, pid }: TaskRecord): void {
  const line = WORKER_LINE_BY_TASK[type]
  if (line !== undefined) writeLog(place, [{ program: tag, pid, text: `${line} ${id}: ${upid}` }])
}

/** Returns the name of the systemd unit in which the guest runs. */
export const guestUnit = ({ type, vmid }: GuestProcess): string =>
  type === 'lxc' ? `pve-container@${vmid}.service` : `${vmid}.scope`

/** Returns the kernel's message about the guest's first network interface, or nothing if it has no `net0`. */
function bridgePortMessages(process: GuestProcess, state: 'forwarding' | 'disabled'): LogMessage[] {
  if (process.keys.net0 === undefined) return []
  const device = `${process.type === 'lxc' ? 'veth' : 'tap'}${process.vmid}i0`
  return [kernel(`vmbr0: port 2(${device}) entered ${state} state`)]
}

export function logGuestStart(place: NodeContext, process: GuestProcess): void {
  const { sim } = place
  const { type, vmid, pid } = process
  const description = type === 'lxc' ? `PVE LXC Container: ${vmid}` : undefined
  const messages = [
    unitJob(sim, 'Started', guestUnit(process), description),
    ...bridgePortMessages(process, 'forwarding'),
  ]

  // qemu-server has only logged the PID since October 2024, so version 7.2 doesn't.
  if (type === 'qemu' && sim.pve.version !== '7.2') {
    const build = isPve9(sim) ? ' using pve-qemu-kvm_10.1.2-7' : ''
    messages.push({ program: 'pvedaemon', text: `VM ${vmid} started with PID ${pid}${build}.` })
  }
  writeLog(place, messages)
}

/**
 * Returns the log lines for a guest whose process has exited. They are the same after a stop task, a shutdown from
 * inside the guest, and a crash. Pass `unitMessages` to replace systemd's usual line.
 */
export function guestEndMessages(
  sim: SimCluster,
  process: GuestProcess,
  unitMessages: LogMessage[] = [unitEnded(sim, guestUnit(process))],
): LogMessage[] {
  const port = bridgePortMessages(process, 'disabled')
  if (process.type === 'lxc') return [...port, ...unitMessages]

  // The cleanup runs in a process of its own, so make up a PID for it.
  const cleanup = { program: 'qmeventd', pid: process.pid + 40_000 }
  return [
    ...port,
    { program: 'qmeventd', text: 'read: Connection reset by peer' },
    ...unitMessages,
    { ...cleanup, text: `Starting cleanup for ${process.vmid}` },
    { ...cleanup, text: `Finished cleanup for ${process.vmid}` },
  ]
}
