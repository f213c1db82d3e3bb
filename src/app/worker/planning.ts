import { HostMeasurer } from '../../cluster/nodes/host-measurements.ts'
import { openRootChecks } from '../../cluster/nodes/root-access.ts'
import type { Config, Environment } from '../../config.ts'
import type { AuditedJobEnds } from '../../engine/jobs/audited-job-ends.ts'
import type { JobService } from '../../engine/jobs/job-service.ts'
import { RedisPreferences } from '../../engine/messaging/preferences.ts'
import { RightsBoard } from '../../features/doctor/rights-board.ts'
import { ShutdownStore } from '../../features/power/shutdown-store.ts'
import type { DispatchServices } from '../../orders/events.ts'
import type { Clusters } from '../../proxmox/port.ts'
import { openViews } from '../clusters.ts'
import { dispatchServices } from '../dispatch-services.ts'
import { openDoctor } from '../doctor.ts'
import type { openDrillSchedules } from '../drills.ts'
import { openIncidents } from '../incidents.ts'
import type { Runtime } from '../runtime.ts'

/** What a worker needs to plan a job again: the same services as the bot, which has planned it first. */
export function openPlanning(
  runtime: Runtime,
  parts: {
    config: Config
    environment: Environment
    jobs: JobService
    schedules: ReturnType<typeof openDrillSchedules>
    ends: Pick<AuditedJobEnds, 'of'>
    /** The clients with the acting token. */
    writers: Pick<Clusters, 'get'>
    lab?: boolean
  },
): { services: DispatchServices; close(): Promise<void> } {
  const { config, environment, jobs, schedules, ends, lab = false } = parts
  const { queueRedis, prefix, recordCrypto, access, catalogue, nodes } = runtime

  const hostLooks = new HostMeasurer({ ...runtime, redis: queueRedis, now: Date.now })
  const rootChecks = openRootChecks({ ...runtime, redis: queueRedis, now: Date.now })
  const rights = new RightsBoard(queueRedis, prefix, recordCrypto)
  const chat = { slack: 'off', discord: 'off' } as const
  const shutdowns = new ShutdownStore(queueRedis, prefix, recordCrypto)
  const doctor = openDoctor({
    config,
    nodes,
    environment,
    catalogue,
    redis: queueRedis,
    board: rights,
    shutdowns,
    chat,
  })

  const services = dispatchServices({
    runtime,
    environment,
    readers: openViews(runtime),
    jobs,
    incidents: openIncidents(runtime, lab).incidents,
    schedules,
    preferences: new RedisPreferences(queueRedis, prefix, access),
    doctor,
    rights,
    hostLooks,
    checkRootAccess: rootChecks.checkRootAccess,
    volumes: (cluster) => parts.writers.get(cluster),
    ends,
    lab,
  })

  return {
    services,
    async close() {
      await Promise.all([hostLooks.close(), rootChecks.close(), doctor.close()])
    },
  }
}
