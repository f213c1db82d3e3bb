import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { observeChanges } from '../../src/app/classroom/observe-changes.ts'
import type { Middleware } from '../../src/orders/middleware.ts'
import { parseLine } from '../../src/syntax/parse-line.ts'
import { TestRedis } from '../fixtures/test-redis.ts'
import { toyDispatch } from '../fixtures/toy-dispatch.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})

afterAll(() => testRedis.close())

describe.concurrent('middleware', () => {
  test('can replace a line by a command, which needs its usual role', async () => {
    const { say, message, services } = toyDispatch(testRedis)
    const parsed = parseLine('toy act', services.catalogue)
    services.middleware = [{ line: ({ typed }, next) => next({ kind: 'command', typed, parsed }) }]

    expect((await message(await say('web:ana', 'hurry up')))?.title).toBe('acted 1')
    expect((await message(await say('web:eva', 'hurry up')))?.error?.code).toBe('not-allowed')
  })

  test('can make a harmless change ask for a confirmation', async () => {
    const { say, message, jobOf, services } = toyDispatch(testRedis)
    const raiseRisk: Middleware = { plan: async (order, next) => ({ ...(await next(order)), risk: 'endangers' }) }
    services.middleware = [raiseRisk]

    const card = await say('web:ana', 'toy change 100')
    expect([(await message(card))?.state, await jobOf(card)]).toEqual(['waiting', undefined])
  })

  test('can add to an output and to an error, and the first has the last word', async () => {
    const { say, message, services } = toyDispatch(testRedis)
    const append = (word: string): Middleware => ({
      async reply(cause, next) {
        const reply = await next(cause)
        return { ...reply, message: { ...reply.message, title: `${reply.message.title} ${word}` } }
      },
    })
    services.middleware = [append('outer'), append('inner')]

    expect((await message(await say('web:eva', 'toy read')))?.title).toBe('read main inner outer')
    expect((await message(await say('web:eva', 'toy act')))?.title).toBe('toy act needs the role operator inner outer')
  })
})

test('the course sees the changes that are made, and not those that are only planned', async () => {
  const { say, click, services } = toyDispatch(testRedis)
  const observed: string[] = []
  observeChanges(services, async (_order, plan) => void observed.push(plan.title))

  await say('web:ana', 'toy act')
  await say('web:ana', 'toy change 100')
  await say('web:ana', 'toy change 101 --explain')
  const question = await say('web:ana', 'toy risk 102')
  expect(observed).toEqual(['act', 'changes 100'])

  await click('web:ana', question, 'confirm')
  expect(observed).toEqual(['act', 'changes 100', 'endangers 102'])
})
