/** Tests what becomes of the timers that format 4 stored as clicks. */
import { afterAll, expect, test } from 'vitest'
import { convertTimer, withoutCountdown } from '../../../src/engine/store/format-4/timers.ts'
import type { Click } from '../../../src/orders/events.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { toyDispatch } from '../../fixtures/toy-dispatch.ts'

const testRedis = await TestRedis.start()
afterAll(() => testRedis.close())

const click: Click = { event: 'e1', identity: 'web:ana', target: 'web:room', card: 'c-1', action: 'log', locales: [] }

test.each([
  [{ endsWait: true }, { event: 'e1', card: 'c-1', ends: 'wait' }],
  [{ soloFrom: 5000 }, { event: 'e1', card: 'c-1', ends: 'solo-wait', soloFrom: 5000 }],
  [{}, undefined],
] as const)('a click with %j becomes %j', (marks, timer) => {
  expect(convertTimer({ ...click, ...marks })).toEqual(timer)
})

test('a countdown confirms nothing, and its question can still be confirmed', async () => {
  const toy = toyDispatch(testRedis)
  const card = await toy.say('web:ana', 'toy risk 100')

  await toy.dispatch.handleTimer(convertTimer({ ...click, card, action: 'confirm', countdown: { version: 1 } })!)
  expect((await toy.message(card))?.state).toBe('waiting')
  expect(await toy.jobOf(card)).toBeUndefined()

  await toy.click('web:ana', card, 'confirm')
  expect(await toy.jobOf(card)).toBeDefined()
})

test.each([
  ['Nothing has been done yet.', 'This goes ahead in 30 s unless you cancel it.'],
  ['Todavía no se hizo nada.', 'Se hará en 30 s, a menos que lo canceles.'],
])('the card of a countdown only says "%s"', (kept, removed) => {
  expect(withoutCountdown({ title: 'Cut', state: 'waiting', text: `${kept} ${removed}` }).text).toBe(kept)
})
