/**
 * Gives a worker the services with which the bot has planned a job, so that it can plan the job again.
 *
 * Time passes between a confirmation and the start of its job, and the cluster may change in it. So the worker runs the
 * command's planning once more. Unlike the bot, it has no chat tokens to check, and lists storages with its own acting
 * token.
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
    ends: Pick<AuditedJobEnds, 'of'>
    /** The clients with the acting token. */
    writers: Pick<Clusters, 'get'>
    lab?: boolean
  },
): { services: DispatchServices; close(): Promise<void> } {
  const { config, environment, jobs, ends, lab = false } = parts
  const { queueRedis, prefix, access } = runtime

  const hostMeasurer = new HostMeasurer({ ...runtime, redis: queueRedis, now: Date.now }, parts.writers)
  const rootChecks = openRootChecks({ ...runtime, redis: queueRedis, now: Date.now })
  const chat = { slack: 'off', discord: 'off' } as const
  const features = openFeatureServices({ runtime, config, environment, lab, commandRedis: queueRedis, chat })

  const services = createDispatchServices({
    runtime,
    environment,
    readers: wrapReaders(runtime, openQuorumCheckedReaders(runtime)),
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
    async close() {
      await Promise.all([hostMeasurer.close(), rootChecks.close(), features.close()])
    },
  }
}
