/** What users are told about the nodes and guests that changed while no watcher was running. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { timestampsAsText } from '../../../src/core/time.ts'
import type { MonitoringGap } from '../../../src/features/watch/monitoring-gap.ts'
import { describeUnwatched } from '../../../src/features/watch/unwatched-card.ts'
import { crashGuest } from '../../../src/simulator/faults/guest-faults.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { WatchedCluster } from '../../fixtures/watched-cluster.ts'
import { startTestSim } from '../../simulator/test-sim.ts'

let testRedis: TestRedis
beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

describe('after an hour without a watcher', () => {
  const range = /some time between .+ UTC and .+ UTC/

  async function open() {
    const periods: MonitoringGap[] = []
    const sim = await startTestSim({ grant: 'administrator', port: 0, seed: 1, speed: 0 })
    const cluster = await WatchedCluster.watch(testRedis, sim, async (period) => void periods.push(period))
    await cluster.addVm(100, 'mail', 'pve2')
    await cluster.addVm(101, 'wiki', 'pve3')

    const report = () =>
      periods
        .slice(-1)
        .flatMap((period) => describeUnwatched(period, { language: 'en', tz: 'UTC' }))
        .map(timestampsAsText)
        .slice(1)
    const untilReported = (text: string) => cluster.until(text, () => report().join().includes(text))
    const untilCard = (title: RegExp) =>
      cluster.until(String(title), async () => (await cluster.cards()).some((card) => title.test(card.title)))
    return { cluster, sim: sim.cluster, periods, report, untilReported, untilCard }
  }

  test('a guest that was shut down is named and opens no incident, and a later death has its exact time', async () => {
    const { cluster, sim, report, untilReported, untilCard } = await open()
    await sim.clock.advance(1800)
    await cluster.call('POST', '/nodes/pve3/qemu/101/status/shutdown')
    await sim.clock.advance(1800)
    await untilReported('No node')
    await cluster.pass(90)
    expect(report()).toEqual([
      'No node has restarted since.',
      'None of the guests that were seen running has restarted.',
      'Ran before, and found stopped: wiki.',
    ])
    expect(await cluster.cards()).toEqual([])

    crashGuest(sim, 100)
    await untilCard(/mail/)
    expect((await cluster.cards())[0]!.text).toMatch(/stopped since \d/)
  })

  test('a node that lost power is named, and the death and downtime of a guest are ranges', async () => {
    const { cluster, sim, report, untilCard } = await open()
    await cluster.call('PUT', '/nodes/pve3/qemu/101/config', { onboot: 1 })
    cluster.cutPower('pve3')
    await sim.clock.advance(600)
    cluster.powerOn('pve3')
    crashGuest(sim, 100)
    await sim.clock.advance(3000)

    await untilCard(/mail/)
    expect(report()).toEqual([
      expect.stringMatching(/^Nodes that have restarted since: pve3 \([^)]+\)\.$/),
      'Guests that have restarted, or were started or migrated: wiki.',
      'Ran before, and found stopped: mail.',
    ])
    expect(await cluster.cards()).toMatchObject([{ text: expect.stringMatching(range) }])

    await cluster.run('POST', '/nodes/pve2/qemu/100/status/start')
    await untilCard(/^Resolved/)
    expect((await cluster.cards())[0]!.text).toMatch(/downtime: mail .+ – 1 h/)
  })

  test('a node that is found off has been off for a range', async () => {
    const { cluster, sim, report, untilReported, untilCard } = await open()
    await cluster.call('PUT', '/nodes/pve3/qemu/101/config', { onboot: 1 })
    cluster.cutPower('pve3')
    await sim.clock.advance(3600)
    await untilReported('Unknown for pve3')
    expect(report()[0]).toBe('Not restarted: pve1, pve2.')
    expect((await cluster.cards())[0]!.text).toMatch(range)

    cluster.powerOn('pve3')
    await untilCard(/^Resolved: node pve3 was offline for .+ – 1 h/)
    expect((await cluster.cards())[0]!.text).toMatch(/Downtime: wiki .+ – 1 h/)
  })

  test('of a cluster that is off nothing is claimed, and the same report is completed when it is back', async () => {
    const { cluster, sim, periods, report } = await open()
    const nodes = ['pve1', 'pve2', 'pve3']
    for (const node of nodes) cluster.cutPower(node)
    await sim.clock.advance(3600)
    await cluster.until('the report', () => periods.at(-1)?.restarts === 'unknown')
    expect(report()).toEqual([expect.stringContaining('is unknown')])

    for (const node of nodes) cluster.powerOn(node)
    await cluster.until('all boots', () => nodes.every((node) => report()[0]!.includes(`${node} (`)))
    expect(new Set(periods.map(({ fromMs }) => fromMs)).size).toBe(1)
  })

  test('a read token that has expired is no dead cluster, and its incident has the repair', async () => {
    const { cluster, sim, untilCard } = await open()
    await cluster.call('PUT', '/access/users/quorum@pve/token/read', { expire: 1 })
    sim.clock.pause = async () => {}
    await sim.clock.advance(3600)
    await untilCard(/main/)
    await cluster.pass(20)
    expect((await cluster.only()).affected).toEqual([])
    expect(JSON.stringify(await cluster.cards())).toContain('pveum user token modify quorum@pve read --expire 0')
  })
})
