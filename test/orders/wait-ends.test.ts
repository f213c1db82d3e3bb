/** Tests how a line's wait for earlier work ends: the line runs, asks its user again, or is dropped. */

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { Command } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { everything, wholeNode } from '../../src/core/work/subjects.ts'
import { watchWaits } from '../../src/orders/flow/review-cards.ts'
import { visibleText } from '../card-text.ts'
import { setReader } from '../commands/fixtures/readers.ts'
import { TestRedis } from '../fixtures/test-redis.ts'
import { withNewcomer } from '../fixtures/toy-cluster.ts'
import { changedToy, minuteMs } from './changed-toy.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

const dayMs = 24 * 60 * minuteMs

function waitingToy() {
  const toy = changedToy(testRedis)
  const { services, jobStore, time, cluster } = toy
  setReader(services, () => Object.assign(cluster.port(), { clusterTasks: async () => [] }))

  return {
    ...toy,
    /** Runs the bot's loop over the waiting lines once. */
    look: watchWaits(services, (end) => toy.dispatch.handleTimer(end)),
    /** Types a line a moment after the one before it. */
    type(...line: Parameters<typeof toy.say>): Promise<string> {
      time.ms += 1
      return toy.say(...line)
    },
    async endJob(card: string, state: 'ok' | 'warning' | 'failed' | 'cancelled'): Promise<void> {
      await jobStore.setStatus((await jobStore.ofCard(card))!, { state, endedAt: time.ms })
    },
    /** Makes a toy command count as a backup, which a later change may rely on. */
    makePrecaution: (path: string) => void Object.assign(services.catalogue.get(path)!, { file: 'backup run' }),
    async statusOf(card: string) {
      const pending = await services.pendingOrders.find(card)
      return pending?.kind ?? (await toy.message(card))?.error?.code ?? ((await jobStore.ofCard(card)) && 'job')
    },
  }
}

describe('a line that waits for a job', () => {
  test.each([
    [30 * minuteMs, 'job'],
    [30 * minuteMs + 1, 'confirm'],
  ])('and has waited %i ms when that ends becomes: %s', async (waitedMs, status) => {
    const { type, endJob, look, statusOf, time } = waitingToy()
    const [first, second] = [await type('web:rosa', 'toy change 100'), await type('web:ana', 'toy change 100')]
    time.ms += waitedMs

    await endJob(first, 'ok')
    await look()

    expect(await statusOf(second)).toBe(status)
  })

  test('keeps waiting for a day, and is then dropped', async () => {
    const { type, look, statusOf, time } = waitingToy()
    await type('web:rosa', 'toy change 100')
    const second = await type('web:ana', 'toy change 100')

    for (const [stepMs, status] of [
      [dayMs, 'wait'],
      [1, 'line-dropped'],
    ] as const) {
      time.ms += stepMs
      await look()
      expect(await statusOf(second)).toBe(status)
    }
  })

  test.each([
    ['failed', false, '`toy change 100` has failed.'],
    ['cancelled', false, undefined],
    ['cancelled', true, '`toy change 100` was cancelled.'],
    ['warning', true, undefined],
  ] as const)('that ends as %s, and was a backup: %s, asks with the warning %s', async (state, isBackup, warning) => {
    const { type, endJob, look, statusOf, makePrecaution, message } = waitingToy()
    if (isBackup) makePrecaution('toy change')
    const [first, second] = [await type('web:rosa', 'toy change 100'), await type('web:ana', 'toy risk 100')]

    await endJob(first, state)
    await look()

    expect(await statusOf(second)).toBe('confirm')
    expect(/(`.*) Decide whether to go on/.exec(visibleText((await message(second))!))?.[1]).toBe(warning)
  })

  test.each([
    ['cancelled', 'line-dropped'],
    ['failed', 'line-dropped'],
    ['ok', 'too-late'],
  ] as const)('that ends as %s, and that is then refused, gets the error %s', async (state, code) => {
    const { type, endJob, look, statusOf, toys } = waitingToy()
    const [first, second] = [await type('web:rosa', 'toy change 100'), await type('web:ana', 'toy change 100')]
    toys.digest = 'gone'

    await endJob(first, state)
    await look()

    expect(await statusOf(second)).toBe(code)
  })

  test.each([
    ['ok', false, 'job'],
    ['warning', false, 'job'],
    ['warning', true, 'line-dropped'],
    ['failed', false, 'line-dropped'],
  ] as const)('of its block that ends as %s, after a cancel: %s, becomes: %s', async (state, isCancelled, status) => {
    const { type, endJob, look, statusOf, jobService, jobStore } = waitingToy()
    const first = await type('web:ana', 'toy change 100', { event: 'e1' })
    const second = await type('web:ana', 'toy change 101', { event: 'e2', follows: ['e1'] })
    if (isCancelled) await jobService.cancel((await jobStore.ofCard(first))!, 'web:ana')

    await endJob(first, state)
    await look()

    expect(await statusOf(second)).toBe(status)
  })

  test('and for a second one no longer lists the one that has ended', async () => {
    const { type, endJob, look, message } = waitingToy()
    const first = await type('web:ana', 'toy change 100', { event: 'e1' })
    await type('web:ana', 'toy change 101', { event: 'e2' })
    const last = await type('web:ana', 'toy change 102', { follows: ['e1', 'e2'] })
    const listAwaited = async () => (await message(last))?.fields?.map(({ value }) => value)
    expect(await listAwaited()).toEqual(['toy change 100', 'toy change 101'])

    await endJob(first, 'ok')
    await look()

    expect(await listAwaited()).toEqual(['toy change 101'])
  })

  test("is planned before the same person's next line that waits for that job", async () => {
    const { type, endJob, look, statusOf } = waitingToy()
    const first = await type('web:ana', 'toy change 100', { event: 'e1' })
    const second = await type('web:ana', 'toy change 101', { event: 'e2', follows: ['e1'] })
    const third = await type('web:ana', 'toy change 100')
    await endJob(first, 'ok')

    await look()
    expect([await statusOf(second), await statusOf(third)]).toEqual(['job', 'wait'])
    await look()
    expect(await statusOf(third)).toBe('job')
  })
})

test.each<[Partial<Command>, string]>([
  [{ waitsForCommands: { allBut: ['toy change'] } }, 'confirm'],
  [{ waitsForCommands: { allBut: ['toy drill'] } }, 'wait'],
  [{ waitsForCommands: { only: ['toy change'] } }, 'wait'],
  [{ waitsForCommands: { only: ['toy drill'] } }, 'confirm'],
])('beside a job of toy change, a command with %j becomes: %s', async (rule, status) => {
  const { type, statusOf, changeCommand } = waitingToy()
  changeCommand('toy risk', rule)
  await type('web:rosa', 'toy change 100')

  expect(await statusOf(await type('web:ana', 'toy risk 100'))).toBe(status)
})

test.each([
  ['a change', 'wait', 'web:ana', false],
  ["a colleague's change", 'guest-locked', 'web:luis', false],
  ['a backup', 'guest-locked', 'web:ana', true],
])('%s that is refused while a deletion awaits its answer becomes: %s', async (_, status, who, isBackup) => {
  const { type, statusOf, changeCommand, makePrecaution } = waitingToy()
  if (isBackup) makePrecaution('toy change')
  changeCommand('toy change', { plan: () => Promise.reject(UserError.unchecked('guest-locked')) })
  await type('web:ana', 'toy destroy 100')

  expect(await statusOf(await type(who, 'toy change 100'))).toBe(status)
})

test.each([
  [true, 'confirm'],
  [false, 'job'],
])('a confirmation while a later question is open, for a backup: %s, makes its line: %s', async (isBackup, status) => {
  const { type, click, statusOf, makePrecaution } = waitingToy()
  if (isBackup) makePrecaution('toy drill')
  const card = await type('web:ana', 'toy risk 100')
  await type('web:ana', 'toy drill 100')

  await click('web:ana', card, 'confirm')

  expect(await statusOf(card)).toBe(status)
})

test('a confirmed line whose VMID goes to another guest while it waits is refused', async () => {
  const { type, click, endJob, look, statusOf, changePlans, services, cluster } = waitingToy()
  changePlans('toy risk', {
    job: { worker: services.catalogue.worker('start')!, payload: { vmid: 100, name: 'web1' } },
  })
  const card = await type('web:ana', 'toy risk 100')
  const other = await type('web:rosa', 'toy change 100')
  await click('web:ana', card, 'confirm')
  expect(await statusOf(card)).toBe('wait')
  setReader(services, () => withNewcomer(cluster, cluster.now + 1))

  await endJob(other, 'ok')
  await look()

  expect(await statusOf(card)).toBe('another-guest')
})

test('a line behind the question of its block goes ahead of it when its user presses Run now', async () => {
  const { type, click, look, statusOf } = waitingToy()
  const first = await type('web:ana', 'toy risk 100', { event: 'e1' })
  const second = await type('web:ana', 'toy change 101', { event: 'e2', follows: ['e1'] })
  await look()
  expect(await statusOf(second)).toBe('wait')

  await click('web:ana', second, 'run.wait.now')
  await look()

  expect([await statusOf(first), await statusOf(second)]).toEqual(['confirm', 'job'])
})

test('a question that expires says so, and the rest of its block does not run', async () => {
  const { type, click, look, statusOf, message, time } = waitingToy()
  const first = await type('web:ana', 'toy risk 100', { event: 'e1' })
  time.ms += 15 * minuteMs
  await look()
  expect(await statusOf(first)).toBe('confirm')

  time.ms += 1000
  await look()
  const second = await type('web:ana', 'toy change 101', { event: 'e2', follows: ['e1'] })

  expect(await message(first)).toMatchObject({ title: 'Expired: endangers 100', state: 'warning' })
  expect((await message(first))?.actions).toBeUndefined()
  expect(await statusOf(second)).toBe('line-dropped')
  expect((await click('web:ana', first, 'confirm'))?.error?.code).toBe('nothing-waits')
})

test("a question's buttons are offered to those who can use them", async () => {
  const { type, click, message } = waitingToy()
  const card = await type('web:ana', 'toy destroy 100')
  const listUsers = async () => (await message(card))?.actions?.map(({ id, offeredTo }) => [id, offeredTo])
  const [requester, others] = [{ user: 'web:ana' }, { role: 'operator', except: 'web:ana' }]
  expect(await listUsers()).toEqual([
    ['confirm', requester],
    ['cancel', requester],
  ])

  await click('web:ana', card, 'confirm')

  expect(await listUsers()).toEqual([
    ['approve', others],
    ['reject', others],
    ['cancel', requester],
  ])
})

describe('a refused line that waits for two questions', () => {
  /** Confirms the second question, ends its job and confirms the first, all between two runs of the bot's loop. */
  async function withBothConfirmed() {
    const toy = waitingToy()
    const { type, click, endJob, changeCommand, services } = toy
    const { plan } = services.catalogue.commandAt('toy change')
    const [first, second] = [await type('web:ana', 'toy risk 100'), await type('web:ana', 'toy risk 100 node:pve2')]
    changeCommand('toy change', { plan: () => Promise.reject(UserError.unchecked('guest-locked')) })
    const refused = await type('web:ana', 'toy change 100')

    toy.time.ms += 1
    await click('web:ana', second, 'confirm')
    await endJob(second, 'ok')
    await click('web:ana', first, 'confirm')
    const readStatuses = () => Promise.all([refused, first].map(toy.statusOf))
    return { ...toy, refused, readStatuses, stopRefusing: () => changeCommand('toy change', { plan }) }
  }

  test('runs after the one that is confirmed first, and before the other', async () => {
    const { look, endJob, refused, readStatuses, stopRefusing } = await withBothConfirmed()
    stopRefusing()
    await look()
    expect(await readStatuses()).toEqual(['job', 'wait'])

    await endJob(refused, 'ok')
    await look()
    expect(await readStatuses()).toEqual(['job', 'job'])
  })

  test('lets the other go first if it is still refused', async () => {
    const { look, readStatuses } = await withBothConfirmed()
    await look()
    await look()
    expect(await readStatuses()).toEqual(['wait', 'job'])
  })
})

describe('beside an approved drill that waits for an unrelated job', () => {
  async function withWaitingDrill() {
    const toy = waitingToy()
    const { type, click, changeCommand } = toy
    changeCommand('toy drill', { subjects: { changes: wholeNode.changes, uses: [everything] } })
    const drill = await type('web:ana', 'toy drill 100 node:pve1')
    await click('web:ana', drill, 'confirm')
    const job = await type('web:rosa', 'toy change 101')
    await click('web:luis', drill, 'approve')
    expect(await toy.statusOf(drill)).toBe('wait')

    async function confirm(line: string): Promise<string> {
      const card = await type('web:ana', line)
      await click('web:ana', card, 'confirm')
      return card
    }
    return { ...toy, drill, job, confirm }
  }

  test('a change that is confirmed for its node runs after it', async () => {
    const { confirm, endJob, look, statusOf, drill, job } = await withWaitingDrill()
    const change = await confirm('toy risk 102 node:pve1')
    await endJob(job, 'ok')
    await look()
    expect([await statusOf(drill), await statusOf(change)]).toEqual(['job', 'wait'])

    await endJob(drill, 'ok')
    await look()
    expect(await statusOf(change)).toBe('job')
  })

  test('a change that is confirmed for another node runs at once', async () => {
    const { confirm, statusOf } = await withWaitingDrill()
    expect(await statusOf(await confirm('toy risk 102 node:pve2'))).toBe('job')
  })

  test('a change that needs no confirmation runs at once', async () => {
    const { type, statusOf } = await withWaitingDrill()
    expect(await statusOf(await type('web:ana', 'toy change 102 node:pve1'))).toBe('job')
  })
})

describe('beside a job on many guests', () => {
  /** Returns an installation whose job has failed for guest 100, works on guest 101, and has yet to reach guest 102. */
  async function withBulkJob() {
    const toy = waitingToy()
    const { work } = toy.services
    const card = await toy.type('web:rosa', 'toy change 100')
    const guestProgress = {
      beganAt: toy.time.ms,
      failed: ['guest:100'],
      current: ['guest:101'],
      waiting: ['guest:102'],
    }
    const subjects = { changes: ['guest:100', 'guest:101', 'guest:102'], uses: [] }
    const [find, listOrders] = [work.find.bind(work), work.listOrders.bind(work)]
    work.find = async (id) => ({ ...(await find(id))!, subjects, guestProgress })
    work.listOrders = async (cluster) => (await listOrders(cluster)).map((order) => ({ ...order, subjects }))
    return { ...toy, card, guestProgress }
  }

  test('a line waits only for the current guest, and only until the job has moved on', async () => {
    const { type, look, statusOf, guestProgress } = await withBulkJob()
    const [current, later] = [await type('web:ana', 'toy risk 101'), await type('web:ana', 'toy risk 102')]
    await look()
    expect([await statusOf(current), await statusOf(later)]).toEqual(['wait', 'confirm'])

    Object.assign(guestProgress, { current: ['guest:102'], waiting: [] })
    await look()

    expect(await statusOf(current)).toBe('confirm')
  })

  test.each([
    [100, true],
    [102, false],
  ])('a deletion of guest %i waits for its end, and is then warned of a failure: %s', async (vmid, isWarned) => {
    const { type, look, statusOf, endJob, card, message } = await withBulkJob()
    const deletion = await type('web:ana', `toy destroy ${vmid}`)
    expect(await statusOf(deletion)).toBe('wait')

    await endJob(card, 'warning')
    await look()

    expect(await statusOf(deletion)).toBe('confirm')
    expect(visibleText((await message(deletion))!).includes('has failed')).toBe(isWarned)
  })
})
