import { formatSize, MiB } from '../core/args.ts'
import { Refused } from '../core/errors.ts'
import { fill } from '../core/language.ts'
import type { Words } from '../core/ports.ts'
import type { ChangeEffect } from '../core/worker.ts'
import type { GuestConfig, GuestRef, StorageOnNode } from '../proxmox/port.ts'
import { type Drive, drivesOf, type GuestFacts } from './guest.ts'
import type { GuestPlan } from './guest-command.ts'
import { runTask, type WithSteps } from './guest-job.ts'

/** The drives that are no CD-ROM drives. */
export const disksOf = (config: GuestConfig): Drive[] => drivesOf(config).filter(({ cdrom }) => !cdrom)

/**
 * The drive with this key, or without one the only disk. Those for UEFI and the TPM do not count as another one.
 * @throws Refused `which-disk`
 */
export function findDisk({ config, guest }: GuestFacts, given: string | undefined): Drive {
  const disks = disksOf(config)
  const [disk, other] = disks.filter(({ key }) =>
    given === undefined ? !/^(?:efidisk|tpmstate)/.test(key) : key === given,
  )
  if (disk && !other) return disk
  throw new Refused('which-disk', { vmid: guest.vmid, disks: disks.map(({ key }) => key).join(', ') || '-' })
}

/** Grows a disk to `bytes`, unless it is that large already. The size is absolute, so it never grows twice. */
export async function growDisk(
  context: WithSteps<'resize'> & { change(step: 'resize', look: ChangeEffect): Promise<unknown> },
  guest: GuestRef,
  { disk, bytes, digest }: { disk: string; bytes: number; digest?: string | undefined },
): Promise<void> {
  const { proxmox, step, change } = context
  const isDone = async () =>
    (disksOf(await proxmox.guestConfig(guest)).find(({ key }) => key === disk)?.bytes ?? 0) >= bytes
  if (await step('resize', isDone, 0)) return
  const send = () => proxmox.resizeDisk(guest, { disk, size: `${Math.ceil(bytes / MiB)}M`, digest })
  const hasTask = guest.kind === 'lxc' || (await proxmox.capabilities()).version.major >= 8
  if (hasTask) await runTask(context, 'resize', { guest, type: 'resize', send: async () => (await send())! })
  else await change('resize', { call: 'PUT /nodes/{node}/qemu/{vmid}/resize', id: String(guest.vmid), isDone, send })
  if (!(await isDone())) throw new Refused('not-there-after', { what: `${disk}: ${formatSize(bytes)}` })
}

/** A disk on local storage ends the failover of a guest under HA, so that needs a confirmation. */
export const riskOfLocalDisk = (
  { state }: GuestFacts,
  { storage, shared }: StorageOnNode,
  words: Words,
): Pick<GuestPlan, 'warnings' | 'risk'> =>
  state.haManaged && !shared ? { warnings: [fill(words.guests.notShared, { storage })], risk: 'endangers' } : {}
