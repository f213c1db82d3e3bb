/**
 * Recognizes a stranded guest: one whose configuration is on a node that lacks one of its disks.
 *
 * HA recovers a guest by moving only its configuration, and doesn't check what the new node has. The guest can't start
 * there. It can't be migrated away either, not even offline, because a migration needs the disks on the source node.
 * So either that node has to get the storage, or somebody has to move the configuration back in a shell.
 */
import { UserError } from '../../../core/errors.ts'
import { listAbsentNodes, listUpNodes } from '../../../core/evidence/node-liveness.ts'
import type { Guest, GuestConfig, Proxmox, Resources, StorageConfig } from '../../../proxmox/port.ts'
import { readVolumes, storageLabel } from '../../storage/volumes.ts'
import { parseConfig } from '../config/parse.ts'
import { findBlocker, isEnabledOn, type StartBlocker } from '../start-blockers.ts'
import { supportsReplication } from '../start-facts.ts'

interface MissingDrive {
  /** The drive's configuration key, such as `scsi0`. */
  key: string
  storage: string
}

/** The storage is disabled, or restricted to other nodes. */
export interface MissingStorage extends MissingDrive {
  lacks: 'storage'
  section: StorageConfig
  /** Whether the drive only holds a CD image, which can be ejected. */
  isCdrom: boolean
}

/** The node has a local storage of that name, but the volume isn't on it. */
interface MissingVolume extends MissingDrive {
  lacks: 'volume'
}

export type Stranding = (MissingStorage | MissingVolume) & {
  /** The online nodes that have the disk. Several have a local disk if it is replicated. */
  homes: string[]
  /** The nodes that may have the disk, but are offline or couldn't be read. */
  unreadNodes: string[]
  /** Whether the guest has a local disk on ZFS, of which a node may only have an older copy. */
  mayBeReplica: boolean
}

type VolumeReader = Parameters<typeof readVolumes>[0]

interface Sources {
  volumeReader: VolumeReader
  resources: Resources
  /** Whether to look for a missing volume even if the node has all the guest's storages. */
  mayLackVolume: boolean
  signal: AbortSignal
}

const diskBlockers: readonly StartBlocker['code'][] = ['ha-local-disk', 'ha-no-replica', 'ha-storage']

/** Returns whether the blockers, found while the guest was elsewhere, say that `node` lacks one of its disks. */
export const lacksDiskOn = (blockers: readonly StartBlocker[], node: string): boolean =>
  blockers.some((blocker) => diskBlockers.includes(blocker.code) && !blocker.isOutage && findBlocker([blocker], node))

/** Returns a drive whose storage isn't enabled on `node`. Prefers a disk to a CD image, which is easier to repair. */
function findMissingStorage(
  node: string,
  config: GuestConfig,
  sections: readonly StorageConfig[],
): MissingStorage | undefined {
  const missing = parseConfig(config).drives.flatMap((drive): MissingStorage[] => {
    const section = sections.find(({ storage }) => 'storage' in drive && storage === drive.storage)
    if (!section || drive.kind === 'unused' || isEnabledOn(section, node)) return []
    return [{ lacks: 'storage', key: drive.key, storage: section.storage, section, isCdrom: drive.kind === 'cdrom' }]
  })
  return missing.find(({ isCdrom }) => !isCdrom) ?? missing[0]
}

/**
 * Reads whether the guest's node lacks the storage of one of its drives. Unlike `readStranding`, this lists no volumes,
 * so it also works with the `read` token.
 */
export async function readMissingStorage(
  proxmox: Proxmox,
  guest: Pick<Guest, 'kind' | 'vmid' | 'node'>,
  signal: AbortSignal,
): Promise<MissingStorage | undefined> {
  const [config, sections] = await Promise.all([
    proxmox.guestConfig(guest, { signal }),
    proxmox.storageConfig({ signal }),
  ])
  return findMissingStorage(guest.node, config, sections)
}

/**
 * Reads whether the guest is stranded, and which nodes have its disk. A volume only counts as missing if its storage
 * could be listed in full.
 * @throws UserError `storages-unread` if it is unknown whether the guest's node has one of its volumes
 */
export async function readStranding(proxmox: Proxmox, guest: Guest, sources: Sources): Promise<Stranding | undefined> {
  const { resources, signal } = sources
  const [config, sections] = await Promise.all([
    proxmox.guestConfig(guest, { signal, wait: 'urgent' }),
    proxmox.storageConfig({ signal }),
  ])
  const { disks } = parseConfig(config)
  const localDisks = disks.filter(
    ({ storage, isMarkedShared }) => !isMarkedShared && sections.some((row) => row.storage === storage && !row.shared),
  )

  const missingStorage = findMissingStorage(guest.node, config, sections)
  if (!missingStorage && !sources.mayLackVolume) return undefined

  const ownVolumes = await listVolumes([guest.node])
  const missingDisk = localDisks.find(({ key, storage, volid }) =>
    key === missingStorage?.key
      ? true
      : ownVolumes.wasListed(guest.node, storage) && !ownVolumes.has(guest.node, volid),
  )
  if (!missingStorage && !missingDisk) {
    const unlisted = localDisks.find(({ storage }) => !ownVolumes.wasListed(guest.node, storage))
    if (unlisted) throw new UserError('storages-unread', { storages: unlisted.storage })
    return undefined
  }

  // The guest can only go to a node that has the storages of all its disks.
  const canHost = (node: string): boolean =>
    disks.every((disk) => sections.some((row) => row.storage === disk.storage && isEnabledOn(row, node)))
  const isCandidate = (node: string): boolean => node !== guest.node && canHost(node)
  const candidates = listUpNodes(resources.nodes).filter(isCandidate)
  const volumes = await listVolumes(candidates)
  const homes = candidates.filter((node) => localDisks.every(({ volid }) => volumes.has(node, volid)))
  const unreadNodes = [
    ...listAbsentNodes(resources.nodes).filter(isCandidate),
    ...candidates.filter((node) => localDisks.some(({ storage }) => !volumes.wasListed(node, storage))),
  ]
  const isOnZfs = (name: string): boolean => sections.some((row) => row.storage === name && supportsReplication(row))
  const whereabouts = { homes, unreadNodes, mayBeReplica: localDisks.some(({ storage }) => isOnZfs(storage)) }

  // A missing local disk goes first, because giving the node a shared storage wouldn't be enough.
  if (missingDisk && missingDisk.key !== missingStorage?.key)
    return { lacks: 'volume', key: missingDisk.key, storage: missingDisk.storage, ...whereabouts }
  return { ...missingStorage!, ...whereabouts }

  /** Lists the volumes on these nodes' storages that hold the guest's local disks. */
  async function listVolumes(nodes: readonly string[]) {
    const rows = resources.storages.filter(
      ({ node, storage }) => nodes.includes(node) && localDisks.some((disk) => disk.storage === storage),
    )
    // Use a short timeout, because the answer is also needed while no worker is running.
    const listSignal = AbortSignal.any([signal, proxmox.pace.signal('probe')])
    const list = await readVolumes(sources.volumeReader, rows, { signal: listSignal, vmid: guest.vmid })
    return {
      wasListed: (node: string, storage: string): boolean =>
        rows.some((row) => row.node === node && row.storage === storage && !list.unread.has(storageLabel(row))),
      has: (node: string, volid: string): boolean =>
        list.volumes.some(({ storage, volume }) => storage.node === node && isSameVolume(volume.volid, volid)),
    }
  }
}

/** Compares the storage and the last part of the name, because a linked clone's ID may or may not include its base. */
function isSameVolume(a: string, b: string): boolean {
  const shorten = (volid: string): string => volid.replace(/^([^:]*):.*\//, '$1:')
  return shorten(a) === shorten(b)
}

/**
 * Returns the shell command that reassigns a guest to another node by moving its configuration file, as described in
 * "Recovering/Moving Guests from Failed Nodes" in the Proxmox manual.
 */
export function moveConfigLine({ kind, vmid }: Pick<Guest, 'kind' | 'vmid'>, from: string, to: string): string {
  const folder = kind === 'qemu' ? 'qemu-server' : 'lxc'
  return `mv /etc/pve/nodes/${from}/${folder}/${vmid}.conf /etc/pve/nodes/${to}/${folder}/`
}
