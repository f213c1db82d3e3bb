/**
 * How a backup stops, pauses and starts a guest. Only some of these steps are tasks of their own.
 *
 * vzdump has three modes. `snapshot` leaves the guest running, `suspend` pauses a VM, and `stop` shuts the guest down.
 * A VM is interrupted only until its backup has begun, but a container in the mode `stop` stays off until the end.
 * These changes show in the guest lists like any other, so a monitoring client has to tell them from failures.
 */
import type { GuestConfig } from '../../model/guests.ts'
import type { NodeContext } from '../../model/model.ts'
import { canCleanUp, startTask, type TaskHandle } from '../../system/tasks.ts'
import { findGuest } from '../guests/guest-configs.ts'
import { kill, launch, setQmpStatus } from '../qemu/qemu-process.ts'

interface GuestBackup {
  place: NodeContext
  task: TaskHandle
  guest: GuestConfig
  /** Reads the volumes and writes the archive. */
  write(): Promise<void>
}

const SHUTDOWN_SECONDS = 5
const PAUSE_SECONDS = 1

export async function backUpInMode(backup: GuestBackup, mode: string): Promise<void> {
  const { place, guest } = backup
  const process = place.node.processes.get(guest.vmid)

  if (guest.type === 'lxc') return process && mode === 'stop' ? backUpStoppingContainer(backup) : backup.write()
  if (!process) return backUpStoppedVm(backup)

  if (mode === 'stop') await restartVm(backup)
  if (mode === 'suspend' && process.qmpstatus === 'running') await pauseVm(backup)
  await backup.write()
}

/** The container is off until its archive is complete. Neither its stop nor its start has a task. */
async function backUpStoppingContainer({ place, task, guest: { vmid }, write }: GuestBackup): Promise<void> {
  task.log('INFO: stopping virtual guest')
  await task.sleep(SHUTDOWN_SECONDS)
  kill(place, vmid, 'shut-down')

  try {
    await write()
  } finally {
    if (canCleanUp(task)) {
      task.log('INFO: restarting vm')
      launch(place, findGuest(place, vmid, 'lxc'))
    }
  }
}

/** QEMU reads the disks, so a VM that is off gets a process that never leaves `prelaunch`. That has no task. */
async function backUpStoppedVm({ place, task, guest, write }: GuestBackup): Promise<void> {
  task.log('INFO: starting kvm to execute backup task')
  launch(place, guest)
  setQmpStatus(place, guest.vmid, 'prelaunch')

  try {
    await write()
  } finally {
    // A VM that somebody has started meanwhile keeps running.
    if (canCleanUp(task) && place.node.processes.get(guest.vmid)?.qmpstatus === 'prelaunch') {
      task.log('INFO: stopping kvm after backup task')
      kill(place, guest.vmid)
    }
  }
}

/** The VM runs again before its disks are read. The shutdown is a task of root@pam, the start is none. */
async function restartVm(backup: GuestBackup): Promise<void> {
  const { place, task, guest } = backup
  task.log('INFO: stopping virtual guest')
  await waitInRootTask(backup, 'qmshutdown', SHUTDOWN_SECONDS)

  kill(place, guest.vmid, 'shut-down')
  launch(place, findGuest(place, guest.vmid))
  task.log('INFO: resume VM')
}

async function pauseVm(backup: GuestBackup): Promise<void> {
  const { place, task, guest } = backup
  task.log('INFO: suspending guest')
  setQmpStatus(place, guest.vmid, 'paused')

  try {
    await waitInRootTask(backup, 'qmpause', PAUSE_SECONDS)
  } finally {
    if (place.node.processes.has(guest.vmid)) setQmpStatus(place, guest.vmid, 'running')
  }
}

async function waitInRootTask({ place, task, guest }: GuestBackup, type: string, seconds: number): Promise<void> {
  const spec = { type, id: String(guest.vmid), user: 'root@pam', tag: 'qm' }
  startTask(place.sim, place.node, spec, (child) => child.sleep(seconds))
  await task.sleep(seconds)
}
