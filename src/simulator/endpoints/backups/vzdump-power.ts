/**
 * Simulates how a backup stops, pauses and restarts a guest. What happens to a running guest depends on the backup
 * mode:
 *
 * - `snapshot` leaves it running.
 * - `suspend` briefly pauses a VM.
 * - `stop` shuts it down. A VM restarts before its disks are read, but a container stays off until the backup ends.
 *
 * These state changes show up in the guest lists like any others, and only some of them have their own task. A
 * monitoring client therefore has to distinguish them from failures.
 */
import type { GuestConfig } from '../../model/guests.ts'
import type { NodeContext } from '../../model/model.ts'
import { canCleanUp, startTask, type TaskHandle } from '../../system/tasks.ts'
import { findGuest } from '../guests/guest-configs.ts'
import { kill, launch, setQmpStatus } from '../qemu/qemu-process.ts'

interface GuestBackup {
  /** The simulator and the node that the guest is on. */
  place: NodeContext
  task: TaskHandle
  guest: GuestConfig
  /** Reads the volumes and writes the archive. */
  write(): Promise<void>
}

const SHUTDOWN_SECONDS = 5
const PAUSE_SECONDS = 1

/** Calls `backup.write`, and changes the guest's power state around it as `mode` requires. */
export async function backUpInMode(backup: GuestBackup, mode: string): Promise<void> {
  const { place, guest } = backup
  const process = place.node.processes.get(guest.vmid)

  if (guest.type === 'lxc') return process && mode === 'stop' ? backUpStoppingContainer(backup) : backup.write()
  if (!process) return backUpStoppedVm(backup)

  if (mode === 'stop') await restartVm(backup)
  if (mode === 'suspend' && process.qmpstatus === 'running') await pauseVm(backup)
  await backup.write()
}

/** Keeps the container off until its archive is complete. Neither the stop nor the restart appears as a task. */
async function backUpStoppingContainer({ place, task, guest: { vmid }, write }: GuestBackup): Promise<void> {
  task.log('INFO: stopping virtual guest')
  await task.sleep(SHUTDOWN_SECONDS)
  kill(place, vmid, 'shut-down')

  try {
    await write()
  } finally {
    // Restart the container even if the backup failed, unless the node has lost power.
    if (canCleanUp(task)) {
      task.log('INFO: restarting vm')
      launch(place, findGuest(place, vmid, 'lxc'))
    }
  }
}

/**
 * Backs up a stopped VM. Since QEMU is what reads the disks, this starts a QEMU process that stays in the `prelaunch`
 * state, without a task.
 */
async function backUpStoppedVm({ place, task, guest, write }: GuestBackup): Promise<void> {
  task.log('INFO: starting kvm to execute backup task')
  launch(place, guest, { isForBackup: true })
  setQmpStatus(place, guest.vmid, 'prelaunch')

  try {
    await write()
  } finally {
    // Leave the VM running if someone has started it in the meantime.
    if (canCleanUp(task) && place.node.processes.get(guest.vmid)?.qmpstatus === 'prelaunch') {
      task.log('INFO: stopping kvm after backup task')
      kill(place, guest.vmid)
    }
  }
}

/** Shuts the VM down and starts it again. The shutdown appears as a task of `root@pam`, but the start has no task. */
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

/** Waits for `seconds`, while a placeholder task of the given type, owned by `root@pam`, shows in the task list. */
async function waitInRootTask({ place, task, guest }: GuestBackup, type: string, seconds: number): Promise<void> {
  const spec = { type, id: String(guest.vmid), user: 'root@pam', tag: 'qm' }
  startTask(place.sim, place.node, spec, (child) => child.sleep(seconds))
  await task.sleep(seconds)
}
