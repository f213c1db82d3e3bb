/** Tests jobs that need the same guest or storage: which of them waits, is cancelled, or runs at the same time. */
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { z } from 'zod'
import { UserError } from '../../../src/core/errors.ts'
import type { Worker } from '../../../src/core/worker.ts'
import { gate, TestRedis } from '../../fixtures/test-redis.ts'
import { until } from '../../until.ts'
import { jobId, type ScriptContext, scriptedJob } from './scripted-job.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

const minuteMs = 60_000
const guestsPayload = z.object({ vmids: z.array(z.int()), action: z.enum(['stop', 'shutdown']).optional() })
type Guests = z.infer<typeof guestsPayload>

const forcedStop: Guests = { vmids: [100], action: 'stop' }
const shutdown: Guests = { vmids: [100], action: 'shutdown' }
const otherChange: Guests = { vmids: [100] }

/** Returns an installation in which the job `jobId` keeps running until the test ends, and other jobs end at once. */
function withHolder(hooks: Partial<Worker> = {}) {
  const middle = gate()
  const site = scriptedJob(testRedis, async ({ job }) => job.id === jobId && middle.pass(), {
    payload: guestsPayload,
    locks: (payload) => (payload as Guests).vmids.map((vmid) => `guest:${vmid}`),
    yieldsTo: async (later, payload) =>
      (payload as Guests).action === 'shutdown' && (later.payload as Guests).action === 'stop' ? 'overrule' : 'wait',
    ...hooks,
  })
  site.cluster.endsAtOnce = false

  async function startHolder(payload: Guests, options: Parameters<typeof site.startWorker>[0] = {}) {
    await site.queue({ payload })
    site.startWorker(options)
    onTestFinished(middle.open)
    await middle.arrived
  }
  return { ...site, startHolder }
}

describe('a job whose guest is locked', () => {
  test.each<[string, Guests, Guests, { lateMs?: number; isRefused?: true }, string | undefined]>([
    ['cancels a shutdown if it is a forced stop', forcedStop, shutdown, {}, 'web:luis'],
    ['cancels a shutdown if it is a stop 30 minutes late', forcedStop, shutdown, { lateMs: 30 * minuteMs }, 'web:luis'],
    ['spares a shutdown if it is a stop that is later', forcedStop, shutdown, { lateMs: 30 * minuteMs + 1 }, undefined],
    ['spares a shutdown if it is a stop that is not allowed', forcedStop, shutdown, { isRefused: true }, undefined],
    ['spares a shutdown if it is no forced stop', otherChange, shutdown, {}, undefined],
    ['spares any other change, even if it is a forced stop', forcedStop, otherChange, {}, undefined],
  ])('%s', async (_, payload, holder, { lateMs, isRefused }, cancelledBy) => {
    const site = withHolder()
    const refusal = isRefused && UserError.unchecked('not-allowed')
    await site.startHolder(holder, { whyNotAllowed: async ({ id }) => (id === jobId ? undefined : refusal) })

    const schedule = lateMs === undefined ? {} : { dueAtMs: site.clock.ms - lateMs }
    await site.queue({ id: 'j-2', payload, requester: 'web:luis', ...schedule })
    await site.waitForCardText('j-2', `waiting for job ${jobId}`)

    expect(await site.jobStore.read(jobId, 'cancel')).toBe(cancelledBy)
  })

  test("by a shutdown of several guests stops only its own guest's running task, if it is a forced stop", async () => {
    const site = withHolder()
    const tasks = ['100', '100', '101'].map((vmid) => site.cluster.begin('qmshutdown', vmid, 'pve1'))
    site.cluster.end(tasks[0]!)
    for (const [i, { upid }] of tasks.entries()) await site.leaveBehind(`upid:act#${i}`, upid)
    await site.startHolder({ ...shutdown, vmids: [100, 101] })

    expect(await site.ended(await site.queue({ id: 'j-2', payload: forcedStop }))).toMatchObject({ state: 'ok' })
    expect(site.cluster.writes).toEqual([{ call: 'stopTask', upid: tasks[1]!.upid }])
    expect(await site.jobStore.read(jobId, 'cancel')).toBeUndefined()
  })

  test('by a shutdown that HA carries out runs beside it and stops nothing, if it is a forced stop', async () => {
    const site = withHolder()
    await site.leaveBehind('upid:act', site.cluster.begin('hastop', '100', 'pve1').upid)
    await site.startHolder(shutdown)

    expect(await site.ended(await site.queue({ id: 'j-2', payload: forcedStop }))).toMatchObject({ state: 'ok' })
    expect(site.cluster.writes).toEqual([])
    expect(await site.jobStore.read(jobId, 'cancel')).toBeUndefined()
  })

  test("runs only if the holder's finished steps let its kind of job in", async () => {
    const site = withHolder({
      yieldsTo: async ({ worker }, _, readSteps) =>
        worker === 'scripted' && (await readSteps()).has('look') ? 'share' : 'wait',
    })
    await site.leaveBehind('step:look', { result: true })
    await site.leaveBehind('upid:act', site.cluster.begin('qmshutdown', '100', 'pve1').upid)
    await site.startHolder(otherChange)

    expect(await site.ended(await site.queue({ id: 'j-2', payload: otherChange }))).toMatchObject({ state: 'ok' })
    expect(site.cluster.writes).toEqual([])
    await site.queue({ id: 'j-3', worker: 'start', payload: { vmid: 100 } })
    await site.waitForCardText('j-3', `waiting for job ${jobId}`)
  })
})

/** Gives a lock to the job `j-other`, which stays in the queue. */
async function lockForOtherJob({ queue, locks }: ReturnType<typeof scriptedJob>, lock: string): Promise<void> {
  await queue({ id: 'j-other', dueAtMs: Date.now() + 60 * minuteMs })
  await locks.joinLine(lock, 'j-other', 0)
  await locks.acquire(lock, 'j-other')
}

test('a cancelled job that has sent a change reads its result back without waiting for its lock', async () => {
  const script = vi.fn(async () => {})
  const site = scriptedJob(testRedis, script)
  await lockForOtherJob(site, 'main:guest:100')
  await site.queue()
  await site.leaveBehind('intent:act', { state: 'sent', sentAt: site.clock.ms })
  await site.jobService.cancel(jobId, 'web:luis')

  expect(await site.run()).toMatchObject({ state: 'warning' })
  expect(script).toHaveBeenCalledOnce()
})

test('a job on many guests waits at a guest that another job has locked in the meantime', async () => {
  const visited: number[] = []
  const visit = async (index: number) => {
    if (index === 0) await lockForOtherJob(site, 'main:guest:101')
    visited.push(index)
  }
  const locks = () => ['guest:100', 'guest:101']
  const site = scriptedJob(
    testRedis,
    async ({ step, forEachGuest }) => step.run('act', () => forEachGuest([100, 101], visit)),
    { locks },
  )
  await site.queue()
  site.startWorker()

  await site.waitForCardText(jobId, 'waiting for job j-other, which holds guest:101')
  expect(visited).toEqual([0])
  await site.locks.release('main:guest:101', 'j-other')

  expect(await site.ended(jobId)).toMatchObject({ state: 'ok' })
  expect(visited).toEqual([0, 1])
})

test('a job whose lock has expired is interrupted at the next renewal, and starts again with the lock', async () => {
  const intervals = vi.spyOn(globalThis, 'setInterval')
  onTestFinished(() => intervals.mockRestore())
  const holders: unknown[] = []
  const site = scriptedJob(testRedis, async ({ signal }) => {
    if (holders.push(await site.locks.holderOf('main:guest:100')) > 1) return

    await site.locks.release('main:guest:100', jobId)
    for (const [renew, intervalMs] of intervals.mock.calls) if (intervalMs === 10_000) (renew as () => void)()
    await until(() => signal.aborted, 'the interruption')
  })

  expect(await site.run()).toMatchObject({ state: 'ok' })
  expect(holders).toEqual([jobId, jobId])
})

test.each([
  ['copies', 2],
  ['allocates', 4],
] as const)('a job that %s on a storage waits while %i others do so', async (load, limit) => {
  const middle = gate()
  const work = vi.fn(() => middle.pass())
  const script = ({ step }: ScriptContext) => step.run('act', () => step.limitStorageLoad('act', load, work))
  const site = scriptedJob(testRedis, script, { locks: () => [] })
  const queueOn = (storage: string, id: string) =>
    site.queue({ id, placement: { name: id, memoryBytes: 1, nodes: ['pve1'], prefers: 'usual', storages: [storage] } })
  for (let i = 0; i < limit; i++) await queueOn('ceph', `j-ahead${i}`)
  await queueOn('nfs', 'j-elsewhere')
  site.startWorker()
  onTestFinished(middle.open)
  await until(() => work.mock.calls.length === limit + 1, 'the first jobs')

  await site.waitForCardText(await queueOn('ceph', jobId), 'ceph')
  expect(work).toHaveBeenCalledTimes(limit + 1)
  middle.open()

  expect(await site.ended(jobId)).toMatchObject({ state: 'ok' })
})
