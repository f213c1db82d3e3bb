import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { visibleText } from '../../card-text.ts'
import { ownAddresses, shortTakeoverMs, until } from '../../fixtures/test-installation.ts'
import { DrillWorld, errorBeyondUncertainty, secondsOf } from './world.ts'

let killed: DrillWorld
let silent: DrillWorld
beforeAll(async () => {
  ;[killed, silent] = await Promise.all([DrillWorld.start({}, ownAddresses()), DrillWorld.start()])
})
afterAll(() => Promise.all([killed?.close(), silent?.close()]))

describe.concurrent('a crash in the middle of a drill', () => {
  test('worker and bot are killed after the power loss of the only configured endpoint: the next ones measure, restore and report', async () => {
    const { installation, more } = killed
    const [bot, worker] = await Promise.all([
      installation.botProcess('drills', more),
      installation.worker('drills', more),
    ])
    killed.chat = bot
    const moments = killed.trackGuest()
    const card = await killed.orderDrill('drill run pve1 kind:power')
    const pve1 = killed.node('pve1')
    await until(() => pve1.power === 'off', 'the power loss')
    await killed.waitUntilFaultIsStored('drills', card)
    await Promise.all([worker.kill9(), bot.kill9()])
    // Let the guest recover on the paused clock. At a speed of 50, half a second of a busy machine is 25 s of downtime.
    await killed.advanceUntil(() => moments.at(-1)?.node === 'pve2', 'the recovery')
    await installation.expireLocks('drills')
    const [next] = await Promise.all([installation.bot('drills', more), installation.localWorker('drills', more)])
    killed.chat = next
    installation.sim.cluster.clock.setSpeed(50)
    const end = await killed.endOf(card)
    expect(end.message, JSON.stringify(end.message)).toMatchObject({ state: 'ok' })
    expect(pve1.power).toBe('on')
    expect(killed.device.told).toEqual(['pve1 {"power":"off"}', 'pve1 {"power":"on"}'])
    const report = await killed.answerTo(
      'drill report',
      ({ title }) => /^Drill passed: node pve1 lost power/.test(title),
      'viewer',
    )
    const down = report.table!.rows[0]![3]!
    // The next worker knows less exactly when the node went down, and the report says so.
    expect(errorBeyondUncertainty(down, moments), down).toBe(0)
    expect(secondsOf(down)).toBeGreaterThan(100)
    expect(report.text).toContain('only when the lock of its node has expired, after 120 s')
  })

  test('Redis is killed: the worker powers the node on without it, and ends the drill when Redis is back', async () => {
    const { installation, more } = silent
    const [bot] = await Promise.all([
      installation.bot('drills', more, { takeoverMs: shortTakeoverMs }),
      installation.worker('drills', more),
    ])
    silent.chat = bot
    const card = await silent.orderDrill('drill run pve1 kind:power')
    const pve1 = silent.node('pve1')
    await until(() => pve1.power === 'off', 'the power loss')
    await silent.waitUntilFaultIsStored('drills', card)
    await installation.redis.kill9()
    // The clock has stood still until now, so that the drill could not restore the node while Redis was still there.
    installation.sim.cluster.clock.setSpeed(50)
    await until(() => pve1.power === 'on', 'the dead-man switch')
    await installation.redis.restart()
    const end = await silent.endOf(card)
    expect(end.message, JSON.stringify(end.message)).toMatchObject({
      state: 'warning',
      title: expect.stringContaining('stopped'),
    })
    expect(visibleText(end.message)).toMatch(/for a while Quorum could not see the cluster|was back before/)
    expect(silent.device.told).toEqual(['pve1 {"power":"off"}', 'pve1 {"power":"on"}'])
  })
})
