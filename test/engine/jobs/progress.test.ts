/** The progress of a job never goes backwards, in whichever order its worker takes its steps. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { z } from 'zod'
import type { Progress } from '../../../src/core/message.ts'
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

const texts = { steps: { a: 'a', b: 'b', c: 'c', d: 'd' }, done: 'Done' }

/**
 * Runs a job and returns what was shown at each of its moves. A move is the name of a step, `task` (step `b` with a
 * Proxmox task), `round N` of two, or `crash`, after which another process replays the job.
 */
async function listShownProgress(moves: string[]): Promise<string[]> {
  const shown: Progress[] = []
  let crashState: 'not-yet' | 'waiting' | 'over' = 'not-yet'

  const scripted = defineWorker({
    steps: ['a', 'b', 'c', 'd'],
    payload: z.object({}),
    locks: () => [],
    text: { en: texts, es: texts },
    async run({ job, proxmox, step, beginRound }) {
      for (const [i, move] of moves.entries()) {
        if (move.startsWith('round')) beginRound({ n: Number(move.at(-1)), of: 2 })
        else if (move === 'task') {
          const send = (): Promise<string> => proxmox.guestPower({ node: 'pve1', kind: 'qemu', vmid: 100 }, 'start')
          await step.waitForTask(
            'b',
            await step.startTask('b', { node: 'pve1', types: ['qmstart'], id: '100', send }, i + 1),
          )
        } else if (move === 'crash') {
          if (crashState === 'over') continue
          crashState = 'waiting'
          await new Promise(() => {})
        } else {
          await step.run(move as 'a', async () => true, i + 1)
          const readShown = async (): Promise<Progress | undefined> => {
            const { progress } = await site.jobStore.status(job.id)
            return progress?.label === move ? progress : undefined
          }
          shown.push(await until(readShown, `step ${move} on the card`))
        }
      }
      return asVerified({})
    },
  })

  const site = toyInstallation(testRedis, { workers: { scripted } })
  const first = site.worker()
  const id = await site.order({ worker: 'scripted', payload: {} })
  if (moves.includes('crash')) {
    await until(() => crashState === 'waiting', 'the crash')
    await first.die()
    crashState = 'over'
    await site.expireLocks(id)
    site.worker()
  }

  expect(await site.ended(id)).toMatchObject({ state: 'ok' })
  return shown.map(({ step, of, percent }) => `${step}/${of} ${percent}`)
}

test.concurrent.each([
  ['a return after a task has ended', ['task', 'a'], ['2/4 50']],
  ['steps out of order', ['c', 'a', 'd'], ['3/4 50', '3/4 50', '4/4 75']],
  ['a step without a label', ['other', 'b'], ['1/4 0', '2/4 25']],
  ['a replay', ['a', 'c', 'crash'], ['1/4 0', '3/4 50', '3/4 50', '3/4 50']],
  ['rounds', ['round 1', 'd', 'round 2', 'a', 'c'], ['1/2 38', '2/2 50', '2/2 75']],
])('the progress does not go back for %s', async (_, moves, expected) => {
  expect(await listShownProgress(moves)).toEqual(expected)
})
