import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from 'vitest'
import { SteadyRest } from '../../../src/chat/discord/steady-rest.ts'
import { waitFor } from '../../../src/engine/jobs/wait-for.ts'
import { CardStore } from '../../../src/engine/messaging/card-store.ts'
import { BullOutbox } from '../../../src/engine/messaging/outbox.ts'
import { capExpiry } from '../../../src/engine/store/clock-steps.ts'
import { openQueue, startQueueWorker } from '../../../src/engine/store/queues.ts'
import { Heartbeat } from '../../../src/features/incidents/oncall/heartbeat.ts'
import { gate, TestRedis } from '../../fixtures/test-redis.ts'
import { startDiscord } from '../../stand-ins/discord/index.ts'
import { until } from '../../until.ts'

// The clock of Redis cannot be set here. A step back there is an hour more on each expiry, so the tests add that.
const hourMs = 3_600_000
const realNow = Date.now

function setClock(offsetMs: number): void {
  Date.now = () => realNow() + offsetMs
}

let testRedis: TestRedis
beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterEach(() => {
  Date.now = realNow
})
afterAll(() => testRedis.close())

test('a restart with the clock set back holds up neither a retry nor the job of the dead process', async () => {
  const installation = { ...testRedis.newKeyspace(), takeoverMs: 2000 }
  const { redis, prefix } = installation
  const queue = openQueue('work', installation, {})
  const interrupted = gate()
  const dead = startQueueWorker('work', installation, interrupted.pass, {})
  await queue.add('interrupted', {}, { jobId: 'one' })
  await interrupted.arrived
  await dead.close(true)
  // Without a start date, BullMQ queues the first run at once if a second ends during this call.
  const brief = await queue.upsertJobScheduler('brief', { pattern: '* * * * * *', startDate: Date.now() + hourMs })
  const readBriefTime = () => redis.zscore(`${prefix}:work:delayed`, brief.id!)
  const briefTime = await readBriefTime()
  await queue.add('retry', {}, { delay: 1000 })

  setClock(-hourMs)
  await queue.add('later', {}, { delay: hourMs })
  for (const key of ['one:lock', 'stalled-check']) await redis.set(`${prefix}:work:${key}`, 'dead', 'PX', hourMs)
  const done = new Set<string>()
  const worker = startQueueWorker('work', installation, async ({ name }) => void done.add(name), {})
  testRedis.onClose(() => Promise.all([worker.close(true), queue.close()]))

  await until(() => done.has('retry') && done.has('interrupted'), 'both jobs')
  expect([...done].sort()).toEqual(['interrupted', 'retry'])
  expect(await readBriefTime()).toBe(briefTime)
})

test('a running job keeps renewing its lock after the clock was set back', async () => {
  const installation = { ...testRedis.newKeyspace(), takeoverMs: 4000 }
  const { redis, prefix } = installation
  const run = gate()
  const worker = startQueueWorker('slow', installation, run.pass, {})
  const queue = openQueue('slow', installation, {})
  testRedis.onClose(() => Promise.all([worker.close(true), queue.close()]))
  await queue.add('slow', {}, { jobId: 'one' })
  await run.arrived

  setClock(-hourMs)
  const lockKey = `${prefix}:slow:one:lock`
  await redis.persist(lockKey)
  await until(async () => (await redis.pttl(lockKey)) > 0, 'a renewal')
  run.open()
})

test('a lease is shortened only if it has far more left than its length', async () => {
  const { redis, prefix } = testRedis.newKeyspace()
  await redis.set(prefix, 'holder', 'PX', hourMs)
  await capExpiry(redis, prefix, 2 * hourMs)
  expect(await redis.pttl(prefix)).toBeLessThanOrEqual(hourMs)
  await capExpiry(redis, prefix, 10_000)
  expect(await redis.pttl(prefix)).toBeLessThanOrEqual(10_000)
})

test("a job's time limit neither ends with a step forward nor grows with a step back", async () => {
  const { signal } = new AbortController()
  const answers = [undefined, 'done']
  const stepAndRead = (offsetMs: number) => async () => {
    setClock(offsetMs)
    return answers.shift()
  }
  expect(await waitFor(stepAndRead(hourMs), { intervalMs: 1, timeoutMs: hourMs / 2 }, { signal })).toBe('done')
  expect(await waitFor(stepAndRead(-hourMs), { intervalMs: 1, timeoutMs: 10 }, { signal })).toBeUndefined()
})

test('the heartbeat goes on after a step back, and still stops when its probes no longer arrive', async () => {
  const { redis, prefix, recordCrypto } = testRedis.newKeyspace()
  const cards = new CardStore(redis, prefix, recordCrypto)
  const outbox = new BullOutbox(redis, prefix, recordCrypto)
  testRedis.onClose(() => outbox.close())
  let nowMs = Date.now()
  const ports = { watched: async () => [], send: async () => {}, now: () => nowMs }
  const heartbeat = new Heartbeat({ redis, prefix, outbox, cards, intervalMs: 100, ...ports })
  await heartbeat.sendIfDue()
  await cards.markSent((await cards.get('heartbeat'))!, 'delivered')

  nowMs -= hourMs
  await redis.set(`${prefix}:heartbeat`, '1', 'PX', hourMs)
  await until(() => heartbeat.sendIfDue(), 'a heartbeat')

  nowMs += 1000
  expect(await heartbeat.isWell()).toBe(false)
})

test("Discord's limit for one second does not last for the hour that the clock went back", async () => {
  const discord = await startDiscord({ users: [], channels: [] })
  onTestFinished(discord.close)
  const rest = new SteadyRest({ api: discord.apiUrl, globalRequestsPerSecond: 1, rejectOnRateLimit: () => true })
  rest.setToken(discord.token)
  await rest.get('/applications/@me')

  setClock(-hourMs)
  expect(await rest.get('/applications/@me')).toHaveProperty('id')
})
