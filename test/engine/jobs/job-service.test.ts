/** Tests how jobs are queued, listed, cancelled and retried while no worker process runs. */
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { JobService } from '../../../src/engine/jobs/job-service.ts'
import type { JobRecord, JobStatus } from '../../../src/engine/jobs/job-store.ts'
import { recordLoss } from '../../../src/engine/store/data-loss.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { strings } from '../../fixtures/toy-installation.ts'
import { jobId, scriptedJob } from './scripted-job.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

const hourMs = 3600_000

/** Returns an installation with a job service that runs on the test's clock. */
function openSite() {
  const site = scriptedJob(testRedis, async () => {}, { locks: () => ['ha', 'guest:101', 'guest:100'] })
  const taskLog = vi.fn(async (_cluster: string, _upid: string, _limit: number): Promise<string[]> => [])
  const ended = { add: vi.fn() }
  const nameOf = (identity: string) => identity.replace('web:', '')
  const jobs = new JobService({ ...site, strings, nameOf, now: () => site.clock.ms, taskLog, ended: ended as never })
  onTestFinished(() => jobs.close())

  async function queue(order: Partial<JobRecord> = {}, endedAs?: JobStatus['state']): Promise<void> {
    site.clock.ms += 1
    const id = await site.order({ worker: 'scripted', payload: {}, id: jobId, ...order }, jobs)
    if (endedAs) await site.jobStore.setStatus(id, { state: endedAs, endedAt: site.clock.ms })
  }
  return { ...site, jobs, queue, taskLog, endedOnHost: ended.add }
}

describe('queueing', () => {
  test('puts a job in line for its locks, and shows them in alphabetical order with their holders', async () => {
    const { queue, jobs, locks, clock } = openSite()
    await queue({ id: 'j-first' })
    await queue({ node: 'pve3', within: { guests: [], pools: ['lab'] } })
    await locks.acquire('main:guest:100', 'j-first')
    await locks.joinLine('main:ha', 'forged text', 0)
    await locks.acquire('main:ha', 'forged text')

    expect(await locks.firstInLine('main:guest:101')).toBe('j-first')
    expect(await jobs.get(jobId)).toEqual({
      id: jobId,
      worker: 'scripted',
      title: 'title j-1',
      cluster: 'main',
      node: 'pve3',
      requester: 'web:ana',
      within: { guests: [], pools: ['lab'] },
      createdAt: clock.ms,
      state: 'queued',
      upids: [],
      locks: [{ name: 'main:guest:100', owner: 'j-first' }, { name: 'main:guest:101' }, { name: 'main:ha' }],
    })
  })

  test('again repairs a lost queue entry, but not that of a job that has ended', async () => {
    const { queue, jobs, jobStore } = openSite()
    await queue()
    const record = (await jobStore.record(jobId))!
    await jobs.queue.remove(jobId)

    expect(await jobs.enqueue(record)).toEqual({ added: false, position: 1 })
    expect(await jobs.isQueued(jobId)).toBe(true)

    await jobs.queue.remove(jobId)
    await jobStore.setStatus(jobId, { state: 'ok', endedAt: 1 })
    await jobs.enqueue(record)
    expect(await jobs.isQueued(jobId)).toBe(false)
  })

  test('delays a scheduled job until its time, and keeps the entries of finished jobs for a day', async () => {
    const { queue, jobs, clock } = openSite()
    const dueAtMs = clock.ms + hourMs

    await queue({ dueAtMs })

    const keep = { age: 86_400, count: 5000 }
    const opts = { delay: dueAtMs - clock.ms, removeOnComplete: keep, removeOnFail: keep }
    expect((await jobs.queue.getJob(jobId))?.opts).toMatchObject(opts)
    expect(await jobs.get(jobId)).toMatchObject({ dueAtMs, isScheduled: true, locks: [] })
  })

  test('a job on many guests shows only the locks of its current guests', async () => {
    const { queue, jobs, leaveBehind } = openSite()
    await queue()

    await leaveBehind('guests', { current: ['guest:101'], waiting: ['guest:100'], failed: [] })

    expect((await jobs.get(jobId))?.locks).toEqual([{ name: 'main:guest:101' }, { name: 'main:ha' }])
  })

  test('a released lock wakes the job that is next in line', async () => {
    const { queue, jobs, locks, jobStore, clock } = openSite()
    await queue()
    await queue({ id: 'j-next', dueAtMs: clock.ms + hourMs })
    await locks.joinLine('main:ha', 'j-next', clock.ms)

    await jobs.releaseLocks((await jobStore.record(jobId))!)

    expect(await jobs.queue.getJobState('j-next')).toBe('waiting')
  })
})

test('a list has the newest jobs of its cluster first, up to its limit', async () => {
  const { queue, jobs, clock } = openSite()
  await queue({ id: 'j-a' })
  await queue({ id: 'j-b' }, 'ok')
  await queue({ id: 'j-c', cluster: 'south' })
  await queue({ id: 'j-d' })
  await queue({ id: 'j-late', dueAtMs: clock.ms + 2 * hourMs })
  await queue({ id: 'j-soon', dueAtMs: clock.ms + hourMs, cluster: 'south' })
  const list = async (filter: Parameters<typeof jobs.list>[0]) => (await jobs.list(filter)).map(({ id }) => id)

  expect(await list({ limit: 3 })).toEqual(['j-d', 'j-c', 'j-b'])
  expect(await list({ limit: 2, cluster: 'main' })).toEqual(['j-d', 'j-b'])
  expect(await list({ limit: 9, live: true })).toEqual(['j-d', 'j-c', 'j-a'])
  expect(await list({ limit: 1, scheduled: true })).toEqual(['j-soon'])
  expect(await list({ limit: 1, scheduled: true, cluster: 'main' })).toEqual(['j-late'])
  expect((await jobs.get('j-b'))?.locks).toEqual([])
})

test('a list finds the jobs of a cluster or pool behind any number of others', async () => {
  const { queue, jobs } = openSite()
  await queue({ id: 'j-south', cluster: 'south' }, 'failed')
  await queue({ id: 'j-lab', within: { guests: [], pools: ['lab'] } }, 'failed')
  for (let i = 0; i < 60; i++) await queue({ id: `j-${i}` }, 'ok')

  expect(await jobs.list({ limit: 2, cluster: 'south' })).toMatchObject([{ id: 'j-south' }])
  const isVisible = async ({ within }: Pick<JobRecord, 'within'>) => within?.pools.includes('lab') === true
  expect(await jobs.list({ limit: 2, isVisible })).toMatchObject([{ id: 'j-lab' }])
})

test('the log has the last lines of a task without secrets, from a saved copy if Proxmox cannot tell', async () => {
  const { queue, jobs, leaveBehind, taskLog } = openSite()
  await queue()
  await leaveBehind('upid:act', 'UPID:1')

  taskLog.mockResolvedValueOnce(['one', 'two', 'password=hunter22'])
  expect(await jobs.log(jobId, 2)).toEqual(['two', expect.not.stringContaining('hunter22')])
  expect(taskLog.mock.calls).toEqual([['main', 'UPID:1', 2]])

  taskLog.mockRejectedValue(new Error('no such node'))
  await expect(jobs.log(jobId, 2)).rejects.toThrow('no such node')
  await leaveBehind('log:UPID:1', ['saved'])
  expect(await jobs.log(jobId, 2)).toEqual(['saved'])
})

describe('cancelling', () => {
  test('a job that has not begun frees its locks, is audited and noted on the host, and says who did it', async () => {
    const { queue, jobs, locks, card, readAudit, endedOnHost } = openSite()
    await queue()

    expect(await jobs.cancel(jobId, 'web:luis')).toBe('left-queue')

    expect(await card(jobId)).toMatchObject({ text: 'Stopped by luis. It had not started yet. Nothing was done.' })
    expect(await readAudit()).toMatchObject([{ kind: 'cancelled', who: { identity: 'web:luis' }, job: jobId }])
    expect(await locks.firstInLine('main:ha')).toBeUndefined()
    expect(endedOnHost.mock.calls).toEqual([[jobId, 'cancelled']])
    expect(await jobs.cancel(jobId, 'web:luis')).toBe('ended')
  })

  test('does not claim that nothing was done if Redis has lost data', async () => {
    const { queue, jobs, card, redis, prefix } = openSite()
    await queue({ askedAt: Date.now() - 60_000 })
    await recordLoss(redis, prefix)

    await jobs.cancel(jobId, 'web:luis')

    expect((await card(jobId))?.text).toContain('may have made changes')
  })

  test('a job that has begun wakes it, and leaves its end to a worker process', async () => {
    const { queue, jobs, leaveBehind, jobStore, clock } = openSite()
    await queue({ dueAtMs: clock.ms + hourMs })
    await leaveBehind('step:look', { result: true })

    expect(await jobs.cancel(jobId, 'web:luis')).toBe('stopping')

    expect(await jobs.queue.getJobState(jobId)).toBe('waiting')
    expect(await jobStore.summary(jobId)).toMatchObject({ status: { state: 'queued' }, cancelledBy: 'web:luis' })
  })

  test.each([
    ['notifies its requester if a colleague does it', 'web:luis', 1],
    ['notifies nobody if its requester does it', 'web:ana', 0],
  ])('a scheduled job %s', async (_, by, count) => {
    const { queue, jobs, clock, redis, prefix } = openSite()
    await queue({ dueAtMs: clock.ms + hourMs })

    await jobs.cancel(jobId, by)

    expect(await redis.keys(`${prefix}:card:n-*.due`)).toHaveLength(count)
  })
})

describe('retrying', () => {
  test.each<[string, Partial<JobRecord>]>([
    ['was confirmed', { isConfirmed: true }],
    ['was approved', { approvedBy: ['web:luis'] }],
    ['would add to its own change', { isCumulative: true }],
    ['has a risky command', { path: 'toy risk' }],
    ['has a command that no longer exists', { path: 'toy gone' }],
  ])('is refused for a job that %s', async (_, order) => {
    const { queue, jobs } = openSite()
    await queue(order, 'failed')

    await expect(jobs.retry(jobId, 'web:ana')).rejects.toMatchObject({ code: 'decide-again' })
  })

  test('does nothing for a job that has ended with a warning', async () => {
    const { queue, jobs } = openSite()
    await queue({}, 'warning')

    expect(await jobs.retry(jobId, 'web:ana')).toBeUndefined()
  })

  test('a cancelled job makes a new one in the name of the user who retries', async () => {
    const { queue, jobs, jobStore, card, readAudit, clock } = openSite()
    const node = { name: 'Node', value: 'pve1' }
    await queue({ shows: [node, { name: 'Decision', value: 'Started again by ana' }] }, 'cancelled')
    clock.ms += hourMs

    expect(await jobs.retry(jobId, 'web:luis')).toEqual({ id: 'j-1-r1' })

    const requester = { requester: 'web:luis', requesterName: 'luis' }
    expect(await jobStore.record('j-1-r1')).toMatchObject({ ...requester, run: 1, createdAt: clock.ms })
    const fields = [node, { name: 'Decision', value: 'Started again by luis' }]
    expect(await card(jobId)).toMatchObject({ state: 'queued', job: 'j-1-r1', fields })
    expect(await readAudit()).toMatchObject([{ kind: 'retried', who: { identity: 'web:luis' }, job: 'j-1-r1' }])
  })
})
