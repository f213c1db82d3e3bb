import { Queue } from 'bullmq'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Inbox, startInbox } from '../../src/engine/messaging/inbox.ts'
import { RecordCrypto } from '../../src/engine/store/record-crypto.ts'
import type { TypedLine } from '../../src/orders/events.ts'
import { gate, TestRedis } from '../fixtures/test-redis.ts'
import { toyDispatch } from '../fixtures/toy-dispatch.ts'
import { until } from '../until.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})

afterAll(() => testRedis.close())

/** An installation whose events come through the inbox. */
function withInbox() {
  const toy = toyDispatch(testRedis)
  const { redis, prefix, recordCrypto, audit, dispatch } = toy
  const inbox = new Inbox(redis, prefix, recordCrypto)
  const open = () => {
    const worker = startInbox({
      redis: testRedis.connection(),
      prefix,
      recordCrypto,
      audit,
      dispatch,
      log: { error: () => {} },
    })
    testRedis.onClose(() => worker.close(true))
  }
  const queue = new Queue('inbox', { connection: redis as never, prefix })
  testRedis.onClose(() => inbox.close())
  testRedis.onClose(() => queue.close())
  const said = (event: string, text: string): TypedLine => ({
    event,
    identity: 'web:ana',
    target: 'web:room',
    text,
    locales: [],
  })
  return { ...toy, inbox, open, queue, line: said, cardOf: (event: string) => `c-${recordCrypto.name(event)}` }
}

describe.concurrent('an event delivered twice', () => {
  test('is handled once, whatever it does', async () => {
    const { inbox, open, line, toys, message, cardOf } = withInbox()
    await inbox.said(line('e1', 'toy act'))
    await inbox.said(line('e1', 'toy act'))
    open()
    await until(async () => (await message(cardOf('e1')))?.state === 'ok', 'the act')
    await inbox.said(line('e1', 'toy act'))
    await inbox.said(line('e2', 'toy read'))
    await until(async () => message(cardOf('e2')), 'the line after it')
    expect(toys.acts).toBe(1)
  })

  test('is given up if every bot that takes it crashes', async () => {
    const { inbox, open, line, queue, redis, prefix, recordCrypto, toys } = withInbox()
    for (const crashes of [4, 5]) {
      const event = `killed ${crashes}`
      await inbox.said(line(event, 'toy act'))
      await redis.hset(`${prefix}:inbox:i-${recordCrypto.name(event)}`, 'stc', crashes)
    }
    open()
    await until(async () => (await queue.getJobCounts('completed')).completed === 2, 'both to be dealt with')
    expect(toys.acts).toBe(1)
  })

  test('starts no second job, while the first runs and after its end', async () => {
    const toy = toyDispatch(testRedis)
    const { say, jobOf, worker, ended, cluster, message, jobService } = toy
    const again = () => say('web:ana', 'toy change 100', { event: 'e1' })
    await Promise.all([again(), again()])
    const card = await again()
    worker()
    await ended((await jobOf(card))!.id)
    await again()
    expect(await message(card)).toMatchObject({ state: 'ok' })
    expect(await jobService.list({ limit: 10 })).toHaveLength(1)
    expect(cluster.sent('guestPower')).toBe(1)
  })

  test('does not bring back a question that was decided', async () => {
    const { say, click, message, jobOf } = toyDispatch(testRedis)
    for (const [line, drop] of [
      ['toy risk 100', 'cancel'],
      ['toy change', 'form.cancel'],
    ] as const) {
      const again = () => say('web:ana', line, { event: line })
      const card = await again()
      await click('web:ana', card, drop)
      await again()
      expect(await message(card)).toMatchObject({ state: 'warning' })
      const late = await click('web:ana', card, drop === 'cancel' ? 'confirm' : 'form.submit', {
        values: { vmid: '1' },
      })
      expect(late?.error?.code).toBe('already-decided')
      expect(await jobOf(card)).toBeUndefined()
    }
  })

  test('shows the question if the bot had crashed before showing it', async () => {
    const { say, click, message, jobOf, cards, redis, prefix } = toyDispatch(testRedis)
    const card = await say('web:ana', 'toy destroy 100', { event: 'e1' })
    const asked = await redis.hgetall(`${prefix}:card:${card}`)
    await click('web:ana', card, 'confirm', { event: 'c1' })
    await redis.hset(`${prefix}:card:${card}`, asked)
    expect(await message(card)).toMatchObject({ actions: [{ id: 'confirm' }, { id: 'cancel' }] })
    expect(await click('web:ana', card, 'confirm', { event: 'c1' })).toBeUndefined()
    expect(await message(card)).toMatchObject({ actions: [{ id: 'approve' }, { id: 'reject' }, { id: 'cancel' }] })
    expect((await cards.get(card))?.stage).toBe(0)
    expect(await jobOf(card)).toBeUndefined()
  })

  test('does not replace the question for an approval', async () => {
    const { say, click, message, jobOf } = toyDispatch(testRedis)
    const again = () => say('web:ana', 'toy destroy 100', { event: 'e1' })
    const card = await again()
    await click('web:ana', card, 'confirm', { event: 'c1' })
    await again()
    await click('web:ana', card, 'confirm', { event: 'c1' })
    expect(await message(card)).toMatchObject({ actions: [{ id: 'approve' }, { id: 'reject' }, { id: 'cancel' }] })
    await click('web:luis', card, 'approve', { event: 'a1' })
    await click('web:luis', card, 'approve', { event: 'a1' })
    expect(await jobOf(card)).toBeDefined()
  })

  test('starts one retry, also if that one has failed already', async () => {
    const { say, click, jobOf, worker, ended, cluster } = toyDispatch(testRedis)
    cluster.after = () => cluster.end(cluster.taskList.at(-1)!, 'got timeout')
    worker()
    const card = await say('web:ana', 'toy change 100')
    const first = (await jobOf(card))!.id
    await ended(first)
    await click('web:ana', card, 'retry', { event: 'r1' })
    await ended(`${first}-r1`)
    await click('web:ana', card, 'retry', { event: 'r1' })
    expect((await jobOf(card))?.id).toBe(`${first}-r1`)
    await click('web:ana', card, 'retry', { event: 'r2' })
    await ended(`${first}-r2`)
    expect(cluster.sent('guestPower')).toBe(3)
  })
})

describe.concurrent('an attacker who can write to Redis', () => {
  test('cannot start a job that is unsigned, altered or copied', async () => {
    const { say, jobOf, redis, prefix, jobService, jobStore, worker, ended, cluster } = toyDispatch(testRedis)
    const [altered, model, last] = await Promise.all(
      [100, 101, 102].map(async (vmid) => (await jobOf(await say('web:ana', `toy change ${vmid}`)))!.id),
    )
    const at = (id: string) => `${prefix}:run:${id}`
    const sealed = (await redis.hget(at(altered!), 'record'))!
    await redis.hset(at(altered!), 'record', sealed.replace('"vmid":100', '"vmid":666'))
    await redis.hset(at('j-copied'), 'record', (await redis.hget(at(model!), 'record'))!)
    await redis.hset(at('j-plain'), 'record', JSON.stringify(await jobStore.record(model!)))
    for (const id of ['j-copied', 'j-plain', 'j-nothing']) await jobService.queue.add('start', {}, { jobId: id })
    worker()
    await ended(last!)
    await ended(model!)
    const forged = ['j-copied', 'j-plain', 'j-nothing', altered!]
    await until(async () => {
      const states = await Promise.all(forged.map(async (id) => (await jobService.queue.getJob(id))?.getState()))
      return states.every((state) => state === 'failed')
    }, 'the forged ones to be thrown out')
    expect(cluster.writes.map(({ vmid }) => vmid).sort()).toEqual([101, 102])
  })

  test('cannot type for anybody: forged, altered and moved events are ignored', async () => {
    const { inbox, open, queue, line, recordCrypto, toys, message, cardOf } = withInbox()
    await inbox.said(line('real', 'toy read'))
    const real = (await queue.getJobs(['waiting'])).find(({ name }) => name === 'said')!
    const sealed = (real.data as { sealed: string }).sealed
    const forged = { kind: 'said', event: line('f', 'toy act'), at: Date.now() }
    await queue.add('said', { sealed: sealed.replace('toy read', 'toy act') }, { jobId: 'i-altered' })
    await queue.add('said', { sealed }, { jobId: 'i-moved' })
    await queue.add('said', { sealed: `x.${JSON.stringify(forged)}` }, { jobId: 'i-forged' })
    await queue.add('said', { sealed: recordCrypto.wrap('record', 'i-other', forged) }, { jobId: 'i-other' })
    await queue.add('clicked', {}, { jobId: 'i-empty' })
    open()
    await until(async () => message(cardOf('real')), 'the real one')
    await until(async () => (await queue.getJobCounts('waiting', 'active', 'delayed')).waiting === 0, 'all to be read')
    await inbox.said(line('last', 'toy read'))
    await until(async () => message(cardOf('last')), 'the last one')
    expect(toys.acts).toBe(0)
    expect(await message(cardOf('f'))).toBeUndefined()
  })

  test('cannot confirm or approve: altered or copied questions are ignored', async () => {
    const { say, click, redis, prefix, jobOf } = toyDispatch(testRedis)
    const card = await say('web:ana', 'toy destroy 100')
    const other = await say('web:luis', 'toy risk 200')
    const entry = (key: string) => `${prefix}:pending:${key}`
    const mine = await redis.hgetall(entry(card))
    await redis.hset(entry(card), 'sealed', mine.sealed!.replace('"kind":"confirm"', '"kind":"approve"'))
    expect((await click('web:luis', card, 'approve'))?.error?.code).toBe('nothing-waits')
    await redis.hset(entry(other), mine)
    expect((await click('web:ana', other, 'confirm'))?.error?.code).toBe('nothing-waits')
    await redis.hset(entry('c-made-up'), mine)
    expect((await click('web:ana', 'c-made-up', 'confirm'))?.error?.code).toBe('nothing-waits')
    expect(await jobOf(card)).toBeUndefined()
    expect(await jobOf(other)).toBeUndefined()
  })

  test('cannot use approvals, jobs or events that another installation has signed', async () => {
    const toy = withInbox()
    const { say, click, redis, prefix, jobOf, jobService, worker, jobStore, queue, open, line, toys, audit, trail } =
      toy
    await audit({ kind: 'asked' })
    const stranger = new RecordCrypto(Buffer.alloc(32, 1))
    const card = await say('web:ana', 'toy destroy 100')
    const entry = `${prefix}:pending:${card}`
    const pending = JSON.parse((await redis.hget(entry, 'sealed'))!.replace(/^[^.]*\./, '')) as object
    const approved = { ...pending, kind: 'approve', approvedBy: ['web:luis'] }
    await redis.hset(entry, 'sealed', stranger.wrap('pending', card, approved))
    for (const who of ['web:luis', 'web:rosa', 'web:root']) {
      expect((await click(who, card, 'approve'))?.error?.code).toBe('nothing-waits')
    }
    expect(await jobOf(card)).toBeUndefined()
    const model = (await jobStore.record((await jobOf(await say('web:ana', 'toy change 100')))!.id))!
    const id = 'j-strange'
    await redis.hset(`${prefix}:run:${id}`, 'record', stranger.wrap('record', id, { ...model, id }))
    await redis.set(`${prefix}:card-job:c-strange`, id)
    await jobService.queue.add('start', {}, { jobId: id })
    const event = { kind: 'said', event: line('s', 'toy act'), at: Date.now() }
    await queue.add('said', { sealed: stranger.wrap('inbox', 'i-s', event) }, { jobId: 'i-s' })
    worker()
    open()
    await until(async () => {
      const forged = await trail.list(({ kind }) => kind === 'forged', 10)
      return forged.length >= 2
    }, 'both to be noticed')
    expect((await click('web:ana', 'c-strange', 'log'))?.error?.code).toBe('nothing-waits')
    expect(toys.acts).toBe(0)
    expect((await toy.ended(model.id)).state).toBe('ok')
    expect(toy.cluster.sent('guestPower')).toBe(1)
  })

  test('cannot connect a card to another job', async () => {
    const { say, click, redis, prefix, jobOf } = toyDispatch(testRedis)
    const [card, other] = [await say('web:ana', 'toy change 100'), await say('web:ana', 'toy change 200')]
    const job = (await jobOf(other))!.id
    await redis.set(`${prefix}:card-job:${card}`, job)
    expect((await click('web:ana', card, 'cancel'))?.error?.code).toBe('nothing-waits')
    expect((await jobOf(other))?.state).toBe('queued')
  })

  test('cannot change the stored steps of a job: an altered step runs again, an altered task is searched for', async () => {
    const looks: number[] = []
    const dying = gate()
    const toy = toyDispatch(testRedis, {
      hooks: {
        look: (vmid) => void looks.push(vmid),
        check: () => (looks.length > 1 ? undefined : dying.pass()),
      },
    })
    const { say, jobOf, worker, ended, cluster, redis, prefix, expireLocks, jobStore } = toy
    const first = worker()
    const job = (await jobOf(await say('web:ana', 'toy change 100')))!.id
    await dying.arrived
    await first.die()
    const run = `${prefix}:run:${job}`
    const upid = cluster.taskList[0]!.upid
    await redis.hset(run, 'step:look', (await redis.hget(run, 'step:look'))!.replace('true', 'null'))
    await redis.hset(run, 'upid:act', (await redis.hget(run, 'upid:act'))!.replace(':qmstart:', ':qmstop:'))
    await redis.hset(run, 'step:check', (await redis.hget(run, 'step:look'))!)
    await expireLocks(job)
    worker()
    expect(await ended(job)).toMatchObject({ state: 'ok' })
    expect(looks).toEqual([100, 100])
    expect(cluster.sent('guestPower')).toBe(1)
    expect(await jobStore.upids(job)).toEqual([upid])
  })
})
