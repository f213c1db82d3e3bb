/**
 * Simulates the endpoints that report the status, size and usage of storages as one node sees them
 * (`/nodes/{node}/storage` and `…/{storage}/status`).
 *
 * `enabled` means that the configuration allows the storage on this node, and `active` means that the node can reach
 * it. As in Proxmox, an unreachable storage isn't an error: it is listed with all its sizes set to 0.
 */
import type { Json } from '../../base/reply.ts'
import { findBacking, getUsedBytes, isStorageOnNode, type StorageEntry } from '../../model/storages.ts'
import { bit, type Context, type Routes } from '../../requests/router.ts'
import { findStorage, requireEnabledStorage } from './storage-access.ts'
import { maySeeStorage } from './storage-config.ts'
import { getLayout, imageFormats, isShared } from './storage-types.ts'

interface Space {
  /** 1 if the node can reach the storage, otherwise 0. The other fields are in bytes. */
  active: number
  total: number
  used: number
  avail: number
}

/** Returns the storage's size and usage. All fields are 0 if it isn't enabled on the node or can't be reached. */
export function measureSpace(ctx: Pick<Context, 'sim' | 'node'>, entry: StorageEntry): Space {
  const backing = isStorageOnNode(entry, ctx.node.name) ? findBacking(ctx.sim, ctx.node, entry) : undefined
  if (!backing) return { active: 0, total: 0, used: 0, avail: 0 }
  // Proxmox cannot tell how full a LUN is.
  if (getLayout(entry) === 'iscsi') return { active: 1, total: 0, used: 0, avail: 0 }
  const used = Math.min(backing.total, getUsedBytes(backing))
  return { active: 1, total: backing.total, used, avail: backing.total - used }
}

const formatStatus = (ctx: Context, entry: StorageEntry) => ({
  type: entry.type,
  content: entry.content.join(','),
  shared: bit(isShared(entry)),
  enabled: bit(isStorageOnNode(entry, ctx.node.name)),
  ...measureSpace(ctx, entry),
})

function list(ctx: Context): Json {
  const contentFilter = ctx.list('content')
  const storageFilter = ctx.optStr('storage')
  const target = ctx.optStr('target')
  // Throws if the requested storage doesn't exist.
  if (storageFilter !== undefined) findStorage(ctx.config, storageFilter)
  return [...ctx.config.storages.values()]
    .filter((entry) => storageFilter === undefined || entry.storage === storageFilter)
    .filter((entry) => maySeeStorage(ctx, entry.storage))
    .filter((entry) => contentFilter.length === 0 || contentFilter.some((content) => entry.content.includes(content)))
    .filter((entry) => !ctx.flag('enabled') || isStorageOnNode(entry, ctx.node.name))
    .filter((entry) => target === undefined || target === ctx.node.name || isSharedWithTarget(ctx, entry, target))
    .map((entry) => {
      const row = formatStatus(ctx, entry)
      const used_fraction = row.total > 0 ? row.used / row.total : undefined
      return { ...row, storage: entry.storage, used_fraction, ...getFormatFields(ctx, entry) }
    })
}

const isSharedWithTarget = (ctx: Context, entry: StorageEntry, target: string) =>
  isShared(entry) && isStorageOnNode(entry, ctx.node.name) && isStorageOnNode(entry, target)

/** Returns the extra fields about disk image formats, or none if the request didn't set the `format` flag. */
function getFormatFields(ctx: Context, entry: StorageEntry) {
  if (!ctx.flag('format')) return {}
  const supported = imageFormats(entry)
  return {
    formats: { supported: [...supported], default: supported[0] ?? 'raw' },
    // Disks can't be allocated on iSCSI, so a client has to pick one of the existing LUNs.
    select_existing: getLayout(entry) === 'iscsi' ? 1 : undefined,
  }
}

export const routes: Routes = {
  'GET /nodes/{node}/storage': list,
  'GET /nodes/{node}/storage/{storage}/status': (ctx) =>
    formatStatus(ctx, requireEnabledStorage(ctx, ctx.str('storage'))),
}
