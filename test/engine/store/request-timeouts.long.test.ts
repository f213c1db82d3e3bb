/** Requests to Redis that outlast their time limit, in real time. */
import { setImmediate } from 'node:timers/promises'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { readEnvironment } from '../../../src/config.ts'
import { openQueue } from '../../../src/engine/store/queues.ts'
import { connect, waitUntilConnected } from '../../../src/engine/store/redis.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'

let testRedis: TestRedis
beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

async function connectForRequests() {
  const redis = connect(readEnvironment({ REDIS_URL: testRedis.redis.url }).redis!, 'request', () => {})
  onTestFinished(() => redis.disconnect())
  await waitUntilConnected(redis)
  return redis
}

test('a request that Redis leaves unanswered fails', async () => {
  const redis = await connectForRequests()

  const [waiting, behind] = [redis.blpop('never-filled', 0), redis.multi().ping().exec()]

  await Promise.all([waiting, behind].map((request) => expect(request).rejects.toThrow('Command timed out')))
})

test('a queue that was opened while Redis did not answer takes jobs afterwards', async () => {
  const { redis: other, prefix } = testRedis.newKeyspace()
  const redis = await connectForRequests()
  const silence = expect(redis.blpop(`${prefix}:silence`, 0)).rejects.toThrow('Command timed out')
  const queue = openQueue('inbox', { redis, prefix }, {})
  onTestFinished(() => queue.close())
  await expect(queue.count()).rejects.toThrow('Command timed out')
  await silence

  await other.lpush(`${prefix}:silence`, 'ended')
  await queue.add('said', {}, { jobId: 'one' })

  expect(await queue.getJobState('one')).toBe('waiting')
})

test('a request that Redis answers while this process is busy does not fail', async () => {
  const redis = await connectForRequests()
  // From here on, timers come before the next reading of the socket, as they do after a person's line.
  await setImmediate()

  const answer = redis.ping()
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2200)

  expect(await answer).toBe('PONG')
})
