/**
 * Simulates Proxmox's `/pools` endpoints.
 *
 * A resource pool groups guests and storages, so that one permission on `/pool/NAME` covers them all. A guest can be in
 * at most one pool, while a storage can be in several. Pools can be nested, as in `school/lab`.
 *
 * Proxmox accepts the pool's name either in the path or as the `poolid` parameter. Both forms use the same handlers
 * here.
 */
import { fail } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import type { Pool } from '../../model/access.ts'
import { nodeByName } from '../../model/model.ts'
import { isStorageOnNode } from '../../model/storages.ts'
import { type Context, type Routes, requireEntry, withCfsLock } from '../../requests/router.ts'
import { guestEntry, storageEntry } from '../resources.ts'
import { USER_LOCK } from './users.ts'

export const routes: Routes = {
  'GET /pools': listPools,
  'POST /pools': createPool,
  'PUT /pools': updatePool,
  'DELETE /pools': deletePool,
  'GET /pools/{poolid}': readPool,
  'PUT /pools/{poolid}': updatePool,
  'DELETE /pools/{poolid}': deletePool,
}

function requirePool(ctx: Context): Pool {
  const poolid = ctx.str('poolid')
  return requireEntry(ctx.config.access.pools, poolid, `pool '${poolid}' does not exist`)
}

/** Lists the pools that the caller may audit. With `poolid`, returns just that pool, including its members. */
function listPools(ctx: Context): Json {
  const requestedId = ctx.optStr('poolid')
  if (requestedId !== undefined) {
    ctx.check(`/pool/${requestedId}`, 'Pool.Audit')
    return [readPool(ctx)]
  }
  return [...ctx.config.access.pools.values()]
    .filter(({ poolid }) => ctx.can(`/pool/${poolid}`, 'Pool.Audit'))
    .map(({ poolid, comment }) => ({ poolid, comment }))
}

function readPool(ctx: Context) {
  const pool = requirePool(ctx)
  return { poolid: pool.poolid, comment: pool.comment, members: listMembers(ctx, pool) }
}

/** Lists the pool's guests and storages that the caller may audit, optionally filtered by the `type` parameter. */
function listMembers(ctx: Context, pool: Pool): Json[] {
  const type = ctx.optStr('type')
  const guests = [...pool.vmids].flatMap((vmid) => {
    const guest = ctx.config.guests.get(vmid)
    if (!guest || !ctx.can(`/vms/${vmid}`, 'VM.Audit')) return []
    if (type !== undefined && type !== guest.type) return []
    // A member looks like its entry in `/cluster/resources`, minus three fields.
    return [{ ...guestEntry(ctx, guest), pool: undefined, hastate: undefined, tags: undefined }]
  })
  if (type !== undefined && type !== 'storage') return guests

  const storages = [...pool.storages].flatMap((storage) => {
    const entry = ctx.config.storages.get(storage)
    if (!entry || !ctx.can(`/storage/${storage}`, 'Datastore.Audit')) return []
    // If this node doesn't have the storage, show it as seen on the first node that it is configured for.
    const otherNode = isStorageOnNode(entry, ctx.node.name) ? undefined : nodeByName(ctx.sim, entry.nodes?.[0] ?? '')
    return [storageEntry(ctx, entry, otherNode ?? ctx.node)]
  })
  return [...guests, ...storages]
}

function createPool(ctx: Context) {
  const poolid = ctx.str('poolid')
  return withCfsLock(ctx, USER_LOCK, 'create pool failed: ', () => {
    const { pools } = ctx.config.access
    if (pools.has(poolid)) throw fail(`pool '${poolid}' already exists`)

    const parent = poolid.split('/').slice(0, -1).join('/')
    if (parent !== '' && !pools.has(parent)) throw fail(`parent '${parent}' of pool '${poolid}' does not exist`)
    pools.set(poolid, { poolid, comment: ctx.optStr('comment'), vmids: new Set(), storages: new Set() })
  })
}

function updatePool(ctx: Context) {
  return withCfsLock(ctx, USER_LOCK, 'update pools failed: ', () => {
    const pool = requirePool(ctx)
    pool.comment = ctx.optStr('comment') ?? pool.comment
    for (const vmid of ctx.list('vms')) changeGuest(ctx, pool, Number(vmid))
    for (const storage of ctx.list('storage')) changeStorage(ctx, pool, storage)
  })
}

/** Adds the guest to the pool, or removes it if the request has the `delete` flag. */
function changeGuest(ctx: Context, pool: Pool, vmid: number) {
  ctx.checkAny(`/vms/${vmid}`, 'VM.Allocate', 'Permissions.Modify')
  if (ctx.flag('delete')) {
    if (!pool.vmids.delete(vmid)) throw fail(`VM ${vmid} is not a pool member`)
    return
  }

  if (pool.vmids.has(vmid)) throw fail(`VM ${vmid} is already a pool member`)
  const currentPool = [...ctx.config.access.pools.values()].find(({ vmids }) => vmids.has(vmid))
  const allowsMove = ctx.flag('allow-move')
  if (currentPool && !allowsMove) {
    throw fail(`VM ${vmid} belongs already to pool '${currentPool.poolid}' and 'allow-move' is not set`)
  }
  if (currentPool) ctx.check(`/pool/${currentPool.poolid}`, 'Pool.Allocate')

  currentPool?.vmids.delete(vmid)
  pool.vmids.add(vmid)
}

/** Adds the storage to the pool, or removes it if the request has the `delete` flag. */
function changeStorage(ctx: Context, pool: Pool, storage: string) {
  ctx.checkAny(`/storage/${storage}`, 'Datastore.Allocate', 'Permissions.Modify')
  if (ctx.flag('delete')) {
    if (!pool.storages.delete(storage)) throw fail(`Storage '${storage}' is not a pool member`)
    return
  }

  if (pool.storages.has(storage)) throw fail(`Storage '${storage}' is already a pool member`)
  pool.storages.add(storage)
}

/** Deletes an empty pool, along with the permissions on it. */
function deletePool(ctx: Context) {
  return withCfsLock(ctx, USER_LOCK, 'delete pool failed: ', () => {
    const pool = requirePool(ctx)
    const { poolid } = pool
    const child = [...ctx.config.access.pools.keys()].find((id) => id.startsWith(`${poolid}/`))
    if (child !== undefined) throw fail(`pool '${poolid}' is not empty (contains pool '${child}')`)

    // A pool may still list guests and storages that don't exist. Those don't prevent its deletion.
    const vmid = [...pool.vmids].find((id) => ctx.config.guests.has(id))
    if (vmid !== undefined) throw fail(`pool '${poolid}' is not empty (contains VM ${vmid})`)
    const storage = [...pool.storages].find((id) => ctx.config.storages.has(id))
    if (storage !== undefined) throw fail(`pool '${poolid}' is not empty (contains storage '${storage}')`)

    ctx.config.access.pools.delete(poolid)
    ctx.config.access.acl = ctx.config.access.acl.filter((entry) => entry.path !== `/pool/${poolid}`)
  })
}
