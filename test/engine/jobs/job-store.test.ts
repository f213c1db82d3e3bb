import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { LostJob } from '../../../src/core/errors.ts'
import { defineStep } from '../../../src/core/steps.ts'
import type { JobRecord } from '../../../src/engine/jobs/job-store.ts'
import { OutcomeUnknown } from '../../../src/proxmox/errors/errors.ts'
import { Catalogue } from '../../../src/syntax/catalogue.ts'
import { gate, TestRedis } from '../../fixtures/test-redis.ts'
import { fastClock, toyInstallation } from '../../fixtures/toy-installation.ts'
import { type StepHooks, startGuestWorker } from '../../fixtures/toy-workers.ts'
import { until } from '../../until.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})

afterAll(() => testRedis.close())

/** Longer than any test, however busy the machine is. */
const lockMs = 600_000

const installationWith = (hooks: StepHooks = {}) =>
  toyInstallation(testRedis, { workers: { start: startGuestWorker(hooks) } })

describe.concurrent('what a job stores', () => {
  test('is written by the process that owns the job, and by no other', async () => {
    const { jobStore, redis, prefix } = installationWith()
    const lock = `${prefix}:jobs:j1:lock`
    await redis.set(lock, 'mine', 'PX', lockMs)
    await jobStore.write('j1', 'mine', 'step:a', { result: 1 })
    await expect(jobStore.write('j1', 'yours', 'step:a', { result: 2 })).rejects.toThrow(LostJob)
    await redis.del(lock)
    await expect(jobStore.write('j1', 'mine', 'step:a', { result: 3 })).rejects.toThrow(LostJob)
    expect(await jobStore.read('j1', 'step:a')).toEqual({ result: 1 })
    const results = await jobStore.results('j1')
    expect(results.get(defineStep('a').returning<number>())).toBe(1)
    expect(results.has('b')).toBe(false)
  })

  test('counts as begun only if it is signed, so that a forged step does not skip the second plan', async () => {
    const { jobStore, redis, prefix } = installationWith()
    await redis.hset(`${prefix}:run:j1`, 'step:a', 'forged')
    expect((await jobStore.open('j1')).hasStoredProgress).toBe(false)
  })

  test('tells for how long this process owns it', async () => {
    const { jobStore, redis, prefix } = installationWith()
    const lock = `${prefix}:jobs:j1:lock`
    await redis.set(lock, 'mine', 'PX', lockMs)
    const ownedMs = await jobStore.requireOwner('j1', 'mine')
    expect(ownedMs).toBeLessThanOrEqual(lockMs)
    expect(ownedMs).toBeGreaterThanOrEqual(await redis.pttl(lock))
    await expect(jobStore.requireOwner('j1', 'yours')).rejects.toThrow(LostJob)
    await redis.pexpire(lock, 0)
    await expect(jobStore.requireOwner('j1', 'mine')).rejects.toThrow(LostJob)
  })

  test('holds for its own place only: copied to another step or job, or altered, it is not found', async () => {
    const { jobStore, redis, prefix } = installationWith()
    await redis.set(`${prefix}:jobs:j1:lock`, 'mine', 'PX', lockMs)
    await jobStore.write('j1', 'mine', 'step:a', { result: 'yes' })
    const sealed = (await redis.hget(`${prefix}:run:j1`, 'step:a'))!
    await redis.hset(`${prefix}:run:j1`, 'step:b', sealed, 'step:a', sealed.replace('yes', 'no!'))
    await redis.hset(`${prefix}:run:j2`, 'step:a', sealed, 'cancel', sealed)
    expect(await jobStore.read('j1', 'step:a')).toBeUndefined()
    expect(await jobStore.read('j1', 'step:b')).toBeUndefined()
    expect(await jobStore.read('j2', 'step:a')).toBeUndefined()
    expect(await jobStore.read('j2', 'cancel')).toBeUndefined()
  })

  test('is claimed by one job only, whoever asks at once', async () => {
    const { jobStore } = installationWith()
    const jobs = Array.from({ length: 20 }, (_, i) => `j${i}`)
    const claims = await Promise.all(jobs.map((job) => jobStore.reserve('main', 'vmid:100', job)))
    expect(claims.filter(Boolean)).toHaveLength(1)
    const owner = jobs[claims.indexOf(true)]!
    expect(await jobStore.reserve('main', 'vmid:100', owner)).toBe(true)
    expect(await jobStore.reserve('other', 'vmid:100', 'j99')).toBe(true)
  })

  test('is forgotten for the oldest ended ones of more than 5,000 jobs, never for one that waits', async () => {
    const { jobStore, redis, prefix } = installationWith()
    const create = (id: string, createdAt: number) => jobStore.create({ id, createdAt, card: `c-${id}` } as JobRecord)
    await create('ended', 1)
    await create('waits', 2)
    await jobStore.setStatus('ended', { state: 'ok', endedAt: 3 })
    await Promise.all(Array.from({ length: 5000 }, (_, i) => create(`j${i}`, 10 + i)))
    expect((await jobStore.ids(6000)).slice(5000)).toEqual(['waits'])
    expect(await redis.ttl(`${prefix}:run:ended`)).toBeCloseTo(600, -2)
    expect(await redis.ttl(`${prefix}:run:waits`)).toBeGreaterThan(86_400)
  })

  test('of an ended job stays as it is, whatever a late process writes', async () => {
    const { jobStore } = installationWith()
    await jobStore.setStatus('j1', { state: 'running', progress: { step: 1, of: 3 } })
    await jobStore.setStatus('j1', { state: 'ok', endedAt: 7 })
    await jobStore.setStatus('j1', { state: 'running' })
    expect(await jobStore.status('j1')).toEqual({ state: 'ok', endedAt: 7 })
  })

  test('is not ended by a process that has lost it', async () => {
    const { jobStore, redis, prefix } = installationWith()
    await redis.set(`${prefix}:jobs:j1:lock`, 'another', 'PX', lockMs)
    await expect(jobStore.setStatus('j1', { state: 'ok', endedAt: 7 }, 'mine')).rejects.toThrow(LostJob)
    expect(await jobStore.status('j1')).toEqual({ state: 'queued' })
    await jobStore.setStatus('j1', { state: 'ok', endedAt: 8 }, 'another')
    expect(await jobStore.status('j1')).toMatchObject({ endedAt: 8 })
  })
})

describe.concurrent('a job', () => {
  test('whose process died goes on behind its last stored step', async () => {
    const looked: string[] = []
    const dying = gate()
    const { worker, order, ended, expireLocks, cluster } = installationWith({
      look: () => void looked.push('look'),
      check: () => {
        looked.push('check')
        return looked.length > 2 ? undefined : dying.pass()
      },
    })
    const first = worker()
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    await dying.arrived
    await first.die()
    await expireLocks(id)
    worker()
    expect(await ended(id)).toMatchObject({ state: 'ok' })
    expect(looked).toEqual(['look', 'check', 'check'])
    expect(cluster.sent('guestPower')).toBe(1)
  })

  test('that lost its lock before the effect sends nothing, and the new owner sends it once', async () => {
    const before = gate()
    let looks = 0
    const { worker, order, ended, stealLock, expireLocks, cluster, lostJobs } = installationWith({
      look: () => (looks++ === 0 ? before.pass() : undefined),
    })
    worker()
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    await before.arrived
    await stealLock(id)
    before.open()
    await until(() => lostJobs.includes(id), 'the first to be fenced off')
    expect(cluster.writes).toEqual([])
    await expireLocks(id)
    worker()
    expect(await ended(id)).toMatchObject({ state: 'ok' })
    expect(cluster.sent('guestPower')).toBe(1)
  })

  test('that lost its lock while it looked for the effect does not send it', async () => {
    const reading = gate()
    const { worker, order, ended, stealLock, expireLocks, cluster, jobStore, lostJobs } = installationWith({
      look: () => {
        cluster.reading = () => reading.pass()
      },
    })
    worker()
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    await reading.arrived
    await stealLock(id)
    cluster.reading = () => {}
    reading.open()
    await until(() => lostJobs.includes(id), 'the first to be fenced off')
    expect(cluster.writes).toEqual([])
    await expireLocks(id)
    worker()
    expect(await ended(id)).toMatchObject({ state: 'ok' })
    expect(cluster.sent('guestPower')).toBe(1)
    expect(await jobStore.upids(id)).toHaveLength(1)
  })

  test.each([
    ['before its request was answered', []],
    ['and Redis lost the intent', ['intent:act']],
    ['and Redis lost all that it had stored', ['intent:act', 'step:look', 'upid:act']],
  ])('that died right after its effect %s adopts it', async (_, lost) => {
    const dying = gate()
    const { worker, order, ended, expireLocks, cluster, redis, prefix, card } = installationWith()
    cluster.after = () => dying.pass()
    const first = worker()
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    await dying.arrived
    await first.die()
    for (const field of lost) await redis.hdel(`${prefix}:run:${id}`, field)
    cluster.after = () => {}
    await expireLocks(id)
    worker()
    expect(await ended(id)).toMatchObject({ state: 'ok' })
    expect(cluster.sent('guestPower')).toBe(1)
    expect((await card(id))?.state).toBe('ok')
  })

  test('that died while Proxmox still held its request waits for the task, and sends nothing', async () => {
    const held = gate()
    const { worker, order, ended, expireLocks, cluster } = installationWith()
    cluster.before = () => held.pass()
    const first = worker()
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    await held.arrived
    await first.die()
    await expireLocks(id)
    let looks = 0
    cluster.reading = () => void looks++
    worker()
    await until(() => looks > 6, 'the next process to look for the task several times')
    held.open()
    expect(await ended(id)).toMatchObject({ state: 'ok' })
    expect(cluster.sent('guestPower')).toBe(1)
  })

  test('that Redis gives to the same process again ends its earlier run', async () => {
    const { worker, order, ended, cluster, redis, prefix, jobStore, lostJobs } = installationWith()
    cluster.endsAtOnce = false
    worker()
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    await until(async () => (await jobStore.upids(id)).length > 0, 'the task to be followed')
    const queue = `${prefix}:jobs`
    await redis.multi().rpoplpush(`${queue}:active`, `${queue}:wait`).zadd(`${queue}:marker`, 0, '0').exec()
    await until(() => lostJobs.includes(id), 'the earlier run to end')
    cluster.endsAtOnce = true
    expect(await ended(id)).toMatchObject({ state: 'ok' })
    expect(cluster.sent('guestPower')).toBe(1)
  })

  test('of a kind that the process does not know fails with the reason, and blocks no later job', async () => {
    const { worker, order, ended, card, cluster, trail } = installationWith()
    const other = worker({ catalogue: new Catalogue({ commands: new Map(), groups: new Map(), workers: new Map() }) })
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    expect(await ended(id)).toMatchObject({ state: 'failed' })
    expect((await card(id))?.error?.says).toContain('cannot run jobs of the kind "start"')
    expect(await trail.list(({ kind, job }) => kind === 'ended' && job === id, 2)).toHaveLength(1)
    await other.stop()

    worker()
    expect(await ended(await order({ worker: 'start', payload: { vmid: 100 } }))).toMatchObject({ state: 'ok' })
    expect(cluster.sent('guestPower')).toBe(1)
  })

  test('finds its effect on another node too, by that node’s own clock, when Redis lost the intent', async () => {
    const dying = gate()
    const { worker, order, ended, expireLocks, cluster, redis, prefix } = installationWith()
    cluster.clocks.pve1 = 1_800_000_000
    cluster.clocks.pve2 = 1_700_000_000
    cluster.after = () => dying.pass()
    const first = worker()
    const id = await order({ worker: 'start', payload: { vmid: 100, node: 'pve2' }, since: cluster.clocks.pve1 })
    await dying.arrived
    await first.die()
    await redis.hdel(`${prefix}:run:${id}`, 'intent:act')
    cluster.after = () => {}
    await expireLocks(id)
    worker()
    expect(await ended(id)).toMatchObject({ state: 'ok' })
    expect(cluster.sent('guestPower')).toBe(1)
  })

  test('takes no task for its own that is older, of another token, or another job’s', async () => {
    const { worker, order, ended, cluster, jobStore } = installationWith()
    cluster.now -= 60
    const older = cluster.begin('qmstart', '100', 'pve1')
    cluster.now += 60
    const somebodys = cluster.begin('qmstart', '100', 'pve1', 'ansible')
    worker()
    const first = await order({ worker: 'start', payload: { vmid: 100 } })
    await ended(first)
    const second = await order({ worker: 'start', payload: { vmid: 100 } })
    await ended(second)
    expect(cluster.sent('guestPower')).toBe(2)
    const upids = [...(await jobStore.upids(first)), ...(await jobStore.upids(second))]
    expect(new Set(upids).size).toBe(2)
    expect(upids).not.toContain(older.upid)
    expect(upids).not.toContain(somebodys.upid)
  })

  const lostAnswer = () =>
    new OutcomeUnknown({ method: 'POST', path: '/x' }, 'https://pve1', new Error('socket hang up'))

  test('whose answer was lost finds the task that it caused', async () => {
    const { worker, order, ended, cluster, jobStore } = installationWith()
    cluster.after = () => {
      throw lostAnswer()
    }
    worker()
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    expect(await ended(id)).toMatchObject({ state: 'ok' })
    expect(cluster.sent('guestPower')).toBe(1)
    expect(await jobStore.upids(id)).toEqual([cluster.taskList[0]!.upid])
  })

  test('whose answer was lost and whose task is nowhere is never sent again, and says so', async () => {
    let tries = 0
    const { worker, order, ended, cluster, card, waitForCardText } = installationWith()
    cluster.before = () => {
      tries += 1
      throw lostAnswer()
    }
    worker({ now: fastClock() })
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    await waitForCardText(id, 'retry 2 of 5')
    expect(await ended(id)).toMatchObject({ state: 'failed', error: { code: 'outcome-unknown' } })
    expect(tries).toBe(1)
    expect((await card(id))?.error?.code).toBe('outcome-unknown')
  })
})
