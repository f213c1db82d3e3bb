import { openReaders } from '../../src/app/clusters.ts'
import { localMembership } from '../../src/app/membership.ts'
import { openJobService, openRuntime } from '../../src/app/runtime.ts'
import { loadConfig, parseRedisUrl, readEnvironment } from '../../src/config.ts'
import type { Enqueue } from '../../src/core/order.ts'
import type { TestInstallation } from '../fixtures/test-installation.ts'
import type { BenchInstallation } from './installation.ts'

export type Order = Parameters<Enqueue>[0]

export interface Ordering {
  /** Queues the job as the bot does; when BullMQ was asked to add it, in milliseconds of `performance.now()`. */
  order(order: Order): Promise<number>
  ended(id: string): Promise<boolean>
}

/** The bot's side of a job in this process: the same installation and desk, signed with the same key. */
export async function openOrdering(
  installation: TestInstallation,
  prefix: string,
  bench: BenchInstallation,
): Promise<Ordering> {
  const env = await installation.environment(prefix)
  const config = loadConfig({ role: 'bot', env })
  const toy = await openRuntime({
    config,
    environment: { ...readEnvironment({ ...env, LOG_LEVEL: 'silent' }), redis: parseRedisUrl(installation.redis.url) },
    key: Buffer.from(env.QUORUM_KEY ?? '', 'hex'),
    membership: localMembership(true),
    name: 'bench',
  })
  bench.defer(() => toy.close())
  const desk = openJobService(toy, openReaders(toy))
  bench.defer(() => desk.close())
  let addedAt = 0
  const add = desk.queue.add.bind(desk.queue)
  desk.queue.add = (...job) => {
    addedAt = performance.now()
    return add(...job)
  }
  return {
    async order(order) {
      await desk.enqueue(order)
      return addedAt
    },
    async ended(id) {
      const { endedAt, state, error } = await toy.runs.view(id)
      if (state === 'failed') throw new Error(`job ${id} failed: ${JSON.stringify(error)}`)
      return endedAt !== undefined
    },
  }
}

/** What every order of the bench has in common. `since` is the node's own clock, in seconds. */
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
