/**
 * Simulates the life cycle of a VM's QEMU process: its start, pausing it, and how it ends.
 *
 * Nothing is executed. A process is just an entry in `node.processes`, which containers use too. Its `qmpstatus` is
 * QEMU's own state, such as `paused` or `io-error`. The cluster's guest list lags behind by up to ten seconds, so each
 * state change first saves the values that the list should still show (`saveReportedFigures`).
 *
 * A VM reacts to an ACPI request (the virtual power button) within 5 to 15 seconds, depending only on its VMID. With
 * the tag `no-acpi` or the setting `acpi: 0`, it doesn't react at all, like a VM without an operating system.
 */

import { fail } from '../../base/fault.ts'
import { noteAddressesAtStart, noteAddressesAtStop } from '../../harm/addresses.ts'
import { noteLastWrite, noteStartFromReplica } from '../../harm/replicas.ts'
import { guestEndMessages, logGuestStart } from '../../logs/guest-messages.ts'
import { writeLog } from '../../logs/journal.ts'
import { listUsedStorages } from '../../model/drives.ts'
import { getSystemState } from '../../model/guest-system.ts'
import type { ConfigKeys, GuestConfig, GuestProcess } from '../../model/guests.ts'
import { emit, getVisibleConfig, isQuorate, type NodeContext, takePid } from '../../model/model.ts'
import { currentName, saveReportedFigures } from '../../model/stats.ts'
import { backingKey, hasDiskOnFullStorage, isBlockedByStorage, type PoolCondition } from '../../model/storages.ts'
import { isTaskRunning, stopTask, type Worker } from '../../system/tasks.ts'
import { findGuestOnNode, hasTag, requireGuest, requireRunning } from '../guests/guest-configs.ts'
import { applyPending } from '../guests/guest-update.ts'
import { chooseMachine } from './qemu-machine.ts'

/** Returns how long the VM takes to shut down after an ACPI request, or `undefined` if it doesn't react. */
function shutdownSeconds(vmid: number, keys: ConfigKeys): number | undefined {
  if (Number(keys.acpi ?? 1) === 0 || hasTag(keys, 'no-acpi')) return undefined
  return 5 + ((vmid * 7) % 11)
}

interface LaunchOptions extends Pick<GuestProcess, 'bootedAt' | 'isOpeningDisk' | 'trouble' | 'machine'> {
  paused?: boolean
  /** Set if the process only reads the disks of a stopped VM for a backup, without booting it. */
  isForBackup?: boolean
}

/** Creates the guest's process without any checks. A live migration passes `bootedAt`, since it doesn't reboot. */
export function launch(context: NodeContext, guest: GuestConfig, options: LaunchOptions = {}) {
  const { sim, node } = context
  saveReportedFigures(context, guest)
  const process: GuestProcess = {
    vmid: guest.vmid,
    type: guest.type,
    pid: takePid(node),
    startedAt: sim.clock.now(),
    bootedAt: options.bootedAt,
    isOpeningDisk: options.isOpeningDisk,
    trouble: options.trouble,
    machine: guest.type === 'qemu' ? (options.machine ?? chooseMachine(context, guest.keys)) : undefined,
    qmpstatus: options.paused ? 'paused' : 'running',
    pausedAt: options.paused ? sim.clock.now() : undefined,
    keys: { ...guest.keys },
    shutdownSeconds: shutdownSeconds(guest.vmid, guest.keys),
  }
  node.processes.set(guest.vmid, process)
  logGuestStart(context, process)

  const isLiveMigration = options.bootedAt !== undefined
  if (!isLiveMigration && !options.isForBackup) noteStart(context, guest)
  if (!isLiveMigration && !options.isOpeningDisk)
    emit(sim, { kind: 'guest', node, vmid: guest.vmid, change: 'started' })
}

function noteStart(context: NodeContext, guest: GuestConfig): void {
  noteStartFromReplica(context, guest)
  noteAddressesAtStart(context, guest)
}

/** Sets QEMU's state. The cluster's guest list only shows it after the next update from `pvestatd`. */
export function setQmpStatus(context: NodeContext, vmid: number, qmpstatus: GuestProcess['qmpstatus']) {
  const process = requireRunning(context, vmid)
  const guest = findGuestOnNode(context, vmid)
  if (guest) saveReportedFigures(context, guest)
  process.qmpstatus = qmpstatus
  process.pausedAt = qmpstatus === 'running' ? undefined : (process.pausedAt ?? context.sim.clock.now())
}

const WRITE_RETRY_SECONDS = 1

/** Resumes a paused VM. After an I/O error, QEMU retries the write and pauses again if the storage is still full. */
export function resumeProcess(context: NodeContext, vmid: number) {
  const process = requireRunning(context, vmid)
  const hasFailedWrite = process.qmpstatus === 'io-error'
  const bootsNow = process.qmpstatus === 'prelaunch'
  setQmpStatus(context, vmid, 'running')
  if (bootsNow) noteStart(context, requireGuest(context, vmid))
  if (!hasFailedWrite) return

  context.sim.clock.after(WRITE_RETRY_SECONDS, () => {
    const isStillRunning = context.node.processes.get(vmid) === process && process.qmpstatus === 'running'
    if (isStillRunning && hasDiskOnFullStorage(context, process)) setQmpStatus(context, vmid, 'io-error')
  })
}

type ProcessEnd = 'shut-down' | 'killed'

/** Ends the guest's process and writes the cleanup messages to the node's journal. */
export function kill(context: NodeContext, vmid: number, end: ProcessEnd = 'killed') {
  const process = context.node.processes.get(vmid)
  if (process) writeLog(context, guestEndMessages(context.sim, process))
  removeProcess(context, vmid, end)
}

/** Ends the process without logging, and applies the guest's pending changes if the node has quorum. */
export function removeProcess(context: NodeContext, vmid: number, end: ProcessEnd = 'killed') {
  const { sim, node } = context
  const guest = findGuestOnNode(context, vmid)
  if (guest) saveReportedFigures(context, guest)

  const hasBooted = node.processes.has(vmid) && node.processes.get(vmid)?.qmpstatus !== 'prelaunch'
  if (guest && hasBooted) {
    noteLastWrite(sim, guest)
    noteAddressesAtStop(context, guest)
  }

  const wasRunning = node.processes.delete(vmid)
  if (guest && isQuorate(sim, node)) applyPending(context, guest)
  if (wasRunning) emit(sim, { kind: 'guest', node, vmid, change: end })
}

/** How long Proxmox gives QEMU to start a small VM. */
const START_TIMEOUT_SECONDS = 30

/** How long a hung start takes to fail: the start timeout, plus the time that Proxmox then waits for QEMU's socket. */
const HUNG_START_SECONDS = 36
/** How long the Ceph client searches for a monitor before it gives up. */
const MONITOR_SEARCH_SECONDS = 300

/** Returns the state, such as `writable` or `no-quorum`, of each Ceph pool that the guest uses. */
function listPoolConditions({ sim, node }: NodeContext, { keys }: GuestConfig): PoolCondition[] {
  return listUsedStorages(keys).flatMap((storage) => {
    const entry = getVisibleConfig(node).storages.get(storage)
    const key = entry && backingKey(entry)
    if (key === undefined) return []
    return sim.shared.get(key)?.condition ?? []
  })
}

/** Returns whether the guest uses a Ceph pool whose monitors have no quorum. */
export const lacksMonitors = (context: NodeContext, guest: GuestConfig): boolean =>
  listPoolConditions(context, guest).includes('no-quorum')

const isBlockedByCeph = (context: NodeContext, guest: GuestConfig): boolean =>
  listPoolConditions(context, guest).some((condition) => condition === 'no-quorum' || condition === 'stalled')

/**
 * Waits while Ceph isn't responding, for up to the start timeout. Opening a disk on Ceph blocks in that case, so a
 * start succeeds if Ceph recovers in time.
 */
export async function waitForCeph(context: NodeContext, guest: GuestConfig, worker: Worker) {
  const deadline = context.sim.clock.now() + START_TIMEOUT_SECONDS
  while (isBlockedByCeph(context, guest) && context.sim.clock.now() < deadline) await worker.sleep(1)
}

/**
 * Starts a VM whose Ceph monitors have no quorum (see `test/recordings/power/fault.jsonl.gz`). QEMU hangs while opening
 * the disk and the task times out, but the process outlives the task, so all lists show the VM as running.
 *
 * The process exits if it doesn't find a monitor within five minutes. We assume that it boots if Ceph returns before
 * then, although no recording shows that.
 */
export async function launchWithoutMonitors(context: NodeContext, guest: GuestConfig, worker: Worker): Promise<void> {
  const { sim, node } = context
  const { vmid } = guest
  launch(context, guest, { isOpeningDisk: true })
  // Drop the statistics saved from an earlier node failure. From now on this node reports the VM, even while it has no
  // process.
  node.config.lastSeen.delete(vmid)
  const process = requireRunning(context, vmid)
  const hasWaited = (seconds: number): boolean => sim.clock.now() >= process.startedAt + seconds

  // Retry every second, independently of the task, which gives up long before QEMU does.
  function openDisk(): void {
    if (node.processes.get(vmid) !== process) return

    if (!isBlockedByCeph(context, guest)) {
      saveReportedFigures(context, guest)
      process.isOpeningDisk = undefined
      process.bootedAt = sim.clock.now()
      emit(sim, { kind: 'guest', node, vmid, change: 'started' })
    } else if (hasWaited(MONITOR_SEARCH_SECONDS)) kill(context, vmid)
    else sim.clock.after(1, openDisk)
  }
  openDisk()

  while (process.isOpeningDisk && !hasWaited(HUNG_START_SECONDS)) await worker.sleep(1)
  if (!process.isOpeningDisk) return

  const command = `/usr/bin/kvm -id ${vmid} -name '${currentName(guest)},debug-threads=on' -no-shutdown -daemonize`
  throw fail(`start failed: command '${command}' failed: got timeout`)
}

/** Aborts the guest's running shutdown tasks, because they hold its file lock. */
export function overruleShutdowns(
  { node, vmid }: NodeContext & { vmid: number },
  type: 'qmshutdown' | 'vzshutdown',
  worker: Worker,
) {
  const tasks = node.tasks.filter((task) => isTaskRunning(task) && task.type === type && task.id === String(vmid))
  for (const task of tasks) stopTask(task)
  if (tasks.length > 0) worker.log(`overruled ${type} tasks: ${tasks.map(({ upid }) => upid).join(', ')}`)
}

/**
 * Sends an ACPI request and waits until the guest is off. Throws `VM quit/powerdown failed - got timeout` if it doesn't
 * shut down within `timeoutSeconds`.
 */
export async function powerDown(context: NodeContext, vmid: number, worker: Worker, timeoutSeconds: number) {
  const process = context.node.processes.get(vmid)
  if (!process) return

  // Only a working operating system reacts. The `0` means that we allow no time for it to boot.
  const isSystemUp = getSystemState(process, context.sim.clock.now(), 0) === 'up'
  const reacts = isSystemUp && process.qmpstatus === 'running' && !isBlockedByStorage(context, process)
  const neededSeconds = reacts ? process.shutdownSeconds : undefined
  const deadline = context.sim.clock.now() + Math.min(neededSeconds ?? timeoutSeconds, timeoutSeconds)
  while (context.sim.clock.now() < deadline && context.node.processes.get(vmid) === process) {
    await worker.sleep(Math.min(1, deadline - context.sim.clock.now()))
  }

  // Something else has ended the process in the meantime.
  if (context.node.processes.get(vmid) !== process) return
  if (neededSeconds === undefined || neededSeconds > timeoutSeconds) {
    throw fail('VM quit/powerdown failed - got timeout')
  }
  kill(context, vmid, 'shut-down')
}
