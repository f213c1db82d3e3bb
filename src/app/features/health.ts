/**
 * Runs health checks in the background. They look for problems that haven't caused a failure yet, such as a storage
 * that is filling up or an old backup.
 *
 * Workers run two things:
 *
 * - The checks themselves. One round sends many requests, so a worker first takes a per-cluster lease in Redis. If it
 *   crashes, the lease expires and another worker starts the round again.
 * - Briefs, which are health reports that are posted to the chat on a schedule.
 */

import { pause } from '../../core/pause.ts'
import type { Round } from '../../engine/loops/loop.ts'
import { capExpiry } from '../../engine/store/clock-steps.ts'
import { type Job, startQueueWorker, type Worker } from '../../engine/store/queues.ts'
import { checkInBackground, requestPauseMs } from '../../features/health/background.ts'
import { postBrief } from '../../features/health/brief.ts'
import { briefId, briefQueue, type HealthStore, RedisHealthStore } from '../../features/health/health-store.ts'
import { openIncidents } from './incidents/incidents.ts'
import type { Feature, ProcessContext, Running } from './types.ts'

declare module '../../core/services.ts' {
  interface Services {
    health: HealthStore
  }
}

export const healthFeature = {
  services: ({ runtime: { queueRedis, prefix, recordCrypto, now } }) => ({
    health: new RedisHealthStore({ redis: queueRedis, prefix, recordCrypto, now }),
  }),
  startInWorker: startBriefs,
  startInWorkerProcess: startHealthChecks,
} satisfies Feature

const briefPollIntervalMs = 15_000
/** The lease's TTL. It is longer than any request, so that a worker keeps its lease while waiting for a response. */
const leaseMs = 90_000

/** Starts one loop per cluster that checks it periodically. The first check runs one interval after startup. */
function startHealthChecks({ runtime, services, clusters, lab, tempo = 1 }: ProcessContext): Running {
  const { config, queueRedis: redis, prefix, loops } = runtime
  const { isInBackground, intervalMs } = config.health
  const { posts } = openIncidents(runtime, lab)

  // The lease key exists during a round and for one interval afterwards, so adding workers doesn't add requests.
  const checkIfDue = async (cluster: string, { signal, progress }: Round): Promise<void> => {
    const key = `${prefix}:health-turn:${cluster}`
    // Shorten a TTL that is longer than we would ever set, so that it can't block the checks.
    await capExpiry(redis, key, Math.max(leaseMs, intervalMs))
    const hasLease = await redis.set(key, '1', 'PX', leaseMs, 'NX')
    if (!hasLease) return

    // Pauses between requests, renews the lease, and reports progress so that the loop isn't considered hanging.
    const wait = async (): Promise<void> => {
      await pause(requestPauseMs / tempo, signal)
      signal.throwIfAborted()
      await redis.pexpire(key, leaseMs)
      progress()
    }

    const channels = posts(cluster).map(({ target, renderContext: { language, tz } }) => ({ target, language, tz }))
    await checkInBackground(services, { cluster, proxmox: clusters.get(cluster), channels, signal, wait })
    await redis.pexpire(key, intervalMs)
  }

  const clustersToCheck = isInBackground ? services.clusterNames : []
  // Try for the lease ten times per interval. Most attempts do nothing, so `holdsBackMs` keeps the loop monitor from
  // mistaking them for a recovery.
  const timing = { intervalMs: intervalMs / 10, startDelayMs: intervalMs, holdsBackMs: leaseMs + intervalMs }
  for (const cluster of clustersToCheck) {
    loops.start({ name: 'health', cluster, ...timing }, (round) => checkIfDue(cluster, round))
  }
  return {}
}

/**
 * Posts each brief when its BullMQ job scheduler fires. Consuming the queue takes an extra Redis connection, so we poll
 * and only start the queue worker once a brief exists.
 */
function startBriefs({ runtime, services, clusters, tempo = 1 }: ProcessContext): { close(): Promise<void> } {
  const onError = (error: Error): void => runtime.log.warn({ error: error.message }, 'health briefs')

  // Failed posts, by brief ID. The loop below retries them, so a post that keeps failing is reported in the chat as a
  // failing loop.
  const failedPosts = new Map<string, Job>()
  const post = async (job: Job): Promise<void> => {
    failedPosts.delete(job.name)
    try {
      const brief = (await services.health.briefs()).find((candidate) => briefId(candidate) === job.name)
      if (brief && services.clusterNames.includes(brief.cluster))
        await postBrief(services, clusters.get(brief.cluster), brief, job.id!)
    } catch (error) {
      failedPosts.set(job.name, job)
      throw error
    }
  }

  let worker: Worker | undefined
  const intervalMs = briefPollIntervalMs / tempo
  const polling = runtime.loops.start({ name: 'briefs', intervalMs }, async ({ signal, fail }) => {
    for (const job of [...failedPosts.values()]) await post(job).catch(fail)
    if (worker || (await services.health.briefs()).length === 0 || signal.aborted) return

    worker = startQueueWorker(briefQueue, { redis: runtime.queueRedis, prefix: runtime.prefix }, post, {
      concurrency: 1,
      onError,
    })
  })

  return {
    async close() {
      void polling.stop()
      // Force the close instead of waiting. Another worker will post a brief that is interrupted here.
      await worker?.close(true)
    },
  }
}
