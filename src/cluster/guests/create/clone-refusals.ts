/**
 * Predicts the refusals that depend on a clone's source: its devices, the storages of its drives, and the node that it
 * is on. clone-plan.ts calls these checks for every command that clones.
 *
 * Proxmox always builds a clone on the source's node, and then only moves its configuration to the target node. So the
 * source's node needs every storage that is involved, and a clone for another node needs shared ones.
 */
import type { CommonPlanContext } from '../../../core/command.ts'
import { UserError } from '../../../core/errors.ts'
import { defineTexts } from '../../../core/language.ts'
import type { ValuesOf } from '../../../core/placeholders.ts'
import { type DiskArgument, GiB, MiB } from '../../../core/values/args.ts'
import type { StorageConfig, StorageOnNode } from '../../../proxmox/port.ts'
import type { Disk } from '../config/drives.ts'
import { parseConfig, storagesInUse } from '../config/parse.ts'
import { type GuestFacts, refuseLocked, refuseRunning } from '../guest.ts'
import { diskContent, findStorageOnNode, storagesFor, suggestStorage } from './choose-storage.ts'
import type { ClonePayload } from './clone-guest.ts'
import { readCurrentWork } from './placement.ts'

/**
 * The messages for a clone that needs two steps. Each command adds a hint with its own line for the first step, which
 * makes a full clone on the storage `{first}`, because a linked clone can't leave its template's storage.
 */
export const detourTexts = defineTexts({
  en: {
    migrate:
      '{source} uses {storage}, which exists only on {from}. Make a full clone there, and then migrate it: `vm migrate {new} {node} local:true storage:{last}`',
    moveDisk:
      'Proxmox clones from {from} to {node} only onto a shared storage that both have, which {last} is not. Make a full clone on {first}, and then move its disk: `vm disk move {new} storage:{last}`',
  },
  es: {
    migrate:
      '{source} usa {storage}, que solo existe en {from}. Haz un clon completo ahí y luego mígralo: `vm migrate {new} {node} local:true storage:{last}`',
    moveDisk:
      'Proxmox solo clona de {from} a {node} en un almacenamiento compartido que tengan ambos, y {last} no lo es. Haz un clon completo en {first} y luego mueve su disco: `vm disk move {new} storage:{last}`',
  },
})

type DetourValues = ValuesOf<'source' | 'from' | 'new' | 'node' | 'storage' | 'first' | 'last' | 'disk'>

export type CloneContext = CommonPlanContext & {
  userError: (code: 'source-is-local' | 'clone-to-local-storage', values: DetourValues) => UserError
}

/** The clone that the user asked for. If they didn't specify a node, `node` is the one that the command chose. */
export interface WantedClone {
  name: string
  node: string
  full?: boolean | undefined
  storage?: string | undefined
  /** The `disk:` argument, whose storage is already in `storage`. */
  disk?: DiskArgument | undefined
  vmid?: number | undefined
  pool?: string | undefined
}

/**
 * Throws if Proxmox can't clone this source to any place.
 * @throws UserError `guest-locked`, `must-be-stopped`, `clone-of-node-path`, `clone-of-device`
 */
export async function refuseUnfitSource(context: CloneContext, source: GuestFacts): Promise<void> {
  const { guest, config, called } = source
  if (!(await isLockedByOwnClone(context, source))) refuseLocked(source)
  // Proxmox can't copy a container or a TPM's state while the guest is running.
  if (guest.kind === 'lxc' || config.tpmstate0 !== undefined) refuseRunning(source)

  const { hostPaths, cdroms, devices } = parseConfig(config)
  const discFiles = cdroms.filter(({ disc }) => disc.startsWith('/')).map(({ key, disc }) => ({ key, path: disc }))
  const [nodePath] = [...hostPaths, ...discFiles]
  if (nodePath) throw new UserError('clone-of-node-path', { source: called, key: nodePath.key, path: nodePath.path })

  // Since Proxmox VE 8, only root@pam may copy a USB or PCI device that has no mapping, and no API token is root@pam.
  const device = devices.find(({ kind, key }) => kind === 'host' && /^(?:usb|hostpci)/.test(key))
  if (device && (await context.proxmox.capabilities()).version.major >= 8)
    throw new UserError('clone-of-device', { source: called, key: device.key })
}

/** Returns whether one of Quorum's jobs has locked the container to clone it. A further clone just waits its turn. */
async function isLockedByOwnClone(context: CloneContext, { guest, config }: GuestFacts): Promise<boolean> {
  if (guest.kind !== 'lxc' || config.lock !== 'disk') return false

  const { jobs } = await readCurrentWork(context)
  const clones = jobs.filter(({ worker, endedAt }) => worker === 'vm-clone' && endedAt === undefined)
  return clones.some(({ payload }) => (payload as ClonePayload).source === guest.vmid)
}

/**
 * Returns the source's storages that must be shared for a clone to another node. For a container, Proxmox only looks at
 * the storage that the copy goes to.
 */
export const listStoragesToShare = ({ guest, config }: GuestFacts, typedStorage: string | undefined): string[] =>
  guest.kind === 'lxc' && typedStorage !== undefined ? [] : storagesInUse(config).map(({ storage }) => storage)

/**
 * Throws unless the source's node has the storages that Proxmox needs to build the clone and hand it to `wanted.node`.
 * @throws UserError `not-on-target`, `clone-lacks-disc-storage`, `source-is-local`, `clone-to-local-storage`
 */
export async function refuseUnfitRoute(context: CloneContext, source: GuestFacts, wanted: WantedClone): Promise<void> {
  const { guest, storages } = source
  const from = guest.node
  const isShared = await readSharing(context, source)
  if (wanted.node === from) return

  const typed = wanted.storage === undefined ? undefined : findStorageOnNode(storages, wanted.node, wanted.storage)
  if (wanted.storage !== undefined && !typed)
    throw new UserError('not-on-target', { storage: wanted.storage, node: wanted.node })

  const isTypedFit = !typed || (typed.shared && findStorageOnNode(storages, from, typed.storage) !== undefined)
  const local = listStoragesToShare(source, isTypedFit ? wanted.storage : undefined).find((name) => !isShared(name))
  if (local === undefined && isTypedFit) return

  const { first, last } = chooseDetour(source, { node: wanted.node, typed, migrates: local !== undefined })
  // A typed `disk:ssd:32G` names a storage too, so the suggested line must replace it with the size alone.
  const disk = wanted.disk?.storage === undefined ? '' : ` disk:${toSizeArgument(wanted.disk.bytes)}`

  const values = { source: source.called, from, new: wanted.name, node: wanted.node, first, last, disk }
  if (local !== undefined) throw context.userError('source-is-local', { ...values, storage: local })
  throw context.userError('clone-to-local-storage', { ...values, storage: last })
}

/** Returns the storage for the full clone (`first`), and the one on `node` that its disk ends up on (`last`). */
function chooseDetour(
  { guest, config, storages }: GuestFacts,
  { node, typed, migrates }: { node: string; typed: StorageOnNode | undefined; migrates: boolean },
): { first: string; last: string } {
  const { storage: own = '', bytes = 0 } = parseConfig(config).systemDisk ?? {}
  const listUsable = (name: string) => storagesFor(storages, name, diskContent(guest.kind))
  const last = typed ?? findStorageOnNode(storages, node, own) ?? suggestStorage(listUsable(node), guest.kind, bytes)
  if (!last) throw new UserError('no-images-storage', { node })

  // A stopped guest's disks can't migrate between some types of storage, such as ZFS and LVM, so keep the type.
  const sameType = listUsable(guest.node).filter(({ type, shared }) => type === last.type && shared === last.shared)
  const match = sameType.find(({ storage }) => storage === last.storage) ?? (last.shared ? undefined : sameType[0])
  const first = (migrates ? match?.storage : undefined) ?? (own || listUsable(guest.node)[0]?.storage)
  if (first === undefined) throw new UserError('no-images-storage', { node: guest.node })
  return { first, last: last.storage }
}

const toSizeArgument = (bytes: number): string => (bytes % GiB === 0 ? `${bytes / GiB}G` : `${Math.ceil(bytes / MiB)}M`)

/**
 * Returns a function that tells whether one of the source's storages is shared. Throws if a disk's storage isn't on the
 * source's node. A disc isn't copied, so its storage only has to exist.
 */
async function readSharing({ proxmox, signal }: CloneContext, source: GuestFacts): Promise<(name: string) => boolean> {
  const { guest, config, storages, called } = source
  const findListed = (name: string) => findStorageOnNode(storages, guest.node, name)
  const unlisted = storagesInUse(config).filter(({ storage }) => !findListed(storage))
  // The cluster's list omits storages that are disabled or meant for other nodes.
  const sections = unlisted.length > 0 ? await proxmox.storageConfig({ signal }) : []
  const findSection = (name: string) => sections.find(({ storage }) => storage === name)

  for (const { key, storage } of unlisted) {
    const isDisc = parseConfig(config).cdroms.some((drive) => drive.key === key)
    if (!isDisc) throw new UserError('not-on-target', { storage, node: guest.node })
    if (!findSection(storage)) throw new UserError('clone-lacks-disc-storage', { source: called, key, storage })
  }
  return (name) => (findListed(name) ?? findSection(name))?.shared === true
}

/** The first version of pve-manager whose guests have an identity that an older node would drop. */
const identityVersion = '9.2.33'

/**
 * Throws if the source's node gives guests an identity, and the target node is too old to keep it.
 * @throws UserError `clone-to-older-node`
 */
export async function refuseOlderTarget({ proxmox, signal }: CloneContext, from: string, node: string): Promise<void> {
  const keepsIdentity = async (name: string): Promise<boolean> =>
    (await proxmox.nodeVersion(name, { signal })).localeCompare(identityVersion, 'en', { numeric: true }) >= 0
  if (node !== from && (await keepsIdentity(from)) && !(await keepsIdentity(node)))
    throw new UserError('clone-to-older-node', { from, node, version: identityVersion })
}

/**
 * Throws if a running VM does its disk I/O with `io_uring`, and is to be copied to a storage on which that can hang.
 * @throws UserError `clone-needs-stop`
 */
export async function refuseUnsafeMirror(
  { proxmox, signal }: CloneContext,
  { guest, state, config, called }: GuestFacts,
  storage: string | undefined,
): Promise<void> {
  const moving = parseConfig(config).disks.filter((disk) => disk.kind === 'disk' && disk.storage !== storage)
  if (storage === undefined || state.status !== 'running' || moving.length === 0) return

  const [sections, { version }] = await Promise.all([proxmox.storageConfig({ signal }), proxmox.capabilities()])
  const findSection = (name: string) => sections.find((section) => section.storage === name)
  // From machine version 10, which Proxmox VE 9 starts by default, QEMU switches the mode unless the drive sets one.
  const keepsDefaultMode = version.major < 9 || /pc-\w+-\d\./.test(config.machine ?? '')
  const usesIoUring = (disk: Disk): boolean =>
    disk.options.aio
      ? disk.options.aio === 'io_uring'
      : keepsDefaultMode && suitsIoUring(findSection(disk.storage), disk)

  if (moving.some((disk) => usesIoUring(disk) && !suitsIoUring(findSection(storage), disk)))
    throw new UserError('clone-needs-stop', { source: called, storage, vmid: guest.vmid })
}

function suitsIoUring(section: StorageConfig | undefined, { options: { cache } }: Disk): boolean {
  const usesHostCache = cache !== undefined && !['off', 'none', 'directsync'].includes(cache)
  if (section?.type === 'rbd') return !(section.options.krbd === '1' && usesHostCache)
  return section?.type !== 'lvm' && section?.type !== 'cifs'
}
