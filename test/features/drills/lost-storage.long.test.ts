/**
 * While nodes lack a storage, `impact` says what the simulator then does, and no drill is accepted that leaves a guest
 * down.
 */

import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { setStorageNetwork } from '../../../src/simulator/faults/storage-network.ts'
import { isBlockedByStorage } from '../../../src/simulator/model/storages.ts'
import { readImpact } from '../../cluster/ha/failing-cluster.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { setReader } from '../../commands/fixtures/readers.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { WatchedCluster } from '../../fixtures/watched-cluster.ts'
import { isWholeRun } from '../../sample.ts'
import { nasOf } from '../health/healthy-cluster.ts'
import { addArray } from '../watch/array.ts'

let testRedis: TestRedis
beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

const nodeNames = ['pve1', 'pve2', 'pve3']
const ways = ['array with base', 'array without base', 'volume group', 'NAS', 'NAS with its ISO'] as const
/** Only a whole run lets every node fail in every way. */
const listFailingNodes = (wayIndex: number): string[] =>
  isWholeRun ? nodeNames : [nodeNames[wayIndex % nodeNames.length]!]
const cases = ways.flatMap((way, index) =>
  listFailingNodes(index).flatMap((node) => {
    const others = nodeNames.filter((name) => name !== node)
    return [others, others.slice(0, 1), [node]].map((lostBy) => ({ way, node, lostBy }))
  }),
)

test.each(cases)('$node fails while $lostBy lack the $way', async ({ way, node, lostBy }) => {
  const cluster = await WatchedCluster.start(testRedis)
  const sim = cluster.lab.sim.cluster
  const harness = new CommandHarness(cluster.lab.sim)
  onTestFinished(() => harness.closeClients())
  setReader(harness.services, () => cluster.wrapReader(harness.reader))

  let backing = addArray(sim, way === 'array with base' ? 'with base' : 'without base')
  if (way === 'volume group') backing = sim.shared.get('lvm:vg_array')!
  if (way.startsWith('NAS')) backing = nasOf(sim)
  sim.nodes[0]!.config.storages.get('NASAccess')!.content.push('images')
  // Commands run while the clock stands still.
  for (const member of sim.nodes) member.storageSeconds = { array: 0, Storage: 0, grp: 0, NASAccess: 0 }

  const scsi0 = way === 'NAS' ? 'NASAccess:1' : 'Storage:1'
  const ide2 = `${way === 'NAS with its ISO' ? 'NASAccess:iso/debian-12.iso' : 'none'},media=cdrom`
  await cluster.run('POST', `/nodes/${node}/qemu`, { vmid: 100, name: 'web1', scsi0, ide2 })
  await cluster.call('POST', '/cluster/ha/resources', { sid: 'vm:100', state: 'started' })
  await cluster.pass(50, 10)
  const isDrillRefused = async () => {
    const { state, error } = await harness.say(`drill run ${node} kind:power`, 'admin')
    expect(error?.says ?? '').not.toContain('Add a guest to HA')
    return state === 'refused'
  }
  expect(await isDrillRefused()).toBe(false)

  for (const name of lostBy) setStorageNetwork(sim, backing, 'cut', name)
  const refusals = [await isDrillRefused()]
  const predict = async () => (await readImpact(harness, node)).web1
  const predictions = [await predict()]
  await cluster.pass(110, 5)
  refusals.push(await isDrillRefused())
  expect((await cluster.only()).kind).toBe('storage.lost')
  expect((await harness.say('ha status')).state).toBe('warning')
  predictions.push(await predict())

  cluster.cutPower(node)
  await sim.clock.advance(600)
  const host = sim.nodes.find((member) => {
    const process = member.processes.get(100)
    return process && !isBlockedByStorage({ sim, node: member }, process)
  })
  for (const predicted of predictions) expect(predicted).toContain(host ? `on ${host.name}` : 'stays down')
  expect(host === undefined).toBe(lostBy.length === 2)

  const isUnsafe = host === undefined || lostBy.includes(node)
  expect(refusals).toEqual([isUnsafe, isUnsafe])
})
