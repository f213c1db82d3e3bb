/** Tests what the runner checks before a job starts, when it retries, and what it gives the job's worker. */
import { Backoffs } from 'bullmq'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { Unavailable, UserError } from '../../../src/core/errors.ts'
import type { StopRequest } from '../../../src/core/worker.ts'
import { Expectations } from '../../../src/engine/jobs/expectations.ts'
import { StoredWork } from '../../../src/engine/jobs/own-work.ts'
import type { JobRecord } from '../../../src/engine/jobs/runs.ts'
import type { Replanned } from '../../../src/orders/replan.ts'
import type { Task } from '../../../src/proxmox/port.ts'
import { visibleText } from '../../card-text.ts'
import { gate, TestRedis } from '../../fixtures/test-redis.ts'
import { until } from '../../until.ts'
import { jobId, type ScriptContext, scriptedJob } from './scripted-job.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

const hourMs = 3600_000
const newScript = () => vi.fn(async (_context: ScriptContext) => {})

describe('a job', () => {
  test.each([
    ['starts after a day', 24 * hourMs, false, undefined],
    ['does not start after more than a day', 24 * hourMs + 1, false, 'order-too-old'],
    ['with a task continues after a week', 7 * 24 * hourMs, true, undefined],
    ['with a task does not continue after more than a week', 7 * 24 * hourMs + 1, true, 'order-too-old'],
  ])('%s', async (_, ageMs, hasTask, code) => {
    const script = newScript()
    const site = scriptedJob(testRedis, script)
    await site.queue()
    if (hasTask) await site.leaveBehind('upid:act', site.cluster.begin('qmstart', '100', 'pve1').upid)
    site.clock.ms = (await site.runs.record(jobId))!.createdAt + ageMs

    expect((await site.run()).error?.code).toBe(code)
    expect(script).toHaveBeenCalledTimes(code ? 0 : 1)
  })

  test.each<[string, string, Partial<JobRecord>]>([
    ['its deadline has passed', 'too-late', { startBy: 1 }],
    ['its worker cannot read its payload', 'decide-again', { payload: { size: '10G' } }],
    ['an old release stored it without the time of its order', 'decide-again', { askedAt: undefined as never }],
  ])('does not start if %s', async (_, code, order) => {
    const script = newScript()

    expect(await scriptedJob(testRedis, script).run(order)).toMatchObject({ state: 'failed', error: { code } })
    expect(script).not.toHaveBeenCalled()
  })

  test('does not start if this host knows that it has ended', async () => {
    const script = newScript()
    const endedJobs = { of: async () => 'warning', add: async () => {} } as never

    expect(await scriptedJob(testRedis, script).run({}, { endedJobs })).toMatchObject({ state: 'warning' })
    expect(script).not.toHaveBeenCalled()
  })

  test('does not start without the password of root if it needs it, and holds no lock meanwhile', async () => {
    const site = scriptedJob(testRedis, newScript(), { needsRoot: () => true })
    await site.queue()
    site.startWorker()

    await until(async () => (await site.jobService.queue.getJobState(jobId)) === 'delayed', 'the wait')

    expect(await site.locks.firstInLine('main:guest:100')).toBeUndefined()
    expect(await site.locks.holderOf('main:guest:100')).toBeUndefined()
  })

  test('does not start while an earlier drill measures its guest, and holds no lock meanwhile', async () => {
    const middle = gate()
    const script = vi.fn(({ job }: ScriptContext) => (job.id === 'j-earlier' ? middle.pass() : Promise.resolve()))
    const locks = (payload: unknown) => ((payload as { size?: number }).size ? [] : ['guest:100'])
    const site = scriptedJob(testRedis, script, { locks })
    await site.queue({ id: 'j-earlier', drilled: { nodes: ['pve2'], vmids: [100] }, payload: { size: 1 } })
    site.startWorker({ work: new StoredWork(site.runs, site.catalogue, new Expectations({ ...site, now: Date.now })) })
    onTestFinished(middle.open)
    await middle.arrived

    await site.queue()
    await site.waitForCardText(jobId, 'waiting for job j-earlier')

    expect(script).toHaveBeenCalledOnce()
    expect(await site.locks.holderOf('main:guest:100')).toBeUndefined()
    middle.open()
    expect(await site.ended(jobId)).toMatchObject({ state: 'ok' })
  })
})

describe('a job that must restore something', () => {
  function begunJob() {
    const requests: (StopRequest | undefined)[] = []
    const script = async ({ readStopRequest }: ScriptContext) => requests.push(await readStopRequest())
    return { ...scriptedJob(testRedis, script, { restores: true }), requests }
  }

  test('runs although another job has its lock, and is told to stop', async () => {
    const { leaveBehind, queue, locks, run, requests } = begunJob()
    await leaveBehind('step:look', { result: true })
    await queue({ id: 'j-other', dueAtMs: Date.now() + hourMs })
    await locks.joinLine('main:guest:100', 'j-other', 0)
    await locks.acquire('main:guest:100', 'j-other')

    await run()

    expect(requests).toEqual([{ code: 'lock-lost' }])
  })

  test('runs although its requester has lost the role, and is told to stop', async () => {
    const { leaveBehind, run, requests } = begunJob()
    await leaveBehind('step:look', { result: true })

    await run({}, { whyNotAllowed: async () => UserError.unchecked('not-allowed') })

    expect(requests).toEqual([{ code: 'not-allowed' }])
  })

  test('runs although it was cancelled, and is told by whom', async () => {
    const { leaveBehind, queue, jobService, run, requests, readAudit } = begunJob()
    await leaveBehind('step:look', { result: true })
    await queue()

    expect(await jobService.cancel(jobId, 'web:luis')).toBe('restoring')
    await run()

    expect(requests).toEqual([{ by: 'web:luis' }])
    expect((await readAudit())[0]).toMatchObject({
      kind: 'asked',
      who: { identity: 'web:luis' },
      line: 'job cancel j-1',
    })
  })
})

describe('planning again', () => {
  const newPlan: Replanned = { kind: 'go', job: { payload: { size: 2 }, title: 'New', shows: [] } }

  test.each([
    ['gives a job that has not begun its new plan', undefined, 2],
    ['leaves the plan of a job that has begun', 'step:look' as const, 1],
  ])('%s', async (_, storedStep, size) => {
    const script = newScript()
    const site = scriptedJob(testRedis, script)
    if (storedStep) await site.leaveBehind(storedStep, { result: true })

    await site.run({ payload: { size: 1 } }, { replan: async () => newPlan })

    expect(script.mock.calls).toMatchObject([[{ payload: { size }, job: { mayHaveActed: storedStep !== undefined } }]])
    expect(await site.runs.record(jobId)).toMatchObject({ payload: { size } })
  })

  test.each<[Replanned, string]>([
    [{ kind: 'replaced' }, 'cancelled'],
    [{ kind: 'answered', answer: { title: 'It runs already' } }, 'ok'],
  ])('with the result %j ends the job without its worker', async (replanned, state) => {
    const script = newScript()

    expect(await scriptedJob(testRedis, script).run({}, { replan: async () => replanned })).toMatchObject({ state })
    expect(script).not.toHaveBeenCalled()
  })
})

test.each([
  ['2, 4, 8 and 16 s', [], [2000, 4000, 8000, 16_000]],
  ['as long as the service asks, but at most 20 s', [5000, 20_000, 21_000], [5000, 20_000, 20_000, 16_000]],
])('a job whose service is unavailable waits %s', async (_, requestedMs, expectedMs) => {
  const delaysMs: number[] = []
  const site = scriptedJob(testRedis, async ({ job }) => {
    throw new Unavailable('proxmox-unreachable', { service: 'Proxmox', retryAfterMs: requestedMs[job.attempt - 1] })
  })
  const strategy = vi.spyOn(Backoffs, 'calculate')
  onTestFinished(() => strategy.mockRestore())

  await site.run()

  for (const { value } of strategy.mock.results) delaysMs.push(await value)
  expect(delaysMs).toEqual(expectedMs)
})

describe('the context of a worker', () => {
  test('describes the job, and reserves a name for the first job of its order', async () => {
    const seen: unknown[] = []
    const site = scriptedJob(testRedis, async ({ job, claim }) => seen.push(job, await claim('vmid:105')))
    const order = { id: 'j-1-r1', card: 'c-1', target: 'slack:C1', language: 'es', tz: 'America/Lima' } as const

    await site.run({ ...order, run: 1, node: 'pve3', since: 77 })

    const rest = { cluster: 'main', requester: 'web:ana', attempt: 1, mayHaveActed: true }
    expect(seen).toEqual([{ ...order, ...rest, ordered: { node: 'pve3', at: 77 } }, true])
    expect(await site.runs.ownerOf('main', 'vmid:105')).toBe('j-1')
  })

  test('returns the stored result of a finished step, and keeps the rounds of a step apart', async () => {
    const seen: unknown[] = []
    const site = scriptedJob(testRedis, async ({ runStep, hasFinishedStep, applyOnce }) => {
      for (const round of [1, 2, 3]) {
        seen.push(hasFinishedStep('look', round), await runStep('look', async () => 'new', round))
        const send = async () => seen.push(`sent ${round}`)
        await applyOnce('act', { call: 'PUT /setting', isDone: async () => false, send }, round)
      }
    })
    await site.leaveBehind('step:look#2', { result: 'stored' })
    await site.leaveBehind('step:act#3', { result: 'made' })

    await site.run()

    expect(seen).toEqual([false, 'new', 'sent 1', true, 'stored', 'sent 2', false, 'new'])
  })

  test('polls until the time is up', async () => {
    const read = vi.fn(async () => {
      site.clock.ms += 1000
      return undefined
    })
    const site = scriptedJob(testRedis, ({ pollUntil }) => pollUntil(read, { intervalMs: 2000, timeoutMs: 7000 }))

    await site.run()

    expect(read).toHaveBeenCalledTimes(7)
  })

  test('lets a poll outlast a cancellation only if it asks to', async () => {
    const results: unknown[] = []
    const site = scriptedJob(testRedis, async ({ pollUntil, signal }) => {
      await site.jobService.cancel(jobId, 'web:luis')
      await until(() => signal.aborted, 'the cancellation')
      for (const outlastsCancel of [true, false]) {
        const polling = pollUntil(async () => 'read', { intervalMs: 1, timeoutMs: 1, outlastsCancel })
        results.push(await polling.catch(() => 'stopped'))
      }
    })

    await site.run()

    expect(results).toEqual(['read', 'stopped'])
  })

  test('counts steps instead of rounds if there is only one round', async () => {
    const site = scriptedJob(testRedis, async ({ beginRound, runStep }) => {
      beginRound({ n: 1, of: 1 })
      await runStep('act', async () => true)
    })

    expect((await site.run()).progress).toMatchObject({ step: 2, of: 3 })
  })

  test('saves the last 1000 lines of a log, without secrets', async () => {
    const lines = [...Array.from({ length: 1000 }, (_, i) => `line ${i + 1}`), 'password=hunter22']
    const site = scriptedJob(testRedis, ({ saveTaskLog }) => saveTaskLog('UPID:1', lines))

    await site.run()

    expect(await site.runs.read(jobId, 'log:UPID:1')).toEqual([
      ...lines.slice(1, -1),
      expect.not.stringContaining('hunter22'),
    ])
  })

  test('announces the events that the job causes, to be shown in the thread of its card', async () => {
    const changes = [{ kinds: ['guest.stopped'], guests: ['vm:100'] }]
    const expectations = { begin: vi.fn(), end: vi.fn() }
    const site = scriptedJob(testRedis, ({ expectChanges }) => expectChanges(changes, { forMs: 9, afterFailureMs: 4 }))

    await site.run({}, { ports: { expectations: expectations as never } })

    const shown = { card: 'c-j-1', target: 'toy:room', thread: 'c-j-1', language: 'en' }
    const expectation = { job: jobId, cluster: 'main', changes, shown, afterFailureMs: 4 }
    expect(expectations.begin.mock.calls).toEqual([[expectation, 9]])
    expect(expectations.end.mock.calls).toEqual([['main', jobId, { succeeded: true }]])
  })
})

describe('the end of a job', () => {
  test('shows each warning of its worker once', async () => {
    const site = scriptedJob(testRedis, newScript())
    site.outcome.warnings = ['No backup yet.', 'No backup yet.']

    expect(await site.run()).toMatchObject({ state: 'warning' })
    expect(visibleText((await site.card(jobId))!).match(/No backup yet/g)).toHaveLength(1)
  })

  test('that was cancelled too late reads its result back, and says who asked', async () => {
    const readBack = vi.fn(async () => true)
    const site = scriptedJob(testRedis, ({ runStep }) => runStep('undo', readBack))
    await site.queue()
    await site.leaveBehind('intent:act', { state: 'sent', sentAt: site.clock.ms })
    await site.jobService.cancel(jobId, 'web:luis')

    expect(await site.run()).toMatchObject({ state: 'warning' })
    expect(readBack).toHaveBeenCalledOnce()
    expect(visibleText((await site.card(jobId))!)).toContain('web:luis asked to cancel, but it could no longer')
  })

  test('is a warning if its task had warnings', async () => {
    const site = scriptedJob(testRedis, ({ waitForTask }) => waitForTask('act', task.upid))
    const task: Task = site.cluster.begin('qmstart', '100', 'pve1')
    site.cluster.end(task, 'WARNINGS: 1')

    expect(await site.run()).toMatchObject({ state: 'warning' })
  })

  test('is a cancellation even if the worker swallows the error of a skipped step', async () => {
    const work = vi.fn()
    const site = scriptedJob(testRedis, async ({ applyOnce }) => {
      await applyOnce('act', { call: 'PUT /setting', isDone: async () => false, send: work }).catch(() => {})
    })
    await site.queue()
    await site.leaveBehind('intent:look', { state: 'sent', sentAt: site.clock.ms })
    await site.jobService.cancel(jobId, 'web:luis')

    expect(await site.run()).toMatchObject({ state: 'cancelled' })
    expect(work).not.toHaveBeenCalled()
  })

  test('after a failure lets the worker clean up, with the tasks, the steps and the error of the job', async () => {
    const seen: unknown[] = []
    const site = scriptedJob(testRedis, () => Promise.reject(UserError.unchecked('unknown-node')), {
      async cleanUp({ applyOnce }, upids, steps, failure) {
        const send = async () => seen.push(upids, steps.has('look'), failure?.code)
        await applyOnce('undo', { call: 'DELETE /guest', isDone: async () => false, send })
      },
    })
    const { upid } = site.cluster.begin('qmcreate', '100', 'pve1')
    await site.leaveBehind('upid:act', upid)
    await site.leaveBehind('step:look', { result: true })

    await site.run({}, { auditedEnds: { of: async () => 'unknown-node', catchUp: async () => {} } })

    expect(seen).toEqual([[upid], true, 'unknown-node'])
  })
})
