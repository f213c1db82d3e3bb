/**
 * What becomes of the events of a shutdown and a start, with the real watcher and incidents on a clock that the test
 * moves.
 */
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { ExpectationLimit, ExpectedChange } from '../../../src/core/expected.ts'
import {
  expectClusterToStart,
  expectClusterToStayOff,
  expectGuestsToStop,
} from '../../../src/features/power/expected-events.ts'
import type { OutageFollower } from '../../../src/features/power/outage-follower.ts'
import { isUnfinished } from '../../../src/features/power/planned-outage.ts'
import { MemoryPower } from '../../commands/fixtures/memory-power.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { WatchedCluster } from '../../fixtures/watched-cluster.ts'
import { makeShutdownRecord } from './shutdown-records.ts'

const nodes = ['pve1', 'pve2', 'pve3']
const web = { vmid: 100, kind: 'qemu', name: 'web', node: 'pve1', startup: {}, isHaManaged: false } as const

let testRedis: TestRedis
beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

/** A cluster with one VM. The test does by hand what the two jobs do. */
class Site {
  readonly cluster: WatchedCluster
  readonly power = new MemoryPower()
  #follower: OutageFollower

  static async start(): Promise<Site> {
    const cluster = await WatchedCluster.start(testRedis)
    await cluster.addVm(web.vmid, web.name, web.node)
    return new Site(cluster)
  }

  private constructor(cluster: WatchedCluster) {
    this.cluster = cluster
    this.#follower = cluster.createOutageFollower(this.power)
  }

  restartWorker(): void {
    this.#follower = this.cluster.createOutageFollower(this.power)
  }

  job(job: string) {
    const shown = { card: job, target: 'web:ops', thread: job, language: 'en' } as const
    const expectChanges = (changes: readonly ExpectedChange[], { forMs }: ExpectationLimit) =>
      this.cluster.expectations.begin({ job, cluster: 'main', changes, shown }, forMs)
    return { expectChanges }
  }

  end = (job: string, how = { succeeded: true }) => this.cluster.expectations.end('main', job, how)

  async pass(seconds: number, everySeconds = 10): Promise<void> {
    for (let left = seconds; left > 0; left -= everySeconds) {
      await this.cluster.pass(everySeconds, everySeconds)
      await this.#follower.check()
    }
  }

  async shutDown(): Promise<void> {
    await expectGuestsToStop(this.job('j-down'))
    await this.cluster.run('POST', '/nodes/pve1/qemu/100/status/shutdown')
    await expectClusterToStayOff(this.job('j-down'))

    const nowMs = this.cluster.lab.sim.cluster.clock.now() * 1000
    await this.power.saveShutdown('main', makeShutdownRecord(nowMs, { guests: [web] }))
    for (const node of nodes.toReversed()) {
      this.cluster.cutPower(node)
      await this.pass(20)
    }
    await this.end('j-down')
  }

  async powerOn(...names: string[]): Promise<void> {
    for (const node of names) this.cluster.powerOn(node)
    await this.pass(120)
  }

  startWeb = () => this.cluster.run('POST', '/nodes/pve1/qemu/100/status/start')
  titles = async () => (await this.cluster.cards()).map(({ title }) => title)
}

test('a cluster that is off for six weeks and is then started opens no incident, and its next failure does', async () => {
  const site = await Site.start()
  await site.shutDown()
  await site.pass(42 * 86_400, 7 * 86_400)
  site.restartWorker()
  await site.powerOn(...nodes)

  await expectClusterToStart(site.job('j-up'))
  await site.startWeb()
  await site.end('j-up')
  await site.pass(120)
  expect(await site.cluster.announced()).toEqual(expect.arrayContaining(['node.lost pve3', 'cluster.unseen']))
  expect(await site.titles()).toEqual([])

  site.cluster.cutPower('pve3')
  await site.pass(20)
  expect(await site.titles()).toEqual(['Node pve3 offline'])
})

test('a node that stays off and a guest that does not start become incidents a minute after the start', async () => {
  const site = await Site.start()
  await site.shutDown()
  await expectClusterToStart(site.job('j-up'))
  await site.powerOn('pve1', 'pve2')
  await site.end('j-up', { succeeded: false })
  await site.pass(50)
  expect(await site.titles()).toEqual([])

  await site.pass(20)
  expect((await site.titles()).sort()).toEqual(['Node pve3 offline', 'VM 100 (web) did not start with the cluster'])
  const spanish = await site.cluster.cards('guardia')
  expect(spanish.map(({ title }) => title)).toContain('VM 100 (web) no arrancó con el clúster')

  await site.startWeb()
  await site.powerOn('pve3')
  expect(await site.cluster.incidents.list({ live: true, limit: 10 })).toEqual([])
})

test('a guest that somebody stops right after the start is no incident', async () => {
  const site = await Site.start()
  await site.shutDown()
  await expectClusterToStart(site.job('j-up'))
  await site.powerOn(...nodes)
  await site.startWeb()
  await site.end('j-up')

  await site.cluster.run('POST', '/nodes/pve1/qemu/100/status/shutdown')
  await site.pass(90)
  expect(await site.titles()).toEqual([])
})

test('a cluster that comes back by hand is watched again, and what people forgot is reported', async () => {
  const site = await Site.start()
  await site.shutDown()
  await site.powerOn('pve1', 'pve2')
  expect(isUnfinished(await site.power.readShutdown('main'))).toBe(true)

  await site.pass(11 * 60, 60)
  expect(isUnfinished(await site.power.readShutdown('main'))).toBe(false)
  expect(await site.titles()).toEqual([])

  await site.pass(20 * 60, 60)
  expect(await site.titles()).toEqual(['Node pve3 offline'])

  site.cluster.cutPower('pve2')
  await site.pass(30)
  expect((await site.titles()).join()).toContain('lost quorum')
})

test('a node that fails after a shutdown has ended halfway is an incident at once', async () => {
  const site = await Site.start()
  await expectGuestsToStop(site.job('j-down'))
  await site.end('j-down')

  site.cluster.cutPower('pve3')
  await site.pass(20)
  expect(await site.titles()).toEqual(['Node pve3 offline'])
})

test('a shutdown of a cluster that is still coming up takes over the node that is off', async () => {
  const site = await Site.start()
  await site.shutDown()
  await expectClusterToStart(site.job('j-up'))
  await site.powerOn('pve1', 'pve2')
  await expectClusterToStayOff(site.job('j-up'))
  await site.end('j-up')

  await expectGuestsToStop(site.job('j-again'))
  await site.pass(180)
  site.cluster.cutPower('pve2')
  await site.pass(30)
  expect(await site.titles()).toEqual([])
})
