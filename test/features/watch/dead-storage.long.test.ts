/** How the watcher finds a lost storage, and what its incident says. */

import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { PveFault } from '../../../src/simulator/base/fault.ts'
import { setStorageNetwork } from '../../../src/simulator/faults/storage-network.ts'
import type { SimCluster } from '../../../src/simulator/model/model.ts'
import { visibleText } from '../../card-text.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { setReader } from '../../commands/fixtures/readers.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { WatchedCluster } from '../../fixtures/watched-cluster.ts'
import { nasOf } from '../health/healthy-cluster.ts'
import { addArray } from './array.ts'

let testRedis: TestRedis
beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

/** Stories that only wait poll this seldom, to save time. */
const pollSeconds = 5

async function watch(): Promise<{ cluster: WatchedCluster; sim: SimCluster }> {
  const cluster = await WatchedCluster.start(testRedis)
  await cluster.pass(30, pollSeconds)
  return { cluster, sim: cluster.lab.sim.cluster }
}

async function listStorageEvents(cluster: WatchedCluster): Promise<string[]> {
  const events = (await cluster.events()).filter(({ kind }) => kind.startsWith('storage.'))
  return events.map(({ kind, storage, node }) => `${kind} ${storage} ${node}`).sort()
}

test.each([
  { node: undefined, lostBy: ['pve1', 'pve2', 'pve3'], laterSeconds: 240 },
  { node: 'pve2', lostBy: ['pve2'], laterSeconds: 0 },
])(
  'a NAS that $lostBy lose is one incident within two minutes, until it is back',
  async ({ node, lostBy, laterSeconds }) => {
    const { cluster, sim } = await watch()
    const losses = lostBy.map((name) => `storage.lost NASAccess ${name}`)
    setStorageNetwork(sim, nasOf(sim), 'cut', node)
    await cluster.pass(120, pollSeconds)
    expect(await listStorageEvents(cluster)).toEqual(losses)

    await cluster.pass(laterSeconds, pollSeconds)
    expect(await listStorageEvents(cluster)).toEqual(losses)

    setStorageNetwork(sim, nasOf(sim), 'up')
    await cluster.pass(90, pollSeconds)
    expect(await listStorageEvents(cluster)).toEqual([
      ...lostBy.map((name) => `storage.back NASAccess ${name}`),
      ...losses,
    ])
    expect((await cluster.only()).state).toBe('resolved')
  },
)

function openChat(cluster: WatchedCluster): (line: string) => Promise<string> {
  const harness = new CommandHarness(cluster.lab.sim)
  onTestFinished(() => harness.closeClients())
  setReader(harness.services, () => cluster.wrapReader(harness.reader))
  return async (line) => visibleText(await harness.say(line, 'admin'))
}

test('a lost array is one incident with its nodes and guests, which commands know without holding a worker', async () => {
  const { cluster, sim } = await watch()
  const array = addArray(sim, 'without base')
  await cluster.addVm(100, 'web1', 'pve2', { ha: true })
  for (const node of sim.nodes) node.storageSeconds = { array: 0 }
  for (const node of ['pve1', 'pve2']) setStorageNetwork(sim, array, 'cut', node)

  const say = openChat(cluster)
  expect(await say('health'), 'before the watcher knows').toContain('Storage array is unavailable on pve1')

  await cluster.pass(100, pollSeconds)
  const cards = await cluster.cards()
  expect(cards).toMatchObject([{ title: 'Storages array, grp, and Storage are unavailable on pve1 and pve2' }])
  expect(cards[0]!.text).toBe('web1 has a disk there and may hang. Assumed to be on the array: grp and Storage.')

  const expectedByLine = {
    'why web1': 'cannot reach its disk',
    down: 'cannot be read on pve2',
    'ha status': 'cannot be read on pve2',
    'health storage': 'Storage array is unavailable on pve1',
    'storage list': 'pve1 cannot use Storage now',
    'storage show Storage': 'available on 1 of 3 nodes',
    'storage show NASAccess': 'available on every node',
    'storage contents node:pve2': 'Cannot be read now',
    'node status pve2': 'Storage: unknown',
    'node drain pve2': 'No guest on pve2 can be migrated',
    'impact pve2 kind:migrate': 'web1 would block the shutdown',
    'vm migrate web1 pve1': 'which pve1 cannot use now',
    'vm migrate web1 pve3': 'its own node has lost Storage',
    'drill run pve2 kind:power': 'unavailable: Storage (pve2)',
  }
  for (const [line, expected] of Object.entries(expectedByLine)) {
    expect.soft(await say(line), line).toContain(expected)
  }
  expect(sim.nodes.map(({ lvmHang }) => lvmHang?.heldWorkerCount ?? 0)).toEqual([0, 0, 0])

  await cluster.pass(60, pollSeconds)
  expect(await listStorageEvents(cluster)).toHaveLength(6)
  setStorageNetwork(sim, array, 'up')
  await cluster.pass(70, pollSeconds)
  expect((await cluster.only()).state).toBe('resolved')
})

test('an array is lost after two requests without an answer, and not after one', async () => {
  const { cluster, sim } = await watch()
  addArray(sim, 'with base')
  const stallsByNode: Record<string, number> = { pve1: 1, pve2: 2 }
  sim.intercept = ({ path }, carryOut) => {
    const node = /^\/nodes\/(pve[12])\/storage\/array\//.exec(path)?.[1]
    if (node && stallsByNode[node]!-- > 0) throw new PveFault(596, 'Connection timed out')
    return carryOut()
  }

  await cluster.pass(90, pollSeconds)
  expect(await listStorageEvents(cluster)).toEqual(
    ['Storage', 'array', 'grp'].map((name) => `storage.lost ${name} pve2`),
  )
})

test.each([
  { hanging: 'array', lost: ['Storage', 'array', 'grp'] },
  { hanging: 'second', lost: ['second'] },
  { hanging: 'second', isFirstCut: true, lost: ['Storage', 'array', 'grp', 'second'] },
])('each of two arrays is judged by its own answer: $lost', async ({ hanging, isFirstCut, lost }) => {
  const { cluster, sim } = await watch()
  const backing = addArray(sim, 'with base')
  const { storages } = sim.nodes[0]!.config
  const options = { portal: '172.16.1.31', target: 'iqn.2001-05.com.example:second' }
  sim.shared.set(`iscsi:${options.portal}:${options.target}`, { ...backing, volumes: [] })
  storages.set('second', { ...storages.get('array')!, storage: 'second', options })
  await cluster.pass(20, pollSeconds)

  if (isFirstCut) setStorageNetwork(sim, backing, 'cut', 'pve2')
  sim.intercept = ({ path }, carryOut) => {
    if (path.startsWith(`/nodes/pve2/storage/${hanging}/`)) throw new PveFault(596, 'Connection timed out')
    return carryOut()
  }

  await cluster.pass(90, pollSeconds)
  expect(await listStorageEvents(cluster)).toEqual(lost.map((name) => `storage.lost ${name} pve2`))
})

test('a missing volume group is not empty, and is reported within two minutes beside a dead NAS', async () => {
  const { cluster, sim } = await watch()
  nasOf(sim).unreachable = true
  await cluster.addVm(100, 'web1', 'pve2')
  for (const node of sim.nodes) node.storageSeconds = { Storage: 0 }
  setStorageNetwork(sim, sim.shared.get('lvm:vg_array')!, 'cut')

  const say = openChat(cluster)
  expect(await say('why web1')).toContain('cannot reach its disk')
  expect(await say('storage contents Storage')).toContain('Cannot be read now: Storage')

  await cluster.pass(90, pollSeconds)
  expect((await cluster.cards()).map(({ title }) => title).sort()).toEqual([
    'Storage NASAccess is unavailable on pve1, pve2, and pve3',
    'Storage Storage is unavailable on pve1, pve2, and pve3',
  ])
})

test('a storage that hangs is reported within two minutes, and leaves its node a worker', async () => {
  const { cluster, sim } = await watch()
  const unanswered: string[] = []
  sim.intercept = ({ path }, carryOut) =>
    carryOut().catch((error: unknown) => {
      if (path.includes('/storage')) unanswered.push(path)
      throw error
    })
  sim.nodes[1]!.storageSeconds = { NASAccess: Infinity }

  await cluster.pass(120)
  expect(await listStorageEvents(cluster)).toEqual(['storage.lost NASAccess pve2'])
  await cluster.pass(100, pollSeconds)
  expect(unanswered).toEqual(['/nodes/pve2/storage', '/nodes/pve2/storage/NASAccess/content'])

  sim.nodes[1]!.storageSeconds = {}
  nasOf(sim).baseUsed += 4096
  await cluster.pass(40, pollSeconds)
  expect(await listStorageEvents(cluster)).toContain('storage.back NASAccess pve2')
})

test('slow storages and a node that restarts are no loss, and a node gets one request at a time', async () => {
  const { cluster, sim } = await watch()
  let openCount = 0
  let maxOpenCount = 0
  sim.intercept = ({ path }, carryOut) => {
    if (!path.startsWith('/nodes/pve2/storage')) return carryOut()
    maxOpenCount = Math.max(maxOpenCount, ++openCount)
    return carryOut().finally(() => openCount--)
  }
  sim.nodes[1]!.storageSeconds = { NASAccess: 25, Storage: 25 }

  cluster.cutPower('pve3')
  await cluster.pass(60, pollSeconds)
  cluster.powerOn('pve3')
  await cluster.pass(140, pollSeconds)
  expect(await listStorageEvents(cluster)).toEqual([])
  expect(maxOpenCount).toBe(1)
})
