/**
 * Simulates the endpoints for replication jobs, which copy a guest's ZFS disks to another node on a schedule. The
 * responses aren't based on recordings of a real cluster.
 *
 * No job actually runs. We compute its timestamps as if it ran every 15 minutes, and tests set fields such as `error`
 * or `stalledAt` to make it fail or stall.
 */

import { fail } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { isPve9 } from '../../model/model.ts'
import {
  lastSyncAt,
  lastTryAt,
  type ReplicationJob,
  SYNC_INTERVAL_SECONDS,
  startOfSyncInterval,
} from '../../model/replication.ts'
import { type Context, type Routes, withCfsLock } from '../../requests/router.ts'

export const routes: Routes = {
  'GET /cluster/replication': listJobs,
  'GET /nodes/{node}/replication': (ctx) => withCfsLock(ctx, 'file-replication_cfg', '', () => listStates(ctx)),
  'PUT /cluster/replication/{id}': updateJob,
  'POST /nodes/{node}/replication/{id}/schedule_now': runNow,
  'DELETE /cluster/replication/{id}': deleteJob,
}

function listVisibleJobs(ctx: Context): [id: string, job: ReplicationJob][] {
  return [...(ctx.config.replication ?? [])].filter(([, { guest }]) => ctx.can(`/vms/${guest}`, 'VM.Audit'))
}

function listJobs(ctx: Context): Json {
  const { config } = ctx
  return listVisibleJobs(ctx).map(([id, { guest, target, isDisabled, isBeingRemoved }]) => ({
    id,
    guest,
    target,
    type: 'local',
    source: config.guests.get(guest)?.node,
    disable: isDisabled ? 1 : undefined,
    remove_job: isBeingRemoved ? 'full' : undefined,
  }))
}

/** Lists the state of the jobs whose guest is on this node. */
function listStates(ctx: Context): Json {
  const { now, config, node } = ctx
  return listVisibleJobs(ctx)
    .filter(([, job]) => config.guests.get(job.guest)?.node === node.name)
    .map(([id, job]) => ({
      id,
      guest: job.guest,
      target: job.target,
      type: 'local',
      error: job.error,
      disable: job.isDisabled ? 1 : undefined,
      pid: job.pid,
      fail_count: job.error === undefined ? 0 : 1,
      last_try: lastTryAt(job, now),
      last_sync: lastSyncAt(job, now),
      next_sync: startOfSyncInterval(lastTryAt(job, now)) + SYNC_INTERVAL_SECONDS,
    }))
}

function findJobToChange(ctx: Context): ReplicationJob {
  const job = ctx.config.replication?.get(ctx.str('id'))
  if (!job) throw fail(`no such replication job '${ctx.str('id')}'`)
  if (isPve9(ctx.sim)) ctx.check(`/vms/${job.guest}`, 'VM.Replicate')
  return job
}

/** Enables or disables a job. Its other settings aren't simulated. */
function updateJob(ctx: Context): Json {
  const job = findJobToChange(ctx)
  if (ctx.params.disable !== undefined) job.isDisabled = ctx.flag('disable')
  if (ctx.list('delete').includes('disable')) job.isDisabled = false
  return null
}

function deleteJob(ctx: Context): Json {
  if (!ctx.config.replication?.has(ctx.str('id'))) throw fail(`no such job '${ctx.str('id')}'`)

  // Without `force`, Proxmox only removes the job during its next run, so we leave it in place.
  if (ctx.flag('force')) ctx.config.replication.delete(ctx.str('id'))
  return null
}

/** Runs the job on request. Proxmox does so within a minute, but here the run is complete when the request returns. */
function runNow(ctx: Context): Json {
  const job = findJobToChange(ctx)
  job.requestedAt = Math.floor(ctx.now)
  delete job.stalledAt
  if (job.keepsFailing) return null

  delete job.error
  delete job.hasNeverSynced
  return null
}
