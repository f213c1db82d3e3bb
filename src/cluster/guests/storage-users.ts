/**
 * Finds the guests that use a storage or volume, so that we don't remove it while they still need it.
 *
 * Proxmox lets an admin remove or restrict a storage that holds disks, or delete an ISO image that is in a drive. The
 * damage only shows when a guest next fails to start. No API call lists a storage's "users" (here, the guests that use
 * it), so we read every guest's configuration.
 *
 * That is impossible for guests on an offline node. If any of those could be affected, we reject the change too.
 */

import { setTimeout as delay } from 'node:timers/promises'
import { UserError } from '../../core/errors.ts'
import { requireWholeLists } from '../../core/evidence/hidden-lists.ts'
import { listAbsentNodes } from '../../core/evidence/node-liveness.ts'
import { readResources } from '../../core/guests/find.ts'
import { requestEach } from '../../core/parallel.ts'
import { PveError } from '../../proxmox/errors/errors.ts'
import { isMissingGuestConfig } from '../../proxmox/errors/faults.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { Guest, GuestConfig, Node, Proxmox, StorageConfig } from '../../proxmox/port.ts'
import { isOnLunOf } from '../storage/lun.ts'
import { listNamesWithSameData } from '../storage/storage-compare.ts'
import type { StorageSettings } from '../storage/storage-params.ts'
import { type Drive, sourceOf } from './config/drives.ts'
import { storageOfVolume } from './config/grammar.ts'
import { parseConfig } from './config/parse.ts'
import { guestTitle } from './guest.ts'

/** A guest's drive that uses a storage: either a `disk` that is stored there, or a `cdrom` with an image from there. */
export interface StorageUser {
  vmid: number
  name: string
  node: string
  /** The drive's configuration key, such as `scsi0` or `ide2`. */
  drive: string
  kind: 'disk' | 'cdrom'
}

interface ConfiguredGuest {
  guest: Guest
  config: GuestConfig
}

/** Reads the guests' configurations, a few at a time. Omits guests whose node doesn't respond. */
export async function readConfigs(
  proxmox: Proxmox,
  guests: readonly Guest[],
  signal?: AbortSignal,
): Promise<ConfiguredGuest[]> {
  const options = signal === undefined ? {} : { signal }
  // Once a node has proved unreachable, skip its other guests, because each request would take seconds to fail.
  const unreachableNodes = new Set<string>()
  const results = await requestEach(guests, async (guest) => {
    if (unreachableNodes.has(guest.node)) return []
    try {
      return [{ guest, config: await proxmox.guestConfig(guest, options) }]
    } catch (error) {
      if (!(error instanceof PveError && error.nodeUnreachable)) throw error
      unreachableNodes.add(guest.node)
      return []
    }
  })
  return results.flat()
}

/**
 * Removes the guests on offline nodes. A request for one can take longer to fail than planning a command is allowed.
 */
export function withoutOfflineNodes(guests: readonly Guest[], nodes: readonly Node[]): Guest[] {
  const offline = new Set(listAbsentNodes(nodes))
  return guests.filter(({ node }) => !offline.has(node))
}

interface AllConfigs {
  guests: Guest[]
  configs: ConfiguredGuest[]
  /** The guests whose configuration can't be read right now. */
  unread: Guest[]
}

const maxReadAttempts = 3
const retryDelayMs = 1000

/**
 * Reads every guest's configuration. Starts over if a guest was deleted or migrated after we listed it, since only a
 * fresh list shows which of the two happened.
 */
export async function readAllConfigs(proxmox: Proxmox, signal?: AbortSignal): Promise<AllConfigs> {
  for (let attemptCount = 1; ; attemptCount++) {
    try {
      return await readListedConfigs(proxmox, signal)
    } catch (error) {
      const hasLeftNode = isMissingGuestConfig(error)
      if (!hasLeftNode || attemptCount === maxReadAttempts) throw error
      await delay(retryDelayMs)
      // Clear the cached responses, so that the next attempt gets a fresh list.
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

/**
 * Finds the drives on a storage, including those of stopped guests. `unread` lists the guests that might also use it
 * but are on nodes that don't respond.
 */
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

/** Formats guests grouped by node, such as `pve3: VM 103, CT 107 (dns)`. */
export function listByNode(guests: readonly Guest[]): string {
  const listTitlesOn = (name: string): string =>
    guests
      .filter(({ node }) => node === name)
      .map(guestTitle)
      .join(', ')
  return [...new Set(guests.map(({ node }) => node))].map((node) => `${node}: ${listTitlesOn(node)}`).join('; ')
}

/** Throws `guests-unread` if there are unread guests, since we can't prove that they don't need `subject`. */
function refuseUnread(unread: readonly Guest[], subject: string): void {
  const [first] = unread
  if (first) throw new UserError('guests-unread', { what: subject, guests: listByNode(unread), node: first.node })
}

function listUsers(configs: readonly ConfiguredGuest[], isWanted: (drive: Drive) => boolean): StorageUser[] {
  return configs.flatMap(({ guest, config }) => {
    // Prefer the name in the configuration. The guest list lags behind, and calls a new guest "VM 100".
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

/** The storage content types that each kind of drive needs in order for its guest to start. */
const requiredContent: Readonly<Record<StorageUser['kind'], readonly string[]>> = {
  cdrom: ['iso'],
  disk: ['images', 'rootdir'],
}

/**
 * Throws if a change would take a storage away from guests that use it, which could then no longer start. Proxmox
 * doesn't check this. Also covers guests on storages that are built on one of this storage's LUNs.
 * @param changes the new settings. The default treats the storage as entirely lost, as when it is removed.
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
    // A storage on one of its LUNs is lost along with it, but isn't affected by its content types.
    else if (isOnLunOf(storage, section)) await refuseAffectedGuests(proxmox, section, { nodes, disabled }, signal)
  }
}

/** Throws if the new settings would cut a guest off from this one storage, or if we can't rule that out. */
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

  // Assume that a guest that we couldn't read has every kind of drive that the storage supports.
  const supportedKinds = (['disk', 'cdrom'] as const).filter((kind) =>
    requiredContent[kind].some((type) => section.content.includes(type)),
  )
  const possiblyAffected = unread.filter(({ node }) => supportedKinds.some((kind) => isAffected(kind, node)))
  refuseUnread(possiblyAffected, section.storage)

  // Finding no affected guests only proves something if our token can see all guests and storages.
  const takesSomethingAway = disabled || nodes !== undefined || lostContent.length > 0
  if (takesSomethingAway) await requireWholeLists(proxmox, ['guests', 'storages'], signal)
}

/** Returns the volume's ID on every storage that points to the same data, including its own. */
export function listVolumeAliases(sections: readonly StorageConfig[], volid: string): string[] {
  const colon = volid.indexOf(':')
  return listNamesWithSameData(sections, volid.slice(0, colon)).map((storage) => storage + volid.slice(colon))
}

/**
 * The range of valid VMIDs. A volume's name can contain any number, but Proxmox only answers queries within this range.
 */
const vmidRange = { min: 100, max: 999_999_999 }

/**
 * Returns whether a guest has this VMID. Unlike the guest list, this also works for guests that our token can't see.
 */
export async function hasGuest(proxmox: Proxmox, vmid: number, options: CallOptions): Promise<boolean> {
  if (vmid < vmidRange.min || vmid > vmidRange.max) return false
  return !(await proxmox.nextId(vmid, options)).free
}

/**
 * Throws if a volume isn't safe to delete. The checks, which also cover other storages with the same data, are:
 *
 * 1. It is a disk of an existing guest. That includes detached disks, because a snapshot may need them.
 * 2. It belongs to a guest that our token can't see.
 * 3. It is an image in a CD-ROM drive, without which the guest couldn't start.
 * 4. A guest that we couldn't read may be using it.
 *
 * @throws UserError `volume-of-guest`, `volume-of-hidden-guest`, `volume-used`, `guests-unread`, `list-hidden`
 */
export async function refuseUsedVolume(
  proxmox: Proxmox,
  { volid, vmid }: { volid: string; vmid?: number | undefined },
  signal?: AbortSignal,
): Promise<void> {
  // Backups and container templates can't be in a drive.
  if (/:(?:backup|vztmpl)\//.test(volid)) return

  const options = signal === undefined ? {} : { signal }
  const [{ guests, configs, unread }, sections] = await Promise.all([
    readAllConfigs(proxmox, signal),
    proxmox.storageConfig(options),
  ])

  const volids = listVolumeAliases(sections, volid)
  const users = listUsers(configs, (drive) => volids.includes(sourceOf(drive)))

  // Checks 1 and 2. `vmid` is the guest that the volume is named after, such as 100 for `vm-100-disk-0`.
  const owner = guests.find((guest) => guest.vmid === vmid) ?? users.find(({ kind }) => kind === 'disk')
  if (owner) {
    const drive = users.find((user) => user.vmid === owner.vmid)?.drive
    const { name, node } = owner
    throw new UserError('volume-of-guest', { volid, name, node, vmid: owner.vmid, drive: drive ? ` (${drive})` : '' })
  }
  if (vmid !== undefined && (await hasGuest(proxmox, vmid, options))) {
    throw new UserError('volume-of-hidden-guest', { volid, vmid })
  }

  // Check 3. Any remaining user is a CD-ROM drive.
  const [firstUser] = users
  if (firstUser) throw new UserError('volume-used', { volid, guests: describeUsers(users), ...firstUser })

  // Check 4.
  const storageNames = volids.map(storageOfVolume)
  const sharedSections = sections.filter(({ storage, shared }) => shared && storageNames.includes(storage))
  const canReachVolume = ({ node }: Guest): boolean => sharedSections.some((section) => isAllowedOn(section, node))
  refuseUnread(unread.filter(canReachVolume), volid)
  // Finding no user only proves something if our token can see all guests and storages.
  await requireWholeLists(proxmox, ['guests', 'storages'], signal)
}

export const describeUsers = (users: readonly StorageUser[]): string =>
  users.map(({ name, vmid, drive }) => `${name} (${vmid}) ${drive}`).join(', ')
