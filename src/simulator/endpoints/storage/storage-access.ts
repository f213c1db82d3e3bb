/**
 * Helpers that the simulated endpoints use to look up storages and volumes. They throw the same errors as Proxmox.
 *
 * A volume ID has the form `STORAGE:NAME`, such as `local:iso/debian.iso`. Accessing one takes three steps, each with
 * its own errors:
 *
 * 1. The storage must be defined in `storage.cfg` (`findStorage`).
 * 2. It must be enabled for this node (`requireEnabledStorage`).
 * 3. It must be activated, which in Proxmox means mounting or connecting it (`activate`). This returns the `Backing`,
 *    the simulated disk space that holds the volumes.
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

/** Like `findStorage`, but also throws if the storage is disabled or isn't configured for that node. */
export function storageOn(config: ClusterConfig, storage: string, node: string): StorageEntry {
  const entry = findStorage(config, storage)
  if (entry.disable) throw fail(`storage '${storage}' is disabled`)
  if (!isStorageOnNode(entry, node)) throw fail(`storage '${storage}' is not available on node '${node}'`)
  return entry
}

/** Like `storageOn`, for the node that is handling the request. */
export const requireEnabledStorage = ({ node }: Pick<NodeContext, 'node'>, storage: string) =>
  storageOn(getVisibleConfig(node), storage, node.name)

/** Returns the disk space behind a storage. Throws Proxmox's error if the storage can't be activated. */
export function activate({ sim, node }: NodeContext, entry: StorageEntry): Backing {
  const backing = findBacking(sim, node, entry) ?? newFolder(node, entry)
  // If the storage is built on another one that has been lost, report the error for that base storage.
  if (!backing) throw fail(activationError({ sim, node }, findLostBase({ sim, node }, entry) ?? entry))
  if (backing.condition === 'stalled') throw new PveFault(596, 'Connection timed out', { bare: true })
  return backing
}

/** Returns the message that Proxmox gives when a storage of this type can't be activated. */
function activationError({ sim, node }: NodeContext, entry: StorageEntry): string {
  const { type, storage, options } = entry
  const { server } = options
  // If we can reach anything else on that server, then the server is up and only this export or datastore is at fault.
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

/** Throws the storage server's error if it requires a login and the user name or password is wrong. */
export function logIn({ storage, type, options }: StorageEntry, { login }: Backing, password: string | undefined) {
  if (!login || (login.username === options.username && login.password === password)) return
  if (type === 'pbs') throw fail(`${storage}: error fetching datastores - 401 Unauthorized`)
  throw fail('session setup failed: NT_STATUS_LOGON_FAILURE')
}

/**
 * Creates the directory of a local `dir` or `btrfs` storage, as Proxmox does on first use. Returns `undefined` for
 * other storages, or if it already exists.
 */
export function newFolder(node: SimNode, entry: StorageEntry): Backing | undefined {
  if (!['dir', 'btrfs'].includes(entry.type) || entry.shared || node.local.has(entry.storage)) return undefined
  const folder = folderOn(node)
  node.local.set(entry.storage, folder)
  return folder
}

/** Returns the backing for an empty directory on the node's root file system. */
export const folderOn = ({ hardware }: SimNode): Backing => ({
  total: hardware.rootTotal,
  baseUsed: hardware.rootUsed,
  volumes: [],
})

/** Splits a volume ID into `[storage, name]`. Throws `unable to parse volume ID 'x'` if it is malformed. */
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

/** Returns the volume, or `undefined` if it doesn't exist. Throws if its storage can't be used. */
export function findVolume(context: NodeContext, volid: string): FoundVolume | undefined {
  const [storage, name] = splitVolid(volid)
  const entry = requireEnabledStorage(context, storage)
  const backing = activate(context, entry)
  const volume = backing.volumes.find((candidate) => candidate.name === name)
  return volume && { entry, backing, volume, volid }
}

export function requireVolume(context: NodeContext, volid: string): FoundVolume {
  const found = findVolume(context, volid)
  if (!found) throw fail(`volume '${volid}' does not exist`)
  return found
}

const LOCK_WAIT_SECONDS = 10

/**
 * Calls `change` once the storage's lock is free, and throws if that takes more than ten seconds. As in
 * `cluster_lock_storage` (`Storage/Plugin.pm`), a local storage uses a lock file on the node, and a shared storage uses
 * a cluster-wide lock, which needs quorum.
 */
export async function withStorageLock<T>(
  context: NodeContext,
  entry: StorageEntry,
  worker: Worker,
  change: () => T,
): Promise<T> {
  const { sim, node } = context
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

  // `lockSeconds` simulates a slow storage, on which each change holds the lock for that long.
  if (backing?.lockSeconds) {
    backing.lockedUntil = sim.clock.now() + backing.lockSeconds
    await worker.sleep(backing.lockSeconds)
  }
  return change()
}
