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
import type { ReplicationJob } from '../../model/replication.ts'
import { type Context, type Routes, withCfsLock } from '../../requests/router.ts'

export const routes: Routes = {
  'GET /cluster/replication': listJobs,
  'GET /nodes/{node}/replication': (ctx) => withCfsLock(ctx, 'file-replication_cfg', '', () => listStates(ctx)),
  'PUT /cluster/replication/{id}': updateJob,
  'POST /nodes/{node}/replication/{id}/schedule_now': runNow,
  'DELETE /cluster/replication/{id}': deleteJob,
}

/** The time between runs under Proxmox's default schedule. */
const INTERVAL_SECONDS = 15 * 60

function listVisibleJobs(ctx: Context): [id: string, job: ReplicationJob][] {
  return [...(ctx.config.replication ?? [])].filter(([, { guest }]) => ctx.can(`/vms/${guest}`, 'VM.Audit'))
}

function listJobs(ctx: Context): Json {
  const { config } = ctx
  return listVisibleJobs(ctx).map(([id, { guest, target, isDisabled }]) => ({
    id,
    guest,
    target,
    type: 'local',
    source: config.guests.get(guest)?.node,
    disable: isDisabled ? 1 : undefined,
  }))
}

/** Lists the state of the jobs whose guest is on this node. */
function listStates(ctx: Context): Json {
  const { now, config, node } = ctx
  const startOfInterval = (seconds: number): number => Math.floor(seconds / INTERVAL_SECONDS) * INTERVAL_SECONDS
  return listVisibleJobs(ctx)
    .filter(([, job]) => config.guests.get(job.guest)?.node === node.name)
    .map(([id, { guest, target, error, hasNeverSynced, isDisabled, pid, stalledAt, requestedAt = 0 }]) => {
      const failCount = error === undefined ? 0 : 1
      // Runs happen on the quarter hour or on request. A stalled job keeps the time at which it got stuck.
      const lastTry = stalledAt ?? Math.max(startOfInterval(now), requestedAt)
      return {
        id,
        guest,
        target,
        type: 'local',
        error,
        disable: isDisabled ? 1 : undefined,
        pid,
        fail_count: failCount,
        last_try: lastTry,
        // If the last attempt failed, pretend that the one before it succeeded.
        last_sync: hasNeverSynced ? 0 : lastTry - failCount * INTERVAL_SECONDS,
        next_sync: startOfInterval(lastTry) + INTERVAL_SECONDS,
      }
    })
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
