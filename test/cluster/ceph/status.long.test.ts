import { afterEach, beforeEach, expect, test } from 'vitest'
import { StoredSteps } from '../../../src/core/steps.ts'
import type { OwnJob } from '../../../src/core/work/own-work.ts'
import { fillPool, pullDisk, setMonitorBlocked } from '../../../src/simulator/ceph/controls.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { visibleText } from '../../card-text.ts'
import { fieldOf } from '../../commands/fixtures/ha-harness.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'

let harness: CommandHarness
beforeEach(async () => {
  harness = await CommandHarness.open({ scenario: 'ceph', speed: 0 })
  const { clock } = harness.sim.cluster
  clock.pause = clock.advance
  await advance(60)
})
afterEach(() => harness.close())

const node = (number: number) => harness.sim.cluster.nodes[number - 1]!
const advance = (seconds: number) => harness.sim.cluster.clock.advance(seconds)
const say = (line: string) => harness.say(line, 'admin')

test('a healthy Ceph shows its usage, the day on which it is full and slow disks', async () => {
  const ceph = node(1).config.ceph!
  fillPool(harness.sim.cluster, 'vms', 0.5)
  ceph.pools.find(({ name }) => name === 'vms')!.backing.growthBytesPerDay = 10 * 2 ** 30
  ceph.osds[3]!.latencyMs = 400
  await advance(20)
  const card = await say('ceph status')
  expect(card).toMatchObject({ state: 'ok', title: 'Ceph on main: healthy' })
  expect(fieldOf(card, 'Storage vms')).toMatch(/\(50 %\); full around .* by 10 ?G\w* a day/)
  expect(fieldOf(card, 'Slow OSDs')).toContain('osd.3 (pve2) 400 ms')
  expect(fieldOf(await say('status'), 'Ceph')).toBe('healthy · 6 of 6 OSDs up')
  expect(fieldOf(await say('impact pve1'), 'Ceph')).toContain('2 of 3 copies would remain')
})

test('after a disk has failed, no other node is stopped and no drill runs until the data has recovered', async () => {
  fillPool(harness.sim.cluster, 'vms', 0.1)
  pullDisk(harness.sim.cluster, node(2), '/dev/sdb')
  await advance(60)
  for (const line of ['node reboot pve1', 'node shutdown pve3'])
    expect((await say(line)).error?.code).toBe('ceph-unsafe')
  for (const line of ['drill run pve1', 'drill run pve2'])
    expect((await say(line)).error?.says).toContain('Data on Ceph is degraded')
  expect((await say('impact pve1')).state).toBe('failed')
  expect((await say('node shutdown pve2')).state).toBe('waiting')
  await advance(620)
  expect((await say('ceph status')).text).toMatch(/Recovery: \d+ % .* about \d+ min/)
  await advance(900)
  expect((await say('node reboot pve1')).state).toBe('waiting')
  const card = await say('ceph estado')
  expect(card).toMatchObject({ state: 'warning', text: expect.stringContaining('La redundancia está completa') })
  expect(fieldOf(card, 'OSD caídos')).toContain('`ceph osd replace 2`')
})

test('while an OSD is down, the size that Ceph overstates is not shown', async () => {
  pullDisk(harness.sim.cluster, node(2), '/dev/sdb')
  await advance(60)
  expect(fieldOf(await say('ceph status'), 'Storage vms')).toMatch(/^Size and usage unknown/)
})

test('a muted check is shown only if it decides whether a node may stop', async () => {
  const ceph = node(1).config.ceph!
  ceph.extraChecks.push({ code: 'POOL_FULL', severity: 'HEALTH_WARN', message: '1 pool(s) full', details: [] })
  ceph.mutedChecks = ['POOL_FULL', 'MON_DOWN']
  expect((await say('ceph status')).state).toBe('ok')

  setMonitorBlocked(harness.sim.cluster, node(3), true)
  await advance(20)
  expect(fieldOf(await say('ceph status'), 'MON_DOWN')).toContain('muted in Ceph, but counts')
})

test('a node with missing copies is not removed from the cluster', async () => {
  cutPower(harness.sim.cluster, node(3))
  await advance(300)
  expect((await say('cluster remove pve3 unplugged:yes')).error?.code).toBe('leave-ceph-copies')
  expect(fieldOf(await say('ceph status'), 'OSDs down')).toBe('osd.4 (pve3), osd.5 (pve3)')
})

test('while Ceph does not answer, cards say so and no node is stopped', async () => {
  for (const number of [2, 3]) setMonitorBlocked(harness.sim.cluster, node(number), true)
  await advance(60)
  expect(await say('ceph status')).toMatchObject({ state: 'failed', text: expect.stringContaining('no quorum') })
  expect((await say('node reboot pve1')).error?.says).toContain('It is unknown')
  expect((await say('drill run pve1')).error?.says).toContain('It is unknown')
})

function runJob(worker: string, payload: object): OwnJob {
  const job = { id: 'j-1', cluster: 'main', worker, payload, title: 'Work', requester: 'web:ana', state: 'running' }
  harness.jobs.views = [job as never]
  return job as OwnJob
}

test('in a drill, only what the drill does not explain keeps its advice', async () => {
  node(1).config.ceph!.flags.add('noout')
  cutPower(harness.sim.cluster, node(3))
  await advance(120)

  const job = runJob('drill', { node: 'pve3', kind: 'power' })
  harness.services.work.listOutages = async () => [{ job, node: 'pve3', guests: [], untilMs: 0, isExpected: true }]
  expect(visibleText(await say('ceph status')), "a person's flag stays").toContain('clear them')

  harness.jobs.readSteps = async () => new StoredSteps({ noout: { result: 'job' } })
  const card = await say('ceph status')
  expect(visibleText(card)).toContain('pve3: A job is working on it: “Work”')
  expect(visibleText(card).match(/Next step: .{12}/g)).toEqual(Array(5).fill('Next step: Wait for job'))

  pullDisk(harness.sim.cluster, node(2), '/dev/sdb')
  await advance(60)
  const shown = await say('ceph status')
  expect(fieldOf(shown, 'OSD_DOWN')).toContain('Leave pve3 to job j-1. Power on its node')
  expect(fieldOf(shown, 'MON_DOWN')).toContain('Wait for job j-1')
})

test('an OSD that is being replaced is not offered for replacement', async () => {
  pullDisk(harness.sim.cluster, node(2), '/dev/sdb')
  await advance(60)
  runJob('ceph-osd-replace', { osdId: 2 })
  expect(visibleText(await say('ceph status'))).not.toMatch(/ceph osd replace|Power on|Bring back/)
  runJob('ceph-osd-replace', { osdId: 3 })
  expect(visibleText(await say('ceph status'))).toContain('ceph osd replace 2')
})

test('`ceph setup` is not advised while it runs', async () => {
  node(1).config.ceph!.pools.length = 0
  expect(visibleText(await say('ceph status'))).toContain('`ceph setup`')
  runJob('ceph-setup', {})
  expect((await say('ceph status')).text).toMatch(/^Ceph has no pool yet.\nA job is working on it: [^`]*$/)
})
