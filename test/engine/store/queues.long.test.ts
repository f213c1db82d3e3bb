import { afterAll, beforeAll, expect, test } from 'vitest'
import { openQueue, startQueueWorker } from '../../../src/engine/store/queues.ts'
import { gate, TestRedis } from '../../fixtures/test-redis.ts'
import { until } from '../../until.ts'

let testRedis: TestRedis
beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

test('a job that is taken again by the process that still runs it keeps its lock after the older run has ended', async () => {
  const installation = { ...testRedis.newKeyspace(), takeoverMs: 4000 }
  const { redis, prefix } = installation
  const lockKey = `${prefix}:slow:one:lock`
  const [olderRun, newerRun] = [gate(), gate()]
  let runCount = 0
  const work = () => (++runCount === 1 ? olderRun : newerRun).pass()
  const worker = startQueueWorker('slow', installation, work, { concurrency: 2 })
  const queue = openQueue('slow', installation, {})
  testRedis.onClose(() => Promise.all([worker.close(true), queue.close()]))

  await queue.add('slow', {}, { jobId: 'one' })
  await olderRun.arrived
  await redis.del(lockKey)
  await newerRun.arrived
  const token = await redis.get(lockKey)
  olderRun.open()

  // Two renewals, since BullMQ may have begun one before the older run ended.
  for (const renewal of ['the first renewal', 'the second renewal']) {
    await redis.pexpire(lockKey, 60_000)
    await until(async () => (await redis.pttl(lockKey)) <= 4000, renewal, 20_000)
  }

  expect(await redis.get(lockKey)).toBe(token)
  expect(runCount).toBe(2)
  newerRun.open()
})
