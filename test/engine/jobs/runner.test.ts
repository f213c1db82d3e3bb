/** Tests what the runner checks before a job starts, when it retries, and what it gives the job's worker. */
import { Backoffs } from 'bullmq'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { Unavailable, UserError } from '../../../src/core/errors.ts'
import { defineStep } from '../../../src/core/steps.ts'
import type { PartResult, StopRequest, Worker } from '../../../src/core/worker.ts'
import { Expectations } from '../../../src/engine/jobs/expectations.ts'
import type { JobRecord } from '../../../src/engine/jobs/job-store.ts'
import { StoredWork } from '../../../src/engine/jobs/own-work.ts'
import { readLossTime, recordLoss } from '../../../src/engine/store/data-loss.ts'
import type { Replanned } from '../../../src/orders/replan.ts'
import { type Method, PveError, Unreachable } from '../../../src/proxmox/errors/errors.ts'
import type { Task } from '../../../src/proxmox/port.ts'
import { visibleText } from '../../card-text.ts'
import { asVerified } from '../../commands/fixtures/fake-steps.ts'
import { gate, TestRedis } from '../../fixtures/test-redis.ts'
import { withNewcomer } from '../../fixtures/toy-cluster.ts'
import { until } from '../../until.ts'
import { jobId, type ScriptContext, scriptedJob } from './scripted-job.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

const hourMs = 3600_000
const newScript = () => vi.fn(async (_context: ScriptContext) => {})
const newChange = (send: () => Promise<unknown> = async () => {}) => ({
  call: 'PUT /setting',
  isDone: async () => false,
  send,
})
const proxmoxError = (method: Method, status: number, text = 'no luck') =>
  new PveError(
    { method, path: '/nodes/pve1/qemu/100/config' },
    { endpoint: '', status, reason: text, text, fields: {} },
  )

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
    site.clock.ms = (await site.jobStore.record(jobId))!.createdAt + ageMs

    expect((await site.run()).error?.code).toBe(code)
    expect(script).toHaveBeenCalledTimes(code ? 0 : 1)
  })

  test.each<[string, string, Partial<JobRecord>]>([
    ['its deadline has passed', 'too-late', { startBy: 1 }],
    ['its worker cannot read its payload', 'decide-again', { payload: { size: '10G' } }],
  ])('does not start if %s', async (_, code, order) => {
    const script = newScript()

    expect(await scriptedJob(testRedis, script).run(order)).toMatchObject({ state: 'failed', error: { code } })
    expect(script).not.toHaveBeenCalled()
  })

  test.each([
    ['before it has begun, so that it can ask again', false, undefined],
    ['not once it has begun', true, 'order-too-old'],
  ])('that is scheduled may be over a day late, but %s', async (_, hasBegun, code) => {
    const site = scriptedJob(testRedis, newScript())
    await site.queue({ dueAtMs: site.clock.ms })
    if (hasBegun) await site.leaveBehind('step:look', { result: true })
    site.clock.ms += 25 * hourMs
    site.startWorker()

    expect((await site.ended(jobId)).error?.code).toBe(code)
  })

  test.each([
    [false, 'failed'],
    [true, 'ok'],
  ])('whose rights cannot be checked, and that must restore something: %s, ends as %s', async (restores, state) => {
    const site = scriptedJob(testRedis, newScript(), restores ? { onCancel: 'undo' } : {})
    await site.leaveBehind('step:look', { result: true })

    expect(await site.run({}, { whyNotAllowed: () => Promise.reject(proxmoxError('GET', 500)) })).toMatchObject({
      state,
    })
  })

  test.each([
    [29_999, '100', undefined],
    [30_000, '100', 'another-guest'],
    [30_000, 'vm:100', 'another-guest'],
    [30_000, '101', undefined],
  ])(
    'that changes, %i ms after its start, %s while VMID 100 is reused, gets the error %s',
    async (afterMs, id, code) => {
      const elapsed = vi.spyOn(performance, 'now').mockReturnValue(5000)
      onTestFinished(() => elapsed.mockRestore())
      const send = vi.fn(async () => {})
      const site = scriptedJob(testRedis, ({ step }) => {
        elapsed.mockReturnValue(5000 + afterMs)
        return step.change('act', { ...newChange(send), id })
      })
      const seen = { vmids: [100], atSeconds: site.cluster.now }

      const { error } = await site.run({ seen }, { proxmox: () => withNewcomer(site.cluster, site.cluster.now + 1) })

      expect(error?.code).toBe(code)
      expect(send).toHaveBeenCalledTimes(code ? 0 : 1)
    },
  )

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
    site.startWorker({
      work: new StoredWork(site.jobStore, site.catalogue, new Expectations({ ...site, now: Date.now })),
    })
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
    return { ...scriptedJob(testRedis, script, { onCancel: 'undo' }), requests }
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

    expect(script.mock.calls).toMatchObject([
      [{ payload: { size }, job: { mayHaveSentWrite: storedStep !== undefined } }],
    ])
    expect(await site.jobStore.record(jobId)).toMatchObject({ payload: { size } })
  })

  test.each<[string, Partial<JobRecord>, Partial<Worker>, number | string]>([
    ['keeps a cumulative plan from before it', { isCumulative: true }, {}, 1],
    ['refuses a cumulative plan that was made after it', { isCumulative: true }, {}, 'decide-again'],
    ['renews the cumulative plan of a scheduled job', { isCumulative: true, dueAtMs: Date.now() }, {}, 2],
    ['keeps the plan if the cluster shows its change', {}, { findsOwnChange: async () => true }, 1],
    ['renews the plan if the cluster does not', {}, { findsOwnChange: async () => false }, 2],
    ['renews the plan if the worker cannot tell', {}, {}, 2],
  ])('after a loss of data %s', async (_, order, hooks, expected) => {
    let size: number | undefined
    const site = scriptedJob(testRedis, async ({ payload }) => ({ size } = payload as { size: number }), hooks)
    await recordLoss(site.redis, site.prefix)
    const lossAt = await readLossTime(site.redis, site.prefix)
    const bot = site.openJobService(expected === 'decide-again' ? -120_000 : 120_000)
    await site.order({ worker: 'scripted', id: jobId, payload: { size: 1 }, askedAt: lossAt - 120_000, ...order }, bot)
    site.clock.ms = lossAt + 300_000
    const replan = vi.fn(async (..._: unknown[]) => newPlan)
    site.startWorker({ replan })

    expect((await site.ended(jobId)).error?.code ?? size).toBe(expected)
    expect(replan.mock.calls.map((call) => call[2])).toEqual(expected === 2 ? ['lossy'] : [])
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

describe('a job whose request fails', () => {
  const outage = new Unreachable({ method: 'GET', path: '/version' }, 'main', [])
  const missing = proxmoxError('GET', 500, "Configuration file 'nodes/pve1/qemu-server/100.conf' does not exist")

  test.each([
    ['in its read-back, with a server error', 3, 'warning', proxmoxError('GET', 500), 'verify', true],
    ['in its read-back, in an outage', 5, 'warning', outage, 'verify', true],
    ['in its read-back, because Proxmox lacks the call', 1, 'warning', proxmoxError('GET', 501), 'verify', true],
    ['in its read-back, because it is forbidden', 1, 'warning', proxmoxError('GET', 403), 'verify', true],
    ['in an earlier check', 3, 'failed', proxmoxError('GET', 500), 'run', true],
    ['before it has changed anything', 1, 'failed', proxmoxError('GET', 500), 'verify', false],
    ['because Proxmox lacks the call', 1, 'failed', proxmoxError('GET', 501), 'run', true],
    ['because it is forbidden', 1, 'failed', proxmoxError('GET', 403), 'run', true],
    ['because its guest no longer exists', 1, 'failed', missing, 'verify', true],
    ['and was no read', 1, 'failed', proxmoxError('POST', 500), 'verify', true],
  ] as const)('%s has %i attempts and ends as %s', async (_, attempts, state, error, method, hasChange) => {
    const [send, read] = [vi.fn(async () => {}), vi.fn(() => Promise.reject(error))]
    async function script({ step }: ScriptContext) {
      if (hasChange) await step.change('act', newChange(send))
      await (method === 'run' ? step.run('look', read) : step.verify('look', read))
    }
    const site = scriptedJob(testRedis, script)

    expect(await site.run()).toMatchObject({ state })
    expect(read).toHaveBeenCalledTimes(attempts)
    expect(send).toHaveBeenCalledTimes(hasChange ? 1 : 0)
    expect(site.faults).toEqual([])
  })

  test('for one of its guests goes on with the others, and repeats none that had finished before a crash', async () => {
    const sent: number[] = []
    let results: unknown
    const site = scriptedJob(testRedis, async ({ step }) => {
      const jobs = [100, 101, 102, 103].map((vmid) => ({ worker: child, payload: vmid }))
      results = await step.runParts(defineStep('act').returning<PartResult>(), jobs, 1)
    })
    const child: Worker = {
      ...site.catalogue.worker('scripted')!,
      locks: (vmid) => [`guest:${vmid}`],
      async run({ payload, step }) {
        if (payload === 102) throw proxmoxError('PUT', 500)
        await step.change(
          'act',
          newChange(async () => sent.push(payload as number)),
        )
        return asVerified({})
      },
    }
    await site.leaveBehind('step:act#2', { result: { error: { code: 'earlier' } } })

    await site.run()

    expect(sent).toEqual([100, 103])
    const errors = [{ error: { code: 'earlier' } }, { error: { code: 'proxmox-refused' } }]
    expect(results).toMatchObject([{ warnings: [] }, ...errors, { warnings: [] }])
    expect((await site.jobStore.summary(jobId)).guestProgress?.failed).toEqual(['guest:101', 'guest:102'])
  })
})

describe('the context of a worker', () => {
  test('describes the job, and reserves a name for the first job of its order', async () => {
    const seen: unknown[] = []
    const site = scriptedJob(testRedis, async ({ job, reserve }) => seen.push(job, await reserve('vmid:105')))
    const order = { id: 'j-1-r1', card: 'c-1', target: 'slack:C1', language: 'es', tz: 'America/Lima' } as const

    await site.run({ ...order, run: 1, node: 'pve3', since: 77 })

    const rest = { cluster: 'main', requester: 'web:ana', attempt: 1, mayHaveSentWrite: true }
    expect(seen).toEqual([{ ...order, ...rest, ordered: { node: 'pve3', at: 77 } }, true])
    expect(await site.jobStore.ownerOf('main', 'vmid:105')).toBe('j-1')
  })

  test('returns the stored result of a finished step, and keeps the rounds of a step apart', async () => {
    const seen: unknown[] = []
    const site = scriptedJob(testRedis, async ({ step }) => {
      for (const round of [1, 2, 3]) {
        seen.push(step.hasFinished('look', round), await step.run('look', async () => 'new', round))
        const send = async () => seen.push(`sent ${round}`)
        await step.change('act', { call: 'PUT /setting', isDone: async () => false, send }, round)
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
      for (const options of [{ outlastsCancel: true } as const, {}]) {
        const polling = pollUntil(async () => 'read', { intervalMs: 1, timeoutMs: 1, ...options })
        results.push(await polling.catch(() => 'stopped'))
      }
    })

    await site.run()

    expect(results).toEqual(['read', 'stopped'])
  })

  test('counts steps instead of rounds if there is only one round', async () => {
    const site = scriptedJob(testRedis, async ({ beginRound, step }) => {
      beginRound({ n: 1, of: 1 })
      await step.run('act', async () => true)
    })

    expect((await site.run()).progress).toMatchObject({ step: 2, of: 3 })
  })

  test('saves the last 1000 lines of a log, without secrets', async () => {
    const lines = [...Array.from({ length: 1000 }, (_, i) => `line ${i + 1}`), 'password=hunter22']
    const site = scriptedJob(testRedis, ({ saveTaskLog }) => saveTaskLog('UPID:1', lines))

    await site.run()

    expect(await site.jobStore.read(jobId, 'log:UPID:1')).toEqual([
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
    const site = scriptedJob(testRedis, ({ step }) => step.run('undo', readBack))
    await site.queue()
    await site.leaveBehind('intent:act', { state: 'sent', sentAt: site.clock.ms })
    await site.jobService.cancel(jobId, 'web:luis')

    expect(await site.run()).toMatchObject({ state: 'warning' })
    expect(readBack).toHaveBeenCalledOnce()
    expect(visibleText((await site.card(jobId))!)).toContain('web:luis asked to cancel, but it could no longer')
  })

  test.each([
    ['stops its migration', 'pve1', 'cancelled', 1],
    ['lets a migration finish whose guest has already moved', 'pve2', 'warning', 0],
  ])('that is cancelled %s', async (_, node, state, stops) => {
    const site = scriptedJob(testRedis, ({ step }) => step.waitForTask('act', task.upid))
    const task: Task = site.cluster.begin('qmigrate', '100', 'pve1')
    site.cluster.endsAtOnce = false
    async function resources() {
      if (node === 'pve2') site.cluster.end(task)
      return { guests: [{ vmid: 100, node }] }
    }
    await site.queue()
    await site.leaveBehind('upid:act', task.upid)
    await site.jobService.cancel(jobId, 'web:luis')

    expect(await site.run({}, { proxmox: () => Object.assign(site.cluster.port(), { resources }) })).toMatchObject({
      state,
    })
    expect(site.cluster.sent('stopTask')).toBe(stops)
  })

  test('is a warning if its task had warnings', async () => {
    const site = scriptedJob(testRedis, ({ step }) => step.waitForTask('act', task.upid))
    const task: Task = site.cluster.begin('qmstart', '100', 'pve1')
    site.cluster.end(task, 'WARNINGS: 1')

    expect(await site.run()).toMatchObject({ state: 'warning' })
  })

  test('is a cancellation even if the worker swallows the error of a skipped step', async () => {
    const work = vi.fn()
    const site = scriptedJob(testRedis, async ({ step }) => {
      await step.change('act', { call: 'PUT /setting', isDone: async () => false, send: work }).catch(() => {})
    })
    await site.queue()
    await site.leaveBehind('intent:look', { state: 'sent', sentAt: site.clock.ms })
    await site.jobService.cancel(jobId, 'web:luis')

    expect(await site.run()).toMatchObject({ state: 'cancelled' })
    expect(work).not.toHaveBeenCalled()
  })

  test('after a failure interrupts a cleanup that takes two minutes, and keeps the first error', async () => {
    const timeouts = vi.spyOn(globalThis, 'setTimeout')
    onTestFinished(() => timeouts.mockRestore())
    const interruptions: boolean[] = []
    const site = scriptedJob(testRedis, () => Promise.reject(UserError.unchecked('unknown-node')), {
      async cleanUp({ signal }) {
        interruptions.push(signal.aborted)
        const expire = timeouts.mock.calls.findLast(([, delayMs]) => delayMs === 120_000)![0] as () => void
        expire()
        interruptions.push(signal.aborted)
        signal.throwIfAborted()
      },
    })

    expect(await site.run()).toMatchObject({ state: 'failed', error: { code: 'unknown-node' } })
    expect(interruptions).toEqual([false, true])
  })

  test('after a failure lets the worker clean up, with the tasks, the steps and the error of the job', async () => {
    const seen: unknown[] = []
    const site = scriptedJob(testRedis, () => Promise.reject(UserError.unchecked('unknown-node')), {
      async cleanUp({ step }, upids, steps, failure) {
        const send = async () => seen.push(upids, steps.has('look'), failure?.code)
        await step.change('undo', { call: 'DELETE /guest', isDone: async () => false, send })
      },
    })
    const { upid } = site.cluster.begin('qmcreate', '100', 'pve1')
    await site.leaveBehind('upid:act', upid)
    await site.leaveBehind('step:look', { result: true })

    await site.run({}, { auditedEnds: { of: async () => 'unknown-node', catchUp: async () => {} } })

    expect(seen).toEqual([[upid], true, 'unknown-node'])
  })
})
