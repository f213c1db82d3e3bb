/**
 * A VM's QEMU process: what it needs to start, and how it ends.
 *
 * A VM reacts to ACPI requests within 5 to 15 seconds, always the same for the same VMID. With the tag `no-acpi` (or
 * `acpi: 0`) it does not react, like a VM without an operating system.
 *
 * Nothing is executed: a process is an entry in `node.processes`, which containers use too. Its `qmpstatus` is QEMU's
 * own state, such as `paused` or `io-error`. An ACPI request is the virtual power button. The cluster's list of guests
 * lags behind by up to ten seconds, so each change first saves the figures that the list still shows.
 */

import { fail } from '../../base/fault.ts'
import { MIB } from '../../base/sizes.ts'
import { guestEndMessages, logGuestStart } from '../../logs/guest-messages.ts'
import { writeLog } from '../../logs/journal.ts'
import { isCloudinit, isNetKey, isVolume, listDrives, listUsedStorages, parseNet } from '../../model/drives.ts'
import { getSystemState } from '../../model/guest-system.ts'
import type { ConfigKeys, GuestConfig, GuestProcess } from '../../model/guests.ts'
import { unmappedDevicesOn } from '../../model/mappings.ts'
import { emit, getVisibleConfig, isPve9, isQuorate, type NodeContext, takePid } from '../../model/model.ts'
import { countCores, currentName, getMemoryBytes, saveReportedFigures } from '../../model/stats.ts'
import { backingKey, hasDiskOnFullStorage, isBlockedByStorage, type PoolCondition } from '../../model/storages.ts'
import { isTaskRunning, stopTask, type TaskHandle, type Worker } from '../../system/tasks.ts'
import { findPlugError } from '../guests/guest-bridges.ts'
import { findGuestOnNode, hasTag, requireRunning } from '../guests/guest-configs.ts'
import { applyPending } from '../guests/guest-update.ts'
import { activate, findVolume, requireEnabledStorage, requireVolume, splitVolid } from '../storage/storage-access.ts'

/** How long the VM takes to shut down after an ACPI request, if it reacts at all. */
function shutdownSeconds(vmid: number, keys: ConfigKeys): number | undefined {
  if (Number(keys.acpi ?? 1) === 0 || hasTag(keys, 'no-acpi')) return undefined
  return 5 + ((vmid * 7) % 11)
}

interface LaunchOptions extends Pick<GuestProcess, 'bootedAt' | 'isOpeningDisk' | 'trouble'> {
  paused?: boolean
}

/** Creates the process. */
export function launch(place: NodeContext, guest: GuestConfig, options: LaunchOptions = {}) {
  const { sim, node } = place
  saveReportedFigures(place, guest)
  const process: GuestProcess = {
    vmid: guest.vmid,
    type: guest.type,
    pid: takePid(node),
    startedAt: sim.clock.now(),
    bootedAt: options.bootedAt,
    isOpeningDisk: options.isOpeningDisk,
    trouble: options.trouble,
    qmpstatus: options.paused ? 'paused' : 'running',
    pausedAt: options.paused ? sim.clock.now() : undefined,
    keys: { ...guest.keys },
    shutdownSeconds: shutdownSeconds(guest.vmid, guest.keys),
  }
  node.processes.set(guest.vmid, process)
  logGuestStart(place, process)

  const isLiveMigration = options.bootedAt !== undefined
  if (!isLiveMigration && !options.isOpeningDisk)
    emit(sim, { kind: 'guest', node, vmid: guest.vmid, change: 'started' })
}

/** The cluster's list shows the new state after pvestatd's next update. */
export function setQmpStatus(place: NodeContext, vmid: number, qmpstatus: GuestProcess['qmpstatus']) {
  const process = requireRunning(place, vmid)
  const guest = findGuestOnNode(place, vmid)
  if (guest) saveReportedFigures(place, guest)
  process.qmpstatus = qmpstatus
  process.pausedAt = qmpstatus === 'running' ? undefined : (process.pausedAt ?? place.sim.clock.now())
}

const WRITE_RETRY_SECONDS = 1

/** Lets a paused VM go on. After an I/O error QEMU tries the write again, and pauses again if there is still no space. */
export function resumeProcess(place: NodeContext, vmid: number) {
  const process = requireRunning(place, vmid)
  const hasFailedWrite = process.qmpstatus === 'io-error'
  setQmpStatus(place, vmid, 'running')
  if (!hasFailedWrite) return

  place.sim.clock.after(WRITE_RETRY_SECONDS, () => {
    const isStillRunning = place.node.processes.get(vmid) === process && process.qmpstatus === 'running'
    if (isStillRunning && hasDiskOnFullStorage(place, process)) setQmpStatus(place, vmid, 'io-error')
  })
}

type ProcessEnd = 'shut-down' | 'killed'

/** Ends the process, and logs the cleanup. */
export function kill(place: NodeContext, vmid: number, end: ProcessEnd = 'killed') {
  const process = place.node.processes.get(vmid)
  if (process) writeLog(place, guestEndMessages(place.sim, process))
  removeProcess(place, vmid, end)
}

/** Ends the process without a log line, and applies the guest's pending changes if the node has quorum. */
export function removeProcess(place: NodeContext, vmid: number, end: ProcessEnd = 'killed') {
  const { sim, node } = place
  const guest = findGuestOnNode(place, vmid)
  if (guest) saveReportedFigures(place, guest)

  const hasRun = node.processes.delete(vmid)
  if (guest && isQuorate(sim, node)) applyPending(place, guest)
  if (hasRun) emit(sim, { kind: 'guest', node, vmid, change: end })
}

/** The time that Proxmox gives QEMU to start a small VM. */
const START_TIMEOUT_SECONDS = 30

/** Proxmox then waits for QEMU's socket too, before the task fails. */
const HUNG_START_SECONDS = 36
/** How long Ceph's client looks for a monitor. */
const MONITOR_SEARCH_SECONDS = 300

function listPoolConditions({ sim, node }: NodeContext, { keys }: GuestConfig): PoolCondition[] {
  return listUsedStorages(keys).flatMap((storage) => {
    const entry = getVisibleConfig(node).storages.get(storage)
    const key = entry && backingKey(entry)
    if (key === undefined) return []
    return sim.shared.get(key)?.condition ?? []
  })
}

export const lacksMonitors = (place: NodeContext, guest: GuestConfig): boolean =>
  listPoolConditions(place, guest).includes('no-quorum')

const isBlockedByCeph = (place: NodeContext, guest: GuestConfig): boolean =>
  listPoolConditions(place, guest).some((condition) => condition === 'no-quorum' || condition === 'stalled')

/** Opening a disk on Ceph blocks while Ceph does not answer. So a start succeeds if Ceph is back in time. */
export async function waitForCeph(place: NodeContext, guest: GuestConfig, worker: Worker) {
  const deadline = place.sim.clock.now() + START_TIMEOUT_SECONDS
  while (isBlockedByCeph(place, guest) && place.sim.clock.now() < deadline) await worker.sleep(1)
}

/**
 * Starts a VM on a Ceph without a quorum of monitors (test/recordings/power/fault.jsonl.gz). Its process outlives the failed
 * task, so every list calls it running. That it boots if Ceph returns in time is not recorded.
 */
export async function launchWithoutMonitors(place: NodeContext, guest: GuestConfig, worker: Worker): Promise<void> {
  const { sim, node } = place
  const { vmid } = guest
  launch(place, guest, { isOpeningDisk: true })
  // From now on this node reports the VM, also between two processes.
  node.config.lastSeen.delete(vmid)
  const process = requireRunning(place, vmid)
  const hasWaited = (seconds: number): boolean => sim.clock.now() >= process.startedAt + seconds

  function openDisk(): void {
    if (node.processes.get(vmid) !== process) return

    if (!isBlockedByCeph(place, guest)) {
      saveReportedFigures(place, guest)
      process.isOpeningDisk = undefined
      process.bootedAt = sim.clock.now()
      emit(sim, { kind: 'guest', node, vmid, change: 'started' })
    } else if (hasWaited(MONITOR_SEARCH_SECONDS)) kill(place, vmid)
    else sim.clock.after(1, openDisk)
  }
  openDisk()

  while (process.isOpeningDisk && !hasWaited(HUNG_START_SECONDS)) await worker.sleep(1)
  if (!process.isOpeningDisk) return

  const command = `/usr/bin/kvm -id ${vmid} -name '${currentName(guest)},debug-threads=on' -no-shutdown -daemonize`
  throw fail(`start failed: command '${command}' failed: got timeout`)
}

/** Throws the error with which Proxmox or QEMU would fail, in their order. */
export function checkStartable(place: NodeContext, guest: GuestConfig, task: Pick<TaskHandle, 'log' | 'warn'>) {
  const { keys } = guest
  const { hardware } = place.node
  if (countCores(keys) > hardware.cpus) throw fail(`MAX ${hardware.cpus} vcpus allowed per VM on this node`)

  for (const { drive } of listDrives(keys)) {
    if (isCloudinit(drive)) provideCloudinit(place, guest.vmid, drive.file)
    if (isVolume(drive)) requireVolume(place, drive.file)
  }

  const [unmapped] = unmappedDevicesOn(place.node.config, guest, place.node.name)
  if (unmapped) throw fail(`${unmapped.type.toUpperCase()} device mapping not found for '${unmapped.id}'`)

  if (listDrives(keys).some(({ drive }) => isCloudinit(drive))) task.log('generating cloud-init ISO')
  const lacksEfiDisk = keys.bios === 'ovmf' && keys.efidisk0 === undefined
  if (lacksEfiDisk) task.warn('no efidisk configured! Using temporary efivars disk.')

  const physicalCdrom = listDrives(keys).find(({ drive }) => drive.file === 'cdrom')
  if (physicalCdrom) {
    task.warn('no physical CD-ROM available, ignoring')
    const option = `-blockdev {"driver":"host_cdrom","filename":"","node-name":"drive-${physicalCdrom.key}"}`
    failInQemu(task, `${option}: The 'host_cdrom' block driver requires a file name`)
  }

  if (getMemoryBytes(keys) > hardware.memory)
    failInQemu(task, `cannot set up guest memory 'pc.ram': Cannot allocate memory`)
  checkNets(place, guest, task)
}

/** Each start that is no incoming migration builds the cloud-init image again, from the files that `cicustom` names. */
export function checkSnippets(place: NodeContext, { keys }: GuestConfig): void {
  if (!keys.cicustom || !listDrives(keys).some(({ drive }) => isCloudinit(drive))) return
  for (const entry of String(keys.cicustom).split(',')) requireVolume(place, entry.slice(entry.indexOf('=') + 1))
}

/** A start creates the cloud-init volume on a node that does not have it. */
function provideCloudinit(place: NodeContext, vmid: number, volid: string): void {
  if (findVolume(place, volid)) return

  const [storage, name] = splitVolid(volid)
  const format = name.endsWith('.qcow2') ? 'qcow2' : 'raw'
  const ctime = Math.floor(place.sim.clock.now())
  const backing = activate(place, requireEnabledStorage(place, storage))
  backing.volumes.push({ name, vmid, content: 'images', format, size: 4 * MIB, ctime })
}

function checkNets(place: NodeContext, guest: GuestConfig, task: Pick<TaskHandle, 'log'>) {
  for (const [key, value] of Object.entries(guest.keys)) {
    const message = isNetKey(key) ? findPlugError(place.node, String(value)) : undefined
    if (message === undefined) continue

    // Since version 9 Proxmox reads the bridge's MTU for a VirtIO card, before it starts QEMU.
    const isMissing = message.endsWith('does not exist')
    if (isMissing && isPve9(place.sim) && parseNet(String(value)).model === 'virtio') throw fail(message)

    task.log(message)
    failInQemu(
      task,
      `-netdev type=tap,id=${key},ifname=tap${guest.vmid}i${key.slice(3)},script=/usr/libexec/qemu-server/pve-bridge: ` +
        'network script /usr/libexec/qemu-server/pve-bridge failed with status 512',
    )
  }
}

function failInQemu(task: Pick<TaskHandle, 'log'>, error: string): never {
  task.log(`kvm: ${error}`)
  throw fail('start failed: QEMU exited with code 1')
}

/** Interrupts the tasks that wait for the guest's shutdown, since they hold its lock. */
export function overruleShutdowns(
  { node, vmid }: NodeContext & { vmid: number },
  type: 'qmshutdown' | 'vzshutdown',
  worker: Worker,
) {
  const tasks = node.tasks.filter((task) => isTaskRunning(task) && task.type === type && task.id === String(vmid))
  for (const task of tasks) stopTask(task)
  if (tasks.length > 0) worker.log(`overruled ${type} tasks: ${tasks.map(({ upid }) => upid).join(', ')}`)
}

/** Sends an ACPI request and waits until the VM is off. Throws `VM quit/powerdown failed - got timeout`. */
export async function powerDown(place: NodeContext, vmid: number, worker: Worker, timeoutSeconds: number) {
  const process = place.node.processes.get(vmid)
  if (!process) return

  const isSystemUp = getSystemState(process, place.sim.clock.now(), 0) === 'up'
  const reacts = isSystemUp && process.qmpstatus === 'running' && !isBlockedByStorage(place, process)
  const neededSeconds = reacts ? process.shutdownSeconds : undefined
  const deadline = place.sim.clock.now() + Math.min(neededSeconds ?? timeoutSeconds, timeoutSeconds)
  while (place.sim.clock.now() < deadline && place.node.processes.get(vmid) === process) {
    await worker.sleep(Math.min(1, deadline - place.sim.clock.now()))
  }

  if (place.node.processes.get(vmid) !== process) return
  if (neededSeconds === undefined || neededSeconds > timeoutSeconds) {
    throw fail('VM quit/powerdown failed - got timeout')
  }
  kill(place, vmid, 'shut-down')
}
