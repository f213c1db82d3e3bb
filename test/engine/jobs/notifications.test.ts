import { afterAll, beforeAll, expect, test } from 'vitest'
import { z } from 'zod'
import { UserError } from '../../../src/core/errors.ts'
import { defineWorker } from '../../../src/core/worker.ts'
import { Expectations } from '../../../src/engine/jobs/expectations.ts'
import { asVerified } from '../../commands/fixtures/fake-steps.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { toyInstallation } from '../../fixtures/toy-installation.ts'

let testRedis: TestRedis
beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

const text = { steps: { work: 'Work' }, done: 'Cloned' }
const clone = defineWorker({
  steps: ['work'],
  payload: z.enum(['succeeds', 'fails', 'waits']),
  locks: () => [],
  text: { en: text, es: text },
  async run({ payload, postInThread }) {
    if (payload === 'fails') throw new UserError('nothing-waits')
    if (payload === 'waits') {
      await postInThread('first', { title: 'Power on pve2', state: 'waiting' })
      await postInThread('second', { title: 'pve2 is still off', state: 'waiting' }, { isReminder: true })
      await postInThread('third', { title: 'pve2 is back', state: 'ok' })
    }
    return asVerified({ values: {} })
  },
})

/** Runs a job, and returns the titles of the cards that mention its requester. */
async function notificationsOf(payload: string, { ageMs = 0, requester = 'slack:UANA', target = 'slack:COPS' } = {}) {
  const installation = toyInstallation(testRedis, { workers: { clone } })
  installation.worker()
  const order = { worker: 'clone', payload, requester, target, plan: 'hash', title: 'Cloning' }
  await installation.ended(await installation.order(order, installation.openJobService(ageMs)))

  const [lane] = await installation.cards.listWaitingThreads(target.split(':')[0]!)
  const cards = await Promise.all(
    (await installation.cards.listWaiting(lane!)).map((key) => installation.cards.get(key)),
  )
  return cards.filter((card) => card?.mentions?.includes(requester)).map((card) => card?.message.title)
}

test('a short job that succeeds notifies nobody', async () => {
  expect(await notificationsOf('succeeds')).toEqual([])
})

test('a job of more than a minute notifies its requester of the result', async () => {
  expect(await notificationsOf('succeeds', { ageMs: 61_000 })).toEqual(['Cloned'])
})

test('a long job that fails notifies its requester once', async () => {
  expect(await notificationsOf('fails', { ageMs: 61_000 })).toEqual(['Failed: Cloning'])
})

test('a job that waits for a person notifies them once, not with every reminder', async () => {
  expect(await notificationsOf('waits')).toEqual(['Power on pve2'])
})

test('the web chat, which has no notifications, gets no second message', async () => {
  expect(await notificationsOf('fails', { requester: 'web:ana', target: 'web:ops' })).toEqual([])
})

test('the migrations of earlier and parallel parts still belong to a job when it expects something else', async () => {
  const expectations = new Expectations({ ...testRedis.newKeyspace(), now: Date.now })
  const shown = { card: 'c-1', target: 'web:ops', thread: 'c-1', language: 'en' } as const
  const job = { job: 'j-1', cluster: 'main', shown }
  const move = (guest: string) =>
    expectations.begin({ ...job, changes: [{ kinds: ['guest.moved'], guests: [guest] }] }, 60_000)

  await Promise.all([move('vm:100'), move('vm:101')])
  await expectations.begin({ ...job, changes: [{ kinds: ['node.lost'] }] }, 60_000)

  const [expectation] = await expectations.list('main')
  expect(expectation?.changes).toEqual([
    { kinds: ['node.lost'] },
    { kinds: ['guest.moved'], guests: ['vm:101', 'vm:100'] },
  ])
})
