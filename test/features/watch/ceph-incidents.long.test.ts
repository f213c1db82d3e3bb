import { beforeEach, expect, test } from 'vitest'
import type { Impact } from '../../../src/cluster/ha/prediction/impact.ts'
import { expectNodeLoss, separateExpected } from '../../../src/features/incidents/separate-expected.ts'
import { fillPool, pullDisk, reinsertDisk } from '../../../src/simulator/ceph/controls.ts'
import { addCeph } from '../../../src/simulator/ceph-scenario.ts'
import { OutageLab } from '../incidents/outage-lab.ts'

let lab: OutageLab
beforeEach(async () => {
  lab = await OutageLab.start({ nodeCount: 3, guests: [], pollSeconds: 10 })
  lab.sim.clock.pause = async () => {}
  addCeph(lab.sim)
  fillPool(lab.sim, 'vms', 0.02)
  await lab.pass(60)
})

const node = (number: number) => lab.sim.nodes[number - 1]!
const kinds = () => lab.events.map(({ kind }) => kind).filter((kind) => kind.startsWith('ceph.'))
const card = (language?: 'es') =>
  lab.card(
    lab.incidents.find(({ kind }) => kind.startsWith('ceph.')),
    language,
  )

test('an OSD that is back within minutes alerts nobody', async () => {
  pullDisk(lab.sim, node(2), '/dev/sdb')
  await lab.pass(180)
  reinsertDisk(lab.sim, node(2), '/dev/sdb')
  await lab.pass(300)
  expect(lab.events).toEqual([])
})

test('a failed disk is one incident, which says when redundancy is whole and stays open for the disk', async () => {
  pullDisk(lab.sim, node(2), '/dev/sdb')
  await lab.pass(360)
  expect(card().title).toBe('Data on Ceph is degraded: copies are missing')
  expect(card().text).toBe('Ceph osd.2 on pve2 is down.')
  lab.restartWorker()
  await lab.pass(480)
  expect(card()).toMatchObject({
    title: 'Ceph osd.2 on pve2 is down',
    text: expect.stringContaining('redundancy is whole again'),
  })
  reinsertDisk(lab.sim, node(2), '/dev/sdb')
  await lab.pass(60)
  expect(card('es')).toMatchObject({ state: 'ok', title: 'Resuelto: La redundancia de Ceph vuelve a estar completa' })
  expect(kinds().sort()).toEqual(['ceph.degraded', 'ceph.osd-down', 'ceph.osd-up', 'ceph.recovered'])
  expect(lab.incidents).toHaveLength(1)
})

test('a node that is off degrades data until it is back, which a shutdown has announced', async () => {
  lab.apply('cutPower', 'pve3')
  await lab.pass(420)
  lab.apply('powerOn', 'pve3')
  await lab.pass(240)
  expect(kinds()).toEqual(['ceph.degraded', 'ceph.recovered'])
  expect(lab.incidents).toHaveLength(1)
  expect(lab.card()).toMatchObject({ state: 'ok', text: expect.stringMatching(/^Data was degraded for \d+ min/) })

  const changes = expectNodeLoss({ node: 'pve3', kind: 'shutdown', predictions: [] } as unknown as Impact, {
    staysOff: true,
  })
  const events = lab.events.map((event) => ({ ...event, seenAt: Date.parse(event.at) }))
  const until = events[0]!.seenAt + 60_000
  const shown = { card: 'c', target: 'web:ops', thread: 'c', language: 'en' } as const
  const job = { job: 'j', cluster: 'main', changes, shown, from: 0, until, overBy: until, succeeded: true } as const
  const { unexpected } = separateExpected(events, [job], { expectedProblems: [], problems: [], now: lab.now() })
  expect(unexpected.filter(({ kind }) => kind.startsWith('ceph.'))).toEqual([])
})

test.each(['pve1', 'pve2'])('the loss of %s gives Ceph no incident of its own', async (name) => {
  const ceph = node(1).config.ceph!
  const raise = (code: string) => ceph.extraChecks.push({ code, severity: 'HEALTH_WARN', message: code, details: [] })
  lab.apply('cutPower', name)
  await lab.pass(60)
  for (const code of ['SLOW_OPS', 'FS_WITH_FAILED_MDS', 'MDS_ALL_DOWN']) raise(code)
  await lab.pass(840)
  lab.apply('powerOn', name)
  await lab.pass(120)
  ceph.extraChecks.length = 0
  await lab.pass(420)
  expect(lab.incidents).toMatchObject([{ subject: `node ${name}`, state: 'resolved' }])
})

test('the events that the watcher has held back say when their problems began', async () => {
  const cutAtMs = lab.now()
  node(1).config.ceph!.extraChecks.push({ code: 'MON_DISK_LOW', severity: 'HEALTH_WARN', message: '', details: [] })
  lab.apply('cutPower', 'pve3')
  await lab.pass(420)

  const held = lab.events.filter(({ kind }) => kind !== 'node.lost')
  expect(held.map(({ kind }) => kind)).toEqual(['quorum.margin', 'ceph.unhealthy', 'ceph.degraded'])
  for (const { beganAt } of held) expect(beganAt! - cutAtMs).toBeLessThan(60_000)
})

test('OSDs that are lost in two nodes are critical within two minutes', async () => {
  for (const number of [1, 2]) pullDisk(lab.sim, node(number), '/dev/sdb')
  await lab.pass(120)
  expect(card()).toMatchObject({ state: 'failed', event: { kind: 'ceph.unavailable' } })
})

test.each(['POOL_FULL', 'POOL_NEARFULL', 'MDS_ALL_DOWN', 'SLOW_OPS'])('a muted %s opens no incident', async (code) => {
  const ceph = node(1).config.ceph!
  ceph.extraChecks.push({ code, severity: 'HEALTH_WARN', message: code, details: [] })
  ceph.mutedChecks = [code]
  await lab.pass(360)
  expect(kinds()).toEqual([])
})

test('muting a check resolves its incident', async () => {
  const ceph = node(1).config.ceph!
  ceph.extraChecks.push({ code: 'POOL_FULL', severity: 'HEALTH_WARN', message: '1 pool(s) full', details: [] })
  await lab.pass(30)
  ceph.mutedChecks = ['POOL_FULL']
  await lab.pass(30)
  expect(card()).toMatchObject({ state: 'ok', title: 'Resolved: Ceph no longer reports that it is full' })
})

test('a pool that fills up is announced with its day, and is critical when it is full', async () => {
  const { backing } = node(1).config.ceph!.pools.find(({ name }) => name === 'vms')!
  fillPool(lab.sim, 'vms', 0.7)
  backing.growthBytesPerDay = backing.total * 0.04
  lab.restartWorker()
  await lab.pass(360)
  expect(card().state).toBe('warning')
  expect(card().text).toBe('At its present growth it is full around 8 Jan 2026.')
  fillPool(lab.sim, 'vms', 1)
  await lab.pass(30)
  expect(card()).toMatchObject({ state: 'failed', title: 'Ceph is full: guests that write to it hang' })
})

test('a full pool that stays nearly full keeps its incident', async () => {
  fillPool(lab.sim, 'vms', 1)
  await lab.pass(60)
  fillPool(lab.sim, 'vms', 0.91)
  await lab.pass(420)
  expect(lab.incidents).toMatchObject([{ state: 'open', alerts: 1 }])
  expect(card().title).toBe('Ceph is running out of space')
})
