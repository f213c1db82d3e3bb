/**
 * What a drill does and claims once its node is back, if the boot stalls, a guest changes or Proxmox doesn't answer.
 * To save time, a test runs one drill up to a late step, and then resumes it from there several times.
 */
import { expect, test } from 'vitest'
import type { Snapshot } from '../../../src/features/drills/job/observe.ts'
import type { Drill } from '../../../src/features/drills/job/prepare.ts'
import { verifyRecovery } from '../../../src/features/drills/job/verify.ts'
import { Reply } from '../../../src/simulator/base/reply.ts'
import { pullDisk } from '../../../src/simulator/ceph/controls.ts'
import { addCeph } from '../../../src/simulator/ceph-scenario.ts'
import { crashGuest } from '../../../src/simulator/faults/guest-faults.ts'
import { startTask } from '../../../src/simulator/system/tasks.ts'
import { fakeSteps } from '../../commands/fixtures/fake-steps.ts'
import { SteppedDrill } from './stepped-drill.ts'

const shutdown = 'drill run pve2 accept:db'
const unverified = expect.stringMatching(/^It is unknown whether everything is as before: /)
const startDb = 'Then start the guest that HA does not manage: vm start 102'
const oldMayRun = 'old (vm:105) was off before the drill. It has onboot, so the boot of pve2 may start it.'
const oldRuns = 'old (vm:105) was off before the drill and is running now. To shut it down: vm shutdown 105'

const openWithOld = () => SteppedDrill.open((drill) => drill.addGuest('vm:105', 'old', 'stopped', { onboot: '1' }))

/** Runs a drill until `step`, and returns a function that resumes it there, with some results already stored. */
async function runUntil(drill: SteppedDrill, step: string, line = shutdown) {
  drill.stepSeconds = 15
  drill.site.beforeStep.set(step, () => new Promise(() => drill.crash()))
  expect(await drill.run(line)).toBeUndefined()
  drill.site.beforeStep.clear()

  const { steps } = drill
  return async (stored: SteppedDrill['steps'] = {}) => {
    drill.steps = { ...structuredClone(steps), ...stored }
    return (await drill.start())!
  }
}

const stalledAt = (awaits: string) => ({ boot: { result: { verdict: 'stalled', awaits } } })

test('after a stalled boot, the guests without HA are started only if the API of the node answers', async () => {
  const drill = await openWithOld()
  const resume = await runUntil(drill, 'boot')
  await drill.pass(120)

  for (const stage of ['vote', 'api']) {
    const { error, report } = await resume(stalledAt(stage))
    expect(error?.code).toBe('boot-stalled')
    expect(drill.list(/status\/start/)).toEqual([])
    expect(report.left).toEqual(['pve2 is online.', startDb, oldRuns])
    expect(report.guests.map(({ end }) => end)).toEqual(['pve3', undefined])
    expect(drill.events.at(-1)).toMatchObject({ kind: 'guest.left-off', guest: 'vm:102' })
  }

  // The report is saved even if the guests cannot be read.
  drill.failing = /^GET \/cluster\/(?:resources|tasks)/
  await expect(resume(stalledAt('api'))).rejects.toThrow()
  expect(drill.site.harness.drills.reports).toMatchObject([{ verdict: 'failed', settled: false, left: [unverified] }])

  drill.failing = undefined
  const { error, report } = await resume(stalledAt('ha'))
  expect(error).toMatchObject({ code: 'boot-stalled', values: { cause: expect.stringContaining('its HA service') } })
  expect(drill.list(/status\/start/)).toEqual(['POST /nodes/pve2/qemu/102/status/start'])
  expect(report.left).toEqual(['pve2 is online.', oldRuns])
})

test('a start that fails is reported, unless somebody else has started the guest meanwhile', async () => {
  const drill = await SteppedDrill.open()
  const resume = await runUntil(drill, 'restart')
  const { cluster } = drill.site.harness.sim
  const intercept = cluster.intercept!
  const failStart = (beforeFailing: (carryOut: () => Promise<unknown>) => Promise<unknown>) => {
    cluster.intercept = async (call, carryOut) => {
      if (!call.path.endsWith('/102/status/start')) return intercept(call, carryOut)
      await beforeFailing(carryOut)
      const task = startTask(cluster, cluster.nodes[1]!, { type: 'qmstart', id: '102', user: 'root@pam' }, () => {
        throw new Error('start failed')
      })
      return new Reply(task.upid)
    }
  }
  const listFailedStarts = async () => JSON.stringify((await resume()).report).match(/start failed/g) ?? []

  failStart(async () => {})
  expect(await listFailedStarts()).not.toEqual([])

  failStart(async (carryOut) => {
    await carryOut()
    await drill.pass(20)
  })
  expect(await listFailedStarts()).toEqual([])
})

test('the cluster only counts as being as before if the last look shows each guest as it was', async () => {
  const drill = await openWithOld()
  const resume = await runUntil(drill, 'verify#final')
  expect((await resume()).report).toMatchObject({ settled: true, left: [] })

  for (const failing of [/^GET \/cluster\/tasks/, /^GET \/nodes\/pve2\/qemu$/]) {
    drill.failing = failing
    expect((await resume()).report, String(failing)).toMatchObject({ settled: false, left: [unverified, oldMayRun] })
  }
  drill.failing = undefined

  const unread = { stop: { result: { isKnown: false, reason: { kind: 'no-answer' } } } }
  expect((await resume(unread)).report).toMatchObject({ settled: false, left: [unverified, oldMayRun] })

  crashGuest(drill.site.cluster, 102)
  await drill.site.harness.proxmox.guestPower({ node: 'pve2', kind: 'qemu', vmid: 105 }, 'start')
  await drill.pass(30)
  expect((await resume()).report).toMatchObject({
    settled: false,
    left: ['Not as before: vm:102, vm:105. See: status', startDb, oldRuns],
  })
})

test('a drill says so if noout may still be set, or if Ceph has not recovered in ten minutes', async () => {
  const drill = await SteppedDrill.open(({ site }) => addCeph(site.cluster))
  const resume = await runUntil(drill, 'redundancy')
  const { flags } = drill.site.config.ceph!
  const mayBeSet = [expect.stringMatching(/^Ceph: .* The Ceph flag noout may still be set/)]

  drill.ignored = /noout/
  expect((await resume()).outcome?.warnings).toEqual(mayBeSet)
  expect([...flags]).toContain('noout')

  drill.ignored = undefined
  drill.site.beforeStep.set('redundancy#read-back', () => (drill.failing = /^GET \/cluster\/ceph\/flags/))
  expect((await resume()).outcome?.warnings).toEqual(mayBeSet)
  drill.site.beforeStep.clear()
  drill.failing = undefined

  flags.add('noout')
  pullDisk(drill.site.cluster, drill.site.node(1), '/dev/sdb')
  await drill.pass(40)
  drill.stepSeconds = 150
  const { clock } = drill.site.cluster
  const beganAt = clock.now()
  const notWhole = [expect.stringMatching(/^Ceph: .* and is removed\. `ceph status`$/)]
  expect((await resume()).outcome?.warnings).toEqual(notWhole)
  expect(Math.round((drill.timesOf('PUT /cluster/ceph/flags/noout').at(-1)! - beganAt) / 60)).toBe(10)
  expect([...flags]).not.toContain('noout')

  // An abort ends the wait at once.
  drill.stopRequest = { by: 'web:ana' }
  const abortedAt = clock.now()
  expect((await resume()).outcome?.warnings).toEqual(notWhole)
  expect(clock.now() - abortedAt).toBeLessThan(150)
})

const inState = (state: string) => ({ services: { 'vm:100': { node: 'pve3', state } } })

test.each<[string, Partial<Snapshot> | undefined, string[], boolean]>([
  ['all is as before', {}, [], true],
  ['HA migrates the guest', inState('migrate'), ['vm:100'], false],
  ['HA relocates it', inState('relocate'), ['vm:100'], false],
  ['HA has frozen it', inState('freeze'), ['vm:100'], false],
  ['HA waits for the fencing', inState('fence'), ['vm:100'], false],
  ['HA recovers it', inState('recovery'), ['vm:100'], false],
  ['HA has given up on it', inState('error'), ['vm:100'], true],
  ['the node is offline', { online: ['pve3'] }, ['pve2'], false],
  ['the node lacks its HA lock', { awaitingLock: ['pve2'] }, [], false],
  ['another node lacks its HA lock', { awaitingLock: ['pve3'] }, [], true],
  ['the cluster does not answer', undefined, [], false],
])('the wait for the recovery when %s', async (_, differences, missing, isOver) => {
  const running = { 'vm:100': { node: 'pve3', uptime: 30 } }
  const snapshot = { now: 1100, online: ['pve2', 'pve3'], running, tasks: [], ...inState('started'), ...differences }
  let verdict: unknown
  const drill = {
    context: {
      payload: { node: 'pve2' },
      step: fakeSteps(),
      pollUntil: async (look: () => Promise<unknown>) => (verdict = await look()),
    },
    observer: { takeSnapshot: async () => (differences ? snapshot : Promise.reject(new Error('no answer'))) },
    failedStarts: { announceTasks: async () => {}, lines: [] },
    baseline: { impact: { node: 'pve2', predictions: [] } },
    guests: [{ sid: 'vm:100' }],
  } as unknown as Drill

  const { verification } = await verifyRecovery(drill, { guests: {}, timeline: [] }, { at: 1000, node: 'never-down' })

  expect(verdict === 'done').toBe(isOver)
  expect(verification).toMatchObject({ missing, at: differences ? 1100 : 1000 })
  expect(verification.unread === undefined).toBe(differences !== undefined)
})
