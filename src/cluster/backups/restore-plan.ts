/**
 * What `backup restore` and `backup verify` find out before anything is restored: which backup is meant, on which node
 * and storages it goes, and whether an API token can do it. Nothing is changed here.
 *
 * A backup contains the guest's configuration (`archived`), which is compared with that of the guest that has its VMID
 * now (`current`). VMIDs are reused, so that guest may be another one, and is then not treated as the original.
 *
 * Proxmox restores some settings only for root@pam, such as a container's bind mounts or a VM's USB device.
 * `restoreCompletely` then plans a root login; `restoreByToken` leaves them out where it can.
 */

import type { z } from 'zod'
import type { CommonPlanContext } from '../../core/command.ts'
import { UserError } from '../../core/errors.ts'
import { findNode, markOfflineStorages, readResources } from '../../core/guests/find.ts'
import { interpolate } from '../../core/language.ts'
import { type Field, optionalField } from '../../core/message.ts'
import type { GuestPlacement } from '../../core/order.ts'
import type { Strings } from '../../core/ports.ts'
import { arg, MiB } from '../../core/values/args.ts'
import type { Guest, GuestConfig, Resources } from '../../proxmox/port.ts'
import type { ChosenDay } from '../guests/chosen-day.ts'
import { parseConfig } from '../guests/config/parse.ts'
import {
  type ClosedNodes,
  listMostOpen,
  readClosedNodes,
  refuseClosedChoice,
  warnOfClosedNode,
} from '../guests/create/closed-nodes.ts'
import { type CurrentWork, placeGuest, readCurrentWork } from '../guests/create/placement.ts'
import { guestTitle, nameKey } from '../guests/guest.ts'
import { isSameStorage, storageLabel } from '../storage/volumes.ts'
import { type Backup, backupId, describeBackup, readBackupConfig, vmidOf } from './backups.ts'
import { findNamedBackup, findNewestBackup, limitToDay, toDated } from './find-backup.ts'
import {
  type GuestBackups,
  hasOtherHardware,
  isOnOnlineNode,
  looksLikeOtherGuest,
  readGuestBackups,
} from './ownership.ts'
import { findRootOnlyKeys, type RestorePayload } from './restore.ts'
import { type DiskPlacement, describeDisks, isOnOneStorage, mountParams, placeDisks } from './restore-storage.ts'

export const restoreArgs = {
  guest: arg.guest(),
  backup: arg.text({ longest: 255 }).optional(),
  node: arg.node().optional(),
  storage: arg.storage('images', 'rootdir').optional(),
}
type Context = CommonPlanContext<z.output<z.ZodObject<typeof restoreArgs>> & { overwrite?: boolean }>

const maxBaseNameLength = 50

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
  nodeChoice: Omit<GuestPlacement, 'name'>
  placement: DiskPlacement
  /** The settings that Proxmox restores only for root@pam. */
  rootOnlyKeys: string[]
  /** What cards call the guest of the backup. */
  title: string
  /** Such as `web1-restored`. */
  nameWith(suffix: string): string
  fields: Field[]
}

/**
 * Finds the backup that a person means, and a node and storages for its disks: by default those of the original.
 * @throws UserError `backup-elsewhere`, `only-closed-node`, `not-of-day`, and as find-backup.ts and `placeDisks`
 */
export async function planRestore(context: Context, day: ChosenDay | undefined): Promise<RestorePlan> {
  const { args, proxmox, services, caller, signal } = context
  const strings = services.strings[caller.language]
  const resources = await readResources(proxmox, signal)

  const chosen = await chooseBackup(context, resources, day)
  const { backup, original, archived, current } = chosen
  const { vmid, kind } = backup

  const storages = markOfflineStorages(resources.storages, resources.nodes).filter(
    ({ status }) => status === 'available',
  )
  const [closed, work] = await Promise.all([readClosedNodes(context, resources.nodes), readCurrentWork(context)])
  const nodeChoice = chooseRestoreNode(context, chosen, { ...resources, storages }, { closed, work })
  const node = nodeChoice.nodes[0]!

  const name = original?.name ?? archived[nameKey(kind)] ?? ''
  return {
    ...chosen,
    warnings: [...chosen.warnings, ...warnOfClosedNode(node, closed, strings)],
    resources,
    node,
    nodeChoice,
    placement: placeDisks({ kind, node, storages, given: args.storage, archived, current }),
    rootOnlyKeys: findRootOnlyKeys(kind, Object.keys(archived).length > 0 ? archived : current),
    title: guestTitle({ kind, vmid, name }),
    nameWith: (suffix) => `${(name || `guest-${vmid}`).replaceAll(' ', '-').slice(0, maxBaseNameLength)}-${suffix}`,
    fields: [
      { name: strings.guests.backup, value: describeBackup(backup, caller) },
      ...optionalField(strings.guests.notes, backup.notes),
      { name: strings.labels.node, value: node },
    ],
  }
}

async function chooseBackup(context: Context, resources: Resources, day: ChosenDay | undefined): Promise<ChosenBackup> {
  const { args, proxmox, cluster, services, caller, signal } = context
  const { backups: texts } = services.strings[caller.language]
  const vmid = vmidOf(resources, args.guest, cluster)
  const guest = resources.guests.find((candidate) => candidate.vmid === vmid)

  const all = await readGuestBackups(context, resources, vmid)
  const list = day && args.backup === undefined ? limitToDay(all, vmid, day) : all
  const backup =
    args.backup === undefined ? findNewestBackup(list, vmid, guest?.kind) : findNamedBackup(list, vmid, args.backup)
  day?.requireIncludes(toDated(backup), vmid)

  const archived = (await readBackupConfig(context, backup)) ?? {}
  const current = guest && isOnOnlineNode(resources, guest) ? await proxmox.guestConfig(guest, { signal }) : {}
  const warnings = warnOfDoubtfulBackup(context, list, { backup, archived })

  // Without the history of the VMID, only the configurations can tell whose backup it is.
  const isOfEarlierGuest =
    list.ofEarlierGuests.includes(backup) || (!list.hasHistory && looksLikeOtherGuest(archived, current))
  if (guest && isOfEarlierGuest) {
    warnings.push(interpolate(texts.ofEarlierGuest, { vmid, guest: guestTitle(guest) }))
    return { backup, original: undefined, archived, current: {}, warnings }
  }

  if (!list.hasHistory && hasOtherHardware(archived, current)) warnings.push(interpolate(texts.otherHardware, { vmid }))
  return { backup, original: guest, archived, current, warnings }
}

function warnOfDoubtfulBackup(
  { args, services, caller }: Context,
  { backups, unread }: GuestBackups,
  { backup, archived }: Pick<ChosenBackup, 'backup' | 'archived'>,
): string[] {
  const strings = services.strings[caller.language]
  const warnings: string[] = []
  if (unread.length > 0) warnings.push(interpolate(strings.guests.backupsUnread, { storages: unread.join(', ') }))
  if (Object.keys(archived).length === 0) warnings.push(strings.backups.configUnread)
  if (backup.isDamaged) warnings.push(strings.backups.isDamaged)

  const [newest = backup] = backups
  const hasSkippedNewest = args.backup === undefined && newest !== backup
  if (hasSkippedNewest) warnings.push(interpolate(strings.backups.skippedDamaged, { id: backupId(newest) }))
  return warnings
}

/** A node that can read the backup: the named one, else that of the original unless it is closed or other jobs need it. */
function chooseRestoreNode(
  { args, cluster }: Context,
  { backup, original, archived }: ChosenBackup,
  resources: Resources,
  { closed, work }: { closed: ClosedNodes; work: CurrentWork },
): RestorePlan['nodeChoice'] {
  const { nodes, storages } = resources
  const nodesWithBackup = storages.filter((entry) => isSameStorage(backup.storage, entry)).map(({ node }) => node)
  const usualNode = nodesWithBackup.find((name) => name === original?.node) ?? backup.storage.node

  // A guest that is overwritten stays on its node.
  const isFixed = args.node !== undefined || args.overwrite
  const candidates = isFixed
    ? [findNode(nodes, args.node ?? usualNode, cluster)]
    : [usualNode, ...nodesWithBackup.toSorted()].map((name) => ({ name }))
  const memoryBytes = parseConfig(archived).memoryMiB * MiB
  const choice = placeGuest({ nodes: listMostOpen(candidates, closed), memoryBytes, prefers: 'usual' }, resources, work)

  const node = findNode(nodes, choice.nodes[0]!, cluster).name
  if (!isFixed) refuseClosedChoice(node, closed)
  if (nodesWithBackup.includes(node)) return choice
  throw new UserError('backup-elsewhere', { storage: storageLabel(backup.storage), node, vmid: backup.vmid })
}

/** A restore before its guest has a name, with what people should know about the way it is done. */
export interface RestoreMethod {
  order: Omit<RestorePayload, 'name'>
  warnings: string[]
}

function createBaseOrder({ backup: { volid, kind }, node, placement }: RestorePlan): RestoreMethod['order'] {
  const order = { volid, kind, node, storage: placement.storage }
  return kind === 'qemu' || isOnOneStorage(placement) ? order : { ...order, mounts: mountParams(placement) }
}

/** Restores everything in the backup, as root@pam where that is needed. */
export function restoreCompletely(plan: RestorePlan, strings: Strings): RestoreMethod {
  const { rootOnlyKeys, archived } = plan
  const order = createBaseOrder(plan)
  if (rootOnlyKeys.length === 0) return { order, warnings: [] }

  order.rootOnlyKeys = rootOnlyKeys
  if (order.mounts) {
    const { hostPaths } = parseConfig(archived)
    order.hostMounts = Object.fromEntries(hostPaths.map(({ key }) => [key, archived[key]!]))
  }

  const warnings = [interpolate(strings.backups.needsRoot, { keys: rootOnlyKeys.join(', ') })]
  if (order.kind === 'lxc') warnings.push(strings.backups.withoutRoot)
  return { order, warnings }
}

/**
 * Restores what a token can. A mapped device works if the token has `Mapping.Use`.
 * @throws UserError `restore-needs-root` for a VM with a device of its node, which cannot be left out
 */
export function restoreByToken(plan: RestorePlan, strings: Strings): RestoreMethod {
  const { rootOnlyKeys, archived, placement, backup } = plan
  const order = createBaseOrder(plan)
  const { devices, hostPaths } = parseConfig(archived)
  const keys = rootOnlyKeys.join(', ')

  const hasNodeDevice = devices.some(({ key, kind }) => kind === 'host' && rootOnlyKeys.includes(key))
  if (hasNodeDevice) throw new UserError('restore-needs-root', { keys, vmid: backup.vmid, id: backupId(backup) })
  if (rootOnlyKeys.length === 0 || order.kind === 'qemu') return { order, warnings: [] }

  // Given its volumes one by one, Proxmox ignores the mount points in the backup.
  if (hostPaths.length > 0) order.mounts = mountParams(placement)
  return { order, warnings: [interpolate(strings.backups.leftOut, { keys })] }
}

/** Where the disks will be. */
export function storageField(
  order: RestoreMethod['order'],
  { placement, archived }: RestorePlan,
  { labels }: Strings,
): Field[] {
  if (order.mounts) return optionalField(labels.storage, describeDisks(placement.disks))
  return optionalField(labels.storage, order.storage ?? describeDisks(parseConfig(archived).disks))
}
