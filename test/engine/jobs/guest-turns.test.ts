/** A job that keeps the lock of HA and takes its guests one by one, as a drain does. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { z } from 'zod'
import { defineWorker } from '../../../src/core/worker.ts'
import { asVerified } from '../../commands/fixtures/fake-steps.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { toyInstallation } from '../../fixtures/toy-installation.ts'
import { until } from '../../until.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})

afterAll(() => testRedis.close())

const texts = { steps: { move: 'Move' }, done: 'Done' }

/** The drain stays at its first guest until `finish` is called. */
function setUp() {
  const events: string[] = []
  let isHeld = true

  const drain = defineWorker({
    steps: ['move'],
    payload: z.object({}),
    locks: () => ['ha', 'guest:100', 'guest:101'],
    text: { en: texts, es: texts },
    async run({ forEachGuest, step }) {
      await forEachGuest([100, 101], async (index) => {
        const move = async () => {
          events.push(`move ${100 + index}`)
          await until(() => !isHeld, 'the release')
        }
        await step.run('move', move, index + 1)
      })
      return asVerified({})
    },
  })
  const other = defineWorker({
    steps: ['move'],
    payload: z.array(z.string()),
    locks: (locks) => locks,
    text: { en: texts, es: texts },
    async run({ payload }) {
      events.push(payload.join(' and '))
      return asVerified({})
    },
  })

  const finish = () => {
    isHeld = false
  }
  return { ...toyInstallation(testRedis, { workers: { drain, other } }), events, finish }
}

test('a job that needs a later guest and HA does not keep that guest from the drain', async () => {
  const { worker, order, ended, waitForCardText, events, finish } = setUp()
  const drain = await order({ worker: 'drain', payload: {} })
  const second = await order({ worker: 'other', payload: ['guest:101', 'ha'] })
  worker()
  await until(() => events.length > 0, 'the first move')
  await waitForCardText(second, 'holds ha')

  finish()
  expect(await ended(drain)).toMatchObject({ state: 'ok' })
  expect(await ended(second)).toMatchObject({ state: 'ok' })
  expect(events).toEqual(['move 100', 'move 101', 'guest:101 and ha'])
})

test('after a crash the drain takes HA again, and still leaves its later guests to others', async () => {
  const { worker, order, ended, expireLocks, waitForCardText, jobService, events, finish } = setUp()
  const drain = await order({ worker: 'drain', payload: {} })
  const first = worker()
  await until(() => events.length > 0, 'the first move')
  await first.die()
  await expireLocks(drain)
  worker()
  await until(() => events.length > 1, 'the repeated move')

  expect(await ended(await order({ worker: 'other', payload: ['guest:101'] }))).toMatchObject({ state: 'ok' })
  const needsHa = await order({ worker: 'other', payload: ['ha'] })
  await waitForCardText(needsHa, 'holds ha')
  expect((await jobService.get(drain))!.locks.map(({ name }) => name)).toEqual(['main:guest:100', 'main:ha'])

  finish()
  await ended(needsHa)
  expect(events.slice(2)).toEqual(['guest:101', 'move 101', 'ha'])
})
