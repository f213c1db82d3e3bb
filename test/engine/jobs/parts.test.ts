import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { z } from 'zod'
import { defineWorker, type Worker } from '../../../src/core/worker.ts'
import { asVerified } from '../../commands/fixtures/fake-steps.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { toyInstallation } from '../../fixtures/toy-installation.ts'
import { startGuestWorker } from '../../fixtures/toy-workers.ts'
import { until } from '../../until.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})

afterAll(() => testRedis.close())

const start = startGuestWorker() as unknown as Worker
const kinds: Record<string, Worker> = {
  start,
  careful: { ...start, onCancel: 'finish-task' },
  roots: { ...start, permissions: [{ rootOnly: 'POST /cluster/config' }] },
}
const texts = { title: 'Several', steps: { parts: 'Parts' }, done: 'All' }

/** Starts one guest after another, each by a worker of its kind. */
const several = defineWorker({
  steps: ['parts'],
  payload: z.object({ kinds: z.array(z.string()) }),
  parts: ({ kinds: names }) => names.map((name, i) => ({ worker: kinds[name]!, payload: { vmid: 100 + i } })),
  locks: () => [],
  text: { en: texts, es: texts },
  async run({ payload, step }) {
    const jobs = several.parts!(payload)
    for (const [i, job] of jobs.entries()) await step.runPart({ n: i + 1, of: jobs.length }, job)
    return asVerified({})
  },
})

const installation = () => toyInstallation(testRedis, { workers: { several: several as unknown as Worker } })

describe.concurrent('a job of parts', () => {
  test('waits for root when a part is root’s, and not when none is', async () => {
    const { worker, order, ended, waitForCardText, cluster } = installation()
    worker()
    const waits = await order({ worker: 'several', payload: { kinds: ['start', 'roots'] } })
    const plain = await order({ worker: 'several', payload: { kinds: ['start', 'start'] } })
    expect(await ended(plain)).toMatchObject({ state: 'ok' })
    await waitForCardText(waits, '--root')
    expect(cluster.sent('guestPower')).toBe(2)
  })

  test('cancelled while nobody runs it: of what the dead one began, only what may be stopped is stopped', async () => {
    for (const [kind, calls] of [
      ['start', ['guestPower', 'stopTask']],
      ['careful', ['guestPower']],
    ] as const) {
      const { worker, order, ended, jobService, cluster, jobStore, expireLocks, waitForCardText } = installation()
      cluster.endsAtOnce = false
      const first = worker()
      const id = await order({ worker: 'several', payload: { kinds: [kind, 'start'] } })
      await until(async () => (await jobStore.upids(id)).length > 0, 'the task')
      await first.die()
      await jobService.cancel(id, 'web:ana')
      await expireLocks(id)
      worker()
      if (kind === 'careful') {
        await waitForCardText(id, 'cannot be stopped')
        cluster.end(cluster.taskList[0]!, 'OK')
      }
      expect(await ended(id)).toMatchObject({ state: 'cancelled' })
      expect(cluster.writes.map(({ call }) => call)).toEqual(calls)
    }
  })
})
