/**
 * Connects health checks to the processes. They look for trouble that is no failure yet, such as a filling storage or
 * an old backup.
 *
 * Workers run the checks in the background, and post briefs, which are health reports on a schedule. A round sends many
 * requests, so the workers share a lease for each cluster in Redis. If its holder crashes, the lease expires and
 * another worker begins the round again.
 */

import { pause } from '../../core/pause.ts'
import type { Round } from '../../engine/loops/loop.ts'
import { capExpiry } from '../../engine/store/clock-steps.ts'
import { type Job, startQueueWorker, type Worker } from '../../engine/store/queues.ts'
import { checkInBackground, requestPauseMs } from '../../features/health/background.ts'
import { postBrief } from '../../features/health/brief.ts'
import { briefId, briefQueue, type HealthStore, RedisHealthStore } from '../../features/health/health-store.ts'
import type { DispatchServices } from '../../orders/events.ts'
import type { Runtime } from '../runtime.ts'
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
  startInWorker: ({ runtime, services }) => startBriefs(runtime, services),
  startInWorkerProcess: startHealthChecks,
} satisfies Feature

const briefPollIntervalMs = 15_000
/** Longer than any request, so that a worker keeps its lease while it waits for an answer. */
const leaseMs = 90_000

/** Checks each cluster again and again, first after one interval. */
function startHealthChecks({ runtime, services, lab, tempo = 1 }: ProcessContext): Running {
  const { config, queueRedis: redis, prefix, loops } = runtime
  const { isInBackground, intervalMs } = config.health
  const { posts } = openIncidents(runtime, lab)

  // The key exists during a round and for one interval after it, so more workers send no more requests.
  const checkIfDue = async (cluster: string, { signal, progress }: Round): Promise<void> => {
    const key = `${prefix}:health-turn:${cluster}`
    await capExpiry(redis, key, Math.max(leaseMs, intervalMs))
    const hasLease = await redis.set(key, '1', 'PX', leaseMs, 'NX')
    if (!hasLease) return

    const wait = async (): Promise<void> => {
      await pause(requestPauseMs / tempo, signal)
      signal.throwIfAborted()
      await redis.pexpire(key, leaseMs)
      progress()
    }

    const channels = posts(cluster).map(({ target, renderContext: { language, tz } }) => ({ target, language, tz }))
    await checkInBackground(services, { cluster, channels, signal, wait })
    await redis.pexpire(key, intervalMs)
  }

  const clustersToCheck = isInBackground ? services.clusterNames : []
  const rhythm = { intervalMs: intervalMs / 10, startDelayMs: intervalMs, holdsBackMs: leaseMs + intervalMs }
  for (const cluster of clustersToCheck) {
    loops.start({ name: 'health', cluster, ...rhythm }, (round) => checkIfDue(cluster, round))
  }
  return {}
}

/** Posts the briefs when BullMQ's job schedulers say so. The queue costs a connection, so it is served only once a brief exists. */
function startBriefs(runtime: Runtime, services: DispatchServices): { close(): Promise<void> } {
  const onError = (error: Error): void => runtime.log.warn({ error: error.message }, 'health briefs')

  // The loop below repeats a post that has failed, so the chat hears of one that keeps failing.
  const failedPosts = new Map<string, Job>()
  const post = async (job: Job): Promise<void> => {
    failedPosts.delete(job.name)
    try {
      const brief = (await services.health.briefs()).find((candidate) => briefId(candidate) === job.name)
      if (brief && services.clusterNames.includes(brief.cluster)) await postBrief(services, brief, job.id!)
    } catch (error) {
      failedPosts.set(job.name, job)
      throw error
    }
  }

  let worker: Worker | undefined
  const polling = runtime.loops.start({ name: 'briefs', intervalMs: briefPollIntervalMs }, async ({ signal, fail }) => {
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
      // Another worker posts a brief that is interrupted here.
      await worker?.close(true)
    },
  }
}
