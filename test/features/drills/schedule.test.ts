import { afterAll, beforeAll, expect, test } from 'vitest'
import { openWriters } from '../../../src/app/clusters.ts'
import { openDrillSchedules, openDrills } from '../../../src/app/drills.ts'
import { localMembership } from '../../../src/app/membership.ts'
import { openJobService, openRuntime } from '../../../src/app/runtime.ts'
import { startDrillReminder } from '../../../src/app/worker/drill-reminder.ts'
import { startScheduleManager } from '../../../src/app/worker/drill-schedules.ts'
import { loadConfig, parseRedisUrl, readEnvironment } from '../../../src/config.ts'
import type { Message } from '../../../src/core/message.ts'
import { nextOpenRun, nextRunAfter } from '../../../src/features/drills/schedules/schedule.ts'
import { until } from '../../fixtures/test-installation.ts'
import { Caller } from '../../simulator/calls.ts'
import { DrillWorld } from './world.ts'

let world: DrillWorld
beforeAll(async () => {
  world = await DrillWorld.start({ drills: { remind: 'weekly' }, oncall: { tz: 'America/Guayaquil' } })
  const { installation, more } = world
  ;[world.chat] = await Promise.all([installation.bot('drills', more), installation.worker('drills', more)])
})
afterAll(() => world?.close())

/** A schedule manager whose clock the test sets. The drills that it starts are run by the worker. */
async function openSchedules() {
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
  const schedules = openDrillSchedules(runtime, now)
  const drills = openDrills(runtime, schedules, {})
  const jobs = openJobService(runtime, openWriters(runtime))
  const manager = startScheduleManager(runtime, { config, environment, schedules, drills, jobs, now })
  const reminder = startDrillReminder(runtime, drills, { lab: false, now })
  const at = async (moment: number, id: string) => {
    clock.now = moment
    await manager.check({ cluster: 'main', id })
  }
  const close = async () => {
    reminder.close()
    await manager.close()
    await jobs.close()
    await runtime.close()
  }
  return { at, clock, reminder, schedules, runtime, close }
}

test('a drill schedule: approved once, announced, cancelled, skipped when it would do more, run, and ended', async () => {
  await world.waitUntilHealthy()
  world.installation.sim.cluster.clock.setSpeed(50)
  const { at, clock, reminder, schedules, runtime, close } = await openSchedules()
  try {
    // On a Thursday evening nothing is sent; on Monday from 9:00 in Guayaquil once, although several workers check it.
    const overdue = ({ title }: Message) => title === '1 HA group was not tested in the last 90 days'
    const reminders = async () => (await world.chat.messages('ops')).filter(({ message }) => overdue(message))
    clock.now = Date.parse('2027-01-01T01:00:00Z')
    await reminder.check()
    clock.now = Date.parse('2027-01-04T13:59:00Z')
    await reminder.check()
    clock.now = Date.parse('2027-01-04T14:01:00Z')
    for (let i = 0; i < 2; i++) await reminder.check()
    const reminded = await world.chat.card(overdue, 'the reminder', 'ops')
    expect(reminded.message).toMatchObject({ state: 'warning', text: expect.stringContaining('drill plan ') })
    expect(reminded.message.table?.rows[0]?.[0]).toBe('grupoHA')
    clock.now = Date.now()

    const card = await world.orderDrill('drill schedule pve1 every month first tuesday 10:00 notice:10m window:none')
    const kept = await world.endOf(card)
    expect(kept.message, JSON.stringify(kept.message)).toMatchObject({ state: 'ok' })
    const [schedule] = await schedules.list('main')
    const { id } = schedule!
    expect(kept.message.title).toContain(id)
    const times = [nextOpenRun(schedule!, Date.now())]
    while (times.length < 4) times.push(nextRunAfter(schedule!, times.at(-1)!))
    const [first, second, third, fourth] = times as [number, number, number, number]
    const notice = 10 * 60_000
    const announced = (when: number) =>
      world.chat.card(
        ({ actions }, one) => one.id.startsWith(`drill-${id}.${when}`) && actions?.[0]?.id === 'reject',
        'the announcement',
        'ops',
      )
    const outcome = (when: number, title: RegExp) =>
      world.chat.card(
        (message, one) => one.id.startsWith(`drill-${id}.${when}`) && title.test(message.title),
        'the outcome',
        'ops',
      )

    await at(first - notice, id)
    const asks = await announced(first)
    expect(asks.message).toMatchObject({
      state: 'waiting',
      title: expect.stringMatching(/^Drill on pve1 starts .* \(graceful shutdown\)$/),
    })
    await world.chat.click('viewer', asks.id, 'reject')
    await world.chat.card(({ error }) => error?.code === 'not-allowed', 'that a viewer cannot cancel it', 'ops')
    await world.chat.click('operator', asks.id, 'reject')
    await outcome(first, /cancelled by operator/)
    await at(first, id)

    await at(second - notice, id)
    await announced(second)
    const { config, processes } = world.installation.sim.cluster.nodes[0]!
    const caller = new Caller(world.installation.sim)
    await caller.begin('POST', '/nodes/pve1/qemu', { vmid: 105, name: 'db', scsi0: 'local-lvm:1' })
    const isMade = () => config.guests.get(105)?.keys.scsi0 !== undefined && !config.guests.get(105)?.keys.lock
    await until(isMade, 'the new VM')
    await caller.begin('POST', '/nodes/pve1/qemu/105/status/start', {})
    await until(() => processes.has(105), 'the new VM to run')
    await at(second, id)
    const left = await outcome(second, /skipped/)
    expect(left.message.text).toContain('db (vm:105)')
    processes.delete(105)
    config.guests.delete(105)

    await at(third - notice, id)
    await announced(third)
    await at(third, id)
    const runs = await outcome(third, /started: j-/)
    await at(third, id)
    // It is a drill like any other: it can be aborted, and says what cannot be undone.
    const pve1 = world.installation.sim.cluster.nodes[0]!
    await until(() => pve1.power === 'stopping', 'the shutdown')
    await world.chat.say('operator', 'drill abort', 'ops')
    const answer = await world.chat.card(({ title }) => /is ending$/.test(title), 'the abort', 'ops')
    expect(answer.message.text).toContain('cannot be undone')
    const isEnd = ({ job, state, files }: Message) =>
      job === runs.message.job && !files && /^(ok|warning|failed)$/.test(state)
    const drill = await world.chat.card(isEnd, 'the drill', 'ops', 20_000)
    expect(drill.message).toMatchObject({ state: 'warning', title: expect.stringContaining('stopped') })
    expect(pve1.power).toBe('on')
    expect((await runtime.audit.trail.verify()).faults).toEqual([])

    expect(await reminders()).toHaveLength(1)
    const sealed = (await runtime.queueRedis.hget('drills:drill-schedules:main', id))!
    await world.chat.say('operator', `drill unschedule ${id}`, 'ops')
    await world.chat.card(({ title }) => /^Drill schedule on pve1 ended/.test(title), 'the end', 'ops')
    await at(third + 1000, id)
    // Somebody puts it back into Redis.
    await runtime.queueRedis.hset('drills:drill-schedules:main', id, sealed)
    await at(fourth - notice, id)
    await at(fourth, id)
    await outcome(fourth, /cancelled by operator/)
    expect(world.installation.sim.cluster.nodes[0]!.power).toBe('on')
  } finally {
    await close()
  }
})
