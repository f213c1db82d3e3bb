/** Tests that a job's request takes effect at most once: how long it is searched for, and when it may be sent. */
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { LostJob } from '../../../src/core/errors.ts'
import type { ChangeRequest, TaskRequest } from '../../../src/core/step-runner.ts'
import type { JournalEntry } from '../../../src/engine/jobs/job-store.ts'
import { readLossTime, recordLoss } from '../../../src/engine/store/data-loss.ts'
import { OutcomeUnknown, PveError } from '../../../src/proxmox/errors/errors.ts'
import { currentSendCheck } from '../../../src/proxmox/http/send-check.ts'
import type { Task } from '../../../src/proxmox/port.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { type ToyCluster, withNewcomer } from '../../fixtures/toy-cluster.ts'
import { jobId, type ScriptContext, scriptedJob } from './scripted-job.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

const startVm = ({ proxmox }: ScriptContext, node = 'pve1'): TaskRequest => ({
  node,
  types: ['qmstart'],
  id: '100',
  send: () => proxmox.guestPower({ node, kind: 'qemu', vmid: 100 }, 'start'),
})

const change = (send: () => unknown, rest: Partial<ChangeRequest> = {}): ChangeRequest => ({
  call: 'PUT /setting',
  isDone: async () => false,
  send: async () => send(),
  ...rest,
})

describe('before a request is sent', () => {
  type Site = ReturnType<typeof scriptedJob>
  type History = (site: Site) => Promise<unknown>

  const intent =
    (state: JournalEntry['state'], secondsAgo: number): History =>
    (site) =>
      site.leaveBehind('intent:act', { state, sentAt: site.clock.ms - secondsAgo * 1000 })
  const dataLoss =
    (secondsAgo: number): History =>
    async ({ redis, prefix, clock }) => {
      await recordLoss(redis, prefix)
      clock.ms = (await readLossTime(redis, prefix)) + secondsAgo * 1000
    }

  /** Returns how many seconds pass until the job sends its request, if each look at the cluster takes one. */
  async function measureSearch(history: History, kind: 'task' | Partial<ChangeRequest>): Promise<number[]> {
    const sentAfterSeconds: number[] = []
    let searchedSeconds = 0
    const look = (): void => {
      searchedSeconds += 1
      site.clock.ms += 1000
    }
    const send = (): void => void sentAfterSeconds.push(searchedSeconds)
    const isDone = async (): Promise<boolean> => {
      look()
      return false
    }
    const site = scriptedJob(testRedis, (context) =>
      kind === 'task'
        ? context.step.startTask('act', startVm(context))
        : context.step.change('act', change(send, { isDone, ...kind })),
    )
    Object.assign(site.cluster, { reading: look, before: send })
    await history(site)

    expect(await site.run({ askedAt: Date.now() - 60_000 })).toMatchObject({ state: 'ok' })
    return sentAfterSeconds
  }

  // Proxmox may work on a request for 30 s, and the clocks of two hosts may differ by another 30 s.
  test.each<[string, number, History]>([
    ['in the first run', 0, async () => {}],
    ['after a crash in an earlier step', 1, (site) => site.leaveBehind('step:look', { result: true })],
    ['if only the host remembers a request', 1, async ({ acted }) => acted.set(jobId, 'acted')],
    ['after a crash during the request', 30, intent('sent', 0)],
    ['45 s after such a crash', 15, intent('sent', 45)],
    ['a minute after such a crash', 1, intent('sent', 60)],
    ['after Proxmox has rejected the request', 1, intent('failed', 0)],
    ['10 s after Redis has lost data', 20, dataLoss(10)],
  ])('%s, its task is searched for %i s', async (_, seconds, history) => {
    expect(await measureSearch(history, 'task')).toEqual([seconds])
  })

  // The first second is the check whether the change is needed at all.
  test.each<[string, number, History, Partial<ChangeRequest>]>([
    ['in the first run', 1, async () => {}, {}],
    ['after a crash during the request', 31, intent('sent', 0), {}],
    ['after Proxmox has rejected the request', 11, intent('failed', 0), {}],
    ['after a crash, if it is slow to appear', 41, intent('sent', 0), { appearTimeoutMs: 40_000 }],
    ['10 s after Redis has lost data', 20, dataLoss(10), {}],
    ['10 s after a loss, if it is slow to appear', 40, dataLoss(10), { appearTimeoutMs: 50_000 }],
  ])('%s, its change is searched for %i s', async (_, seconds, history, effect) => {
    expect(await measureSearch(history, effect)).toEqual([seconds])
  })

  test.each<[string, History]>([
    ['a crash', intent('sent', 0)],
    ['a loss of data', dataLoss(0)],
  ])('a change that appears late after %s is not sent again', async (_, history) => {
    const send = vi.fn()
    let lookCount = 0
    let result: string | undefined
    const site = scriptedJob(testRedis, async ({ step }) => {
      result = await step.change('act', change(send, { isDone: async () => ++lookCount > 3 }))
    })
    await history(site)

    await site.run({ askedAt: Date.now() - 60_000 })

    expect([result, send.mock.calls]).toEqual(['there', []])
  })

  test('its intent, its audit entry and the note on the host are stored', async () => {
    const site = scriptedJob(testRedis, async (context) => {
      await context.step.startTask('act', startVm(context, 'pve2'))
      await context.step.change('undo', change(noteStored, { id: 'nas' }))
    })
    const stored: unknown[] = []
    async function noteStored(): Promise<void> {
      const step = stored.length === 0 ? 'act' : 'undo'
      stored.push([
        await site.jobStore.read(jobId, `intent:${step}`),
        (await site.readAudit()).at(-1),
        site.acted.has(jobId),
      ])
    }
    site.cluster.before = noteStored

    await site.run()

    const sent = { state: 'sent', sentAt: site.clock.ms, mayBePartlyDone: false }
    const entry = { kind: 'effect', who: { identity: 'web:ana' }, cluster: 'main', path: 'toy change', job: jobId }
    const task = { step: 'act', node: 'pve2', types: ['qmstart'], id: '100' }
    const setting = { step: 'undo', node: 'pve1', types: ['PUT /setting'], id: 'nas' }
    expect(stored).toMatchObject([
      [{ ...sent, label: 'Act', subject: '100' }, { ...entry, effect: task }, true],
      [{ ...sent, label: 'Undo', subject: 'nas' }, { ...entry, effect: setting }, true],
    ])
    const { upid } = site.cluster.taskList[0]!
    const audit = await site.readAudit()
    expect(audit.map(({ kind }) => kind)).toEqual(['started', 'effect', 'upid', 'effect', 'ended'])
    expect(audit[2]).toMatchObject({ upids: [upid], effect: task })
    expect(await site.jobStore.ownerOf('main', upid)).toBe(jobId)
  })
})

test('a task whose response was lost is found although it appears after 29 s and the reads fail meanwhile', async () => {
  const attempts: number[] = []
  const site = scriptedJob(testRedis, (context) => {
    attempts.push(context.job.attempt)
    return context.step.startTask('act', startVm(context))
  })
  const sentAtMs = site.clock.ms
  site.cluster.before = () => {
    throw new OutcomeUnknown({ method: 'POST', path: '/start' }, 'https://pve1', new Error('reset'))
  }
  site.cluster.reading = () => {
    site.clock.ms += 1000
    if (site.clock.ms - sentAtMs < 29_000) throw new Error('no route to host')
    site.cluster.begin('qmstart', '100', 'pve1')
  }

  expect(await site.run()).toMatchObject({ state: 'ok' })
  expect(attempts).toEqual([1])
})

describe('a retried job', () => {
  /** Returns whether the retry continues with the task that `begin` has started, instead of starting another. */
  async function adopts(begin: (cluster: ToyCluster) => Task, effect: Partial<TaskRequest> = {}, node = 'pve1') {
    let upid: string | undefined
    const site = scriptedJob(testRedis, async (context) => {
      upid = await context.step.startTask('act', { ...startVm(context), ...effect })
    })
    const task = begin(site.cluster)
    await site.run({ run: 1, node, askedAt: site.clock.ms - 100_000 })
    return upid === task.upid
  }
  const startedWith = (changes: Partial<Task>) => (cluster: ToyCluster) =>
    Object.assign(cluster.begin('qmstart', '100', 'pve1'), changes)
  const orderedAt = 1_800_000_000

  test.each<[string, boolean, Partial<Task>, Partial<TaskRequest>]>([
    ['from the second of the order', true, { starttime: orderedAt }, {}],
    ['from the second before the order', false, { starttime: orderedAt - 1 }, {}],
    ['of another token', false, { tokenid: 'ansible' }, {}],
    ['of another user', false, { user: 'root@pam' }, {}],
    ['of the second type that it expects', true, { type: 'hastart' }, { types: ['qmstart', 'hastart'] }],
    ['about another file', false, { id: 'b.iso' }, { id: 'a.iso' }],
    ['that its worker does not recognize', false, {}, { isOurs: async ({ running }) => running }],
  ])('and a task %s: adopted is %s', async (_, expected, task, effect) => {
    expect(await adopts(startedWith(task), effect)).toBe(expected)
  })

  // The clock of pve1 is 500 s ahead of pve2's. The order is 100 s old.
  test.each([
    ['pve2', 500 - 2, true],
    ['pve2', 500 - 3, false],
    ['', 500 - 100 - 30, true],
    ['', 500 - 100 - 31, false],
  ])('that was timed by the node "%s", and a task %i s later: adopted is %s', async (node, seconds, expected) => {
    const begin = (cluster: ToyCluster): Task => {
      cluster.clocks.pve1 = orderedAt + 500
      return startedWith({ starttime: orderedAt + seconds })(cluster)
    }

    expect(await adopts(begin, {}, node)).toBe(expected)
  })

  test('starts one task for each round of a step, and says when it has adopted one', async () => {
    const site = scriptedJob(testRedis, async (context) => {
      for (const round of [1, 2]) await context.step.startTask('act', startVm(context), round)
      await site.waitForCardText(jobId, 'continued with the task that was already running')
    })
    site.cluster.begin('qmstart', '100', 'pve1')

    await site.run({ run: 1 })

    expect(site.cluster.sent('guestPower')).toBe(1)
    expect(new Set(await site.jobStore.upids(jobId)).size).toBe(2)
  })
})

describe('the lease of a job', () => {
  const leaseMs = 3600_000

  test.each([
    [28, ['effect', 'unsent', 'effect']],
    [32, ['effect']],
  ])('of which %i percent are left leads to the audit entries %j and one request', async (percent, expected) => {
    const send = vi.fn()
    const site = scriptedJob(testRedis, async ({ step }) => {
      const isDone = async (): Promise<boolean> => {
        site.clock.ms += 10_000
        return false
      }
      await step.change('act', change(send, { isDone }))
    })
    vi.spyOn(site.jobStore, 'write').mockResolvedValueOnce((leaseMs * percent) / 100)

    await site.run({}, { ports: { jobStore: site.jobStore, takeoverMs: leaseMs } })

    const kinds = (await site.readAudit()).map(({ kind }) => kind)
    expect(kinds.filter((kind) => kind === 'effect' || kind === 'unsent')).toEqual(expected)
    expect(send).toHaveBeenCalledOnce()
  })

  test('is checked again before the first byte, so that a process that was frozen sends nothing', async () => {
    const results: unknown[] = []
    function sendAfterFreeze(): void {
      const frozenMs = results.length === 0 ? leaseMs : 0
      const now = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + frozenMs)
      try {
        currentSendCheck()!()
        results.push('sent')
      } catch (error) {
        results.push(error)
        throw error
      } finally {
        now.mockRestore()
      }
    }
    const site = scriptedJob(testRedis, ({ step }) =>
      step.change('act', change(sendAfterFreeze, { appearTimeoutMs: 0 })),
    )

    await site.run({}, { ports: { takeoverMs: leaseMs } })

    expect(results).toEqual([expect.any(LostJob), 'sent'])
    expect((await site.readAudit()).filter(({ kind }) => kind === 'unsent')).toHaveLength(1)
  })

  test('is confirmed five times per lease while a request is still reading, which renews its intent', async () => {
    const setTimer = vi.spyOn(globalThis, 'setInterval')
    onTestFinished(() => setTimer.mockRestore())
    async function readSlowly(): Promise<void> {
      site.clock.ms += 5000
      await setTimer.mock.calls.find(([, delayMs]) => delayMs === leaseMs / 5)![0]()
    }
    const site = scriptedJob(testRedis, ({ step }) => step.change('act', change(readSlowly)))

    expect(await site.run({}, { ports: { takeoverMs: leaseMs } })).toMatchObject({ state: 'ok' })
    expect(await site.jobStore.read(jobId, 'intent:act')).toMatchObject({ sentAt: site.clock.ms })
  })
})

test('a cancelled job may tidy up after a change, but makes no further one', async () => {
  const sent: string[] = []
  const site = scriptedJob(testRedis, async ({ step }) => {
    await step.change(
      'undo',
      change(() => sent.push('tidy-up'), { tidiesUp: true }),
    )
    await step.change(
      'act',
      change(() => sent.push('change')),
    )
  })
  await site.queue()
  await site.leaveBehind('intent:look', { state: 'sent', sentAt: site.clock.ms })
  await site.jobService.cancel(jobId, 'web:luis')

  const auditedEnds = { of: async () => 'cancelled', catchUp: async () => {} }
  expect(await site.run({}, { auditedEnds })).toMatchObject({ state: 'cancelled' })
  expect(sent).toEqual(['tidy-up'])
})

test.each([
  ['ok', 'ok'],
  ['no-space', 'failed'],
  ['cancelled', 'cancelled'],
])('a job that the audit trail knows to have ended as %s sends nothing when it is queued again', async (end, state) => {
  const site = scriptedJob(testRedis, (context) => context.step.startTask('act', startVm(context)))

  expect(await site.run({}, { auditedEnds: { of: async () => end, catchUp: async () => {} } })).toMatchObject({ state })
  expect(site.cluster.writes).toEqual([])
})

test.each([
  ['100', 'another-guest'],
  ['vm:100', 'another-guest'],
  ['101', undefined],
])('after a crash, a change to %s while VM 100 has been replaced ends with the error %s', async (id, code) => {
  const send = vi.fn()
  const site = scriptedJob(testRedis, ({ step }) => step.change('act', change(send, { id })))
  await site.leaveBehind('step:look', { result: true })
  const seen = { vmids: [100, 101], atSeconds: site.cluster.now }

  const { error } = await site.run({ seen }, { proxmox: () => withNewcomer(site.cluster, seen.atSeconds + 1) })

  expect(error?.code).toBe(code)
  expect(send).toHaveBeenCalledTimes(code === undefined ? 1 : 0)
})

describe('after a timeout of a lock in Proxmox', () => {
  const timeout = "can't lock file '/var/lock/qemu-server/lock-100.conf' - got timeout"

  test.each([
    [7, 'ok'],
    [8, 'failed'],
  ])('a call that is rejected %i times is tried eight times, and its job is %s', async (rejections, state) => {
    const send = vi.fn(() => {
      if (send.mock.calls.length > rejections) return
      const response = { endpoint: 'https://pve1', status: 500, reason: timeout, text: timeout, fields: {} }
      throw new PveError({ method: 'PUT', path: '/nodes/pve1/qemu/100/config' }, response)
    })
    const site = scriptedJob(testRedis, ({ step }) => step.change('act', change(send)))

    expect(await site.run()).toMatchObject({ state })
    expect(send).toHaveBeenCalledTimes(8)
  })

  test('a job that crashed during its second attempt follows that task, and starts no third', async () => {
    const site = scriptedJob(testRedis, async (context) => {
      await context.step.waitForTask('act', await context.step.startTask('act', startVm(context)))
    })
    const [first, second] = [site.cluster.begin('qmstart', '100', 'pve1'), site.cluster.begin('qmstart', '100', 'pve1')]
    site.cluster.end(first, 'a failure that is not retried')
    await site.leaveBehind('upid:act', first.upid)
    await site.leaveBehind('upid:act#try2', second.upid)

    expect(await site.run()).toMatchObject({ state: 'ok' })
    expect(site.cluster.writes).toEqual([])
  })

  test('a task that has changed nothing is started again', async () => {
    const site = scriptedJob(testRedis, async (context) => {
      await context.step.waitForTask('act', await context.step.startTask('act', startVm(context)))
    })
    site.cluster.after = () => site.cluster.end(site.cluster.taskList[0]!, timeout)

    expect(await site.run()).toMatchObject({ state: 'ok' })
    expect(site.cluster.taskList.map(({ exit }) => exit)).toEqual([timeout, 'OK'])
  })
})
