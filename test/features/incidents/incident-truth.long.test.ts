import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Message } from '../../../src/core/message.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { WatchedCluster } from '../../fixtures/watched-cluster.ts'

let testRedis: TestRedis
beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

const field = (card: Message, name: string) => card.fields?.find((one) => one.name === name)?.value
const buttons = (card: Message) => card.actions?.map(({ label }) => label)

test('the incident of a failed node stays open until every guest runs again, also those that HA does not manage', async () => {
  const cluster = await WatchedCluster.start(testRedis)
  const card = async (channel?: 'guardia') => (await cluster.cards(channel))[0]!
  await cluster.addVm(100, 'web1', 'pve1', { ha: true })
  await cluster.addVm(102, 'db1', 'pve1')

  cluster.cutPower('pve1')
  await cluster.until('the card', async () => (await cluster.cards()).length > 0)
  const failed = await card()
  expect(failed.title).toBe('Node pve1 offline: 2 VMs affected')
  expect(failed.text).toMatch(/^web1 and db1 are down or unreachable since \d+ \w+, \d\d:\d\d UTC\.$/)
  expect(field(failed, 'What happens next')).toBe(
    'HA restarts web1 on another node in 2 to 4 minutes. db1 is not managed by HA and stays down.',
  )
  expect(field(failed, 'What to do')).toBe('Power on pve1, or check its network cable and switch.')
  expect(buttons(failed)).toEqual(['Acknowledge', 'Power on pve1', 'If pve1 stays down', 'Note'])
  const spanish = await card('guardia')
  expect(spanish.title).toBe('Nodo pve1 fuera de línea: afecta a 2 VM')
  expect(field(spanish, 'Qué pasará')).toMatch(/^HA reinicia web1 en otro nodo en 2 a 4 minutos\. db1 no tiene HA/)

  await cluster.until('the recovery', async () => /recovered/.test((await card()).title))
  expect((await card()).title).toBe('Node pve1 offline: 1 VM affected, 1 VM recovered elsewhere')
  expect((await card()).text).toMatch(
    /^db1 is down or unreachable since .*\. web1 has started on pve[23] \(downtime \d min( \d+ s)?\)\.$/,
  )

  cluster.powerOn('pve1')
  await cluster.until('that db1 is seen to be stopped', async () => /stopped/.test((await card()).title))
  await cluster.pass(200, 10)
  const waiting = await card()
  expect(waiting.title).toBe('Node pve1 is online again: 1 VM still stopped')
  expect(field(waiting, 'What happens next')).toBe('Nothing starts db1 automatically.')
  expect(waiting.actions).toContainEqual(expect.objectContaining({ id: 'run.vm.start.102', label: 'Start db1' }))

  await cluster.run('POST', '/nodes/pve1/qemu/102/status/start')
  await cluster.until('the end', async () => (await card()).state === 'ok')
  expect(await card()).toMatchObject({
    title: expect.stringMatching(/^Resolved: node pve1 was offline for \d min( \d+ s)?$/),
    text: expect.stringMatching(/^db1 and web1 are running\. Downtime: db1 \d+ min( \d+ s)?, web1 \d min( \d+ s)?\.$/),
  })

  // Minutes later the same node fails again: another card, which leads to the first one.
  const first = await cluster.only()
  await cluster.pass(120, 10)
  cluster.cutPower('pve1')
  await cluster.until('the second card', async () => (await cluster.cards()).length > 1)
  const [again, before] = await cluster.cards()
  expect((await cluster.incidents.get(again!.incident!))?.previous).toBe(first.id)
  expect(again!.state).toBe('failed')
  expect(before!.state).toBe('ok')
})

test('a node that is powered on while HA fences it: each change is reported once and in order', async () => {
  const cluster = await WatchedCluster.start(testRedis, 2)
  const { nodes } = cluster.lab.sim.cluster
  for (const [i, { name }] of nodes.entries()) await cluster.addVm(101 + i, `web${i + 1}`, name, { ha: true })
  const manager = nodes[0]!.config.ha.manager.master_node
  const { name: node } = nodes.find(({ name }) => name !== manager)!
  const guest = `vm:${101 + nodes.findIndex(({ name }) => name === node)}`
  for (const everySeconds of [2, 20]) {
    const before = (await cluster.events()).length
    cluster.cutPower(node)
    await cluster.pass(64, everySeconds)
    cluster.powerOn(node)
    await cluster.pass(160, everySeconds)
    const all = await cluster.announced(before)
    const order = [`node.lost ${node}`, `node.fencing ${node}`, `node.fenced ${node}`, `guest.recovered ${guest}`]
    if (everySeconds === 2) expect(all).toEqual([...order, `guest.running ${guest}`, `node.back ${node}`])
    expect(all.filter((one) => one.startsWith('node.'))).toEqual(
      ['lost', 'fencing', 'fenced', 'back'].map((kind) => `node.${kind} ${node}`),
    )
    // Back to where it was, for the next round.
    await cluster.call('POST', `/cluster/ha/resources/${guest}/migrate`, { node })
    await cluster.pass(160, 10)
  }
})

test('a VM that was migrated away just before its node failed is not listed as affected', async () => {
  const cluster = await WatchedCluster.start(testRedis, 3)
  await cluster.addVm(100, 'web1', 'pve1')
  await cluster.addVm(101, 'db1', 'pve1')
  const task = await cluster.lab.begin('POST', '/nodes/pve1/qemu/100/migrate', { target: 'pve2', online: 1 })
  while (task.endtime === undefined) await cluster.lab.sim.cluster.clock.advance(1)
  cluster.cutPower('pve1')
  await cluster.until('the card', async () => (await cluster.cards()).length > 0)
  expect((await cluster.only()).affected.map(({ name }) => name)).toEqual(['db1'])
})

test('a token that has lost its role is not blamed on the network', async () => {
  const cluster = await WatchedCluster.start(testRedis, 4)
  await cluster.call('PUT', '/access/acl', { path: '/', tokens: 'quorum@pve!read', roles: 'PVEAuditor', delete: 1 })
  await cluster.until('the card', async () => (await cluster.cards()).length > 0)
  const [card] = await cluster.cards()
  expect(card!.title).toBe('Cluster main cannot be read')
  expect(field(card!, 'What to do')).toMatch(/^Give the token its role again/)
})
