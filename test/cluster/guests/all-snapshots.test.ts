import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { forbidden } from '../../../src/simulator/base/fault.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { wrapClient } from '../../commands/fixtures/read-each-once.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open({ scenario: 'ceph' })
  const { proxmox, sim } = harness
  await harness.ended(await proxmox.createSnapshot({ node: 'pve1', kind: 'qemu', vmid: 100 }, { snapname: 'fresh' }))
  await harness.ended(await proxmox.createSnapshot({ node: 'pve2', kind: 'qemu', vmid: 101 }, { snapname: 'old' }))
  sim.cluster.clock.setSpeed(0)
  sim.cluster.nodes[0]!.config.guests.get(101)!.snapshots[0]!.snaptime -= 10 * 86_400
  await sim.cluster.clock.advance(11)
})
afterAll(() => harness.close())

test('without a guest, all snapshots are listed with their age, oldest first', async () => {
  const { title, table } = await harness.say('list all snapshots', 'viewer')

  expect(title).toBe('Snapshots in main: 2')
  expect(table?.rows.map((row) => row.slice(0, 3))).toEqual([
    ['db', 'old', '10 d'],
    ['web', 'fresh', expect.stringMatching(/ (?:s|min)$/)],
  ])
})

test.each([
  ['vm snapshots older:7d', 'Snapshots in main: 1 older than 7 d'],
  ['vm snapshots web older:7d', 'Snapshots of VM 100 (web): 0 older than 7 d'],
  ['ct snapshots', 'Snapshots of containers in main: 0'],
])('"%s" lists only those that it asks for', async (line, title) => {
  expect((await harness.say(line)).title).toBe(title)
})

test('no ages are given if the clock of the cluster cannot be read', async () => {
  const { cluster } = harness.sim
  cluster.intercept = async (call, carryOut) => {
    if (call.path.endsWith('/time')) throw forbidden('/nodes/localhost, Sys.Audit')
    return carryOut()
  }
  onTestFinished(() => void delete cluster.intercept)

  const card = await harness.say('vm snapshots older:7d')
  expect(card.error?.says).toContain('lacks a privilege')
  expect(card.table).toBeUndefined()
})

test('the snapshots of a guest on an offline node are unknown', async () => {
  const { cluster } = harness.sim
  cutPower(cluster, cluster.nodes[1]!)
  await cluster.clock.advance(40)

  expect(await harness.say('vm snapshots')).toMatchObject({
    title: 'Snapshots in main: 1; 1 guest unknown',
    state: 'warning',
    text: 'Unknown for db: the node is offline.',
  })
})

test('at most 100 guests are read, and the card counts the others', async () => {
  const { cluster } = harness.sim
  for (let vmid = 200; vmid < 310; vmid++)
    addGuest(cluster, { vmid, name: `vm${vmid}`, node: 'pve1', state: 'stopped', keys: {} })
  await cluster.clock.advance(11)
  const calls: string[] = []
  wrapClient(harness, (name, call) => (...args) => {
    calls.push(name)
    return call(...args)
  })

  const card = await harness.say('vm snapshots')

  expect(calls.filter((name) => name === 'snapshots')).toHaveLength(100)
  expect(card.title).toBe('Snapshots in main: 1; 13 guests unknown')
  expect(card.text).toContain('12 guests were left out')
})
