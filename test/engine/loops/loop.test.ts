import { expect, onTestFinished, test, vi } from 'vitest'
import { Loop, type LoopOptions, type Round, type Work } from '../../../src/engine/loops/loop.ts'
import { createLoops } from '../../fixtures/loops.ts'

const outage = new Error('Proxmox does not answer')
const works: Work = async () => {}
const fails: Work = () => Promise.reject(new Error('a bug'))

function openLoop(options: LoopOptions = { name: 'oncall' }) {
  const log = { debug: () => {}, warn: () => {}, error: () => {} }
  const loop = new Loop(options, { log, isOutsideFault: (error) => error === outage })
  const { signal } = new AbortController()

  /** Runs rounds that are `stepMs` apart, and returns the status after the last. */
  async function run(work: Work, rounds: number, stepMs = 2000) {
    for (let i = 0; i < rounds; i++) {
      await loop.run(work, signal)
      loop.tick(stepMs)
    }
    return loop.tick(0)
  }
  return { loop, signal, run }
}

test('a loop that fails on and off has one failure, and a later one is another', async () => {
  const { run } = openLoop()
  expect((await run(fails, 3)).state).toBe('unproven')
  const failure = await run(fails, 1)
  expect(failure.state).toBe('failing')

  await run(works, 2)
  expect(await run(fails, 1)).toEqual(failure)
  expect((await run(works, 5)).state).toBe('working')
  expect((await run(fails, 4)).failureId).not.toBe(failure.failureId)
})

test('errors while Redis is down, and no time passes, are no failure of the loop', async () => {
  expect((await openLoop().run(fails, 100, 0)).state).toBe('unproven')
})

test('time alone proves no recovery', async () => {
  const { loop, run } = openLoop()
  await run(fails, 4)
  expect(loop.tick(3600_000).state).toBe('failing')
})

test('a round that is skipped proves no recovery', async () => {
  const { run } = openLoop({ name: 'heartbeat' })
  await run(fails, 4)
  expect((await run(async ({ skip }) => skip(), 30)).state).toBe('failing')
})

test('an error counts although its round goes on, and although the work is then held back', async () => {
  const { run } = openLoop({ name: 'drill-schedules', holdsBackMs: 60_000 })
  for (let i = 0; i < 3; i++) {
    await run(async ({ fail }) => fail(new Error('one schedule')), 1)
    await run(works, 30)
  }
  expect((await run(works, 1)).state).toBe('failing')
})

test('after a restart, a loop that holds work back proves nothing until that work is due', async () => {
  const { run } = openLoop({ name: 'drill-schedules', holdsBackMs: 60_000 })
  expect([(await run(works, 29)).state, (await run(works, 1)).state]).toEqual(['unproven', 'working'])
})

test.each([
  ['health', 'unproven'],
  ['incidents', 'failing'],
] as const)('if the loop %s throws because the cluster is down, it is %s', async (name, state) => {
  expect((await openLoop({ name, cluster: 'main' }).run(() => Promise.reject(outage), 10)).state).toBe(state)
})

test('a long round hangs only if it shows no progress', () => {
  const { loop, signal } = openLoop()
  const rounds: Round[] = []
  void loop.run((round) => new Promise(() => rounds.push(round)), signal)

  loop.tick(50_000)
  rounds[0]!.progress()
  expect([loop.tick(50_000).state, loop.tick(20_000).state]).toEqual(['unproven', 'hanging'])
})

test('a loop with a long interval tries again soon, and ends with its process', async () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const loops = createLoops()
  const work = vi.fn(fails)
  loops.start({ name: 'audit-head', intervalMs: 600_000 }, work)

  await vi.advanceTimersByTimeAsync(16_000)
  loops.abort()
  await vi.advanceTimersByTimeAsync(3600_000)
  expect(work).toHaveBeenCalledTimes(3)
  expect(loops.tick(0)).toEqual([])
})
