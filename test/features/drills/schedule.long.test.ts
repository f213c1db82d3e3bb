import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { openWriters } from '../../../src/app/clusters.ts'
import { openDrills } from '../../../src/app/features/drills/drills.ts'
import { startDrillReminder } from '../../../src/app/features/drills/reminder.ts'
import { startDrillSchedules } from '../../../src/app/features/drills/schedules.ts'
import { openScheduleStore } from '../../../src/app/features/scheduled-runs.ts'
import { localMembership } from '../../../src/app/membership.ts'
import { openJobService, openRuntime } from '../../../src/app/runtime.ts'
import { loadConfig, parseRedisUrl, readEnvironment } from '../../../src/config.ts'
import type { Message } from '../../../src/core/message.ts'
import { type DrillSchedule, drillScheduleKind } from '../../../src/features/drills/schedules/drill-schedule.ts'
import { nextOpenRun, nextRunAfter } from '../../../src/features/schedules/schedule.ts'
import { until } from '../../until.ts'
import { DrillWorld, hasAction } from './world.ts'

const noticeMs = 10 * 60_000

let world: DrillWorld
let scheduler: Awaited<ReturnType<typeof startScheduler>>

// The clock of the simulated cluster stands still unless a test starts it.
beforeAll(async () => {
  world = await DrillWorld.start({ oncall: { tz: 'America/Guayaquil' } })
  const { installation, more } = world
  ;[world.chat] = await Promise.all([installation.bot('drills', more), installation.localWorker('drills', more)])
  await world.waitUntilHealthy()
  scheduler = await startScheduler()
})

afterAll(async () => {
  await scheduler?.close()
  await world?.close()
})

/** A schedule manager whose clock the tests set. The drills that it starts are run by the worker. */
async function startScheduler() {
  const env = await world.installation.environment('drills', world.more)
  const environment = {
    ...readEnvironment({ ...env, LOG_LEVEL: 'silent' }),
    redis: parseRedisUrl(world.installation.redis.url),
  }
  const config = loadConfig({ role: 'worker', env })
  const key = Buffer.from(env.QUORUM_KEY!, 'hex')
  const runtime = await openRuntime({ config, environment, key, membership: localMembership(true), name: 'test' })

  const clock = { now: Date.now() }
  const now = () => clock.now
  const schedules = openScheduleStore<DrillSchedule>(runtime, drillScheduleKind, now)
  const drills = openDrills(runtime, {})
  const jobs = openJobService(runtime, openWriters(runtime))
  const manager = startDrillSchedules(runtime, { config, environment, drills, jobs, now })

  async function close() {
    await manager.close()
    await jobs.close()
    await runtime.close()
  }
  return { clock, drills, manager, schedules, runtime, close }
}

/** Schedules a monthly drill on pve1 in the chat, has it approved, and deletes it after the test. */
async function addSchedule() {
  const { clock, manager, schedules } = scheduler
  clock.now = Date.now()

  const card = await world.orderDrill('drill schedule pve1 every month first tuesday 10:00 notice:10m window:none')
  const { message: confirmation } = await world.endOf(card)
  expect(confirmation, JSON.stringify(confirmation)).toMatchObject({ state: 'ok' })

  const schedule = (await schedules.list('main'))[0]!
  onTestFinished(() => schedules.delete(schedule))
  const firstRun = nextOpenRun(schedule, Date.now())!

  /** Reserves the schedule as a worker does, so that no other one carries out the same run at the same time. */
  async function checkAt(time: number) {
    await until(() => schedules.reserve(schedule), 'the reservation of the schedule')
    clock.now = time
    await manager.check(schedule)
  }

  function waitForCard(run: number, fits: (message: Message) => boolean, what: string) {
    const idPrefix = `drill-${schedule.id}.${run}`
    return world.chat.card((message, { id }) => id.startsWith(idPrefix) && fits(message), what, 'ops')
  }

  async function announce(run: number) {
    await checkAt(run - noticeMs)
    return waitForCard(run, ({ actions }) => actions?.[0]?.id === 'reject', 'the announcement')
  }

  const waitForOutcome = (run: number, title: RegExp) =>
    waitForCard(run, (message) => title.test(message.title), 'the outcome')

  return { schedule, confirmation, firstRun, checkAt, announce, waitForOutcome }
}

test('overdue HA groups are named once, on Monday from 9:00, although several workers check', async () => {
  const isReminder = ({ title }: Message) => title === '1 HA group was not tested in the last 90 days'
  let now = Date.parse('2026-12-31T20:00:00-05:00')
  const reminder = startDrillReminder(scheduler.runtime, scheduler.drills, { lab: false, now: () => now })
  onTestFinished(reminder.close)

  const round = { fail: (error: unknown) => expect.fail(String(error)) }
  await reminder.check(round)
  for (const mondayTime of ['08:59', '09:01', '09:01']) {
    now = Date.parse(`2027-01-04T${mondayTime}:00-05:00`)
    await reminder.check(round)
  }

  const { message } = await world.chat.card(isReminder, 'the reminder', 'ops')
  expect(message).toMatchObject({ state: 'warning', text: expect.stringContaining('drill plan ') })
  expect(message.table?.rows[0]?.[0]).toBe('grupoHA')

  // A second reminder would have been posted before the answer to a later command.
  await world.answerTo('drill history', ({ title }) => title === '0 drills')
  const messages = await world.chat.messages('ops')
  expect(messages.filter((listed) => isReminder(listed.message))).toHaveLength(1)
})

describe('a drill schedule', () => {
  test('is approved once, and announces its next run', async () => {
    const { schedule, confirmation, firstRun, announce } = await addSchedule()
    expect(confirmation.title).toContain(schedule.id)

    const { message } = await announce(firstRun)

    expect(message).toMatchObject({
      state: 'waiting',
      title: expect.stringMatching(/^Drill on pve1 starts .* \(graceful shutdown\)$/),
    })
  })

  test('a viewer cannot cancel an announced run', async () => {
    const { schedule, firstRun, announce } = await addSchedule()
    const announcement = await announce(firstRun)

    await world.chat.click('viewer', announcement.id, 'reject')

    await world.chat.card(({ error }) => error?.code === 'not-allowed', 'the refusal', 'ops')
    const stored = await scheduler.schedules.get(schedule)
    expect(stored?.runs[0]?.outcome).toBeUndefined()
  })

  test('an operator cancels an announced run, and the next one is announced', async () => {
    const { schedule, firstRun, announce, checkAt, waitForOutcome } = await addSchedule()
    const announcement = await announce(firstRun)

    await world.chat.click('operator', announcement.id, 'reject')
    await waitForOutcome(firstRun, /cancelled by operator/)
    await checkAt(firstRun)

    const next = await announce(nextRunAfter(schedule, firstRun)!)
    expect(hasAction(next.message, 'reject')).toBe(true)
  })

  test('a run is skipped if it would affect a guest that was not approved', async () => {
    const { firstRun, announce, checkAt, waitForOutcome } = await addSchedule()
    await announce(firstRun)
    await world.startGuestWithoutHa(105, 'db')
    onTestFinished(() => world.removeGuest(105))

    await checkAt(firstRun)

    const { message } = await waitForOutcome(firstRun, /skipped/)
    expect(message.text).toContain('db (vm:105)')
  })

  test('an ended schedule starts no run, even if somebody puts it back into Redis', async () => {
    const { schedule, firstRun, checkAt, waitForOutcome } = await addSchedule()
    const redis = scheduler.runtime.queueRedis
    const key = 'drills:drill-schedules:main'
    const record = (await redis.hget(key, schedule.id))!

    await world.answerTo(`drill unschedule ${schedule.id}`, ({ title }) => /^Drill schedule on pve1 ended/.test(title))
    await checkAt(Date.now() + 1000)
    await redis.hset(key, schedule.id, record)
    await checkAt(firstRun - noticeMs)
    await checkAt(firstRun)

    await waitForOutcome(firstRun, /cancelled by operator/)
    expect(world.node('pve1').power).toBe('on')
  })

  test('a run starts a drill that can be aborted like any other', async () => {
    const { firstRun, announce, checkAt, waitForOutcome } = await addSchedule()
    await announce(firstRun)

    await checkAt(firstRun)
    const started = await waitForOutcome(firstRun, /started: j-/)
    await checkAt(firstRun)

    // While the clock stands still the shutdown does not end, so the abort cannot come too late.
    await until(() => world.node('pve1').power === 'stopping', 'the shutdown')
    const answer = await world.answerTo('drill abort', ({ title }) => /is ending$/.test(title))
    expect(answer.text).toContain('cannot be undone')

    world.installation.sim.cluster.clock.setSpeed(50)
    const isEnd = ({ job, state, files }: Message) =>
      job === started.message.job && !files && /^(ok|warning|failed)$/.test(state)
    const drill = await world.chat.card(isEnd, 'the end of the drill', 'ops', 100_000)

    expect(drill.message).toMatchObject({ state: 'warning', title: expect.stringContaining('stopped') })
    expect(world.node('pve1').power).toBe('on')
    expect((await scheduler.runtime.audit.trail.verify()).faults).toEqual([])
  })
})
