/**
 * The job steps that wipe a disk and turn it into an OSD, Ceph's daemon for one disk.
 *
 * Proxmox allows both only to root@pam, so they go through root-task.ts: the job sends the call as root, or a person
 * pastes the line. Either way the disk is read again just before, since its name may belong to another disk by now.
 *
 * A task can end with OK before the OSD is up, so the result is read from the cluster. After a crash the job finds its
 * task again, or sees that the pasted line has worked.
 */
import type { Permission } from '../../../core/permissions.ts'
import { shellLine } from '../../../core/shell.ts'
import { type ChosenDisk, deviceName, requireEmpty, requireWipeable, rereadDisk } from './disks.ts'
import { runRootTask } from './root-task.ts'
import type { StepContext } from './wait.ts'

export const createOsdPermission: Permission = { rootOnly: 'POST /nodes/{node}/ceph/osd' }

/** The line names its node, so it wipes the right disk in any node's shell. */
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
    check: async () => requireWipeable(await rereadDisk(context.proxmox, disk)),
    send: (root) => root.wipeDisk(disk.node, disk.devpath),
    hasBegun: isEmpty,
    isDone: isEmpty,
  })
}

interface OsdOptions {
  /** Without it Ceph chooses by the type of the disk. */
  deviceClass?: string | undefined
  /** `service`: until the OSD is up and in. `disk`: until its disk is in use, for an OSD that may start outside of the CRUSH tree. */
  awaited: 'service' | 'disk'
}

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
    check: async () => requireEmpty(await rereadDisk(proxmox, disk)),
    send: (root) => root.createOsd(node, params),
    hasBegun: isOsd,
    isDone: awaited === 'service' ? isInService : isOsd,
  })
}
