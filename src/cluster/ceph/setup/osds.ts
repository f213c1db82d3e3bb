/**
 * The job steps that wipe a disk and turn it into a Ceph OSD, used by `ceph setup` and `ceph osd replace`.
 *
 * Proxmox only allows root@pam to do either, so both go through root-task.ts: the job sends the request as root, or
 * asks the user to paste a shell command. Either way, we reread the disk just before, because its name may refer to
 * another disk by now, and check that no guest uses it.
 *
 * A task can finish with OK before the OSD is up, so we read the result from the cluster. After a crash, the job finds
 * its task again, or sees that the pasted command has worked.
 */

import type { Permission } from '../../../core/permissions.ts'
import { shellLine } from '../../../core/shell.ts'
import { guardHostDisk } from '../../guests/guards/host-disks.ts'
import { type ChosenDisk, deviceName, requireEmpty, requireWipeable, rereadDisk } from './disks.ts'
import { runRootTask } from './root-task.ts'
import type { StepContext } from './wait.ts'

export const createOsdPermission: Permission = { rootOnly: 'POST /nodes/{node}/ceph/osd' }

/** Builds the shell command that wipes the disk. It includes the node, so it is safe to run in any node's shell. */
export const wipeLine = ({ node, devpath }: ChosenDisk): string =>
  shellLine`pvesh set /nodes/${node}/disks/wipedisk --disk ${devpath}`

export function createOsdLine({ devpath }: Pick<ChosenDisk, 'devpath'>, deviceClass?: string): string {
  if (deviceClass === undefined) return shellLine`pveceph osd create ${devpath}`
  return shellLine`pveceph osd create ${devpath} --crush-device-class ${deviceClass}`
}

export function wipeDisk(context: StepContext<'wipe'>, disk: ChosenDisk, iteration: number): Promise<void> {
  const isEmpty = async (): Promise<boolean> => (await rereadDisk(context.proxmox, disk)).state === 'empty'
  return runRootTask(context, {
    step: 'wipe',
    iteration,
    node: disk.node,
    type: 'wipedisk',
    id: deviceName(disk),
    shellLine: wipeLine(disk),
    async check() {
      requireWipeable(await rereadDisk(context.proxmox, disk))
      await guardHostDisk(context.proxmox, disk)
    },
    send: (root) => root.wipeDisk(disk.node, disk.devpath),
    hasBegun: isEmpty,
    isDone: isEmpty,
  })
}

interface OsdOptions {
  /** The OSD's device class, such as `ssd`. If omitted, Ceph chooses one from the disk's type. */
  deviceClass?: string | undefined
  /**
   * What to wait for. `service` waits until the OSD is up and in. `disk` only waits until the disk belongs to an OSD,
   * which is needed if the OSD may start outside the CRUSH tree.
   */
  awaited: 'service' | 'disk'
}

/**
 * Creates an OSD on the disk, as root@pam or through a pasted command. `iteration` tells apart the disks of one step.
 */
export function createOsd<Step extends string>(
  context: StepContext<NoInfer<Step>>,
  step: Step,
  disk: ChosenDisk,
  iteration: number,
  { deviceClass, awaited }: OsdOptions = { awaited: 'service' },
): Promise<void> {
  const { proxmox } = context
  const { node, devpath } = disk
  const params: Record<string, string> = { dev: devpath }
  if (deviceClass !== undefined) params['crush-device-class'] = deviceClass

  const isOsd = async (): Promise<boolean> => (await rereadDisk(proxmox, disk)).state === 'osd'
  async function isInService(): Promise<boolean> {
    const [{ osdIds }, osds] = await Promise.all([rereadDisk(proxmox, disk), proxmox.cephOsds(node)])
    return osds.some(({ id, isUp, isIn }) => osdIds.includes(id) && isUp && isIn)
  }

  return runRootTask(context, {
    step,
    iteration,
    node,
    type: 'cephcreateosd',
    id: deviceName(disk),
    shellLine: createOsdLine(disk, deviceClass),
    async check() {
      requireEmpty(await rereadDisk(proxmox, disk))
      await guardHostDisk(proxmox, disk)
    },
    send: (root) => root.createOsd(node, params),
    hasBegun: isOsd,
    isDone: awaited === 'service' ? isInService : isOsd,
  })
}
