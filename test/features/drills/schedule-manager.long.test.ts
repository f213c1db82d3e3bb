import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { AuditEntry } from '../../../src/core/audit.ts'
import type { OrderedJob } from '../../../src/core/order.ts'
import { parseSchedule } from '../../../src/core/values/cron.ts'
import { findNextCronTime } from '../../../src/engine/store/queues.ts'
import type { Redis } from '../../../src/engine/store/redis.ts'
import { type DrillSchedule, drillScheduleKind } from '../../../src/features/drills/schedules/drill-schedule.ts'
import { announcedRun, announcementId } from '../../../src/features/drills/schedules/schedule-cards.ts'
import { nextOpenRun, type RunOutcome, skipped } from '../../../src/features/schedules/schedule.ts'
import { ScheduleManager } from '../../../src/features/schedules/schedule-manager.ts'
import { ScheduleStore } from '../../../src/features/schedules/schedule-store.ts'
import { createLoops } from '../../fixtures/loops.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { until } from '../../until.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

test.each([
  ['every month first tuesday 10:00', '0 10 * * 2#1'],
  ['first Tuesday of each month at 9:05', '5 9 * * 2#1'],
  ['last friday 22:00', '0 22 * * 5L'],
  ['every monday, thursday 03:30', '30 3 * * 1,4'],
  ['every day 03:00', '0 3 * * *'],
  ['every quarter second saturday 06:00', '0 6 * 1,4,7,10 6#2'],
  ['cada mes primer martes 10:00', '0 10 * * 2#1'],
  ['el último viernes de cada mes a las 22:00', '0 22 * * 5L'],
  ['todos los días 03:00', '0 3 * * *'],
  ['los sábados 06:15', '15 6 * * 6'],
  ['0 10 * * tue#1', '0 10 * * TUE#1'],
  ['*/5 * * * *', '*/5 * * * *'],
])('%s is %s', (said, pattern) => {
  expect(parseSchedule(said)).toBe(pattern)
  expect(findNextCronTime({ pattern, tz: 'America/Guayaquil' }, Date.parse('2026-03-01T00:00:00Z'))).toBeGreaterThan(0)
})

test.each([
  'tuesday',
  '10:00',
  'first 10:00',
  'every tuesday 25:00',
  'every tuesday 10:00 11:00',
  'every blue moon 10:00',
  'first monday tuesday 10:00',
  'every month constructor 10:00',
  'day tuesday 10:00',
])('%s is not a valid time for a schedule', (said) => expect(parseSchedule(said)).toBeUndefined())

const hour = 3600_000
/** The first Tuesday of March 2026, 10:00 in Guayaquil. */
const first = Date.parse('2026-03-03T15:00:00Z')
const second = Date.parse('2026-04-07T15:00:00Z')

const started: RunOutcome = { type: 'started', job: { id: 'j-1' } as OrderedJob }
const backupRuns = skipped('task', 'vzdump 100 (pve2)')
const newGuest = skipped('does-more', 'db (vm:105): stays down')

/** Redis as a process sees it that crashes at its write number `at`. */
function dying(redis: Redis, at: number): Redis {
  let count = 0
  return new Proxy(redis, {
    get(target, name) {
      const value = Reflect.get(target, name, target) as unknown
      if (typeof value !== 'function' || !/^(?:hset|hdel|eval)$/.test(String(name))) return value
      return (...given: unknown[]) => {
        count += 1
        if (count > at) throw new Error('killed')
        return (value as (...all: unknown[]) => unknown).apply(target, given)
      }
    },
  })
}

/** A schedule with managers that check it only when a test says so. What they would say and start is noted. */
class World {
  readonly keyspace = testRedis.newKeyspace()
  now = Date.parse('2026-02-20T00:00:00Z')
  /** What planning the drill gives. */
  plan: RunOutcome = started
  readonly said: string[] = []
  readonly drills = new Set<string>()
  readonly audit: AuditEntry[] = []
  readonly schedule: DrillSchedule = {
    id: 'abc123',
    cluster: 'main',
    when: 'every month first tuesday 10:00',
    pattern: '0 10 * * 2#1',
    tz: 'America/Guayaquil',
    order: { node: 'pve1', kind: 'shutdown', accept: [], expectsNothing: false },
    noticeMs: hour,
    withinMs: 0,
    approved: { predictions: [], warnings: [] },
    job: 'j-0',
    line: 'drill schedule pve1',
    requester: 'web:ana',
    approvedBy: ['web:luis'],
    target: 'web:ops',
    language: 'en',
    createdAt: this.now,
    endsAt: this.now + 365 * 24 * hour,
    runs: [],
  }

  store(redis = this.keyspace.redis): ScheduleStore<DrillSchedule> {
    return new ScheduleStore({
      kind: drillScheduleKind,
      ...this.keyspace,
      redis,
      audit: async (entry) => void this.audit.push(entry),
      note: async () => {},
      now: () => this.now,
    })
  }

  manager(redis = this.keyspace.redis, clusters = ['main']): ScheduleManager<DrillSchedule> {
    const manager = new ScheduleManager({
      store: this.store(redis),
      clusters,
      now: () => this.now,
      actions: {
        checkConditions: async ({ id }, at) => {
          const entry = this.audit.find(({ result }) => result === id || result === `${id}@${at}`)
          return entry ? { type: 'cancelled', by: entry.who! } : this.plan
        },
        start: async (_, at, { job }) => {
          this.drills.add(`${job.id} ${at}`)
          return true
        },
        announce: async (_, at) => void this.said.push(`announced ${at}`),
        reportWaiting: async () => void this.said.push('waiting'),
        reportOutcome: async (_, at, outcome) => void this.said.push(`${nameOutcome(outcome)} ${at}`),
        reportEnd: async () => void this.said.push('ended'),
      },
    })
    testRedis.onClose(() => manager.close())
    return manager
  }
}

const nameOutcome = (outcome: RunOutcome) =>
  outcome.type === 'skipped' ? outcome.reasons.map(({ code }) => code).join() : outcome.type
const key = { cluster: 'main', id: 'abc123' }

async function addSchedule(plan: RunOutcome = started, more: Partial<DrillSchedule> = {}) {
  const world = new World()
  world.plan = plan
  Object.assign(world.schedule, more)
  await world.store().add(world.schedule)
  const manager = world.manager()
  const checkAt = async (now: number) => {
    world.now = now
    await manager.check(key)
  }
  return { world, checkAt }
}

describe('a scheduled drill', () => {
  test('is announced once, runs once, and is announced again the next month', async () => {
    const { world, checkAt } = await addSchedule()
    await checkAt(first - 2 * hour)
    expect(world.said).toEqual([])
    for (const now of [first - hour, first - hour / 2, first, first + 1000, first + hour]) await checkAt(now)
    expect(world.said).toEqual([`announced ${first}`, `started ${first}`])
    expect([...world.drills]).toEqual([`j-1 ${first}`])
    await checkAt(second - hour)
    expect(world.said.at(-1)).toBe(`announced ${second}`)
  })

  test('is not made up for after three months without a worker: one message, and nothing runs', async () => {
    const { world, checkAt } = await addSchedule()
    await checkAt(first - hour)
    const may = Date.parse('2026-05-05T15:00:00Z')
    await checkAt(may + 30 * 60_000)
    expect(world.said).toEqual([`announced ${first}`, `missed ${may}`])
    expect(world.drills.size).toBe(0)
  })

  test('is skipped if it could not be announced in time', async () => {
    const { world, checkAt } = await addSchedule()
    await checkAt(first - hour / 2)
    await checkAt(first)
    expect(world.said).toEqual([`announced-late ${first}`])
    expect(world.drills.size).toBe(0)
  })

  test('waits in its window until a backup has ended, else is skipped', async () => {
    const { world, checkAt } = await addSchedule(backupRuns, { withinMs: hour })
    await checkAt(first - hour)
    await checkAt(first)
    expect(world.said).toEqual([`announced ${first}`, 'waiting'])
    world.plan = started
    await checkAt(first + hour / 2)
    expect(world.said.at(-1)).toBe(`started ${first}`)
    world.plan = backupRuns
    await checkAt(second - hour)
    await checkAt(second)
    await checkAt(second + hour + 1000)
    expect(world.said.slice(-2)).toEqual(['waiting', `task ${second}`])
    expect(world.drills.size).toBe(1)
  })

  test('is skipped at once if it would do more than was approved', async () => {
    const { world, checkAt } = await addSchedule(newGuest, { withinMs: hour })
    await checkAt(first - hour)
    await checkAt(first)
    expect(world.said.at(-1)).toBe(`does-more ${first}`)
  })

  test('can be cancelled once; the next one runs', async () => {
    const { world, checkAt } = await addSchedule()
    await checkAt(first - hour)
    const store = world.store()
    expect(await store.cancelRun(key, second, 'web:luis')).toBe('too-late')
    expect(await store.cancelRun(key, first, 'web:luis')).toBe('cancelled')
    expect(await store.cancelRun(key, first, 'web:eva')).toBe('too-late')
    await checkAt(first - 60_000)
    await checkAt(first)
    expect(world.said).toEqual([`announced ${first}`, `cancelled ${first}`])
    await checkAt(second - hour)
    await checkAt(second)
    expect([...world.drills]).toEqual([`j-1 ${second}`])
  })

  test('that is announced is withdrawn when its schedule is ended', async () => {
    const { world, checkAt } = await addSchedule()
    await checkAt(first - hour)
    await world.store().end(key, 'web:luis')
    await checkAt(first - 60_000)
    await checkAt(first)
    expect(world.said).toEqual([`announced ${first}`, `cancelled ${first}`])
    expect(await world.store().list('main')).toEqual([])
  })

  test('does not start if people had less than half of the promised time to cancel it', async () => {
    const minute = 60_000
    const { world, checkAt } = await addSchedule(started, { noticeMs: minute })
    await checkAt(first - minute / 3)
    await checkAt(first)
    expect(world.said).toEqual([`announced-late ${first}`])
  })

  test('stops after a year: a run at the moment in which the approval expires is neither shown nor announced', async () => {
    const { world, checkAt } = await addSchedule(started, { endsAt: second })
    await checkAt(first - hour)
    await checkAt(first)
    expect(nextOpenRun((await world.store().get(key))!, world.now)).toBeUndefined()
    await checkAt(second - hour)
    await checkAt(second)
    expect(world.said).toEqual([`announced ${first}`, `started ${first}`, 'ended'])
    expect(await world.store().get(key)).toBeUndefined()
  })

  test('that waits when the approval of its schedule expires may still start in its window', async () => {
    const { world, checkAt } = await addSchedule(backupRuns, { withinMs: hour, endsAt: first + 1000 })
    await checkAt(first - hour)
    await checkAt(first)
    await checkAt(first + hour / 2)
    world.plan = started
    await checkAt(first + hour / 2)
    expect(world.said).toEqual([`announced ${first}`, 'waiting', 'waiting', `started ${first}`, 'ended'])
  })
})

describe('somebody who can write to Redis', () => {
  test('cannot schedule a drill, nor start one early', async () => {
    const { world, checkAt } = await addSchedule()
    const { redis, prefix } = world.keyspace
    await redis.hset(`${prefix}:drill-schedules:main`, 'evil00', JSON.stringify({ ...world.schedule, id: 'evil00' }))
    const sealed = (await redis.hget(`${prefix}:drill-schedules:main`, 'abc123'))!
    await redis.hset(`${prefix}:drill-schedules:main`, 'moved0', sealed)
    world.now = first
    for (const id of ['evil00', 'moved0', '../abc123']) await world.manager().check({ cluster: 'main', id })
    await world.manager().check({ cluster: 'other', id: 'abc123' })
    for (let now = first - 10 * hour; now < first - 2 * hour; now += hour) await checkAt(now)
    expect(world.said).toEqual([])
    expect(world.drills.size).toBe(0)
  })

  test('cannot undo a cancellation or the end of a schedule, because both are in the audit trail', async () => {
    const { world, checkAt } = await addSchedule()
    const { redis, prefix } = world.keyspace
    await checkAt(first - hour)
    const schedules = `${prefix}:drill-schedules:main`
    const announced = (await redis.hget(schedules, 'abc123'))!
    await world.store().cancelRun(key, first, 'web:luis')
    await redis.hset(schedules, 'abc123', announced)
    await checkAt(first)
    expect(world.said.at(-1)).toBe(`cancelled ${first}`)
    const active = (await redis.hget(schedules, 'abc123'))!
    await world.store().end(key, 'web:luis')
    await checkAt(first + hour)
    await redis.hset(schedules, 'abc123', active)
    await checkAt(second - hour)
    await checkAt(second)
    expect(world.said.at(-1)).toBe(`cancelled ${second}`)
    expect(world.drills.size).toBe(0)
  })
})

test('a worker that crashes at any write is followed by the next one, and the drill starts once', async () => {
  let at = 0
  for (; ; at++) {
    const world = new World()
    await world.store().add(world.schedule)
    world.now = first - hour
    const crashing = world.manager(dying(world.keyspace.redis, at))
    let isWhole = true
    const died = async () => {
      isWhole = false
    }
    await crashing.check(key).catch(died)
    if (!isWhole) await world.manager().check(key)
    world.now = first
    await crashing.check(key).catch(died)
    await world.manager().check(key)
    expect([...world.drills]).toEqual([`j-1 ${first}`])
    expect(new Set(world.said)).toEqual(new Set([`announced ${first}`, `started ${first}`]))
    if (isWhole) break
  }
  expect(at).toBeGreaterThan(2)
})

test('several workers announce a run once, and one that does not know the cluster leaves its schedules alone', async () => {
  const { world } = await addSchedule()
  world.now = first - hour
  world.manager(undefined, ['other']).start(createLoops(), 'drill-schedules')
  for (let i = 0; i < 3; i++) world.manager().start(createLoops(), 'drill-schedules')
  const isStored = async () => (await world.store().get(key))?.runs[0]?.announcedAt !== undefined
  await until(isStored, 'the announcement')
  expect(world.said).toEqual([`announced ${first}`])
})

test('an announcement names its run', () => {
  expect(announcedRun(`${announcementId({ id: 'abc123' }, first)}~x1`)).toEqual({ id: 'abc123', at: first })
  expect(announcedRun('c-4f2a9c')).toBeUndefined()
})
