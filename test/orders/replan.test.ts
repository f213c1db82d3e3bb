import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { replan } from '../../src/orders/replan.ts'
import { TestRedis } from '../fixtures/test-redis.ts'
import { toyDispatch } from '../fixtures/toy-dispatch.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})

afterAll(() => testRedis.close())

test('a changed plan is asked about even if the bot removes the answered question at that moment', async () => {
  const { services, say, click, message, jobOf, jobStore, toys } = toyDispatch(testRedis)
  const { pendingOrders } = services
  const card = await say('web:ana', 'toy risk 100')
  const answered = await pendingOrders.find(card)
  await click('web:ana', card, 'confirm')
  const job = await jobStore.record((await jobOf(card))!.id)

  // The worker has read the question just before the bot removed it.
  const find = vi.spyOn(pendingOrders, 'find').mockResolvedValueOnce(answered)
  onTestFinished(() => find.mockRestore())
  toys.digest = 'd2'
  expect(await replan(job!, services, async () => {})).toEqual({ kind: 'replaced' })

  expect(await message(card)).toMatchObject({ state: 'waiting', text: expect.stringContaining('changed') })
  await click('web:ana', card, 'confirm')
  expect((await jobOf(card))!.id).toBe(`${job!.id}-r1`)
})
