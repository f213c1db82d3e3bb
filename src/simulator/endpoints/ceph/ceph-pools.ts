/**
 * Simulates the `/nodes/{node}/ceph/pool` endpoints. Erasure-coded pools are listed, but can't be created.
 *
 * A Ceph pool keeps `size` copies of its data and serves it while at least `min_size` of them are up. The data is
 * divided into `pg_num` placement groups.
 *
 * Proxmox first creates a pool and then applies its settings one by one, so a task that fails on a setting leaves the
 * pool behind. With `add_storages`, it also adds a Proxmox storage with the same name.
 */

import { fail, PveFault } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { addPool, setGroupCount, storageFor } from '../../ceph/create.ts'
import { DEFAULT_RULE, listRules, ruleOf } from '../../ceph/crush.ts'
import { isIn } from '../../ceph/daemons.ts'
import { sum } from '../../ceph/placement.ts'
import { updateCeph } from '../../ceph/run.ts'
import { rawRateOf } from '../../ceph/usage.ts'
import type { Ceph, CephPool } from '../../model/ceph.ts'
import { clusterNodes } from '../../model/model.ts'
import { markStorageUnreported } from '../../model/stats.ts'
import { getUsedBytes } from '../../model/storages.ts'
import { type Context, type Params, type Routes, withCfsLock } from '../../requests/router.ts'
import type { Worker } from '../../system/tasks.ts'
import { configuredCeph, connect } from './ceph-access.ts'

export const routes: Routes = {
  'GET /nodes/{node}/ceph/pool': listPools,
  'POST /nodes/{node}/ceph/pool': createPool,
  'PUT /nodes/{node}/ceph/pool/{name}': updatePool,
  'DELETE /nodes/{node}/ceph/pool/{name}': destroyPool,
}

const MAX_GROUPS_PER_OSD = 250
const DEFAULTS = { size: 3, min_size: 2, pg_num: 128, application: 'rbd', pg_autoscale_mode: 'warn' }

async function listPools(ctx: Context): Promise<Json> {
  const ceph = await connect(ctx)
  return ceph.pools.map((pool) => showPool(ceph, pool))
}

const showPool = (ceph: Ceph, pool: CephPool): Json => ({
  pool: pool.id,
  pool_name: pool.name,
  type: pool.dataChunkCount === undefined ? 'replicated' : 'erasure',
  size: pool.size,
  min_size: pool.minSize,
  pg_num: pool.groups.length,
  pg_autoscale_mode: pool.autoscaleMode,
  autoscale_status: { pool_name: pool.name, rate: rawRateOf(pool) },
  crush_rule: listRules(ceph).findIndex(({ name }) => name === ruleOf(pool).name),
  crush_rule_name: ruleOf(pool).name,
  application_metadata: { [pool.application]: {} },
  bytes_used: getUsedBytes(pool.backing) * rawRateOf(pool),
  // Despite its name, this is a fraction from 0 to 1.
  percent_used: getUsedBytes(pool.backing) / Math.max(1, pool.backing.total),
})

function requirePool({ pools }: Ceph, name: string): CephPool {
  const pool = pools.find((other) => other.name === name)
  if (!pool) throw fail(`error with 'osd pool get': mon_cmd failed - unrecognized pool '${name}'`)
  return pool
}

/** Starts a task that creates a pool. If the pool already exists, the task overwrites its settings without an error. */
async function createPool(ctx: Context): Promise<string> {
  configuredCeph(ctx)
  const name = ctx.str('name')
  if ('erasure-coding' in ctx.params) throw new PveFault(501, "'erasure-coding' is not simulated")

  if (ctx.flag('add_storages')) {
    ctx.check('/storage', 'Datastore.Allocate')
    if (!/^[a-z][a-z0-9_.-]*[a-z0-9]$/i.test(name)) throw fail(`storage ID '${name}' contains illegal characters`)
  }

  const ceph = await connect(ctx)
  return ctx.task('cephcreatepool', name, async (task) => {
    await task.sleep(3)
    const pool = ceph.pools.find((other) => other.name === name) ?? newPool(ctx, ceph)
    applySettings(task, pool, { ...DEFAULTS, ...ctx.params })
    updateCeph(ctx.sim, ceph)
    if (ctx.flag('add_storages')) await addStorage(ctx, pool)
  })
}

/** Adds a pool. Throws if the copies of all placement groups would then exceed the limit per OSD. */
function newPool(ctx: Context, ceph: Ceph): CephPool {
  const groupCount = ctx.optNum('pg_num') ?? DEFAULTS.pg_num
  const groupCopyCount = groupCount * ceph.defaultSize + sum(ceph.pools.map(({ groups, size }) => groups.length * size))
  // Count at least three OSDs, so that a pool can be created before they all exist.
  const osdCount = Math.max(3, ceph.osds.filter(isIn).length)
  const limit = MAX_GROUPS_PER_OSD * osdCount

  if (groupCopyCount > limit) {
    throw fail(
      `error with 'osd pool create': mon_cmd failed -  pg_num ${groupCount} size ${ceph.defaultSize} would mean ${groupCopyCount} total pgs, ` +
        `which exceeds max ${limit} (mon_max_pg_per_osd ${MAX_GROUPS_PER_OSD} * num_in_osds ${osdCount})`,
    )
  }
  return addPool(ctx.sim, ceph, ctx.str('name'), groupCount)
}

function addStorage(ctx: Context, pool: CephPool): Promise<void> {
  const prefix = `adding PVE storage for ceph pool '${pool.name}' failed: create storage failed: `
  return withCfsLock(ctx, 'file-storage_cfg', prefix, () => {
    if (ctx.config.storages.has(pool.name)) throw fail(`storage ID '${pool.name}' already defined`)
    ctx.config.storages.set(pool.name, storageFor(pool))
    // The new storage has no statistics until each node has reported it.
    markStorageUnreported(ctx.sim, clusterNodes(ctx.sim, ctx.node), pool.name)
  })
}

/** Applies each setting that Ceph accepts, and then throws if any were rejected. Nothing is rolled back. */
function applySettings(task: Worker, pool: CephPool, settings: Params): void {
  const rejectedKeys: string[] = []
  for (const key of ['size', 'application', 'crush_rule', 'min_size', 'pg_autoscale_mode', 'pg_num']) {
    if (!(key in settings)) continue

    const value = String(settings[key])
    task.log(`pool ${pool.name}: applying ${key} = ${value}`)
    if (isAccepted(pool, key, value)) applySetting(pool, key, value)
    else rejectedKeys.push(key)
  }

  if (rejectedKeys.length > 0) throw fail(`Could not set: ${rejectedKeys.join(', ')}`)
}

/**
 * Returns whether Ceph would accept the setting. It rejects lowering `size` to 1, a `min_size` above `size`, and any
 * CRUSH rule other than the default one.
 */
function isAccepted(pool: CephPool, key: string, value: string): boolean {
  if (key === 'size') return Number(value) > 1 || pool.size === 1
  if (key === 'min_size') return Number(value) <= pool.size
  return key !== 'crush_rule' || value === DEFAULT_RULE.name
}

function applySetting(pool: CephPool, key: string, value: string): void {
  if (key === 'size') pool.size = Number(value)
  if (key === 'min_size') pool.minSize = Number(value)
  if (key === 'crush_rule') pool.rule = DEFAULT_RULE
  if (key === 'application') pool.application = value
  if (key === 'pg_autoscale_mode') pool.autoscaleMode = value
  if (key === 'pg_num') setGroupCount(pool, Number(value))
  // Lowering `size` also lowers `minSize` if necessary.
  pool.minSize = Math.min(pool.minSize, pool.size)
}

function updatePool(ctx: Context): string {
  configuredCeph(ctx)

  const name = ctx.str('name')
  return ctx.task('cephsetpool', name, async (task) =>
    applySettings(task, requirePool(await connect(ctx), name), ctx.params),
  )
}

function destroyPool(ctx: Context): string {
  configuredCeph(ctx)
  if (ctx.flag('remove_storages')) ctx.check('/storage', 'Datastore.Allocate')

  const name = ctx.str('name')
  return ctx.task('cephdestroypool', name, async () => {
    const ceph = await connect(ctx)
    const pool = requirePool(ceph, name)

    const storages = [...ctx.config.storages.values()].filter(
      ({ type, options }) => type === 'rbd' && options.pool === name,
    )
    if (storages[0] && pool.backing.volumes.length > 0 && !ctx.flag('force')) {
      throw fail(`ceph pool '${name}' still in use by storage '${storages[0].storage}'`)
    }

    ceph.pools = ceph.pools.filter((other) => other !== pool)
    ctx.sim.shared.delete(`ceph:${name}`)
    if (ctx.flag('remove_storages')) for (const { storage } of storages) ctx.config.storages.delete(storage)
  })
}
