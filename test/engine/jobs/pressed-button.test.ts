/** A job hides the button that has ordered it, and gives the button back if it does not do its step. */
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { commandButton } from '../../../src/core/message.ts'
import { defineWorker } from '../../../src/core/worker.ts'
import { asVerified } from '../../commands/fixtures/fake-steps.ts'
import { oneWorker } from '../../fixtures/one-worker.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { until } from '../../until.ts'

test('the button returns after a cancel and a failure, and stays away after a job that succeeds', async () => {
  const testRedis = await TestRedis.start()
  onTestFinished(() => testRedis.close())
  let runCount = 0
  const failsOnce = defineWorker({
    steps: [],
    payload: z.object({}),
    locks: () => [],
    text: { en: { steps: {}, done: 'Started' }, es: { steps: {}, done: 'Iniciada' } },
    async run() {
      runCount += 1
      if (runCount === 1) throw new Error('the first run fails')
      return asVerified({})
    },
  })
  const connection = () => testRedis.connection()
  const jobs = oneWorker({ ...testRedis.newKeyspace(), connection, workers: { failsOnce } })
  onTestFinished(jobs.close)

  const button = commandButton('vm start 100', 'Start')
  const pressed = { card: 'c-offer', action: button.id }
  const message = { title: 'VM 100', state: 'info' as const, actions: [button] }
  await jobs.outbox.put({ key: pressed.card, target: 'web:general', stage: 0, message })
  const listHidden = async () => (await jobs.outbox.find(pressed.card))!.hiddenActions ?? []
  const waitForEnd = (id: string) => until(async () => (await jobs.jobStore.status(id)).endedAt, `the end of ${id}`)

  const cancelled = await jobs.order('failsOnce', { pressed })
  expect(await listHidden()).toEqual([button.id])
  await jobs.jobService.cancel(cancelled, 'web:ana')
  expect(await listHidden()).toEqual([])

  jobs.worker()
  const failed = await jobs.order('failsOnce', { pressed })
  await waitForEnd(failed)
  expect(await listHidden()).toEqual([])

  await waitForEnd(await jobs.order('failsOnce', { pressed }))
  expect(await listHidden()).toEqual([button.id])
})
