/** Tests which events of the inbox reach the dispatcher, and when. For duplicates, see dispatch-forged.test.ts. */
import { Queue } from 'bullmq'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { timestampMarkup } from '../../../src/core/time.ts'
import { Inbox, startInbox } from '../../../src/engine/messaging/inbox.ts'
import type { Click, Timer, TypedLine } from '../../../src/orders/events.ts'
import { gate, TestRedis } from '../../fixtures/test-redis.ts'
import { until } from '../../until.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

const dayMs = 24 * 3600_000
const sender = { identity: 'web:ana', target: 'web:room', locales: ['es'] }
const line = (event: string, text = 'status'): TypedLine => ({ ...sender, event, text })
const click = (event: string): Click => ({ ...sender, event, card: 'c-1', action: 'confirm' })

function openInbox() {
  const { redis, prefix, recordCrypto } = testRedis.newKeyspace()
  const clock = { ms: 1_000_000 }
  const now = () => clock.ms
  const inbox = new Inbox(redis, prefix, recordCrypto, now)
  const queue = new Queue('inbox', { connection: redis as never, prefix })
  const dispatch = {
    handleLine: vi.fn(async (_line: TypedLine) => {}),
    click: vi.fn(async (_click: Click) => {}),
    handleTimer: vi.fn(async (_timer: Timer) => {}),
  }
  const audit = vi.fn(async () => {})
  onTestFinished(async () => void (await Promise.all([inbox.close(), queue.close()])))

  /** Starts a bot, and waits until it has finished with this many events. */
  async function handle(count: number): Promise<void> {
    const log = { error: () => {} }
    const worker = startInbox({ redis: testRedis.connection(), prefix, recordCrypto, audit, dispatch, now, log })
    onTestFinished(() => worker.close(true))
    await until(async () => (await queue.getCompletedCount()) === count, 'the events')
  }
  return { inbox, queue, clock, dispatch, audit, handle }
}

test('a line and a click arrive with the time at which they were stored, for up to a day', async () => {
  const { inbox, clock, dispatch, handle } = openInbox()
  await inbox.said(line('too old'))
  const at = ++clock.ms
  await inbox.said(line('e1'))
  await inbox.clicked(click('e2'))
  clock.ms += dayMs

  await handle(3)

  expect(dispatch.handleLine.mock.calls).toEqual([[{ ...line('e1'), at }]])
  expect(dispatch.click.mock.calls).toEqual([[{ ...click('e2'), at }]])
})

test('a timer waits, and its day begins when it is due', async () => {
  const { inbox, queue, clock, dispatch, handle } = openInbox()
  const timer: Timer = { event: 'e1', card: 'c-1', ends: 'wait' }
  await inbox.startTimer(timer, 2 * dayMs)
  clock.ms += 2 * dayMs
  const [delayed] = await queue.getDelayed()
  expect(delayed?.delay).toBe(2 * dayMs)

  await delayed!.promote()
  await handle(1)

  expect(dispatch.handleTimer.mock.calls).toEqual([[timer]])
})

test('an event whose handling fails is handled again, and its ID is remembered for a day', async () => {
  const { inbox, queue, dispatch, handle } = openInbox()
  dispatch.handleLine.mockRejectedValueOnce(new Error('Redis is down'))
  dispatch.click.mockRejectedValueOnce(new Error('Redis is down'))
  await inbox.said(line('e1'))
  await inbox.clicked(click('e2'))

  await handle(2)

  expect([dispatch.handleLine.mock.calls.length, dispatch.click.mock.calls.length]).toEqual([2, 2])
  const keep = { age: 86_400 }
  expect((await queue.getCompleted())[0]?.opts).toMatchObject({
    attempts: 8,
    removeOnComplete: keep,
    removeOnFail: keep,
  })
})

test('a slow command does not hold up the next one', async () => {
  const { inbox, dispatch, handle } = openInbox()
  const slow = gate()
  dispatch.handleLine.mockImplementationOnce(slow.pass).mockImplementationOnce(async () => slow.open())
  for (const event of ['e1', 'e2']) await inbox.said(line(event))

  await handle(2)
})

test('a user cannot type the markup of a timestamp', async () => {
  const { inbox, dispatch, handle } = openInbox()
  const text = `status ${timestampMarkup(0, { language: 'en', tz: 'UTC' })}`
  await inbox.said(line('e1', text))

  await handle(1)

  expect(dispatch.handleLine.mock.calls[0]![0].text).not.toBe(text)
})

test('an unsigned event is recorded in the audit trail', async () => {
  const { queue, audit, handle } = openInbox()
  await queue.add('said', { sealed: 'forged' }, { jobId: 'i-1' })

  await handle(1)

  expect(audit.mock.calls).toEqual([[{ kind: 'forged', card: 'i-1', result: 'forged-event' }]])
})
