import { randomBytes } from 'node:crypto'
import { appendFile, mkdtemp, readFile, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Audit, openAudit } from '../../../src/app/audit.ts'
import type { AuditEntry, Head } from '../../../src/core/audit.ts'
import { startSavingHeads } from '../../../src/engine/audit/daily.ts'
import { HeadFile } from '../../../src/engine/audit/head-file.ts'
import { createLoops } from '../../fixtures/loops.ts'
import { until } from '../../fixtures/test-installation.ts'
import { gate, TestRedis } from '../../fixtures/test-redis.ts'
import { toyInstallation } from '../../fixtures/toy-installation.ts'
import { startGuestWorker } from '../../fixtures/toy-workers.ts'

let testRedis: TestRedis
let folder: string

beforeAll(async () => {
  testRedis = await TestRedis.start()
  folder = await mkdtemp(join(tmpdir(), 'quorum-audit-'))
})

afterAll(async () => {
  await testRedis.close()
  await rm(folder, { recursive: true, force: true })
})

/** As many writers of one chain as asked for, each with a connection of its own, as processes have. */
function writers(count: number) {
  const { redis, prefix } = testRedis.newKeyspace()
  const key = randomBytes(32)
  const open = () => openAudit({ redis: testRedis.connection(), prefix, key, dataDir: join(folder, prefix) })
  return { redis, prefix, key, open, audits: Array.from({ length: count }, open) }
}

const entry = (line: string): AuditEntry => ({ kind: 'asked', who: 'web:ana', line })

test('several processes that write at once make one chain, each in its own order', async () => {
  const { redis, prefix, audits } = writers(3)
  const each = 100
  await Promise.all(
    audits.flatMap(({ log }, w) => Array.from({ length: each }, (_, i) => log.append(entry(`writer${w} ${i}`)))),
  )
  // Also one after the other, when neither knows what the other has written meanwhile.
  for (let i = 0; i < 20; i++) await audits[i % 3]!.log.append(entry(`turn ${i}`))
  const total = 3 * each + 20
  expect(await audits[0]!.trail.verify()).toMatchObject({ entries: total, first: 1, faults: [] })
  const lines = (await audits[1]!.trail.list(() => true, 1000)).map(({ record }) => record?.line ?? '')
  for (const w of [0, 1, 2]) {
    const own = lines.filter((line) => line.startsWith(`writer${w} `))
    expect(own).toEqual(Array.from({ length: each }, (_, i) => `writer${w} ${i}`))
  }
  expect(await redis.xlen(`${prefix}:audit`)).toBe(total)
  expect((await audits[2]!.log.head()).split('.')[0]).toBe(String(total))
})

test('an entry takes one round trip to Redis, and so do many at once', async () => {
  const { audits, prefix } = writers(1)
  const { log } = audits[0]!
  await log.append(entry('first'))
  const monitor = await testRedis.connection().monitor()
  const commands: string[] = []
  monitor.on('monitor', (_time: string, words: string[], source: string) => {
    if (source !== 'lua' && words.some((word) => word.startsWith(prefix))) commands.push(words[0]!)
  })
  await log.append(entry('alone'))
  await Promise.all(Array.from({ length: 50 }, (_, i) => log.append(entry(`with others ${i}`))))
  await log.head()
  await until(() => commands.includes('get'), 'Redis to tell its commands')
  monitor.disconnect()
  expect(commands.filter((name) => name !== 'get')).toHaveLength(3)
})

test('an entry that is sent again after a lost answer is stored once', async () => {
  const { redis, prefix, key, audits } = writers(1)
  const { log, trail } = audits[0]!
  let meanwhile = async () => {}
  const resending = new Proxy(redis, {
    get(target, name) {
      if (name !== 'eval') return Reflect.get(target, name)
      return async (...args: Parameters<typeof redis.eval>) => {
        await target.eval(...args)
        await meanwhile()
        return target.eval(...args)
      }
    },
  })
  const lossy = openAudit({ redis: resending, prefix, key, dataDir: '' })
  await Promise.all(['one', 'two'].map((line) => lossy.log.append(entry(line))))
  meanwhile = () => log.append(entry('of another process'))
  await lossy.log.append(entry('three'))
  meanwhile = async () => {}
  await lossy.log.append(entry('four'))
  const lines = (await trail.list(() => true, 100)).map(({ record }) => record?.line)
  expect(lines).toEqual(['one', 'two', 'three', 'of another process', 'four'])
  expect((await trail.verify()).faults).toEqual([])
})

test('an entry that Redis refuses fails, and the chain has no gap afterwards', async () => {
  const { redis, prefix, audits } = writers(1)
  const { log, trail } = audits[0]!
  await log.append(entry('one'))
  await redis.rename(`${prefix}:audit`, `${prefix}:kept`)
  await redis.set(`${prefix}:audit`, 'not a stream')
  await expect(log.append(entry('two'))).rejects.toMatchObject({ name: 'Unavailable', code: 'audit-gone' })
  await redis.rename(`${prefix}:kept`, `${prefix}:audit`)
  await log.append(entry('three'))
  expect(await trail.verify()).toMatchObject({ entries: 2, faults: [] })
})

test('removed newest entries are found as soon as the next entry is written', async () => {
  const { redis, prefix, audits } = writers(1)
  const { log, trail } = audits[0]!
  for (let i = 1; i <= 5; i++) await log.append(entry(`${i}`))
  const rows = await redis.xrevrange(`${prefix}:audit`, '+', '-', 'COUNT', 2)
  await redis.xdel(`${prefix}:audit`, ...rows.map(([id]) => id))
  await log.append(entry('6'))
  expect((await trail.verify()).faults).toEqual([{ code: 'missing', from: 4, to: 5 }])
})

test('a forged head is found, and writing continues', async () => {
  const { redis, prefix, audits, open } = writers(1)
  const { log, trail, file } = audits[0]!
  for (let i = 1; i <= 3; i++) await log.append(entry(`${i}`))
  file.add('2026-01-02', await log.head())
  await redis.set(`${prefix}:audit:head`, 'nonsense')
  await log.append(entry('again'))
  await open().log.append(entry('and again'))
  const { faults } = await trail.verify()
  expect(faults).toContainEqual({ code: 'inserted', from: 1, to: 2 })
  await redis.del(`${prefix}:audit`, `${prefix}:audit:head`)
  expect((await trail.verify()).faults).toEqual([{ code: 'cut', from: 1, to: 3 }])
})

test('an entry with additional fields counts as modified', async () => {
  const { redis, prefix, audits } = writers(1)
  const { log, trail } = audits[0]!
  for (let i = 1; i <= 3; i++) await log.append(entry(`${i}`))
  const rows = await redis.xrange(`${prefix}:audit`, '-', '+')
  await redis.del(`${prefix}:audit`)
  for (const [i, [id, fields]] of rows.entries()) {
    await redis.xadd(`${prefix}:audit`, id, ...fields, ...(i === 1 ? ['more', 'x'] : []))
  }
  expect((await trail.verify()).faults).toEqual([{ code: 'changed', from: 2, to: 2 }])
})

test('the file of heads is private, has several chains, and survives an incomplete line', async () => {
  const path = join(folder, 'heads', 'audit-head.log')
  const [main, lab] = [new HeadFile(path, 'main'), new HeadFile(path, 'lab')]
  expect(main.heads()).toEqual([])
  const mac = 'm'.repeat(43)
  main.add('2026-01-02T00:00:00.000Z', `3.${mac}`)
  lab.add('2026-01-02T00:00:00.000Z', `9.${mac}`)
  main.add('2026-01-03T00:00:00.000Z', `5.${mac}`)
  expect(main.heads()).toEqual([`3.${mac}`, `5.${mac}`])
  expect((await stat(path)).mode & 0o777).toBe(0o600)
  expect((await readFile(path, 'utf8')).split('\n')).toHaveLength(4)
  // The disk was full, or the host crashed, in the middle of a line.
  await appendFile(path, '2026-01-04T00:00:00.000Z main 6.mmm')
  main.add('2026-01-05T00:00:00.000Z', `7.${mac}`)
  expect(main.heads()).toEqual([3, 5, 7].map((seq) => `${seq}.${mac}`))
})

/** The daily work of these processes; `save` gets the head that each saves on its host. */
function daily(audits: readonly Audit[], save: (head: Head) => void) {
  const logged: Head[] = []
  const faults: unknown[] = []
  const loops = audits.map(({ log }) =>
    startSavingHeads({
      head: () => log.head(),
      save: (_at, head) => save(head),
      log: (head) => void logged.push(head),
      now: () => Date.UTC(2026, 0, 2, 3),
      loops: createLoops((error) => faults.push(error)),
    }),
  )
  return { logged, faults, stop: () => loops.forEach((loop) => void loop.stop()) }
}

test('each process saves and logs the head at its start', async () => {
  const { audits } = writers(4)
  await audits[0]!.log.append(entry('one'))
  const saved: Head[] = []
  const { logged, faults, stop } = daily(audits, (head) => void saved.push(head))
  await until(() => saved.length === 4, 'four heads')
  for (const { log } of audits) await log.head()
  stop()
  const head = await audits[0]!.log.head()
  expect(saved).toEqual([head, head, head, head])
  expect(logged).toEqual(saved)
  expect(faults).toEqual([])
})

test('with a full disk the head is still logged', async () => {
  const { audits } = writers(1)
  await audits[0]!.log.append(entry('one'))
  const full = new Error('ENOSPC: no space left on device')
  const { logged, faults, stop } = daily(audits, () => {
    throw full
  })
  await until(() => faults.length > 0, 'the failed save')
  stop()
  expect(logged).toEqual([await audits[0]!.log.head()])
  expect(faults).toEqual([full])
})

test('nothing is sent to the cluster while the audit trail cannot be written', async () => {
  const spoil = async () => {
    await redis.rename(`${prefix}:audit`, `${prefix}:kept`)
    await redis.set(`${prefix}:audit`, 'not a stream')
  }
  // After the job has started, right before its effect.
  const installation = toyInstallation(testRedis, { workers: { start: startGuestWorker({ look: () => spoil() }) } })
  const { redis, prefix, worker, order, ended, cluster, card, trail } = installation
  worker()
  const id = await order({ worker: 'start', payload: { vmid: 100 } })
  expect(await ended(id)).toMatchObject({ state: 'failed', error: { code: 'audit-gone' } })
  expect(cluster.sent('guestPower')).toBe(0)
  expect((await card(id))?.error).toMatchObject({ code: 'audit-gone' })
  await redis.rename(`${prefix}:kept`, `${prefix}:audit`)
  const kinds = (await trail.list(({ job }) => job === id, 50)).map(({ record }) => record?.kind)
  expect(kinds).toEqual(['started'])
})

test('a job records its start, each call before it is sent, its task and its end', async () => {
  const installation = toyInstallation(testRedis, { workers: { start: startGuestWorker() } })
  installation.worker()
  const id = await installation.order({ worker: 'start', payload: { vmid: 100 } })
  await installation.ended(id)
  const records = (await installation.trail.list(({ job }) => job === id, 50)).map(({ record }) => record!)
  expect(records.map(({ kind }) => kind)).toEqual(['started', 'effect', 'upid', 'ended'])
  const [, effect, task, end] = records
  expect(effect?.effect).toEqual({ step: 'act', node: 'pve1', types: ['qmstart'], id: '100' })
  expect(task?.upids).toEqual(end?.upids)
  expect(end).toMatchObject({ result: 'ok', who: { identity: 'web:ana' }, cluster: 'main' })
  expect(await installation.trail.verify()).toMatchObject({ entries: 4, faults: [] })
})

test('a call that was recorded but not sent, because another process took over the job, has an entry that says so', async () => {
  const looking = gate()
  const { worker, order, stealLock, cluster, lostJobs, trail } = toyInstallation(testRedis, {
    workers: { start: startGuestWorker() },
  })
  const port = cluster.port()
  const tasks: typeof port.tasks = async (...of) => {
    await looking.pass()
    return port.tasks(...of)
  }
  worker({ proxmox: () => ({ ...port, tasks }) })
  const id = await order({ worker: 'start', payload: { vmid: 100 } })
  await looking.arrived
  await stealLock(id)
  looking.open()
  await until(() => lostJobs.includes(id), 'the first to be fenced off')
  const kinds = (await trail.list(({ job }) => job === id, 50)).map(({ record }) => record?.kind)
  expect(kinds).toEqual(['started', 'effect', 'unsent'])
  expect(cluster.sent('guestPower')).toBe(0)
})

test('a forged job is not run, and is recorded', async () => {
  const installation = toyInstallation(testRedis, { workers: { start: startGuestWorker() } })
  installation.worker()
  await installation.jobService.queue.add('start', { vmid: 100 }, { jobId: 'j-forged' })
  const forged = await until(
    async () => (await installation.trail.list(({ kind }) => kind === 'forged', 5))[0],
    'the forged job in the trail',
  )
  expect(forged.record).toMatchObject({ job: 'j-forged', result: 'forged-job' })
  expect(installation.cluster.sent('guestPower')).toBe(0)
})
