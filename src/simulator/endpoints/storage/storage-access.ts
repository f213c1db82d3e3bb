/**
 * Finds storages and volumes, with Proxmox's errors.
 *
 * A volume id has the form `STORAGE:NAME`, such as `local:iso/debian.iso`. Using one takes three steps, each with its
 * own errors: the storage must be in storage.cfg, be enabled for this node, and be activated, which for Proxmox means
 * mounting or connecting it. Activation gives the `Backing`, the simulated disk space that holds the volumes.
 */
import { fail, PveFault } from '../../base/fault.ts'
import { type ClusterConfig, getVisibleConfig, isQuorate, type NodeContext, type SimNode } from '../../model/model.ts'
import {
  type Backing,
  findBacking,
  findLostBase,
  isStorageOnNode,
  type StorageEntry,
  type Volume,
} from '../../model/storages.ts'
import { requireEntry } from '../../requests/router.ts'
import type { Worker } from '../../system/tasks.ts'
import { getLayout, isShared, mountPoint } from './storage-types.ts'

export const findStorage = (config: ClusterConfig, storage: string): StorageEntry =>
  requireEntry(config.storages, storage, `storage '${storage}' does not exist`)

/** Like `findStorage`, but also throws if storage.cfg does not enable the storage on that node. */
export function storageOn(config: ClusterConfig, storage: string, node: string): StorageEntry {
  const entry = findStorage(config, storage)
  if (entry.disable) throw fail(`storage '${storage}' is disabled`)
  if (!isStorageOnNode(entry, node)) throw fail(`storage '${storage}' is not available on node '${node}'`)
  return entry
}

/** The storage as the node that executes the call can use it. */
export const requireEnabledStorage = ({ node }: Pick<NodeContext, 'node'>, storage: string) =>
  storageOn(getVisibleConfig(node), storage, node.name)

/** The disk space behind a storage. Throws Proxmox's error if the storage cannot be activated. */
export function activate({ sim, node }: NodeContext, entry: StorageEntry): Backing {
  const backing = findBacking(sim, node, entry) ?? newFolder(node, entry)
  if (!backing) throw fail(activationError({ sim, node }, findLostBase({ sim, node }, entry) ?? entry))
  if (backing.condition === 'stalled') throw new PveFault(596, 'Connection timed out', { bare: true })
  return backing
}

function activationError({ sim, node }: NodeContext, entry: StorageEntry): string {
  const { type, storage, options } = entry
  const { server } = options
  const isServerUp =
    !node.cutStorages?.has(storage) &&
    [...sim.shared].some(([key, backing]) => key.startsWith(`${type}:${server}:`) && !backing.unreachable)

  if (type === 'nfs' && isServerUp) {
    return `mount error: mount.nfs: access denied by server while mounting ${server}:${options.export}`
  }
  if (type === 'pbs' && isServerUp) {
    return `${storage}: Cannot find datastore '${options.datastore}', check permissions and existence!`
  }
  if (type === 'pbs') {
    return `${storage}: error fetching datastores - 500 Can't connect to ${server}:8007 (No route to host)`
  }
  if (['nfs', 'cifs', 'iscsi', 'iscsidirect'].includes(type)) return `storage '${storage}' is not online`

  if (getLayout(entry) === 'file') {
    return `unable to activate storage '${storage}' - directory '${mountPoint(entry)}' does not exist or is unreachable`
  }
  if (type === 'zfspool') {
    return `could not activate storage '${storage}', zfs error: cannot import '${options.pool}': no such pool available`
  }
  if (type === 'rbd') return `rbd error: rbd: couldn't connect to the cluster!`
  return `no such volume group '${options.vgname}'`
}

/** Throws the server's error for a wrong user or password. */
export function logIn({ storage, type, options }: StorageEntry, { login }: Backing, password: string | undefined) {
  if (!login || (login.username === options.username && login.password === password)) return
  if (type === 'pbs') throw fail(`${storage}: error fetching datastores - 401 Unauthorized`)
  throw fail('session setup failed: NT_STATUS_LOGON_FAILURE')
}

/** Proxmox creates the directory of a storage when it is first used. */
export function newFolder(node: SimNode, entry: StorageEntry): Backing | undefined {
  if (!['dir', 'btrfs'].includes(entry.type) || entry.shared || node.local.has(entry.storage)) return undefined
  const folder = folderOn(node)
  node.local.set(entry.storage, folder)
  return folder
}

/** A directory on the root file system. */
export const folderOn = ({ hardware }: SimNode): Backing => ({
  total: hardware.rootTotal,
  baseUsed: hardware.rootUsed,
  volumes: [],
})

/** `[storage, name]`; throws `unable to parse volume ID 'x'`. */
export function splitVolid(volid: string): [storage: string, name: string] {
  const [, storage, name] = /^([a-z][a-z0-9\-_.]*[a-z0-9]):(.+)$/i.exec(volid) ?? []
  if (storage === undefined || name === undefined) throw fail(`unable to parse volume ID '${volid}'`)
  return [storage, name]
}

export interface FoundVolume {
  entry: StorageEntry
  backing: Backing
  volume: Volume
  volid: string
}

/** Finds a volume, if it exists. Throws if its storage cannot be used. */
export function findVolume(place: NodeContext, volid: string): FoundVolume | undefined {
  const [storage, name] = splitVolid(volid)
  const entry = requireEnabledStorage(place, storage)
  const backing = activate(place, entry)
  const volume = backing.volumes.find((candidate) => candidate.name === name)
  return volume && { entry, backing, volume, volid }
}

export function requireVolume(place: NodeContext, volid: string): FoundVolume {
  const found = findVolume(place, volid)
  if (!found) throw fail(`volume '${volid}' does not exist`)
  return found
}

const LOCK_WAIT_SECONDS = 10

/**
 * Changes a storage with its lock (`cluster_lock_storage` in Storage/Plugin.pm): a file of the node for a local storage,
 * and a lock of pmxcfs, which needs quorum, for a shared one.
 */
export async function withStorageLock<T>(
  place: NodeContext,
  entry: StorageEntry,
  worker: Worker,
  change: () => T,
): Promise<T> {
  const { sim, node } = place
  const backing = findBacking(sim, node, entry)
  const lock = `storage-${entry.storage}`
  const lacksQuorum = (): boolean => isShared(entry) && !isQuorate(sim, node)

  for (let seconds = 0; lacksQuorum() || sim.clock.now() < (backing?.lockedUntil ?? 0); seconds++) {
    if (seconds === LOCK_WAIT_SECONDS) {
      if (!isShared(entry)) throw fail(`can't lock file '/var/lock/pve-manager/pve-${lock}' - got timeout`)
      throw fail(`cfs-lock '${lock}' error: ${lacksQuorum() ? 'no quorum!' : 'got lock request timeout'}`)
    }
    if (isShared(entry)) worker.log(`trying to acquire cfs lock '${lock}' ...`)
    else if (seconds === 0) worker.log('trying to acquire lock...')
    await worker.sleep(1)
  }

  if (backing?.lockSeconds) {
    backing.lockedUntil = sim.clock.now() + backing.lockSeconds
    await worker.sleep(backing.lockSeconds)
  }
  return change()
}
