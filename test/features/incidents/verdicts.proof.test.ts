import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { findIncidents } from '../../../src/engine/store/format-4/incidents.ts'
import { applyConversions } from '../../../src/engine/store/migration.ts'
import type { VerdictPoster } from '../../../src/features/incidents/verdicts/verdict-poster.ts'
import { fail } from '../../../src/simulator/base/fault.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { WatchedCluster } from '../../fixtures/watched-cluster.ts'

let testRedis: TestRedis
beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

async function startCluster(): Promise<{ cluster: WatchedCluster; poster: VerdictPoster }> {
  const cluster = await WatchedCluster.start(testRedis)
  const poster = cluster.createVerdictPoster()
  await poster.postDue()
  return { cluster, poster }
}

async function listTitles(cluster: WatchedCluster, channel?: 'guardia'): Promise<string[]> {
  const lines = await cluster.verdictLines(await cluster.only(), channel)
  return lines.map(({ title }) => title)
}

async function cutPowerAndReturn(cluster: WatchedCluster): Promise<void> {
  cluster.cutPower('pve3')
  await cluster.pass(30, 5)
  cluster.powerOn('pve3')
  await cluster.pass(120, 10)
}

const logEnds = 'pve3 went down, cause unknown: its log just ends'

test('the thread gets the verdict once from several workers, in the language of each channel', async () => {
  const { cluster, poster } = await startCluster()
  await cluster.addVm(100, 'web1', 'pve3', { ha: true })
  cluster.cutNetwork('pve3')
  await cluster.pass(150, 5)
  await poster.postDue()
  expect(await listTitles(cluster)).toEqual([])

  cluster.healNetwork('pve3')
  await cluster.pass(120, 10)
  await Promise.all([poster.postDue(), cluster.createVerdictPoster().postDue()])
  await cluster.createVerdictPoster().postDue()

  expect(await listTitles(cluster, 'guardia')).toEqual([
    'pve3 se reinició solo (self-fencing) tras perder sus enlaces de corosync',
  ])
  const lines = await cluster.verdictLines(await cluster.only())
  expect(lines).toMatchObject([{ title: 'pve3 reset itself (self-fencing) after it lost its corosync links' }])
  expect(lines[0]!.log?.join('\n')).toMatch(/link: 0 is down.*non-primary.*about to expire/s)
})

test.each([240, -240])('clocks that differ by %i s make no reboot a cut, and no cut a reboot', async (seconds) => {
  const { cluster, poster } = await startCluster()
  for (const node of cluster.lab.sim.cluster.nodes) node.clockAhead = seconds
  await cluster.pass(600, 300)
  await cutPowerAndReturn(cluster)
  await poster.postDue()

  cluster.cutNetwork('pve3')
  await cluster.pass(30, 5)
  cluster.healNetwork('pve3')
  await cluster.pass(30, 5)
  await poster.postDue()

  const incidents = await cluster.incidents.list({ limit: 10 })
  const causes = incidents.toReversed().flatMap(({ verdicts = [] }) => verdicts.map(({ cause }) => cause))
  expect(causes).toEqual(['log-ends', 'cut-off'])
})

test('events that are dated with the clock of the HA manager are not taken for ours', async () => {
  const { cluster } = await startCluster()
  await cutPowerAndReturn(cluster)
  await cluster.pass(900, 300)
  const clusterNowMs = cluster.lab.sim.cluster.clock.now() * 1000
  const ownNowMs = clusterNowMs - 600_000
  const view = { state: 'fresh' as const, since: '', clock: new Date(clusterNowMs).toISOString() }
  const events = { lastPoll: async () => ({ at: ownNowMs, watchedMs: 0, view }) }
  await cluster.createVerdictPoster({ events, incidentNow: () => ownNowMs }).postDue()

  expect(await listTitles(cluster)).toEqual([logEnds])
})

/** The watcher does not look for seven minutes, in which pve3 fences itself and boots. */
async function fenceUnnoticedAndReturn(cluster: WatchedCluster) {
  cluster.cutNetwork('pve3')
  await cluster.pass(420, 420)
  await cluster.pass(30, 5)
  cluster.healNetwork('pve3')
  await cluster.pass(60, 10)
}

test('a loss that is noticed minutes after the node has booted again is still a reboot', async () => {
  const { cluster, poster } = await startCluster()
  await cluster.addVm(100, 'quorum', 'pve3', { ha: true })
  await fenceUnnoticedAndReturn(cluster)
  await poster.postDue()

  expect(await listTitles(cluster)).toEqual(['pve3 reset itself (self-fencing) after it lost its corosync links'])
})

test('without the log, such a node is not said to have kept running', async () => {
  const { cluster, poster } = await startCluster()
  await cluster.addVm(100, 'quorum', 'pve3', { ha: true })
  const { access } = cluster.lab.sim.cluster.nodes[0]!.config
  access.acl = access.acl.filter(({ roleid }) => roleid !== 'QuorumLogs')
  await fenceUnnoticedAndReturn(cluster)
  await poster.postDue()

  expect(await listTitles(cluster)).toEqual(['pve3 booted, cause unknown: Quorum may not read its log'])
})

test('the verdict waits while a node that has just booted tells a date that is far off', async () => {
  const { cluster, poster } = await startCluster()
  await cutPowerAndReturn(cluster)
  const node = cluster.lab.sim.cluster.nodes[2]!
  node.clockAhead = -60 * 86_400
  await cluster.createVerdictPoster().postDue()
  expect(await listTitles(cluster)).toEqual([])

  node.clockAhead = 0
  await poster.postDue()
  expect(await listTitles(cluster)).toEqual([logEnds])
})

test('a node that was only cut off is said to be that', async () => {
  const { cluster, poster } = await startCluster()
  cluster.cutNetwork('pve3')
  await cluster.pass(60, 5)
  cluster.healNetwork('pve3')
  await cluster.pass(30, 5)
  await poster.postDue()

  expect(await listTitles(cluster)).toEqual(['pve3 did not reboot: it was only cut off from the cluster'])
})

test('a verdict that a worker stored just before it crashed is posted all the same', async () => {
  const { cluster } = await startCluster()
  await cutPowerAndReturn(cluster)
  const poster = cluster.createVerdictPoster({ outbox: { put: () => Promise.reject(new Error('killed')) } })
  await expect(poster.postDue()).rejects.toThrow('killed')
  expect(await listTitles(cluster)).toEqual([])

  const afterNextRefresh = () => cluster.pass(2).then(() => listTitles(cluster))
  await expect.poll(afterNextRefresh, { timeout: 20_000, interval: 1000 }).toEqual([logEnds])
})

test('a node that returns an hour after a person resolved its incident gets its verdict', async () => {
  const { cluster, poster } = await startCluster()
  cluster.cutPower('pve3')
  await cluster.pass(30, 5)
  const { id } = await cluster.only()
  await cluster.incidents.act(id, { kind: 'resolve', by: 'web:ana' }, {})
  await cluster.pass(3600, 600)
  cluster.powerOn('pve3')
  await cluster.pass(120, 10)
  await poster.postDue()

  const incident = await cluster.incidents.get(id)
  expect(await cluster.verdictLines(incident!)).toMatchObject([{ title: logEnds }])
})

test('the verdict waits until the node delivers its log', async () => {
  const { cluster, poster } = await startCluster()
  await cutPowerAndReturn(cluster)
  const sim = cluster.lab.sim.cluster
  sim.intercept = ({ path }, carryOut) => (path.endsWith('/syslog') ? Promise.reject(fail('starting')) : carryOut())
  await poster.postDue()
  expect(await listTitles(cluster)).toEqual([])

  sim.intercept = (_, carryOut) => carryOut()
  await cluster.pass(10, 10)
  await poster.postDue()
  expect(await listTitles(cluster)).toEqual([logEnds])
})

test('each node of an outage gets a verdict', async () => {
  const { cluster, poster } = await startCluster()
  for (const node of ['pve2', 'pve3']) cluster.cutPower(node)
  await cluster.pass(60, 5)
  for (const node of ['pve2', 'pve3']) cluster.powerOn(node)
  await cluster.pass(120, 10)
  await poster.postDue()

  expect(await listTitles(cluster)).toEqual([
    'pve1 did not reboot: it kept running during the outage',
    'pve2 went down, cause unknown: its log just ends',
    logEnds,
  ])
})

test('a node that was back before verdicts began gets none, even if its incident changes afterwards', async () => {
  const newKeyspace = vi.spyOn(testRedis, 'newKeyspace')
  const cluster = await WatchedCluster.start(testRedis)
  await cutPowerAndReturn(cluster)
  const context = { ...newKeyspace.mock.results[0]!.value, tz: 'UTC', onUnreadable: () => expect.unreachable() }
  await applyConversions(findIncidents(context), context)

  const poster = cluster.createVerdictPoster()
  await poster.postDue()
  await cluster.incidents.act((await cluster.only()).id, { kind: 'note', by: 'web:ana', text: 'new fuse' }, {})
  await poster.postDue()

  expect((await cluster.only()).verdicts).toBeUndefined()
})
