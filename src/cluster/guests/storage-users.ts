/**
 * Finds the guests that use a storage or a volume, so that neither is taken away from under them.
 *
 * Proxmox lets an admin remove or restrict a storage that holds disks, or delete an ISO image that is in a drive. The
 * damage shows only when a guest next fails to start. No call lists the users, so the configuration of every guest is
 * read.
 *
 * That is impossible for the guests of an offline node. If one of them could be affected, the change is refused too.
 */

import { setTimeout as delay } from 'node:timers/promises'
import { UserError } from '../../core/errors.ts'
import { requireWholeLists } from '../../core/evidence/hidden-lists.ts'
import { listAbsentNodes } from '../../core/evidence/node-liveness.ts'
import { readResources } from '../../core/guests/find.ts'
import { requestEach } from '../../core/parallel.ts'
import { PveError } from '../../proxmox/errors/errors.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { Guest, GuestConfig, Node, Proxmox, StorageConfig } from '../../proxmox/port.ts'
import { isOnLunOf } from '../storage/lun.ts'
import { listNamesWithSameData } from '../storage/storage-compare.ts'
import type { StorageSettings } from '../storage/storage-params.ts'
import { type Drive, sourceOf } from './config/drives.ts'
import { storageOfVolume } from './config/grammar.ts'
import { parseConfig } from './config/parse.ts'
import { guestTitle } from './guest.ts'

/** A drive of a guest that uses a storage. `disk`: its disk is there; `cdrom`: an image from there is in it. */
export interface StorageUser {
  vmid: number
  name: string
  node: string
  /** Such as `scsi0` or `ide2`. */
  drive: string
  kind: 'disk' | 'cdrom'
}

interface ConfiguredGuest {
  guest: Guest
  config: GuestConfig
}

/** The configurations of these guests, a few requests at a time. Guests on a node that does not answer are left out. */
export async function readConfigs(
  proxmox: Proxmox,
  guests: readonly Guest[],
  signal?: AbortSignal,
): Promise<ConfiguredGuest[]> {
  const options = signal === undefined ? {} : { signal }
  // Each call to such a node takes seconds to fail, so its other guests are not tried.
  const unreachableNodes = new Set<string>()
  const answers = await requestEach(guests, async (guest) => {
    if (unreachableNodes.has(guest.node)) return []
    try {
      return [{ guest, config: await proxmox.guestConfig(guest, options) }]
    } catch (error) {
      if (!(error instanceof PveError && error.nodeUnreachable)) throw error
      unreachableNodes.add(guest.node)
      return []
    }
  })
  return answers.flat()
}

/** A call about a guest on an offline node can take longer to fail than a plan may take. */
export function withoutOfflineNodes(guests: readonly Guest[], nodes: readonly Node[]): Guest[] {
  const offline = new Set(listAbsentNodes(nodes))
  return guests.filter(({ node }) => !offline.has(node))
}

interface AllConfigs {
  guests: Guest[]
  configs: ConfiguredGuest[]
  /** The guests that cannot be read now. */
  unread: Guest[]
}

const maxReadAttempts = 3
const retryDelayMs = 1000

/** Starts again if a guest was deleted or migrated after it was listed, since only a new list says which of the two. */
export async function readAllConfigs(proxmox: Proxmox, signal?: AbortSignal): Promise<AllConfigs> {
  for (let attemptCount = 1; ; attemptCount++) {
    try {
      return await readListedConfigs(proxmox, signal)
    } catch (error) {
      const hasLeftNode = error instanceof PveError && /^Configuration file .* does not exist/.test(error.text)
      if (!hasLeftNode || attemptCount === maxReadAttempts) throw error
      await delay(retryDelayMs)
      proxmox.memo?.forget()
    }
  }
}

async function readListedConfigs(proxmox: Proxmox, signal?: AbortSignal): Promise<AllConfigs> {
  const { guests, nodes } = await readResources(proxmox, signal)
  const configs = await readConfigs(proxmox, withoutOfflineNodes(guests, nodes), signal)
  const readVmids = new Set(configs.map(({ guest }) => guest.vmid))
  return { guests, configs, unread: guests.filter(({ vmid }) => !readVmids.has(vmid)) }
}

/** The drives on a storage, also of stopped guests. `unread`: the guests that may use it too, on nodes that do not answer. */
export async function readUsers(
  proxmox: Proxmox,
  section: StorageConfig,
  signal?: AbortSignal,
): Promise<{ users: StorageUser[]; unread: Guest[] }> {
  const { configs, unread } = await readAllConfigs(proxmox, signal)
  const isOnStorage = (drive: Drive) =>
    drive.kind !== 'unused' && 'storage' in drive && drive.storage === section.storage
  const users = listUsers(configs, isOnStorage)
  return { users, unread: unread.filter(({ node }) => isAllowedOn(section, node)) }
}

const isAllowedOn = ({ nodes }: StorageConfig, node: string): boolean => nodes?.includes(node) ?? true

/** `pve3: VM 103, CT 107 (dns)` */
export function listByNode(guests: readonly Guest[]): string {
  const listTitlesOn = (name: string): string =>
    guests
      .filter(({ node }) => node === name)
      .map(guestTitle)
      .join(', ')
  return [...new Set(guests.map(({ node }) => node))].map((node) => `${node}: ${listTitlesOn(node)}`).join('; ')
}

/** @throws UserError `guests-unread`, because nothing proves that these guests can do without `subject` */
function refuseUnread(unread: readonly Guest[], subject: string): void {
  const [first] = unread
  if (first) throw new UserError('guests-unread', { what: subject, guests: listByNode(unread), node: first.node })
}

function listUsers(configs: readonly ConfiguredGuest[], isWanted: (drive: Drive) => boolean): StorageUser[] {
  return configs.flatMap(({ guest, config }) => {
    // The guest list lags behind the configuration, so it calls a new guest "VM 100".
    const name = String(config.name ?? config.hostname ?? guest.name)
    const drives = parseConfig(config).drives.filter(isWanted)
    return drives.map(
      ({ key, kind }): StorageUser => ({
        vmid: guest.vmid,
        name,
        node: guest.node,
        drive: key,
        kind: kind === 'cdrom' ? 'cdrom' : 'disk',
      }),
    )
  })
}

/** The content types without which a guest with such a drive cannot start. */
const requiredContent: Readonly<Record<StorageUser['kind'], readonly string[]>> = {
  cdrom: ['iso'],
  disk: ['images', 'rootdir'],
}

/**
 * Refuses to take a storage away from guests that use it, since they could not start any more. Proxmox does not check this.
 * Guests on a LUN of it count too.
 * @param changes the new settings; by default the storage is lost entirely, as when it is removed
 * @throws UserError `storage-used`, `guests-unread`, `list-hidden`
 */
export async function refuseUsedStorage(
  proxmox: Proxmox,
  storage: string,
  { changes = { disabled: true }, signal }: { changes?: StorageSettings; signal?: AbortSignal } = {},
): Promise<void> {
  const { content, nodes, disabled } = changes
  if (!content && !nodes && !disabled) return

  const sections = await proxmox.storageConfig(signal === undefined ? {} : { signal })
  for (const section of sections) {
    if (section.storage === storage) await refuseAffectedGuests(proxmox, section, changes, signal)
    else if (isOnLunOf(storage, section)) await refuseAffectedGuests(proxmox, section, { nodes, disabled }, signal)
  }
}

async function refuseAffectedGuests(
  proxmox: Proxmox,
  section: StorageConfig,
  { content, nodes, disabled }: StorageSettings,
  signal?: AbortSignal,
): Promise<void> {
  const lostContent = content ? section.content.filter((type) => !content.includes(type)) : []
  const isAffected = (kind: StorageUser['kind'], node: string): boolean =>
    disabled || nodes?.includes(node) === false || lostContent.some((type) => requiredContent[kind].includes(type))

  const { users, unread } = await readUsers(proxmox, section, signal)
  const affected = users.filter(({ kind, node }) => isAffected(kind, node))
  if (affected.length > 0) {
    throw new UserError('storage-used', { storage: section.storage, guests: describeUsers(affected) })
  }

  // A guest that cannot be read may have any kind of drive that the storage supports.
  const supportedKinds = (['disk', 'cdrom'] as const).filter((kind) =>
    requiredContent[kind].some((type) => section.content.includes(type)),
  )
  const possiblyAffected = unread.filter(({ node }) => supportedKinds.some((kind) => isAffected(kind, node)))
  refuseUnread(possiblyAffected, section.storage)

  const takesSomethingAway = disabled || nodes !== undefined || lostContent.length > 0
  if (takesSomethingAway) await requireWholeLists(proxmox, ['guests', 'storages'], signal)
}

/** The ids of a volume on all storages that have the same data, including its own. */
export function listVolumeAliases(sections: readonly StorageConfig[], volid: string): string[] {
  const colon = volid.indexOf(':')
  return listNamesWithSameData(sections, volid.slice(0, colon)).map((storage) => storage + volid.slice(colon))
}

/** The name of a volume can have any number, but Proxmox answers only about those that a guest can have. */
const vmidRange = { min: 100, max: 999_999_999 }

/** Whether a guest has this VMID. Unlike the list of guests, the answer does not depend on what the token may see. */
export async function hasGuest(proxmox: Proxmox, vmid: number, options: CallOptions): Promise<boolean> {
  if (vmid < vmidRange.min || vmid > vmidRange.max) return false
  return !(await proxmox.nextId(vmid, options)).free
}

/**
 * Refuses to delete a disk of an existing guest, even if it is detached, because a snapshot may need it. Also refuses
 * an image in a CD-ROM drive, because the guest could not start without it. Other storages with the same data are
 * checked too.
 * @throws UserError `volume-of-guest`, `volume-of-hidden-guest`, `volume-used`, `guests-unread`, `list-hidden`
 */
export async function refuseUsedVolume(
  proxmox: Proxmox,
  { volid, vmid }: { volid: string; vmid?: number | undefined },
  signal?: AbortSignal,
): Promise<void> {
  const options = signal === undefined ? {} : { signal }
  const [{ guests, configs, unread }, sections] = await Promise.all([
    readAllConfigs(proxmox, signal),
    proxmox.storageConfig(options),
  ])

  const volids = listVolumeAliases(sections, volid)
  const users = listUsers(configs, (drive) => volids.includes(sourceOf(drive)))

  const owner = guests.find((guest) => guest.vmid === vmid) ?? users.find(({ kind }) => kind === 'disk')
  if (owner) {
    const drive = users.find((user) => user.vmid === owner.vmid)?.drive
    const { name, node } = owner
    throw new UserError('volume-of-guest', { volid, name, node, vmid: owner.vmid, drive: drive ? ` (${drive})` : '' })
  }
  if (vmid !== undefined && (await hasGuest(proxmox, vmid, options))) {
    throw new UserError('volume-of-hidden-guest', { volid, vmid })
  }

  const [firstUser] = users
  if (firstUser) throw new UserError('volume-used', { volid, guests: describeUsers(users), ...firstUser })

  // No drive can hold a backup or a container template.
  if (/:(?:backup|vztmpl)\//.test(volid)) return

  const storageNames = volids.map(storageOfVolume)
  const sharedSections = sections.filter(({ storage, shared }) => shared && storageNames.includes(storage))
  const canReachVolume = ({ node }: Guest): boolean => sharedSections.some((section) => isAllowedOn(section, node))
  refuseUnread(unread.filter(canReachVolume), volid)
  await requireWholeLists(proxmox, ['guests', 'storages'], signal)
}

export const describeUsers = (users: readonly StorageUser[]): string =>
  users.map(({ name, vmid, drive }) => `${name} (${vmid}) ${drive}`).join(', ')
