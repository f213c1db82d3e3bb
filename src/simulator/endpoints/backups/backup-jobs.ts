/**
 * Simulates Proxmox's endpoints for scheduled backup jobs, including which guests and volumes the jobs cover. The
 * simulator stores the jobs and reports their next run time, but never runs them.
 */
import { badParams, fail, forbidden } from '../../base/fault.ts'
import { parseProperties, splitList } from '../../base/properties.ts'
import type { Json } from '../../base/reply.ts'
import { type DriveEntry, listDisks } from '../../model/drives.ts'
import type { GuestConfig } from '../../model/guests.ts'
import { bit, type Context, type Params, type Routes, withCfsLock } from '../../requests/router.ts'
import { findNextRun } from './next-run.ts'

export const routes: Routes = {
  'GET /cluster/backup': (ctx) =>
    [...ctx.config.backupJobs].map(([id, { schedule }]) => ({
      ...showJob(ctx, id),
      'next-run': schedule && findNextRun(String(schedule), ctx.node.timezone, ctx.now),
    })),
  'POST /cluster/backup': (ctx) => changeJobs(ctx, () => createJob(ctx)),
  'GET /cluster/backup/{id}': (ctx) => showJob(ctx, ctx.str('id')),
  'PUT /cluster/backup/{id}': (ctx) => changeJobs(ctx, () => updateJob(ctx)),
  'DELETE /cluster/backup/{id}': (ctx) =>
    changeJobs(ctx, () => {
      if (!ctx.config.backupJobs.delete(ctx.str('id'))) throw noSuchJob(ctx)
    }),
  'GET /cluster/backup/{id}/included_volumes'(ctx) {
    const job = requireJob(ctx)
    return { children: [...ctx.config.guests.values()].filter((guest) => covers(ctx, job, guest)).map(showVolumes) }
  },
  'GET /cluster/backup-info/not-backed-up'(ctx) {
    const jobs = [...ctx.config.backupJobs.values()]
    return [...ctx.config.guests.values()]
      .filter((guest) => !jobs.some((job) => covers(ctx, job, guest)))
      .map(({ vmid, type, keys }) => ({ vmid, type, name: keys.name ?? keys.hostname }))
  },
}

/** A job's settings under their API names, such as `{ all: 1, schedule: 'sat 02:00' }`. */
type Job = Record<string, string | number>

const noSuchJob = (ctx: Context) => badParams({ id: `No such job '${ctx.str('id')}'` })

function requireJob(ctx: Context): Job {
  const job = ctx.config.backupJobs.get(ctx.str('id'))
  if (!job) throw noSuchJob(ctx)
  return job
}

const showJob = (ctx: Context, id: string) => {
  // `prune-backups` is stored as a string such as `keep-last=3`, but returned as an object.
  const { 'prune-backups': prune, ...job } = ctx.config.backupJobs.get(id) ?? requireJob(ctx)
  return { id, type: 'vzdump', ...job, 'prune-backups': prune && parseProperties(String(prune)) }
}

/** Runs `apply` under the lock on `jobs.cfg`. Throws first if the request refers to a pool that doesn't exist. */
function changeJobs(ctx: Context, apply: () => void) {
  const pool = ctx.optStr('pool')
  if (pool !== undefined && !ctx.config.access.pools.has(pool)) throw forbidden(`pool '${pool}' does not exist`)
  return withCfsLock(ctx, 'file-jobs_cfg', '', apply)
}

/** Reads the job's settings from the request. `dow=sat` and `starttime=02:00` become the schedule `sat 02:00`. */
function readJobKeys({ params }: Context): Job {
  // `id` and `delete` are parameters of the request rather than settings, so drop them.
  const { id: _, delete: __, starttime, dow, ...keys } = params as Params & Job
  const schedule = starttime === undefined ? {} : { schedule: [dow, starttime].filter(Boolean).join(' ') }
  return { ...keys, ...schedule }
}

function createJob(ctx: Context) {
  const { config } = ctx
  const id = ctx.optStr('id') ?? `backup-${ctx.sim.random.uuid().slice(0, 13)}`
  const job = { enabled: 1, ...readJobKeys(ctx) }
  checkSelection(job)

  if (config.backupJobs.has(id)) throw fail(`Job '${id}' already exists`)
  config.backupJobs.set(id, job)
}

function updateJob(ctx: Context) {
  const id = ctx.str('id')
  const keys = readJobKeys(ctx)
  const keysToDelete = ctx.list('delete')
  if (Object.keys(keys).length + keysToDelete.length === 0) throw fail('no options specified')

  const existing = ctx.config.backupJobs.get(id)
  if (!existing) throw fail('no such vzdump job')

  const job = { ...existing, ...keys }
  for (const key of keysToDelete) delete job[key]
  checkSelection(job)
  ctx.config.backupJobs.set(id, job)
}

function checkSelection({ all, vmid }: Job) {
  if (all === 1 && vmid !== undefined) throw badParams({ all: `option conflicts with option 'vmid'` })
}

/** Returns whether the job selects the guest: through `all` (minus `exclude`), its `pool`, or its `vmid` list. */
function covers({ config }: Context, { all, vmid, pool, exclude }: Job, guest: GuestConfig): boolean {
  const id = String(guest.vmid)
  if (all === 1) return !splitList(exclude).includes(id)
  if (pool !== undefined) return config.access.pools.get(String(pool))?.vmids.has(guest.vmid) ?? false
  return splitList(vmid).includes(id)
}

function showVolumes(guest: GuestConfig): Json {
  const { vmid, type, keys } = guest
  const children = volumesForBackup(guest).map(({ key, drive, included, reason }) => ({
    id: `${vmid}:${key}`,
    name: drive.file,
    included: bit(included),
    reason,
    leaf: 1,
  }))
  return { id: vmid, type, name: keys.name ?? keys.hostname, children, leaf: bit(children.length === 0) }
}

interface BackupVolume extends DriveEntry {
  included: boolean
  reason: string
}

/**
 * Lists a guest's volumes, each with whether backups include it and why. A VM's disks are included unless they have
 * `backup=0`. A container's root file system is always included, but its mount points need `backup=1`.
 */
export function volumesForBackup({ type, keys }: Pick<GuestConfig, 'type' | 'keys'>): BackupVolume[] {
  return listDisks(keys).map((disk) => {
    const { backup } = disk.drive.options
    if (type === 'qemu') return { ...disk, included: backup !== '0', reason: `backup=${backup === '0' ? 'no' : 'yes'}` }
    if (disk.key === 'rootfs') return { ...disk, included: true, reason: 'rootfs' }
    return { ...disk, included: backup === '1', reason: backup === '1' ? 'enabled' : 'disabled' }
  })
}
