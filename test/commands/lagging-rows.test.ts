import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { cutPower, powerOn } from '../../src/simulator/endpoints/nodes/node-power.ts'
import { secondsUntilUpdate } from '../../src/simulator/model/stats.ts'
import { visibleText } from '../card-text.ts'
import { callNode } from '../features/incidents/direct-client.ts'
import { CommandHarness } from './fixtures/harness.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open()
  await harness.machine(100, 'web1')
  await harness.machine(101, 'db1', { running: true })
  harness.sim.cluster.clock.setSpeed(0)
})
afterAll(() => harness.close())

/** Moves the clock to the moment after an update of pvestatd, so that the next one is almost 10 s away. */
async function passUpdate(): Promise<void> {
  const { clock } = harness.sim.cluster
  await clock.advance(secondsUntilUpdate(clock) + 0.1)
}

/** The status in Proxmox's own answer, which the client has not completed. */
async function listedStatus(id: string): Promise<string | undefined> {
  const { cluster } = harness.sim
  const { data } = await callNode(cluster, cluster.nodes[0]!, 'GET', '/cluster/resources')
  return (data as { id: string; status: string }[]).find((row) => row.id === id)?.status
}

async function power(vmid: number, action: 'start' | 'stop'): Promise<void> {
  await passUpdate()
  const upid = await harness.proxmox.guestPower({ node: 'pve1', kind: 'qemu', vmid }, action)
  await harness.sim.cluster.clock.advance(5)
  await harness.ended(upid)
}

const cardOf = async (line: string): Promise<string> => visibleText(await harness.say(line, 'admin'))

test('a guest that has just started is listed as running', async () => {
  await power(100, 'start')
  expect(await listedStatus('qemu/100')).toBe('stopped')
  expect(await cardOf('vm list running:true')).toContain('web1')

  await passUpdate()
  expect(await listedStatus('qemu/100')).toBe('running')
})

test('a guest that has just stopped is not listed as running', async () => {
  await power(101, 'stop')
  expect(await listedStatus('qemu/101')).toBe('running')
  expect(await cardOf('vm list running:true')).not.toContain('db1')
})

test('a VM can be created on a storage that has just been added', async () => {
  await passUpdate()
  await harness.proxmox.createStorage({ storage: 'new', type: 'dir', path: '/mnt/new', content: 'images' })
  expect(await listedStatus('storage/pve1/new')).toBe('unknown')
  expect((await harness.say('vm create web2 node:pve1 storage:new --explain', 'admin')).error).toBeUndefined()

  await passUpdate()
  expect(await listedStatus('storage/pve1/new')).toBe('available')
})

test('a VM can be created on a node that a storage has just been opened to', async () => {
  await harness.proxmox.createStorage({ storage: 'few', type: 'dir', path: '/mnt/few', content: 'images' })
  await harness.proxmox.updateStorage('few', { nodes: 'pve1' })
  await passUpdate()
  await harness.proxmox.updateStorage('few', { nodes: 'pve1,pve2' })
  expect([await listedStatus('storage/pve1/few'), await listedStatus('storage/pve2/few')]).toEqual([
    'available',
    'unknown',
  ])
  expect((await harness.say('vm create web2 node:pve2 storage:few --explain', 'admin')).error).toBeUndefined()
})

test('a storage that is inactive is asked about once, however many commands follow', async () => {
  const { cluster } = harness.sim
  await passUpdate()
  await harness.proxmox.createStorage({ storage: 'gone', type: 'dir', path: '/mnt/gone', nodes: 'pve2' })
  cluster.nodes[1]!.local.delete('gone')
  let askedCount = 0
  cluster.intercept = ({ path }, carryOut) => {
    if (path === '/nodes/pve2/storage') askedCount++
    return carryOut()
  }
  onTestFinished(() => void delete cluster.intercept)

  await harness.proxmox.resources()
  const { storages } = await harness.proxmox.resources()
  expect(storages.find(({ storage }) => storage === 'gone')?.status).toBe('unknown')
  expect(askedCount).toBe(1)
})

test('a VM can be created on a node that has just come back after a long outage', async () => {
  const { cluster } = harness.sim
  const node = cluster.nodes[2]!
  cutPower(cluster, node)
  await cluster.clock.advance(400)
  await passUpdate()
  // Its API answers before its first statistics arrive.
  node.bootGaps = { api: 0 }
  powerOn(cluster, node)
  while (node.bootAwaits !== 'ha') await cluster.clock.advance(1)

  expect(await listedStatus('node/pve3')).toBe('unknown')
  expect((await harness.say('vm create web2 node:pve3 --explain', 'admin')).error).toBeUndefined()
})
