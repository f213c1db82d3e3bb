import { expect, onTestFinished, test } from 'vitest'
import { countGuests } from '../../../src/features/health/status-lines.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { WatchedCluster } from '../../fixtures/watched-cluster.ts'

test('the template of a node that has been dead for five minutes does not count as a guest', async () => {
  const testRedis = await TestRedis.start()
  onTestFinished(() => testRedis.close())
  const watched = await WatchedCluster.start(testRedis)
  const { cluster } = watched.lab.sim
  addGuest(cluster, { vmid: 100, name: 'db', node: 'pve1', state: 'stopped', keys: {} })
  await watched.pass(30, 10)

  watched.cutPower('pve1')
  await watched.pass(360, 20)

  const { guests } = await watched.readResources()
  expect(guests.map(({ status }) => status)).toEqual(['unknown', 'unknown'])
  expect(countGuests(guests, new Set(['pve1']))).toEqual({ count: 1, running: 0, unknownCount: 1 })
})
