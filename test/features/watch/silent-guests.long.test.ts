/** Further cases of guests that run and do not answer. signals.test.ts has the basic ones. */
import { describe, expect, test } from 'vitest'
import { escalationSteps } from '../../../src/features/incidents/faults/urgency.ts'
import { findVerdict } from '../../../src/features/watch/signals/signals.ts'
import { PveError } from '../../../src/proxmox/errors/errors.ts'
import { crashGuest, hangGuest, stopGuestAgent } from '../../../src/simulator/faults/guest-faults.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { startTask } from '../../../src/simulator/system/tasks.ts'
import { OutageLab } from '../incidents/outage-lab.ts'
import { describeCoverage, listFindings, listKinds, openWindow, path, reportSeconds, startLab } from './signal-lab.ts'

describe('a guest that hangs', () => {
  test('is not reported if it is the copy of a restore test', async () => {
    const lab = await startLab([100, 101], ({ sim }) => {
      sim.nodes[0]!.config.guests.get(100)!.keys.tags = 'restored;quorum-restore-test'
    })
    hangGuest(lab.sim, 100)
    await lab.pass(reportSeconds)
    expect(listKinds(lab)).toEqual([])
  })

  test('is a warning for the channel alone if it has only an agent', async () => {
    const lab = await startLab([])
    hangGuest(lab.sim, 100)
    await lab.pass(reportSeconds)

    const steps = [0, 600_000].map((afterMs) => ({ afterMs, notify: ['channel', 'person', 'pager'] as const }))
    const policy = { critical: steps, warning: steps, info: steps }
    expect(lab.card().title).toBe('The guest agent of VM 100 (app100) does not answer')
    expect(escalationSteps(lab.incidents[0]!, { policy } as never)).toEqual([{ afterMs: 0, notify: ['channel'] }])
  })

  test('is reported by a worker that has never seen it answer', async () => {
    const lab = await startLab([])
    hangGuest(lab.sim, 100)
    lab.restartWorker()
    await lab.pass(reportSeconds)
    lab.restartWorker()
    await lab.pass(30)

    expect(listKinds(lab)).toEqual(['guest.agent-silent'])
  })

  test('stays reported while its probe shows nothing, but the old reading is no longer used', async () => {
    const lab = await startLab([100], (unstarted) => stopGuestAgent(unstarted.sim, 100))
    hangGuest(lab.sim, 100)
    await lab.pass(reportSeconds)
    lab.probeOutcome = 'certificate'
    await lab.pass(660)

    expect(lab.incidents).toMatchObject([{ state: 'open' }])
    expect(findVerdict(lab.signals, 'vm:100')).toBeUndefined()
    expect(listFindings(lab)).toEqual(['probe-certificate'])
  })

  test.each([
    ['is stopped', (lab: OutageLab) => lab.call('POST', `${path}/status/stop`), 'guest.off', 'resolved'],
    ['crashes', (lab: OutageLab) => crashGuest(lab.sim, 100), 'guest.died', 'open'],
  ])('is no longer silent when it %s', async (_, end, kind, state) => {
    const lab = await startLab([100])
    hangGuest(lab.sim, 100)
    await lab.pass(reportSeconds)
    await end(lab)
    await lab.pass(80)

    expect(listKinds(lab)).toEqual(['guest.silent', kind])
    expect(lab.incidents).toMatchObject([{ state }])
  })

  test('is reported although somebody has its console open', async () => {
    const lab = await startLab([100])
    startTask(lab.sim, lab.sim.nodes[0]!, { type: 'vncproxy', id: '100', user: 'root@pam' }, (task) => task.sleep(900))
    hangGuest(lab.sim, 100)
    await lab.pass(reportSeconds)

    expect(listKinds(lab)).toEqual(['guest.silent'])
  })
})

describe('nothing is reported', () => {
  const excuses: Record<string, (lab: OutageLab) => unknown> = {
    'with a lock': (lab) => Object.assign(lab.configOf(100), { lock: 'backup' }),
    'with a task': ({ sim }) =>
      void startTask(sim, sim.nodes[0]!, { type: 'qmmove', id: '100', user: 'root@pam' }, (task) => task.sleep(900)),
    'that is paused': (lab) => lab.call('POST', `${path}/status/suspend`),
    'that is left out': (lab) => lab.excluded.push('vm:100'),
    'whose node is in maintenance': (lab) => openWindow(lab, { node: 'pve1' }),
    'that is muted': (lab) =>
      openWindow(lab, { guest: { sid: 'vm:100', title: 'app100', seenAtSeconds: lab.now() / 1000 } }),
    async 'that has just been reset'(lab) {
      await lab.call('POST', `${path}/status/reset`)
      await lab.pass(2)
    },
  }

  test.each(Object.entries(excuses))('of a guest %s', async (_, excuse) => {
    const lab = await startLab([100])
    await excuse(lab)
    hangGuest(lab.sim, 100)
    await lab.pass(reportSeconds)

    expect(listKinds(lab)).toEqual([])
  })

  test('of a new guest that got the VMID while no worker ran', async () => {
    const lab = await startLab([100])
    const replacement = [
      ['POST', `${path}/status/stop`, {}],
      ['DELETE', path, {}],
      ['POST', '/nodes/pve1/qemu', { vmid: 100, name: 'app100', agent: 1, tags: 'no-boot' }],
      ['POST', `${path}/status/start`, {}],
    ] as const
    for (const [method, target, params] of replacement) {
      await lab.call(method, target, params)
      await lab.sim.clock.advance(15)
    }
    lab.restartWorker()
    await lab.pass(600)

    expect(listKinds(lab)).toEqual([])
  })

  test('while Proxmox answers with another error', async () => {
    const lab = await startLab([])
    const failure = { endpoint: 'pve1', status: 596, reason: 'timeout', text: 'Connection timed out', fields: {} }
    lab.proxmox.pingAgent = () => Promise.reject(new PveError({ method: 'GET', path }, failure))
    await lab.pass(reportSeconds)

    expect(listKinds(lab)).toEqual([])
    expect(describeCoverage(lab)).toContain('2 whose agent or probe could not be asked')
  })

  test('of a probe whose entry fits several clusters, except in health', async () => {
    const lab = await startLab([100], (unstarted) => stopGuestAgent(unstarted.sim, 100))
    lab.probeOutcome = 'ambiguous'
    await lab.pass(reportSeconds)

    expect(listKinds(lab)).toEqual([])
    expect(listFindings(lab)).toEqual(['probe-ambiguous'])
  })

  test('of a stopped agent while the probe answers, except in health', async () => {
    const lab = await startLab([100])
    stopGuestAgent(lab.sim, 100)
    await lab.pass(reportSeconds)

    expect(listKinds(lab)).toEqual([])
    expect(listFindings(lab)).toEqual(['agent-stopped'])
  })
})

test('no agent is asked before Proxmox VE 9', async () => {
  const lab = await startLab([], ({ proxmox }) => {
    proxmox.nodeVersion = async () => '8.4.1'
    proxmox.pingAgent = () => expect.unreachable()
  })
  await lab.pass(60)

  expect(describeCoverage(lab)).toContain('2 on Proxmox VE before 9')
})

test("probes that all fail together are one card about Quorum's own network", async () => {
  const lab = await startLab([100, 101])
  lab.probeOutcome = 'miss'
  await lab.pass(420)
  expect(lab.card().title).toBe("All 2 probes fail at once: Quorum's own network may be at fault")
  expect(listFindings(lab)).toEqual(['probes-silent'])

  lab.probeOutcome = undefined
  await lab.pass(80)
  expect(listKinds(lab)).toEqual(['probes.silent', 'probes.back'])
  expect(lab.incidents).toMatchObject([{ state: 'resolved' }])
})

test('probes that keep ending in an error fail the turn', async () => {
  const lab = await startLab([100])
  lab.probeError = new Error('a bug')
  await expect(lab.pass(300)).rejects.toThrow('The last 3 probe questions ended in an error.')
})

test('after a failover, a guest with an agent answers again, and one without has only started', async () => {
  const lab = await OutageLab.start({ nodeCount: 3, guests: [], probed: [], pollSeconds: 6 })
  addGuest(lab.sim, { vmid: 100, name: 'web', node: 'pve1', state: 'ha', keys: { agent: '1' } })
  addGuest(lab.sim, { vmid: 101, name: 'db', node: 'pve1', state: 'ha', keys: {} })
  addGuest(lab.sim, { vmid: 102, name: 'copy', node: 'pve1', state: 'running', keys: { tags: 'quorum-restore-test' } })
  await lab.pass(90)
  lab.apply('cutPower', 'pve1')
  await lab.pass(330)

  expect(lab.incidents.map(({ affected }) => affected.map(({ name }) => name).sort())).toEqual([['db', 'web']])
  expect(lab.card().text).toMatch(/web answers again on pve\d \(downtime/)
  expect(lab.card().text).toMatch(/db has started on pve\d \(downtime/)

  // The card has room for the screen once it has no button to power the node on.
  lab.incidents[0]!.manualPowerNodes = ['pve1']
  expect(lab.card().actions?.filter(({ id }) => id.includes('screen'))).toMatchObject([{ label: 'Screen of db' }])
})
