/** What `backup restore` and `backup verify` find out before anything is restored. */
import type { z } from 'zod'
import { arg } from '../../core/args.ts'
import { Refused } from '../../core/errors.ts'
import { findNode, readResources, seenNow } from '../../core/guests/find.ts'
import { fill } from '../../core/language.ts'
import { type Field, optionalField } from '../../core/message.ts'
import type { Words } from '../../core/ports.ts'
import type { Guest, GuestConfig, Resources } from '../../proxmox/port.ts'
import { parseConfig } from '../guests/config/parse.ts'
import { openFirst, readClosedNodes, refuseClosedChoice, warnOfClosedNode } from '../guests/create/closed-nodes.ts'
import { guestTitle, nameKey } from '../guests/guest.ts'
import type { WithWords } from '../guests/guest-command.ts'
import { isSameStorage, storageLabel } from '../storage/volumes.ts'
import { type Backup, backupId, describeBackup, readBackupConfig, vmidOf } from './backups.ts'
import { findNamedBackup, findNewestBackup } from './find-backup.ts'
import { hasOtherHardware, isOnOnlineNode, looksLikeOtherGuest, readGuestBackups } from './ownership.ts'
import { findRootOnlyKeys, type RestoreOrder } from './restore.ts'
import { describeDisks, isOnOneStorage, mountParams, type Placement, placeDisks } from './restore-storage.ts'

export const restoreArgs = {
  guest: arg.guest(),
  backup: arg.text({ longest: 255 }).optional(),
  node: arg.node().optional(),
  storage: arg.storage('images', 'rootdir').optional(),
}
type Context = WithWords<never, z.output<z.ZodObject<typeof restoreArgs>> & { overwrite?: boolean }>

interface ChosenBackup {
  backup: Backup
  /** The guest that the backup is of, unless it was deleted. */
  original: Guest | undefined
  /** The configuration in the backup, and that of the original now. Each is empty if it is unknown. */
  archived: GuestConfig
  current: GuestConfig
  warnings: string[]
}

export interface RestorePlan extends ChosenBackup {
  resources: Resources
  node: string
  placement: Placement
  /** The settings that Proxmox restores only for root@pam. */
  rootOnlyKeys: string[]
  /** What cards call the guest of the backup. */
  title: string
  /** Such as `web1-restored`. */
  nameWith(suffix: string): string
  shows: Field[]
}

async function chooseBackup(context: Context, resources: Resources): Promise<ChosenBackup> {
  const { args, proxmox, cluster, services, asker, signal } = context
  const { backups: texts, guests: guestTexts } = services.words[asker.language]
  const vmid = vmidOf(resources, args.guest, cluster)
  const guest = resources.guests.find((one) => one.vmid === vmid)
  const list = await readGuestBackups(context, resources, vmid)
  const backup =
    args.backup === undefined ? findNewestBackup(list, vmid, guest?.kind) : findNamedBackup(list, vmid, args.backup)
  const archived = (await readBackupConfig(context, backup)) ?? {}
  const current = guest && isOnOnlineNode(resources, guest) ? await proxmox.guestConfig(guest, { signal }) : {}
  const warnings: string[] = []
  if (list.unread.length > 0) warnings.push(fill(guestTexts.backupsUnread, { storages: list.unread.join(', ') }))
  if (Object.keys(archived).length === 0) warnings.push(texts.configUnread)
  if (backup.isDamaged) warnings.push(texts.isDamaged)
  const [newest = backup] = list.backups
  if (args.backup === undefined && newest !== backup)
    warnings.push(fill(texts.skippedDamaged, { id: backupId(newest) }))
  const isOfEarlierGuest =
    list.ofEarlierGuests.includes(backup) || (!list.hasHistory && looksLikeOtherGuest(archived, current))
  if (guest && isOfEarlierGuest) {
    warnings.push(fill(texts.ofEarlierGuest, { vmid, guest: guestTitle(guest) }))
    return { backup, original: undefined, archived, current: {}, warnings }
  }
  if (!list.hasHistory && hasOtherHardware(archived, current)) warnings.push(fill(texts.otherHardware, { vmid }))
  return { backup, original: guest, archived, current, warnings }
}

/**
 * Finds the backup that a person means, and a node and storages for its disks: by default those of the original.
 * @throws Refused `backup-elsewhere`, `only-closed-node`, and as `findNewestBackup`, `findNamedBackup` and `placeDisks`
 */
export async function planRestore(context: Context): Promise<RestorePlan> {
  const { args, proxmox, cluster, services, asker, signal } = context
  const words = services.words[asker.language]
  const resources = await readResources(proxmox, signal)
  const chosen = await chooseBackup(context, resources)
  const { backup, original, archived, current } = chosen
  const { vmid, kind, storage: source } = backup
  const storages = seenNow(resources.storages, resources.nodes).filter(({ status }) => status === 'available')
  const nodes = storages.filter((one) => isSameStorage(source, one)).map((one) => one.node)
  const closed = await readClosedNodes(context, resources.nodes)
  const usualNode = nodes.find((one) => one === original?.node) ?? source.node
  // A guest that is overwritten stays on its node.
  const isChosenHere = args.node === undefined && !args.overwrite
  const [best] = openFirst(
    [usualNode, ...nodes.toSorted()].map((name) => ({ name })),
    closed,
  )
  const node = findNode(resources.nodes, isChosenHere ? best!.name : (args.node ?? usualNode), cluster).name
  if (isChosenHere) refuseClosedChoice(node, closed)
  if (!nodes.includes(node)) throw new Refused('backup-elsewhere', { storage: storageLabel(source), node, vmid })
  const name = original?.name ?? archived[nameKey(kind)] ?? ''
  return {
    ...chosen,
    warnings: [...chosen.warnings, ...warnOfClosedNode(node, closed, words)],
    resources,
    node,
    placement: placeDisks({ kind, node, storages, given: args.storage, archived, current }),
    rootOnlyKeys: findRootOnlyKeys(kind, Object.keys(archived).length > 0 ? archived : current),
    title: guestTitle({ kind, vmid, name }),
    nameWith: (suffix) => `${(name || `guest-${vmid}`).replaceAll(' ', '-').slice(0, 50)}-${suffix}`,
    shows: [
      { name: words.guests.backup, value: describeBackup(backup, asker) },
      ...optionalField(words.guests.notes, backup.notes),
      { name: words.labels.node, value: node },
    ],
  }
}

/** A restore before its guest has a name, with what people should know about the way it is done. */
export interface RestoreMethod {
  order: Omit<RestoreOrder, 'name'>
  warnings: string[]
}

function plainOrder({ backup: { volid, kind }, node, placement }: RestorePlan): RestoreMethod['order'] {
  const order = { volid, kind, node, storage: placement.storage }
  return kind === 'qemu' || isOnOneStorage(placement) ? order : { ...order, mounts: mountParams(placement) }
}

/** Restores everything in the backup, as root@pam where that is needed. */
export function restoreCompletely(plan: RestorePlan, words: Words): RestoreMethod {
  const { rootOnlyKeys, archived } = plan
  const order = plainOrder(plan)
  if (rootOnlyKeys.length === 0) return { order, warnings: [] }
  order.rootOnlyKeys = rootOnlyKeys
  if (order.mounts)
    order.hostMounts = Object.fromEntries(parseConfig(archived).hostPaths.map(({ key }) => [key, archived[key]!]))
  const warnings = [fill(words.backups.needsRoot, { keys: rootOnlyKeys.join(', ') })]
  if (order.kind === 'lxc') warnings.push(words.backups.withoutRoot)
  return { order, warnings }
}

/**
 * Restores what a token can. A mapped device works if the token has `Mapping.Use`.
 * @throws Refused `restore-needs-root` for a VM with a device of its node, which cannot be left out
 */
export function restoreByToken(plan: RestorePlan, words: Words): RestoreMethod {
  const { rootOnlyKeys, archived, placement, backup } = plan
  const order = plainOrder(plan)
  const { devices, hostPaths } = parseConfig(archived)
  const keys = rootOnlyKeys.join(', ')
  if (devices.some(({ key, kind }) => kind === 'host' && rootOnlyKeys.includes(key))) {
    throw new Refused('restore-needs-root', { keys, vmid: backup.vmid, id: backupId(backup) })
  }
  if (rootOnlyKeys.length === 0 || order.kind === 'qemu') return { order, warnings: [] }
  // Given its volumes one by one, Proxmox ignores the mount points in the backup.
  if (hostPaths.length > 0) order.mounts = mountParams(placement)
  return { order, warnings: [fill(words.backups.leftOut, { keys })] }
}

/** Where the disks will be. */
export function storageField(
  order: RestoreMethod['order'],
  { placement, archived }: RestorePlan,
  { labels }: Words,
): Field[] {
  if (order.mounts) return optionalField(labels.storage, describeDisks(placement.disks))
  return optionalField(labels.storage, order.storage ?? describeDisks(parseConfig(archived).disks))
}
