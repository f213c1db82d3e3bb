import { expect, test } from 'vitest'
import type { OwnJob } from '../../../src/core/work/own-work.ts'
import { kindsById } from '../../../src/features/health/checks.ts'
import { rulesByKind } from '../../../src/features/health/explained.ts'
import { pullDisk } from '../../../src/simulator/ceph/controls.ts'
import { addCeph } from '../../../src/simulator/ceph-scenario.ts'
import { visibleText } from '../../card-text.ts'
import { OutageLab } from '../incidents/outage-lab.ts'
import { addBareVm, addSoundVm, answerWith, configOf } from './healthy-cluster.ts'
import { open } from './open-health.ts'

/** A healthy cluster with Ceph, whose incidents come from the real watcher. */
async function openWatched() {
  const opened = await open()
  const { harness, sim, round } = opened
  const ceph = addCeph(sim)
  addSoundVm(sim, 100, { node: 'pve3', state: 'ha', keys: { scsi0: 'vms:vm-100-disk-0,size=1G' } })
  await sim.clock.advance(60)

  const lab = await OutageLab.watch(sim)
  harness.incidents.list = async () => lab.incidents
  const posts = async (wait?: () => Promise<void>) => (await round(wait)).map(({ message }) => visibleText(message))
  return { ...opened, ceph, lab, posts }
}

test('every rule belongs to a kind of finding', () => {
  expect([...rulesByKind.keys()].filter((id) => !kindsById.has(id))).toEqual([])
})

test('a lost node is told once: before its incident, during it, and by a round that ends after it', async () => {
  const { sim, lab, ceph, posts, health } = await openWatched()
  expect(await posts()).toEqual([])

  configOf(sim).backupJobs.get('nightly')!.node = 'pve3'
  lab.apply('cutPower', 'pve3')
  await sim.clock.advance(60)
  expect([await posts(), lab.incidents]).toEqual([[], []])

  await lab.pass(420)
  sim.nodes[0]!.hardware.disks[0]!.wearout = 5
  ceph.extraChecks.push({ code: 'RECENT_CRASH', severity: 'HEALTH_WARN', message: '1 daemon crashed', details: [] })
  const unrelated = await posts()
  expect(unrelated).toEqual([expect.stringContaining('Ceph in main: 1 finding'), expect.stringContaining('Disks')])
  expect(visibleText(await health())).toMatch(/Monitor down.*no enabled backup job/s)

  let hasReadCeph = false
  sim.intercept = (call, carryOut) => {
    if (call.path === '/cluster/ceph/status') hasReadCeph = true
    return carryOut()
  }
  let recovery: Promise<void> | undefined
  async function recover(): Promise<void> {
    lab.apply('powerOn', 'pve3')
    await lab.pass(300)
  }
  const late = await posts(async () => {
    if (hasReadCeph) recovery ??= recover()
    await recovery
  })
  expect([late, lab.incidents]).toMatchObject([[], [{ state: 'resolved' }]])

  // The VM has stayed on its new node, for which there is no enabled backup job.
  await sim.clock.advance(60)
  expect(await posts()).toEqual([expect.stringContaining('no enabled backup job')])
  await sim.clock.advance(900)
  expect(await posts()).toEqual([])
})

test('the first round leaves a failed disk to its incident, and posts it if it outlasts the incident', async () => {
  const { harness, sim, lab, posts } = await openWatched()
  pullDisk(sim, sim.nodes[1]!, '/dev/sdb')
  await lab.pass(90)
  expect([await posts(), lab.incidents]).toEqual([[], []])
  await lab.pass(420)
  expect([await posts(), lab.incidents.length]).toEqual([[], 1])

  const resolved = { at: new Date(lab.now()).toISOString(), by: 'web:ana' } as const
  harness.incidents.list = async () => [{ ...lab.incidents[0]!, state: 'resolved', resolved }]
  await sim.clock.advance(900)
  expect(await posts()).toEqual([expect.stringContaining('OSD')])
})

test('what a running job causes is posted only if it outlasts the job', async () => {
  const { harness, sim, lab, ceph, posts } = await openWatched()
  expect(await posts()).toEqual([])

  const running = { cluster: 'main', state: 'running', payload: {}, subjects: { changes: [], uses: [] } }
  const drill = { ...running, id: 'j-1', worker: 'drill' } as unknown as OwnJob
  const backup = { ...drill, id: 'j-2', worker: 'backup-run', subjects: { changes: ['guest:101'], uses: [] } }
  harness.jobs.views = [drill, backup] as never
  harness.services.work.listOutages = async () => [
    { job: drill, node: 'pve3', guests: ['vm:100'], untilMs: 0, isExpected: true },
  ]
  ceph.flags.add('noout')
  lab.apply('cutPower', 'pve3')
  for (const vmid of [101, 102]) addBareVm(sim, vmid)
  await sim.clock.advance(120)
  expect(await posts()).toEqual([expect.stringMatching(/1 finding.*app102/s)])
  await sim.clock.advance(900)
  expect(await posts()).toEqual([])

  lab.apply('powerOn', 'pve3')
  await sim.clock.advance(300)
  for (const job of [drill, backup]) Object.assign(job, { state: 'failed', endedAt: Date.now() - 120_000 })
  expect(await posts()).toEqual([expect.stringContaining('noout'), expect.stringContaining('app101')])
})

test('`health` does not offer the update that a job is running', async () => {
  const { harness, sim, health } = await open()
  answerWith(sim, /pve1\/version$/, { version: '9.2.99', release: '9.2', repoid: 'abcdef12' })

  const payload = { nodes: ['pve2'] }
  harness.jobs.views = [{ id: 'j-1', cluster: 'main', worker: 'node-update', state: 'running', payload } as never]
  const { title, fields = [], actions = [] } = await health('health versions')
  expect(fields[0]!.value).toMatch(/^pve2 runs .* Wait for job j-1/)
  expect(actions.flatMap(({ line }) => line?.match(/^node update.*/) ?? [])).toEqual(['node update pve3'])
  expect([title, fields.length]).toEqual([expect.stringMatching(/: 2 findings$/), 2])
})
