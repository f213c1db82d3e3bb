import { setTimeout as delay } from 'node:timers/promises'
import { Refused } from '../../core/errors.ts'
import { readResources } from '../../core/guests/find.ts'
import { requestEach } from '../../core/parallel.ts'
import { PveError } from '../../proxmox/errors.ts'
import type { Guest, GuestConfig, Node, Proxmox, StorageConfig } from '../../proxmox/port.ts'
import { sourceOf } from '../guests/config/drives.ts'
import { storageOfVolume } from '../guests/config/grammar.ts'
import { parseConfig } from '../guests/config/parse.ts'
import { guestTitle } from '../guests/guest.ts'
import { namesOfData } from './storage-compare.ts'
import type { StorageSettings } from './storage-params.ts'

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
  const offline = new Set(nodes.filter(({ status }) => status === 'offline').map(({ name }) => name))
  return guests.filter(({ node }) => !offline.has(node))
}

interface AllConfigs {
  guests: Guest[]
  configs: ConfiguredGuest[]
  /** The guests that cannot be read now. */
  unread: Guest[]
}

const mostReadAttempts = 3
const listCatchesUpMs = 1000

/** Starts again if a guest was deleted or migrated after it was listed, since only a new list says which of the two. */
async function readAllConfigs(proxmox: Proxmox, signal?: AbortSignal): Promise<AllConfigs> {
  for (let attemptCount = 1; ; attemptCount++) {
    try {
      return await readListedConfigs(proxmox, signal)
    } catch (error) {
      const hasLeftNode = error instanceof PveError && /^Configuration file .* does not exist/.test(error.text)
      if (!hasLeftNode || attemptCount === mostReadAttempts) throw error
      await delay(listCatchesUpMs)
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
  const users = configs.flatMap(({ guest, config }) =>
    parseConfig(config)
      .drives.filter((drive) => drive.kind !== 'unused' && 'storage' in drive && drive.storage === section.storage)
      .map(({ key, kind }) => userOf(withConfiguredName(guest, config), key, kind === 'cdrom')),
  )
  return { users, unread: unread.filter(({ node }) => isAllowedOn(section, node)) }
}

const isAllowedOn = ({ nodes }: StorageConfig, node: string): boolean => nodes?.includes(node) ?? true

/** `pve3: VM 103, CT 107 (dns)` */
export function listByNode(guests: readonly Guest[]): string {
  const titlesOn = (name: string): string =>
    guests
      .filter(({ node }) => node === name)
      .map(guestTitle)
      .join(', ')
  return [...new Set(guests.map(({ node }) => node))].map((node) => `${node}: ${titlesOn(node)}`).join('; ')
}

/** @throws Refused `guests-unread`, because nothing proves that these guests can do without `what` */
function refuseUnread(unread: readonly Guest[], what: string): void {
  const [first] = unread
  if (first) throw new Refused('guests-unread', { what, guests: listByNode(unread), node: first.node })
}

/** The guest list lags behind the configuration, so it calls a new guest "VM 100". */
function withConfiguredName(guest: Guest, config: Readonly<Record<string, unknown>>): Guest {
  return { ...guest, name: String(config.name ?? config.hostname ?? guest.name) }
}

const userOf = ({ vmid, name, node }: Guest, drive: string, isCdrom: boolean): StorageUser => ({
  ...{ vmid, name, node, drive },
  kind: isCdrom ? 'cdrom' : 'disk',
})

/** Content types without which a guest cannot start. */
const needs: Readonly<Record<StorageUser['kind'], readonly string[]>> = { cdrom: ['iso'], disk: ['images', 'rootdir'] }

/**
 * Refuses to take a storage away from guests that use it, since they could not start any more. Proxmox does not check this.
 * Guests on a LUN of it count too.
 * @param changes the new settings; absent: the storage is removed
 * @throws Refused `storage-used`, `guests-unread`
 */
export async function refuseUsedStorage(
  proxmox: Proxmox,
  storage: string,
  { changes = { disabled: true }, signal }: { changes?: StorageSettings; signal?: AbortSignal } = {},
): Promise<void> {
  const { content, nodes, disabled } = changes
  if (!content && !nodes && !disabled) return
  const sections = await proxmox.storageConfig(signal === undefined ? {} : { signal })
  for (const section of sections.filter((one) => one.storage === storage || isOnLunOf(storage, one))) {
    const isItself = section.storage === storage
    const lost = isItself && content ? section.content.filter((one) => !content.includes(one)) : []
    const isAffected = (kind: StorageUser['kind'], node: string): boolean =>
      disabled || nodes?.includes(node) === false || lost.some((one) => needs[kind].includes(one))
    const { users, unread } = await readUsers(proxmox, section, signal)
    const affected = users.filter(({ kind, node }) => isAffected(kind, node))
    if (affected.length > 0)
      throw new Refused('storage-used', { storage: section.storage, guests: usersText(affected) })
    const usableKinds = (['disk', 'cdrom'] as const).filter((kind) =>
      needs[kind].some((one) => section.content.includes(one)),
    )
    refuseUnread(
      unread.filter(({ node }) => usableKinds.some((kind) => isAffected(kind, node))),
      section.storage,
    )
  }
}

/** Whether this storage is a volume group on a LUN of the iSCSI storage `array`. */
export const isOnLunOf = (array: string, { options }: Pick<StorageConfig, 'options'>): boolean =>
  options.base?.startsWith(`${array}:`) === true

/**
 * Refuses to delete a disk of an existing guest, even if it is detached, because a snapshot may need it. Also refuses
 * an image in a CD-ROM drive, because the guest could not start without it. Other storages with the same data are
 * checked too.
 * @throws Refused `volume-of-guest`, `volume-used`, `guests-unread`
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
  const colon = volid.indexOf(':')
  const volids = namesOfData(sections, volid.slice(0, colon)).map((storage) => storage + volid.slice(colon))
  const users = configs.flatMap(({ guest, config }) =>
    parseConfig(config)
      .drives.filter((drive) => volids.includes(sourceOf(drive)))
      .map(({ key, kind }) => userOf(withConfiguredName(guest, config), key, kind === 'cdrom')),
  )
  const owner = guests.find((guest) => guest.vmid === vmid) ?? users.find(({ kind }) => kind === 'disk')
  if (owner) {
    const drive = users.find((one) => one.vmid === owner.vmid)?.drive
    const { name, node } = owner
    throw new Refused('volume-of-guest', { volid, name, node, vmid: owner.vmid, drive: drive ? ` (${drive})` : '' })
  }
  const [first] = users
  if (first) throw new Refused('volume-used', { volid, guests: usersText(users), ...first })
  const names = volids.map(storageOfVolume)
  const canReachVolume = ({ node }: Guest): boolean =>
    sections.some((one) => names.includes(one.storage) && one.shared && isAllowedOn(one, node))
  // No drive can hold a backup or a container template.
  if (!/:(?:backup|vztmpl)\//.test(volid)) refuseUnread(unread.filter(canReachVolume), volid)
}

export const usersText = (users: readonly StorageUser[]): string =>
  users.map(({ name, vmid, drive }) => `${name} (${vmid}) ${drive}`).join(', ')
