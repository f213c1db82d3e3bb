import { z } from 'zod'
import { arg } from '../core/args.ts'
import { Refused } from '../core/errors.ts'
import { findNode, readResources, seenNow } from '../core/find.ts'
import { fill } from '../core/language.ts'
import { optionalField } from '../core/message.ts'
import { shellOptions } from '../core/shell.ts'
import { chooseStorage } from '../guests/choose-storage.ts'
import { createGuest, nextVmid } from '../guests/create-guest.ts'
import { disksOf } from '../guests/disks.ts'
import { guestTitle, nameKey } from '../guests/guest.ts'
import type { WithWords } from '../guests/guest-command.ts'
import { createNeeds, type WithSteps } from '../guests/guest-job.ts'
import type { GuestRef, Params } from '../proxmox/port.ts'
import { isSameStorage, storageLabel } from '../storage/volumes.ts'
import { backupNeeds, describeBackup, findBackup, isOfEarlierGuest, readBackups, vmidOf } from './backups.ts'

/** What to restore, and where. */
export const RestoreOrder = z.object({
  volid: z.string(),
  kind: z.enum(['qemu', 'lxc']),
  name: z.string(),
  node: z.string(),
  /** Absent: each disk goes to the storage that it was on. */
  storage: z.string().optional(),
})
export type RestoreOrder = z.output<typeof RestoreOrder>

export const restoreNeeds = [...backupNeeds, ...createNeeds]

export const restoreParams = ({ kind, volid, storage }: RestoreOrder): Params =>
  kind === 'qemu' ? { archive: volid, storage } : { ostemplate: volid, restore: true, storage }

/** The same by hand. */
export const restoreLine = (
  { kind, volid, storage }: RestoreOrder,
  vmid: number | undefined,
  options: Params,
): string =>
  `${kind === 'qemu' ? `qmrestore ${volid} ${vmid ?? nextVmid}` : `pct restore ${vmid ?? nextVmid} ${volid}`} ${shellOptions({ storage, ...options })}`

/**
 * Restores a backup as a new guest with new MAC addresses. It may have the IP address of the original, so nothing must start it
 * by accident: it gets neither the original's tags nor its start at boot.
 */
export function restoreCopy(
  context: WithSteps<'choose' | 'create', RestoreOrder & { vmid?: number | undefined }>,
): Promise<GuestRef> {
  const { kind, name } = context.payload
  const copy = { [nameKey(kind)]: name, unique: true, onboot: false, protection: false, tags: 'restored' }
  return createGuest(context, { kind, action: 'restore', params: { ...restoreParams(context.payload), ...copy } })
}

export const restoreArgs = {
  guest: arg.guest(),
  backup: arg.text({ longest: 255 }).optional(),
  node: arg.node().optional(),
  storage: arg.storage().optional(),
}
type RestoreArgs = z.output<z.ZodObject<typeof restoreArgs>>

/**
 * Finds the backup that a person means, and a node and a storage for its disks: by default those of the original, if it still
 * exists and its node is online.
 * @throws Refused `backup-elsewhere`, and as `findBackup` and `chooseStorage`
 */
export async function planRestore(context: WithWords<never, RestoreArgs>) {
  const { args, proxmox, cluster, services, asker, signal } = context
  const words = services.words[asker.language]
  const resources = await readResources(proxmox, signal)
  const list = await readBackups(context, resources)
  const backup = findBackup(list, vmidOf(resources, args.guest, cluster), args.backup)
  const { volid, vmid, kind, storage: source } = backup
  const original = resources.guests.find((guest) => guest.vmid === vmid && guest.kind === kind)
  const storages = seenNow(resources.storages, resources.nodes).filter(({ status }) => status === 'available')
  const nodes = storages.filter((one) => isSameStorage(source, one)).map((one) => one.node)
  const node = findNode(
    resources.nodes,
    args.node ?? nodes.find((one) => one === original?.node) ?? source.node,
    cluster,
  ).name
  if (!nodes.includes(node)) throw new Refused('backup-elsewhere', { storage: storageLabel(source), node, vmid })
  const isOnline = resources.nodes.some(({ name, status }) => name === original?.node && status === 'online')
  const config = original && isOnline ? await proxmox.guestConfig(original, { signal }) : {}
  if (args.backup === undefined && isOfEarlierGuest(backup, config))
    throw new Refused('backup-of-earlier-guest', { vmid })
  const disks = original?.node === node ? disksOf(config) : []
  // The size of the disks in a backup is unknown here; Proxmox refuses those that do not fit.
  const { storage } = chooseStorage(storages, node, {
    kind,
    storage: args.storage ?? disks[0]?.storage,
    disk: { bytes: 0 },
  })
  return {
    resources,
    backup,
    original,
    /** Such as `web1-restored`. */
    nameWith: (suffix: string) => `${(original?.name ?? `guest-${vmid}`).replaceAll(' ', '-').slice(0, 50)}-${suffix}`,
    title: guestTitle(original ?? { kind, vmid, name: '' }),
    order: { volid, kind, node, storage },
    shows: [
      { name: words.guests.backup, value: describeBackup(backup, asker) },
      ...optionalField(words.guests.notes, backup.notes),
      { name: words.labels.node, value: node },
    ],
    warnings: list.unread.length > 0 ? [fill(words.guests.backupsUnread, { storages: list.unread.join(', ') })] : [],
  }
}
