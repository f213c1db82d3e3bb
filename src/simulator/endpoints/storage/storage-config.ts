/**
 * Simulates Proxmox's `/storage` endpoints, which list, add, change and remove the storage definitions in
 * `storage.cfg`.
 *
 * All nodes share that file, and a definition only says where a storage is. The simulated disk space behind it is a
 * separate object, its `Backing`, so removing a definition deletes no data. Like Proxmox, we test a new storage only on
 * the node that handles the request, so it may still fail on the others.
 *
 * We deliberately reproduce one dangerous behaviour: adding an LVM storage with a `base` overwrites the start of that
 * LUN (a disk of an iSCSI array), even if the volume group then can't be created.
 */

import { BlockList } from 'node:net'
import { badParams, fail } from '../../base/fault.ts'
import { splitList } from '../../base/properties.ts'
import { sha1Hex } from '../../base/random.ts'
import type { Json } from '../../base/reply.ts'
import { MIB } from '../../base/sizes.ts'
import { type ClusterConfig, clusterNodes, isRunning, type SimNode } from '../../model/model.ts'
import { markStorageUnreported } from '../../model/stats.ts'
import { type Backing, backingKey, isStorageOnNode, type StorageEntry } from '../../model/storages.ts'
import { type Context, checkDigest, type Params, type Routes, withCfsLock } from '../../requests/router.ts'
import { activate, findStorage, folderOn, logIn, newFolder, splitVolid } from './storage-access.ts'
import { contentFolder, isFixed, isShared, mountPoint, takesProperty, typeFacts, volumePath } from './storage-types.ts'

export const routes: Routes = {
  'GET /storage': list,
  'POST /storage': create,
  'GET /storage/{storage}': read,
  'PUT /storage/{storage}': update,
  'DELETE /storage/{storage}': remove,
}

/** Request parameters that aren't stored in a storage's `options`. */
const NON_OPTION_PARAMS = new Set([
  'storage',
  'type',
  'content',
  'shared',
  'nodes',
  'disable',
  'digest',
  'delete',
  'node',
])

/** Returns the checksum of `storage.cfg`, which clients send back with an update to detect concurrent changes. */
function storageDigest(config: ClusterConfig): string {
  const entries = [...config.storages.values()]
  // On a fresh installation the file is empty, and Proxmox supplies a default `local` storage that has a `priority`.
  const isFileEmpty = entries.every((entry) => entry.options.priority !== undefined)
  if (isFileEmpty) return sha1Hex('')
  return sha1Hex(JSON.stringify(entries.map((entry) => [entry, Object.entries(entry.options).sort()])))
}

const formatStorage = (config: ClusterConfig, entry: StorageEntry) => ({
  ...entry.options,
  path: entry.type === 'nfs' ? mountPoint(entry) : entry.options.path,
  storage: entry.storage,
  type: entry.type,
  content: entry.content.join(','),
  digest: storageDigest(config),
  shared: isShared(entry) ? 1 : undefined,
  nodes: entry.nodes?.join(','),
  disable: entry.disable ? 1 : undefined,
})

function list(ctx: Context): Json {
  const type = ctx.optStr('type')
  return [...ctx.config.storages.values()]
    .filter((entry) => type === undefined || entry.type === type)
    .filter((entry) => maySeeStorage(ctx, entry.storage))
    .map((entry) => formatStorage(ctx.config, entry))
}

export const maySeeStorage = (ctx: Context, storage: string) =>
  ctx.can(`/storage/${storage}`, 'Datastore.Audit') || ctx.can(`/storage/${storage}`, 'Datastore.AllocateSpace')

function read(ctx: Context): Json {
  return formatStorage(ctx.config, findStorage(ctx.config, ctx.str('storage')))
}

async function create(ctx: Context): Promise<Json> {
  const entry = parseEntry(ctx)
  await withCfsLock(ctx, 'file-storage_cfg', 'create storage failed: ', () => {
    const { storages } = ctx.config
    if (storages.has(entry.storage)) throw fail(`storage ID '${entry.storage}' already defined`)

    prepareDisk(ctx, entry)
    if (isStorageOnNode(entry, ctx.node.name)) {
      // Try to use the storage from this node, and throw the error that Proxmox would report if that fails.
      const backing = activate(ctx, entry)
      logIn(entry, backing, ctx.optStr('password'))
      checkAllowedNetwork(ctx, entry, backing)
      if (backing.squashesRoot) throw fail(describeDeniedFolder(entry))
    }

    storages.set(entry.storage, entry)
    // A new storage has no usage statistics until its nodes have reported it.
    markStorageUnreported(ctx.sim, listNodesWithStorage(ctx, entry), entry.storage)
    // The file is no longer empty, so `local` stops being the built-in default (see `storageDigest`).
    const local = storages.get('local')
    if (local) delete local.options.priority
  })
  return { storage: entry.storage, type: entry.type }
}

function describeDeniedFolder(entry: StorageEntry): string {
  const [content = 'images'] = entry.content
  const advice = 'ensure that you have read and write access to your storage!'
  return `failed to create content directory '${contentFolder(entry, content)}' for content '${content}' - Permission denied - ${advice}`
}

const listNodesWithStorage = (ctx: Context, entry: StorageEntry): SimNode[] =>
  clusterNodes(ctx.sim, ctx.node).filter((node) => isStorageOnNode(entry, node.name))

/** Builds a storage definition from the request. Throws if an option is missing or doesn't suit the storage type. */
function parseEntry(ctx: Context): StorageEntry {
  const { params } = ctx
  const type = ctx.str('type')
  const typeInfo = typeFacts(type)

  const unsupported = Object.keys(params).find((name) => !NON_OPTION_PARAMS.has(name) && !takesProperty(type, name))
  if (unsupported !== undefined) throw fail(`unexpected property '${unsupported}'`)
  const missing = typeInfo.required.find((name) => params[name] === undefined)
  if (missing !== undefined) throw fail(`missing value for required option '${missing}'`)

  const content = params.content === undefined ? typeInfo.defaultContent : parseContent(type, params.content)
  return {
    storage: ctx.str('storage'),
    type,
    content,
    shared: ctx.flag('shared'),
    nodes: params.nodes ? ctx.list('nodes') : undefined,
    disable: ctx.flag('disable'),
    options: extractOptions(params),
  }
}

const extractOptions = (params: Params): StorageEntry['options'] =>
  Object.fromEntries(
    Object.entries(params)
      .filter(([name]) => !NON_OPTION_PARAMS.has(name) && name !== 'password')
      .map(([name, value]) => [name, Array.isArray(value) ? value.join(',') : value]),
  )

function parseContent(type: string, value: unknown): string[] {
  const contents = splitList(String(value))
  const unsupported = contents.find((content) => !typeFacts(type).contents.includes(content))
  if (unsupported !== undefined) throw fail(`storage does not support content type '${unsupported}'`)
  return contents
}

/**
 * Sets up the disk space for a new storage. Like Proxmox, it creates directories, and the volume group of an LVM
 * storage on a LUN. NAS shares aren't created, so they must already exist.
 */
function prepareDisk(ctx: Context, entry: StorageEntry) {
  const nodes = listNodesWithStorage(ctx, entry).filter(isRunning)
  // Only shared storages have a key. Their space is in `sim.shared`, while local space is in each `node.local`.
  const key = backingKey(entry)

  if (entry.type === 'dir' || entry.type === 'btrfs') {
    const [firstNode] = nodes
    if (key === undefined) for (const node of nodes) newFolder(node, entry)
    else if (firstNode && !ctx.sim.shared.has(key)) ctx.sim.shared.set(key, folderOn(firstNode))
    return
  }

  if (entry.type === 'lvm' && entry.options.base !== undefined) return makeVolumeGroup(ctx, entry)
  if (key !== undefined) return

  // A local storage uses the same space as another storage on that disk, or else a matching pool of the node.
  const storageOnSameDisk = [...ctx.config.storages.values()].find((other) => isSameDisk(other, entry))
  for (const node of nodes) {
    const backing = (storageOnSameDisk && node.local.get(storageOnSameDisk.storage)) ?? findPoolBacking(node, entry)
    if (backing) node.local.set(entry.storage, backing)
  }
}

/** Returns empty disk space the size of the thin pool or ZFS pool that the storage refers to, if the node has it. */
function findPoolBacking({ pools = [] }: SimNode, { type, options }: StorageEntry): Backing | undefined {
  const name = type === 'lvmthin' ? `${options.vgname}/${options.thinpool}` : String(options.pool)
  const pool = pools.find(
    (candidate) => candidate.kind === type && (candidate.name === name || candidate.datasets?.includes(name)),
  )
  return pool && { total: pool.total, baseUsed: 0, volumes: [] }
}

const isSameDisk = (a: StorageEntry, b: StorageEntry) =>
  a.type === b.type && ['vgname', 'thinpool', 'pool'].every((name) => a.options[name] === b.options[name])

/** The space that LVM's metadata takes from a volume group's disk (one extent). */
const LVM_HEADER_BYTES = 4 * MIB

/**
 * Creates a volume group on the LUN that the storage's `base` option refers to, unless the LUN already holds that
 * group. Throws if the LUN doesn't exist, holds another group or a file system, or if the group's name is taken.
 */
function makeVolumeGroup(ctx: Context, entry: StorageEntry) {
  const key = backingKey(entry) ?? ''
  const [storage, lun] = splitVolid(String(entry.options.base))
  const array = findStorage(ctx.config, storage)
  const device = volumePath(array, lun)
  const disk = activate(ctx, array).volumes.find((volume) => volume.name === lun)
  if (!disk) throw fail(`device '${device}' does not exist`)

  const vg = String(entry.options.vgname)
  if (disk.holds?.vg === vg) return
  if (disk.holds?.vg !== undefined) throw fail(`device '${device}' is already used by volume group '${disk.holds.vg}'`)

  // Proxmox zeroes the first sector before it calls LVM. That destroys a partition table, but ext4's signature is
  // further into the disk, so it survives and makes `pvcreate` fail.
  disk.isOverwritten = true
  if (disk.holds?.filesystem !== undefined) {
    throw fail(`pvcreate '${device}' error:   1 existing signature left on the device.`)
  }

  disk.holds = {}
  if (ctx.sim.shared.has(key)) {
    throw fail(`vgcreate ${vg} ${device} error:   A volume group called ${vg} already exists.`)
  }
  disk.holds = { vg }
  ctx.sim.shared.set(key, { total: disk.size - LVM_HEADER_BYTES, baseUsed: 0, volumes: [] })
}

function update(ctx: Context): Promise<Json> {
  const storage = ctx.str('storage')
  return withCfsLock(ctx, 'file-storage_cfg', 'update storage failed: ', () => {
    // Validate everything first, so that a rejected request changes nothing.
    const entry = findStorage(ctx.config, storage)
    checkDigest(ctx, storageDigest(ctx.config))

    const { type } = entry
    const options = extractOptions(ctx.params)
    checkChangeable(entry, options)
    const deletedNames = ctx.list('delete')
    checkDeletable(entry, deletedNames)
    const content = ctx.params.content === undefined ? undefined : parseContent(type, ctx.params.content)

    const nodesBefore = listNodesWithStorage(ctx, entry)
    Object.assign(entry.options, options)
    if (content) entry.content = content
    // Proxmox accepts `nodes` for the `local` storage, but ignores the setting when it reads the file.
    if (ctx.params.nodes !== undefined && storage !== 'local') entry.nodes = ctx.list('nodes')
    if (ctx.params.shared !== undefined) entry.shared = ctx.flag('shared')
    if (ctx.params.disable !== undefined) entry.disable = ctx.flag('disable')
    for (const name of deletedNames) deleteProperty(entry, name)

    // Nodes that have just gained the storage have no usage statistics for it yet.
    const addedNodes = listNodesWithStorage(ctx, entry).filter((node) => !nodesBefore.includes(node))
    markStorageUnreported(ctx.sim, addedNodes, storage)
    return { storage, type }
  })
}

function checkChangeable(entry: StorageEntry, options: StorageEntry['options']) {
  for (const [name, value] of Object.entries(options)) {
    if (!takesProperty(entry.type, name)) throw fail(`unexpected property '${name}'`)
    if (isFixed(entry.type, name) && entry.options[name] !== value) {
      throw fail(`can't change value of fixed parameter '${name}'`)
    }
  }
}

function checkDeletable({ type }: StorageEntry, names: string[]) {
  for (const name of names) {
    if (!NON_OPTION_PARAMS.has(name) && !takesProperty(type, name))
      throw badParams({ delete: `unknown option '${name}'` })
    if (isFixed(type, name) || name === 'type') {
      throw badParams({ delete: `unable to delete required option '${name}'` })
    }
  }
}

function deleteProperty(entry: StorageEntry, name: string) {
  if (name === 'nodes') delete entry.nodes
  else if (name === 'disable') entry.disable = false
  else if (name === 'shared') entry.shared = false
  else if (name === 'content') entry.content = typeFacts(entry.type).defaultContent
  else delete entry.options[name]
}

function remove(ctx: Context) {
  const storage = ctx.str('storage')
  return withCfsLock(ctx, 'file-storage_cfg', 'delete storage failed: ', () => {
    // Throws if the storage doesn't exist.
    findStorage(ctx.config, storage)
    const isBase = [...ctx.config.storages.values()].some(({ options }) =>
      String(options.base ?? '').startsWith(`${storage}:`),
    )
    if (isBase) throw fail(`can't remove storage - storage is used as base of another storage`)

    ctx.config.storages.delete(storage)
    for (const pool of ctx.config.access.pools.values()) pool.storages.delete(storage)
  })
}

/** Throws a mount error if the NFS export is restricted to a subnet that doesn't include this node. */
function checkAllowedNetwork({ node }: Context, { options }: StorageEntry, { allowedNetwork }: Backing): void {
  if (allowedNetwork === undefined) return

  const [address = '', prefix] = allowedNetwork.split('/')
  const network = new BlockList()
  network.addSubnet(address, Number(prefix))
  if (network.check(node.ip)) return
  throw fail(`mount error: mount.nfs: access denied by server while mounting ${options.server}:${options.export}`)
}
