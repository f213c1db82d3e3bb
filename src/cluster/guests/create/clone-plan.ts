/**
 * Plans the cloning of a guest or template, and rejects up front what Proxmox would reject. Nothing is changed here.
 *
 * A full clone copies every disk. A linked clone shares a template's disks and stores only the differences, so it is
 * created instantly, but it needs a storage that supports this and must stay on that storage. Templates get a linked
 * clone by default where possible. Proxmox can only clone to another node if the source is on shared storage.
 */

import type { JobPlan } from '../../../core/command.ts'
import { UserError } from '../../../core/errors.ts'
import { findNode } from '../../../core/guests/find.ts'
import { interpolate } from '../../../core/language.ts'
import { type Field, optionalField } from '../../../core/message.ts'
import type { GuestPlacement } from '../../../core/order.ts'
import type { Strings } from '../../../core/ports.ts'
import { shellOptions } from '../../../core/shell.ts'
import { formatSize } from '../../../core/values/args.ts'
import type { StorageOnNode } from '../../../proxmox/port.ts'
import { lacksLinkedClones, snapshotSupport } from '../../storage/storage-features.ts'
import type { Disk } from '../config/drives.ts'
import type { FixedAddress } from '../config/nics.ts'
import { parseConfig } from '../config/parse.ts'
import type { GuestFacts } from '../guest.ts'
import { warnOfLocalStorage } from '../site-advice.ts'
import { findStorageOnNode } from './choose-storage.ts'
import { shellNextVmid } from './choose-vmid.ts'
import { type ClonePayload, cloneOptions } from './clone-guest.ts'
import {
  type CloneContext,
  listStoragesToShare,
  refuseOlderTarget,
  refuseUnfitRoute,
  refuseUnfitSource,
  refuseUnsafeMirror,
  type WantedClone,
} from './clone-refusals.ts'
import { type ClosedNodes, warnOfClosedNode } from './closed-nodes.ts'
import { checkRoom, refuseInactiveStorages, refuseUnacceptedGuest, withRoomWarnings } from './creation-checks.ts'
import { warnOfNamesakes } from './namesakes.ts'
import { toStorageLock } from './placement.ts'

interface PlannedClone {
  /** The payload for the job that makes the clone. */
  order: ClonePayload
  /** The parts of the plan that are the same for every command that clones. */
  plan: Pick<JobPlan, 'node' | 'defaults' | 'placement' | 'fields' | 'warnings' | 'risk'>
  /** The equivalent `qm clone` or `pct clone` command. */
  shellLine: string
}

/**
 * Decides whether to make a full or linked clone of `source` and on which storage, and builds the job payload and plan.
 * @throws UserError if Proxmox wouldn't be able to create the clone
 */
export async function planClone(
  context: CloneContext,
  source: GuestFacts,
  wanted: WantedClone,
  { closed, placement }: { closed: ClosedNodes; placement: Omit<GuestPlacement, 'name'> },
): Promise<PlannedClone> {
  const { cluster, strings } = context
  const { guest } = source
  const { name, vmid, pool } = wanted

  // Reject what Proxmox can't do, and find the storages that the disks go to.
  await refuseUnfitSource(context, source)
  const full = isFullClone(source, wanted)
  const node = findNode(source.nodes, wanted.node, cluster).name
  await refuseUnfitRoute(context, source, { ...wanted, node })

  const targets = findTargetStorages(source, node, wanted.storage)
  const storages = targets.map(({ storage }) => storage)
  // The source's node reads and writes all the disks, even if the clone is for another node.
  const usedNames = [...parseConfig(source.config).disks, ...storages].map(({ storage }) => storage)
  await refuseInactiveStorages(
    context,
    usedNames.flatMap((used) => findStorageOnNode(source.storages, guest.node, used) ?? []),
  )

  const roomWarnings: string[] = []
  for (const { storage, disks } of full ? targets : []) {
    roomWarnings.push(...(await checkRoom(context, storage, { bytes: sumBytes(disks), kind: guest.kind })))
  }
  await refuseUnsafeMirror(context, source, wanted.storage && storages[0]?.storage)
  await Promise.all([
    refuseUnacceptedGuest(context, source.nodes, wanted),
    refuseOlderTarget(context, guest.node, node),
  ])

  // Build the job's payload.
  const order: ClonePayload = { source: guest.vmid, kind: guest.kind, name, node, full, vmid, pool }
  if (wanted.storage !== undefined) order.storage = storages[0]?.storage
  // Request qcow2 on file-based storage. Otherwise the copy keeps its source's format, and raw files prevent snapshots.
  const isOnImageFiles = storages.length > 0 && storages.every(({ type }) => snapshotSupport(type) === 'qcow2')
  if (full && guest.kind === 'qemu' && isOnImageFiles) order.format = 'qcow2'

  // Describe the clone for the user. Snippets aren't copied, so warn about those that the target node may not have.
  const unreachableSnippets = parseConfig(source.config).snippets.filter(
    ({ storage }) => node !== guest.node && !findStorageOnNode(source.storages, node, storage)?.shared,
  )
  const plan: PlannedClone['plan'] = {
    // The clone task runs on the source's node, even if the clone ends up on another.
    node: guest.node,
    defaults: { node },
    placement: { ...placement, name, storages: storages.map(toStorageLock) },
    fields: [
      ...optionalField('VMID', vmid?.toString()),
      { name: strings.newGuest.source, value: `${guest.name} (${guest.vmid})` },
      { name: strings.labels.node, value: node },
      { name: strings.newGuest.clone, value: full ? strings.newGuest.full : strings.newGuest.linked },
      ...optionalField(strings.labels.storage, storages.map(({ storage }) => storage).join(', ')),
      ...optionalField(strings.newGuest.copies, full && formatSize(sumBytes(parseConfig(source.config).disks))),
      ...optionalField('Pool', pool),
    ],
    warnings: [
      ...unreachableSnippets.map(({ volid }) => interpolate(strings.newGuest.needsSnippet, { snippet: volid, node })),
      ...warnOfClosedNode(node, closed, strings),
      ...storages.flatMap((storage) => warnOfLocalStorage(storage, source, strings)),
    ],
  }

  const options = shellOptions(cloneOptions(order, guest.node))
  return {
    order,
    plan: warnOfNamesakes(withRoomWarnings(plan, roomWarnings), { name, guests: source.guests }, strings),
    shellLine: `${source.tool} clone ${guest.vmid} ${vmid ?? shellNextVmid} ${options}   # ${guest.node}`,
  }
}

/** Returns a warning field with the static IP addresses that the clone inherits. Only its MAC addresses are new. */
export function warnOfInheritedAddresses(addresses: readonly FixedAddress[], { newGuest }: Strings): Field[] {
  const value = addresses.map(({ key, cidr }) => `${key}: ${cidr}`).join(', ')
  return value === '' ? [] : [{ name: newGuest.inherited, value, tone: 'warning' }]
}

/** Returns the field which says that a copy won't start at boot, or no field if its source doesn't either. */
export const describeClearedOnboot = ({ config }: GuestFacts, { newGuest }: Strings): Field[] =>
  optionalField(newGuest.onboot, parseConfig(config).startsOnBoot && newGuest.onbootCleared)

/**
 * Returns the nodes on which Proxmox can create the clone: the source's own node, plus any node on which all the
 * storages involved are shared and available.
 */
export function nodesForClone(source: GuestFacts, typedStorage: string | undefined): GuestFacts['nodes'] {
  const snippetStorages = parseConfig(source.config).snippets.map(({ storage }) => storage)
  const names = [...listStoragesToShare(source, typedStorage), ...snippetStorages, typedStorage].filter(
    (name) => name !== undefined,
  )
  const canUse = (node: string, name: string): boolean => {
    const storage = findStorageOnNode(source.storages, node, name)
    return storage?.shared === true && storage.status === 'available'
  }
  return source.nodes.filter(
    (node) => node.name === source.guest.node || names.every((name) => canUse(node.name, name)),
  )
}

/**
 * Returns whether to make a full clone. Unless the user chose, a template gets a linked clone where possible.
 * @throws UserError if the user asked for a linked clone and that isn't possible
 */
function isFullClone({ guest, called, config, storages }: GuestFacts, wanted: WantedClone): boolean {
  if (wanted.full === true) return true

  const storageWithoutLinks = parseConfig(config)
    .disks.flatMap(({ storage }) => findStorageOnNode(storages, guest.node, storage) ?? [])
    .find(({ type }) => lacksLinkedClones(type, guest.kind))
  const diskWithoutBase = parseConfig(config).disks.find((disk) =>
    lacksBaseVolume(disk, findStorageOnNode(storages, guest.node, disk.storage)?.type),
  )
  const canLink = guest.template && !storageWithoutLinks && !diskWithoutBase
  // By default, link if possible. Naming a storage implies a full clone, because a linked one can't change storage.
  if (wanted.full === undefined) return !canLink || wanted.storage !== undefined

  // The user explicitly asked for a linked clone, so report why if that isn't possible.
  const values = { source: called, new: wanted.name }
  if (!guest.template) throw new UserError('not-a-template', values)
  if (wanted.storage !== undefined) throw new UserError('linked-stays', { ...values, storage: wanted.storage })
  if (storageWithoutLinks)
    throw new UserError('no-links', { ...values, storage: storageWithoutLinks.storage, type: storageWithoutLinks.type })
  if (diskWithoutBase) throw new UserError('no-base-volume', { ...values, volid: diskWithoutBase.volid })
  return false
}

/**
 * Returns whether the disk can't be linked because it isn't a base volume. Converting a guest to a template renames its
 * disks to `base-…`, but just setting `template: 1` doesn't.
 *
 * Three cases are exempt: Btrfs can link any volume, third-party storage plugins have their own naming schemes, and a
 * TPM state is always copied.
 */
function lacksBaseVolume({ kind, volid }: Disk, storageType = ''): boolean {
  const needsBase = kind !== 'tpm' && storageType !== 'btrfs' && snapshotSupport(storageType) !== 'never'
  return needsBase && !/[:/]base(?:vol)?-[^/]+$/.test(volid)
}

/** Groups the source's disks by the storage that they are cloned to: `typedStorage`, or else their current storage. */
function findTargetStorages(
  { config, storages }: GuestFacts,
  node: string,
  typedStorage: string | undefined,
): { storage: StorageOnNode; disks: Disk[] }[] {
  const { disks } = parseConfig(config)
  const findTarget = (disk: Disk): string => typedStorage ?? disk.storage
  return [...new Set(disks.map(findTarget))].map((name) => {
    const storage = findStorageOnNode(storages, node, name)
    if (!storage) throw new UserError('not-on-target', { storage: name, node })
    return { storage, disks: disks.filter((disk) => findTarget(disk) === name) }
  })
}

const sumBytes = (disks: readonly Disk[]): number => disks.reduce((sum, { bytes }) => sum + (bytes ?? 0), 0)
