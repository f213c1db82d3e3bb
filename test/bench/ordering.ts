/**
 * Lets a benchmark enqueue jobs directly, the way the bot does after a user's command, without going through a chat.
 */
import { openReaders } from '../../src/app/clusters.ts'
import { localMembership } from '../../src/app/membership.ts'
import { openJobService, openRuntime } from '../../src/app/runtime.ts'
import { loadConfig, parseRedisUrl, readEnvironment } from '../../src/config.ts'
import type { Enqueue } from '../../src/core/order.ts'
import type { TestInstallation } from '../fixtures/test-installation.ts'
import type { BenchInstallation } from './installation.ts'

/** A request to run a job. */
export type Order = Parameters<Enqueue>[0]

export interface Ordering {
  /** Enqueues the job, and returns the `performance.now()` at which BullMQ was asked to add it. */
  order(order: Order): Promise<number>
  /** Returns whether the job has finished. Throws if it failed. */
  ended(id: string): Promise<boolean>
}

/** Opens the bot's job queue in this process, with the test installation's configuration and signing key. */
export async function openOrdering(
  installation: TestInstallation,
  prefix: string,
  bench: BenchInstallation,
): Promise<Ordering> {
  const env = await installation.environment(prefix)
  const config = loadConfig({ role: 'bot', env })
  const runtime = await openRuntime({
    config,
    environment: { ...readEnvironment({ ...env, LOG_LEVEL: 'silent' }), redis: parseRedisUrl(installation.redis.url) },
    key: Buffer.from(env.QUORUM_KEY ?? '', 'hex'),
    membership: localMembership(true),
    name: 'bench',
  })
  bench.defer(() => runtime.close())
  const jobService = openJobService(runtime, openReaders(runtime))
  bench.defer(() => jobService.close())
  // Wrap `queue.add` to record the moment at which the job is handed to BullMQ.
  let addedAt = 0
  const add = jobService.queue.add.bind(jobService.queue)
  jobService.queue.add = (...job) => {
    addedAt = performance.now()
    return add(...job)
  }
  return {
    async order(order) {
      await jobService.enqueue(order)
      return addedAt
    },
    async ended(id) {
      const { endedAt, state, error } = await runtime.jobStore.status(id)
      if (state === 'failed') throw new Error(`job ${id} failed: ${JSON.stringify(error)}`)
      return endedAt !== undefined
    },
  }
}

/** Fills in the fields that all benchmark jobs share. `since` is a time on the node's clock, in seconds. */
export const orderOf = (order: Pick<Order, 'id' | 'worker' | 'path' | 'payload' | 'since'>): Order => ({
  ...order,
  title: order.path,
  line: order.path,
  values: {},
  tz: 'UTC',
  cluster: 'main',
  requester: 'web:operator',
  askedAt: Date.now(),
  approvedBy: [],
  card: `c-${order.id}`,
  target: 'web:bench',
  language: 'en',
  node: 'pve2',
  shows: [],
})
