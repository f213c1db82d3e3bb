import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { surveyCluster } from '../../../src/app/check/read-cluster.ts'
import { PveFault } from '../../../src/simulator/base/fault.ts'
import { setStorageNetwork } from '../../../src/simulator/faults/storage-network.ts'
import { visibleText } from '../../card-text.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { Caller } from '../../simulator/calls.ts'
import { until } from '../../until.ts'
import { nasOf } from '../health/healthy-cluster.ts'

let testRedis: TestRedis
beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

/** No watcher runs here, and the clock stands still, so the list stays stale. */
async function cutUnderGuest(): Promise<CommandHarness> {
  const harness = await CommandHarness.open()
  onTestFinished(() => harness.close())
  const sim = harness.sim.cluster
  const lab = new Caller(harness.sim)
  sim.nodes[1]!.config.storages.get('NASAccess')!.content.push('images')
  await lab.begin('POST', '/nodes/pve2/qemu', { vmid: 200, name: 'nfs1', scsi0: 'NASAccess:1', start: 1 })
  await until(() => sim.nodes[1]!.processes.has(200), 'the start of nfs1')
  sim.clock.setSpeed(0)
  await sim.clock.advance(30)

  setStorageNetwork(sim, nasOf(sim), 'cut', 'pve2')
  sim.nodes[1]!.storageSeconds = { NASAccess: 0 }
  return harness
}

test("Proxmox's list keeps the figures of a dead storage for five minutes", async () => {
  const { reader, sim } = await cutUnderGuest()
  const readRows = async () => (await reader.resources()).storages.filter(({ storage }) => storage === 'NASAccess')

  await sim.cluster.clock.advance(299)
  const [reachable, lost] = await readRows()
  expect(lost).toEqual({ ...reachable, node: 'pve2', status: 'available' })
  await sim.cluster.clock.advance(2)
  expect((await readRows()).map(({ status }) => status)).toEqual(['available', 'unknown', 'available'])
})

test('`why`, `storage show` and `quorum check` ask the node instead of believing the list', async () => {
  const harness = await cutUnderGuest()

  expect(await harness.say('why nfs1')).toMatchObject({
    state: 'failed',
    title: 'VM 200 (nfs1) cannot reach its disk on pve2',
  })
  expect(visibleText(await harness.say('storage show NASAccess'))).toContain('is not online')
  const { active } = (await surveyCluster(harness.reader, () => {})).health
  expect(active.filter(({ kind }) => kind.id === 'storage-unreadable')).toMatchObject([
    { finding: { subject: 'NASAccess/pve2' } },
  ])
})

test('`why` warns if the node gives no answer about the storage', async () => {
  const harness = await cutUnderGuest()
  harness.sim.cluster.intercept = ({ path }, carryOut) =>
    path.endsWith('/content') ? Promise.reject(new PveFault(596, 'Connection timed out', { bare: true })) : carryOut()

  const card = await harness.say('why nfs1')
  expect(visibleText(card)).toContain('no usable answer')
  expect(card.state).toBe('warning')
})
