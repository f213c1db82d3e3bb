/** Turns disks into OSDs. */
import type { Need } from '../../core/needs.ts'
import { shellLine } from '../../core/shell.ts'
import { type ChosenDisk, deviceName, requireEmpty, rereadDisk } from './disks.ts'
import { runRootTask } from './root-task.ts'
import type { StepContext } from './wait.ts'

export const createOsdNeed: Need = { rootOnly: 'POST /nodes/{node}/ceph/osd' }

/** The line names its node, so it wipes the right disk in any node's shell. */
export const wipeLine = ({ node, devpath }: ChosenDisk): string =>
  shellLine`pvesh set /nodes/${node}/disks/wipedisk --disk ${devpath}`
export const createOsdLine = ({ devpath }: ChosenDisk): string => shellLine`pveceph osd create ${devpath}`

export function wipeDisk(context: StepContext<'wipe'>, disk: ChosenDisk, round: number): Promise<void> {
  const isEmpty = async (): Promise<boolean> => (await rereadDisk(context.proxmox, disk)).state === 'empty'
  return runRootTask(context, {
    step: 'wipe',
    round,
    node: disk.node,
    type: 'wipedisk',
    id: deviceName(disk),
    shellLine: wipeLine(disk),
    async check(): Promise<void> {
      const current = await rereadDisk(context.proxmox, disk)
      if (current.state !== 'has-data') requireEmpty(current)
    },
    send: (root) => root.wipeDisk(disk.node, disk.devpath),
    hasBegun: isEmpty,
    isDone: isEmpty,
  })
}

/** Returns when the new OSD is up and in. */
export function createOsd<Step extends string>(
  context: StepContext<NoInfer<Step>>,
  step: Step,
  disk: ChosenDisk,
  round: number,
): Promise<void> {
  const { proxmox } = context
  const { node, devpath } = disk
  return runRootTask(context, {
    step,
    round,
    node,
    type: 'cephcreateosd',
    id: deviceName(disk),
    shellLine: createOsdLine(disk),
    check: async () => requireEmpty(await rereadDisk(proxmox, disk)),
    send: (root) => root.createOsd(node, { dev: devpath }),
    hasBegun: async () => (await rereadDisk(proxmox, disk)).state === 'osd',
    async isDone(): Promise<boolean> {
      const [{ osdIds }, osds] = await Promise.all([rereadDisk(proxmox, disk), proxmox.cephOsds(node)])
      return osds.some(({ id, isUp, isIn }) => osdIds.includes(id) && isUp && isIn)
    },
  })
}
