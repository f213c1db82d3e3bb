/**
 * Gives a worker the same services that the bot uses to plan commands, so that it can plan a job again before running
 * it. The cluster may have changed between the user's confirmation and the start of the job.
 *
 * There are two differences from the bot: a worker has no chat tokens to check, and it lists storage contents directly
 * with its own `act` token.
 */
import { HostMeasurer } from '../../cluster/nodes/host-measurements.ts'
import { openRootChecks } from '../../cluster/nodes/root-access.ts'
import type { Config, Environment } from '../../config.ts'
import type { AuditedJobEnds } from '../../engine/jobs/audited-job-ends.ts'
import type { JobService } from '../../engine/jobs/job-service.ts'
import { RedisPreferences } from '../../engine/messaging/preferences.ts'
import type { DispatchServices } from '../../orders/events.ts'
import type { Clusters } from '../../proxmox/port.ts'
import { openQuorumCheckedReaders } from '../clusters.ts'
import type { Runtime } from '../runtime.ts'
import { createDispatchServices } from '../wiring/dispatch-services.ts'
import { openFeatureServices, wrapReaders } from '../wiring/feature-hooks.ts'

export function openPlanning(
  runtime: Runtime,
  parts: {
    config: Config
    environment: Environment
    jobs: JobService
    /** Looks up the jobs and requests that have finished on any host, according to the audit trail. */
    ends: Pick<AuditedJobEnds, 'of'>
    /** The Proxmox clients with the `act` token. */
    writers: Pick<Clusters, 'get'>
    lab?: boolean
  },
): { services: DispatchServices; clusters: Clusters; close(): Promise<void> } {
  const { config, environment, jobs, ends, lab = false } = parts
  const { queueRedis, prefix, access } = runtime

  const hostMeasurer = new HostMeasurer({ ...runtime, redis: queueRedis, now: Date.now }, parts.writers)
  const rootChecks = openRootChecks({ ...runtime, redis: queueRedis, now: Date.now })
  const chat = { slack: 'off', discord: 'off' } as const
  const features = openFeatureServices({ runtime, config, environment, lab, commandRedis: queueRedis, chat })

  const clusters = wrapReaders(runtime, openQuorumCheckedReaders(runtime))
  const services = createDispatchServices({
    runtime,
    environment,
    readers: clusters,
    jobs,
    featureServices: features.services,
    preferences: new RedisPreferences(queueRedis, prefix, access),
    hostMeasurer,
    checkRootAccess: rootChecks.checkRootAccess,
    volumes: (cluster) => parts.writers.get(cluster),
    ends,
  })

  return {
    services,
    clusters,
    async close() {
      await Promise.all([hostMeasurer.close(), rootChecks.close(), features.close()])
    },
  }
}
