import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import type { JobView } from '../../src/core/worker.ts'
import { CommandHarness } from './fixtures/harness.ts'

let harness: CommandHarness

const upid = 'UPID:pve1:0000A1B2:0012C3D4:69219A00:qmclone:9000:quorum@pve!bot:'

const view = (more: Partial<JobView>): JobView => ({
  id: 'j-abc123',
  worker: 'vm-clone',
  title: 'Clone debian as web5',
  cluster: 'main',
  requester: 'slack:U1',
  state: 'running',
  locks: [],
  createdAt: Date.UTC(2025, 0, 2, 3, 4, 5),
  upids: [upid],
  ...more,
})

beforeAll(async () => {
  harness = await CommandHarness.open()
})

beforeEach(() => {
  harness.jobs.views = [view({ progress: { step: 3, of: 4, percent: 62 } })]
  harness.jobs.asked.length = 0
})

afterAll(() => harness.close())

test('a job is found by its id, with and without j-, and by its beginning', async () => {
  for (const given of ['j-abc123', 'abc123', 'j-abc', 'ABC', '']) {
    expect((await harness.say(`job show ${given}`, 'viewer')).title, given).toBe('Clone debian as web5: running')
  }
  harness.jobs.views.push(view({ id: 'j-abc999' }))
  expect((await harness.say('job show abc', 'viewer')).error).toMatchObject({
    code: 'ambiguous-id',
    says: expect.stringContaining('j-abc123, j-abc999'),
  })
})

test('the short ID that the list shows names that job, and not its retry', async () => {
  const id = 'j-Zk3x9QpLm0Aa7Bb8Cc9D'
  harness.jobs.views = [view({ id: `${id}-r1` }), view({ id, state: 'failed', endedAt: Date.UTC(2025, 0, 2, 3, 5) })]
  const { title, table } = await harness.say('job list', 'viewer')
  expect(title).toBe('2 jobs: 1 not finished, 1 failed')
  expect(table!.rows.map((row) => row[3])).toEqual([`${id}-r1`, id])
  expect(table!.marks!.map((row) => row[3]!.short)).toEqual(['j-Zk3x9Q-r1', 'j-Zk3x9Q'])

  expect((await harness.say('job show j-Zk3x9Q', 'viewer')).fields![0]!.value).toBe(id)
  await harness.say('job cancel j-Zk3x9Q-r1')
  expect(harness.jobs.asked).toEqual([`cancel ${id}-r1 by web:operator`])
})

test('the list shows where each stands, in the zone of the reader', async () => {
  harness.jobs.views.push(
    view({ id: 'j-2', state: 'waiting-for-lock', locks: [{ name: 'main:guest:100', owner: 'j-abc123' }] }),
    view({ id: 'j-3', state: 'failed', endedAt: Date.UTC(2025, 0, 2, 3, 5) }),
  )
  const { table } = await harness.say('job list', 'viewer')
  expect(table?.rows.map(([, state]) => state)).toEqual([
    'running, step 3 of 4, 62 %',
    'waiting for another job, j-abc123',
    'failed',
  ])
  expect(table?.rows[0]?.slice(2, 5)).toEqual([expect.stringContaining('2 Jan, 03:04 UTC'), 'j-abc123', 'ana'])
  const es = await harness.say('job list live:true', 'ana')
  expect(es.table?.rows.map((row) => row[3])).toEqual(['j-abc123', 'j-2'])
  expect(es.table?.rows[0]?.[2]).toContain('22:04 GMT-5')
})

test('a failed job is shown with the reason, in the words of its worker, and the line of Proxmox', async () => {
  harness.jobs.views = [
    view({
      worker: 'guest-power',
      state: 'failed',
      endedAt: Date.UTC(2025, 0, 2, 3, 5),
      error: { code: 'not-back', values: { name: 'web1', vmid: 100 }, raw: 'unexpected status' },
    }),
  ]
  const { error, state } = await harness.say('job show', 'viewer')
  expect(state).toBe('failed')
  expect(error).toEqual({
    code: 'not-back',
    says: 'web1 (100) shut down but did not start again.',
    hint: 'vm start 100',
    commands: ['vm start 100'],
    raw: 'unexpected status',
  })
})

test('the log is shown as it was written, and what is not there is said', async () => {
  expect((await harness.say('job log abc123', 'viewer')).text).toContain('still empty')
  harness.jobs.logs['j-abc123'] = ['one', 'two', 'three']
  expect((await harness.say('job log abc123 lines:2', 'viewer')).log).toEqual(['two', 'three'])
})

test('cancel asks for the stop; --explain and a viewer do not', async () => {
  expect((await harness.say('job cancel abc123', 'viewer')).error?.code).toBe('not-allowed')
  const plan = await harness.say('job cancel abc123 --explain')
  expect(plan.fields?.at(-2)?.value).toBe(`pvesh delete /nodes/pve1/tasks/'${upid}'`)
  expect(harness.jobs.asked).toEqual([])
  expect((await harness.say('job cancel abc123')).state).toBe('ok')
  expect(harness.jobs.asked).toEqual(['cancel j-abc123 by web:operator'])
})

test('what has ended is not cancelled; what runs or went well is not repeated', async () => {
  expect((await harness.say('job retry abc123')).error?.code).toBe('not-ended')
  harness.jobs.views = [view({ state: 'ok', endedAt: 1 })]
  expect((await harness.say('job cancel abc123')).error).toMatchObject({
    code: 'already-ended',
    hint: 'job show j-abc123',
  })
  expect((await harness.say('job retry abc123')).error?.code).toBe('went-well')
  harness.jobs.views = [view({ state: 'failed', endedAt: 1 })]
  expect((await harness.say('job retry abc123')).text).toContain('j-abc123-r1')
  expect(harness.jobs.asked).toEqual(['retry j-abc123 by web:operator'])
})
