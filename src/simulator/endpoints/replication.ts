/** The configuration and the state of replication jobs. Not recorded. */
import { fail } from '../fault.ts'
import type { Context, Json, Routes } from '../router.ts'

export const routes: Routes = {
  'GET /cluster/replication': listJobs,
  'GET /nodes/{node}/replication': listStates,
  'DELETE /cluster/replication/{id}': (ctx) => {
    if (!ctx.config.replication?.has(ctx.str('id'))) throw fail(`no such job '${ctx.str('id')}'`)
    // Without `force` a job is removed by its next run.
    if (ctx.flag('force')) ctx.config.replication.delete(ctx.str('id'))
    return null
  },
}

/** Proxmox's default schedule. */
const INTERVAL_SECONDS = 15 * 60

function listJobs({ config }: Context): Json {
  return [...(config.replication ?? [])].map(([id, { guest, target, isDisabled }]) => ({
    id,
    guest,
    target,
    type: 'local',
    source: config.guests.get(guest)?.node,
    disable: isDisabled ? 1 : undefined,
  }))
}

function listStates({ sim, config, node }: Context): Json {
  const lastRun = Math.floor(sim.clock.now() / INTERVAL_SECONDS) * INTERVAL_SECONDS
  return [...(config.replication ?? [])]
    .filter(([, job]) => config.guests.get(job.guest)?.node === node.name)
    .map(([id, { guest, target, error, hasNeverSynced }]) => {
      const failCount = error === undefined ? 0 : 1
      const lastSync = hasNeverSynced ? 0 : lastRun - failCount * INTERVAL_SECONDS
      return { id, guest, target, type: 'local', error, fail_count: failCount, last_sync: lastSync }
    })
}
