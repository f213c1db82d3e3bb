/**
 * `/nodes/{node}/storage`: the storages as one node sees them, with their size and usage.
 *
 * `enabled` says that the configuration allows the storage on this node, and `active` that the node can reach it. As in
 * Proxmox, an unreachable storage is no error: it is listed with all figures 0.
 */
import type { Json } from '../../base/reply.ts'
import { findBacking, getUsedBytes, isStorageOnNode, type StorageEntry } from '../../model/storages.ts'
import { bit, type Context, type Routes } from '../../requests/router.ts'
import { findStorage, requireEnabledStorage } from './storage-access.ts'
import { maySeeStorage } from './storage-config.ts'
import { getLayout, imageFormats, isShared } from './storage-types.ts'

interface Space {
  active: number
  total: number
  used: number
  avail: number
}

/** All 0 if the storage does not answer. */
export function measureSpace(ctx: Pick<Context, 'sim' | 'node'>, entry: StorageEntry): Space {
  const backing = isStorageOnNode(entry, ctx.node.name) ? findBacking(ctx.sim, ctx.node, entry) : undefined
  if (!backing) return { active: 0, total: 0, used: 0, avail: 0 }
  // Proxmox cannot tell how full a LUN is.
  if (getLayout(entry) === 'iscsi') return { active: 1, total: 0, used: 0, avail: 0 }
  const used = Math.min(backing.total, getUsedBytes(backing))
  return { active: 1, total: backing.total, used, avail: backing.total - used }
}

const show = (ctx: Context, entry: StorageEntry) => ({
  type: entry.type,
  content: entry.content.join(','),
  shared: bit(isShared(entry)),
  enabled: bit(isStorageOnNode(entry, ctx.node.name)),
  ...measureSpace(ctx, entry),
})

function list(ctx: Context): Json {
  const wanted = ctx.list('content')
  const only = ctx.optStr('storage')
  const target = ctx.optStr('target')
  if (only !== undefined) findStorage(ctx.config, only)
  return [...ctx.config.storages.values()]
    .filter((entry) => only === undefined || entry.storage === only)
    .filter((entry) => maySeeStorage(ctx, entry.storage))
    .filter((entry) => wanted.length === 0 || wanted.some((content) => entry.content.includes(content)))
    .filter((entry) => !ctx.flag('enabled') || isStorageOnNode(entry, ctx.node.name))
    .filter((entry) => target === undefined || target === ctx.node.name || isOnBoth(ctx, entry, target))
    .map((entry) => {
      const row = show(ctx, entry)
      const used_fraction = row.total > 0 ? row.used / row.total : undefined
      return { ...row, storage: entry.storage, used_fraction, ...formats(ctx, entry) }
    })
}

const isOnBoth = (ctx: Context, entry: StorageEntry, target: string) =>
  isShared(entry) && isStorageOnNode(entry, ctx.node.name) && isStorageOnNode(entry, target)

function formats(ctx: Context, entry: StorageEntry) {
  if (!ctx.flag('format')) return {}
  const supported = imageFormats(entry)
  return {
    formats: { supported: [...supported], default: supported[0] ?? 'raw' },
    select_existing: getLayout(entry) === 'iscsi' ? 1 : undefined,
  }
}

export const routes: Routes = {
  'GET /nodes/{node}/storage': list,
  'GET /nodes/{node}/storage/{storage}/status': (ctx) => show(ctx, requireEnabledStorage(ctx, ctx.str('storage'))),
}
