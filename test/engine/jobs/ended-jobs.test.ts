/** Tests that a job which has ended never runs again, even if someone puts it back into Redis. */
import { appendFile, mkdtemp, readdir, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { z } from 'zod'
import { defineWorker } from '../../../src/core/worker.ts'
import { EndedJobs, orderLifetimeMs, startedOrderLifetimeMs } from '../../../src/engine/jobs/ended-jobs.ts'
import type { JobRecord } from '../../../src/engine/jobs/job-store.ts'
import { Inbox, startInbox } from '../../../src/engine/messaging/inbox.ts'
import { asVerified } from '../../commands/fixtures/fake-steps.ts'
import { oneWorker } from '../../fixtures/one-worker.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { toyDispatch } from '../../fixtures/toy-dispatch.ts'
import { until } from '../../until.ts'

const dayMs = 24 * 3600_000
let testRedis: TestRedis
let folder: string

beforeAll(async () => {
  testRedis = await TestRedis.start()
})
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'quorum-ended-'))
  return () => rm(folder, { recursive: true, force: true })
})
afterAll(() => testRedis.close())

describe('what has ended on a machine', () => {
  test('is known to every process of it, at once and after a restart', async () => {
    const [one, two] = [new EndedJobs(folder, Date.now), new EndedJobs(folder, Date.now)]
    expect(await two.of('j-1')).toBeUndefined()
    await Promise.all(Array.from({ length: 200 }, (_, i) => (i % 2 ? one : two).add(`j-${i}`, 'ok')))
    for (const known of [one, two, new EndedJobs(folder, Date.now)]) {
      const states = await Promise.all(Array.from({ length: 200 }, (_, i) => known.of(`j-${i}`)))
      expect(new Set(states)).toEqual(new Set(['ok']))
      expect(await known.of('j-20')).toBe('ok')
      expect(await known.of('j-2000')).toBeUndefined()
    }
    expect((await stat(join(folder, 'ended-jobs'))).mode & 0o777).toBe(0o700)
  })

  test('is still noted after a crash in the middle of a line', async () => {
    const ended = new EndedJobs(folder, Date.now)
    await ended.add('j-1', 'ok')
    const [day] = await readdir(join(folder, 'ended-jobs'))
    await appendFile(join(folder, 'ended-jobs', day!), 'j-2 cance')
    await ended.add('j-3', 'failed')
    await ended.add('j-2', 'cancelled')
    expect(await Promise.all(['j-1', 'j-2', 'j-3'].map((id) => ended.of(id)))).toEqual(['ok', 'cancelled', 'failed'])
  })

  test('is kept longer than anything signed can start it again, and then let go', async () => {
    let now = Date.now()
    const ended = new EndedJobs(folder, () => now)
    await ended.add('j-old', 'failed')
    now += startedOrderLifetimeMs + dayMs
    await ended.add('j-new', 'ok')
    expect(await ended.of('j-old')).toBe('failed')
    expect(await new EndedJobs(folder, () => now).of('j-old')).toBe('failed')
    now += 3 * dayMs
    await ended.add('j-newer', 'ok')
    expect(await readdir(join(folder, 'ended-jobs'))).toHaveLength(2)
    expect(await ended.of('j-new')).toBe('ok')
  })
})

describe('somebody who can write to Redis', () => {
  /** Counts how often it did its work. */
  function counting() {
    const done: string[] = []
    const steps = { work: 'Work' }
    const worker = defineWorker({
      steps: ['work'],
      payload: z.object({}),
      locks: () => [],
      text: { en: { steps, done: 'Counted' }, es: { steps, done: 'Contado' } },
      run: async ({ step, job }) => {
        await step.run('work', async () => done.push(job.id))
        return asVerified({})
      },
    })
    const { prefix, recordCrypto } = testRedis.newKeyspace()
    const place = oneWorker({
      connection: () => testRedis.connection(),
      prefix,
      recordCrypto,
      workers: { count: worker },
    })
    testRedis.onClose(place.close)
    const queuedAgain = async (record: JobRecord, sealed: string) => {
      // Everything but the signed order is taken back, and the job put into the queue.
      await place.redis.del(`${prefix}:run:${record.id}`)
      await place.redis.hset(`${prefix}:run:${record.id}`, 'record', sealed)
      await (await place.jobService.queue.getJob(record.id))?.remove()
      await place.jobService.queue.add('count', {}, { jobId: record.id })
    }
    const ended = (id: string) =>
      until(
        async () => ((await place.jobStore.status(id)).endedAt ? place.jobStore.status(id) : undefined),
        `${id} to end`,
      )
    const sealedOrder = (id: string) => place.redis.hget(`${prefix}:run:${id}`, 'record') as Promise<string>
    return { ...place, done, ended, sealedOrder, queuedAgain }
  }

  test('cannot have an ended job run again', async () => {
    const { worker, order, ended, sealedOrder, queuedAgain, jobStore, done, audited } = counting()
    worker(new EndedJobs(folder, Date.now))
    const id = await order('count')
    const sealed = await sealedOrder(id)
    expect(await ended(id)).toMatchObject({ state: 'ok' })
    const record = (await jobStore.record(id))!
    await until(async () => (await new EndedJobs(folder, Date.now).of(id)) === 'ok', 'its end to be noted')
    await queuedAgain(record, sealed)
    expect(await ended(id)).toMatchObject({ state: 'ok' })
    expect(done).toEqual([id])
    expect(audited).toContainEqual({ kind: 'forged', job: id, result: 'ended-before' })
    // That the note stops it, and nothing else does: a machine without it, and without the trail, runs the job again.
    const elsewhere = counting()
    elsewhere.worker()
    const other = await elsewhere.order('count')
    const itsOrder = await elsewhere.sealedOrder(other)
    await elsewhere.ended(other)
    await elsewhere.queuedAgain((await elsewhere.jobStore.record(other))!, itsOrder)
    await until(async () => elsewhere.done.length === 2, 'the job to run twice')
  })

  test('cannot have an old order begun: it ends, and says why', async () => {
    const { worker, order, ended, done, jobService, jobStore } = counting()
    const queue = jobService.queue
    await queue.pause()
    const id = await order('count')
    const record = (await jobStore.record(id))!
    // Signed a day ago.
    const old = { ...record, createdAt: Date.now() - orderLifetimeMs - 1000 }
    await jobStore.redis.del(`${jobStore.prefix}:run:${id}`)
    await jobStore.create(old)
    await queue.resume()
    worker(new EndedJobs(folder, Date.now))
    expect(await ended(id)).toMatchObject({ state: 'failed', error: { code: 'order-too-old', values: { hours: 24 } } })
    expect(done).toEqual([])
  })

  test('cannot bring back what was typed long ago', async () => {
    const { prefix, recordCrypto } = testRedis.newKeyspace()
    const event = { event: 'e1', identity: 'web:ana', target: 'web:x', text: 'vm start 100', locales: [] }
    const inboxes = [Date.now() - 2 * dayMs, Date.now()].map(
      (at) => new Inbox(testRedis.connection(), prefix, recordCrypto, () => at),
    )
    const heard: string[] = []
    const ignored: string[] = []
    const worker = startInbox({
      redis: testRedis.connection(),
      prefix,
      recordCrypto,
      audit: async () => {},
      dispatch: {
        handleTimer: async () => {},
        handleLine: async (said) => void heard.push(said.event),
        click: async () => {},
      },
      log: { error: (_about, text) => void ignored.push(text) },
    })
    await inboxes[0]!.said(event)
    await inboxes[1]!.said({ ...event, event: 'e2' })
    await until(() => heard.length + ignored.length === 2, 'both events to be taken')
    expect(heard).toEqual(['e2'])
    expect(ignored).toEqual(['an event waited in the inbox for more than a day; ignored'])
    await worker.close()
    await Promise.all(inboxes.map((inbox) => inbox.close()))
  })
})

describe('an ended order, put back into Redis for another machine', () => {
  const machine = async () => {
    const dir = await mkdtemp(join(tmpdir(), 'quorum-machine-'))
    testRedis.onClose(() => rm(dir, { recursive: true, force: true }))
    return dir
  }

  /** A start that has ended well, and a way to put its signed order back as if nothing had ever come of it. */
  async function done() {
    const toy = toyDispatch(testRedis)
    const { redis, prefix, jobService, cluster } = toy
    const here = toy.worker({ auditedEnds: toy.openAuditedEnds(await machine()) })
    const id = (await toy.jobOf(await toy.say('web:ana', 'toy change 100')))!.id
    const record = (await redis.hget(`${prefix}:run:${id}`, 'record'))!
    expect(await toy.ended(id)).toMatchObject({ state: 'ok' })
    await here.stop()
    const again = async (fields: Record<string, string> = { record }) => {
      const claims = await redis.keys(`${prefix}:claim:*`)
      await redis.del(`${prefix}:run:${id}`, ...claims)
      await redis.hset(`${prefix}:run:${id}`, fields)
      await (await jobService.queue.getJob(id))?.remove()
      await jobService.queue.add('start', {}, { jobId: id })
    }
    const forged = async () =>
      (await toy.trail.list(({ kind }) => kind === 'forged', 10)).map(({ record }) => record?.result)
    // Proxmox itself no longer tells that it was done.
    const tasks = cluster.taskList.splice(0)
    return { ...toy, id, again, forged, tasks }
  }

  test('is not run by one that has only the trail', async () => {
    const { id, again, forged, worker, openAuditedEnds, ended, cluster } = await done()
    const there = openAuditedEnds(await machine())
    await there.catchUp()
    await again()
    worker({ auditedEnds: there })
    expect(await ended(id)).toMatchObject({ state: 'ok' })
    expect(await forged()).toEqual(['ended-before'])
    expect(cluster.sent('guestPower')).toBe(1)
  })

  test('nor when the trail is gone as well, by one that had read it, also after its restart; nothing else stops it', async () => {
    const { id, again, worker, openAuditedEnds, ended, cluster, redis, prefix } = await done()
    const [read, fresh] = [await machine(), await machine()]
    await openAuditedEnds(read).catchUp()
    await redis.del(`${prefix}:audit`, `${prefix}:audit:head`)
    await again()
    const knowing = worker({ auditedEnds: openAuditedEnds(read) })
    await ended(id)
    expect(cluster.sent('guestPower')).toBe(1)
    await knowing.stop()
    await redis.del(`${prefix}:audit`, `${prefix}:audit:head`)
    await again()
    worker({ auditedEnds: openAuditedEnds(fresh) })
    await until(() => cluster.sent('guestPower') === 2, 'a machine that never read the trail to be deceived')
  })

  test('is told to the end, when only its crash kept it from that', async () => {
    const { id, again, forged, worker, openAuditedEnds, ended, cluster, redis, prefix, message, tasks } = await done()
    cluster.taskList.push(...tasks)
    const fields = await redis.hgetall(`${prefix}:run:${id}`)
    const kept = Object.fromEntries(Object.entries(fields).filter(([field]) => !['view', 'ended'].includes(field)))
    const card = (await redis.keys(`${prefix}:card:c-*`))[0]!
    await redis.hset(card, 'order', '30')
    await again(kept)
    worker({ auditedEnds: openAuditedEnds(await machine()) })
    expect(await ended(id)).toMatchObject({ state: 'ok' })
    expect(await message(card.split(':card:')[1]!)).toMatchObject({ state: 'ok', title: '100 runs' })
    expect(await forged()).toEqual([])
    expect(cluster.sent('guestPower')).toBe(1)
  })

  test('leaves a gap in the trail that is found by whoever had read up to it', async () => {
    const { openAuditedEnds, redis, prefix, audit } = await done()
    const broken: number[] = []
    const told = openAuditedEnds(await machine(), broken)
    await told.catchUp()
    await audit({ kind: 'asked', line: 'one' })
    await audit({ kind: 'asked', line: 'two' })
    const rows = await redis.xrevrange(`${prefix}:audit`, '+', '-', 'COUNT', 2)
    await redis.xdel(`${prefix}:audit`, rows[1]![0])
    await told.catchUp()
    expect(broken).toHaveLength(1)
    await audit({ kind: 'asked', line: 'three' })
    await told.catchUp()
    expect(broken).toHaveLength(1)
  })
})
