/** What a drill of each kind does to the cluster, what it measures, and which verdict it reports. */
import { expect, test } from 'vitest'
import { pullDisk } from '../../../src/simulator/ceph/controls.ts'
import { addCeph } from '../../../src/simulator/ceph-scenario.ts'
import { crashGuest, haltVm } from '../../../src/simulator/faults/guest-faults.ts'
import { setStorageNetwork } from '../../../src/simulator/faults/storage-network.ts'
import { startTask } from '../../../src/simulator/system/tasks.ts'
import { SteppedDrill, shutdownRequest } from './stepped-drill.ts'

/** Asserts that a reported time is within `tolerance` seconds of what happened in the simulator. */
function expectNear(reported: number | undefined, actual: number | undefined, tolerance = 2): void {
  expect(Math.abs(reported! - actual!), `${reported} for ${actual}`).toBeLessThanOrEqual(tolerance)
}

test('a shutdown drill measures each guest, and leaves the cluster as it found it', async () => {
  const drill = await SteppedDrill.open((drill) => {
    drill.site.config.ha.resources.get('vm:100')!.keys.failback = '1'
    drill.addGuest('ct:101', 'dns', 'ha')
    drill.site.config.ha.rules.set('dns', {
      rule: 'dns',
      type: 'node-affinity',
      order: 2,
      keys: { resources: 'ct:101', nodes: 'pve1:1,pve2:1' },
    })
    drill.addGuest('ct:103', 'cache', 'running')
    drill.addGuest('vm:104', 'app', 'running', { onboot: '1' })
    drill.addGuest('vm:105', 'old', 'stopped', { onboot: '1' })
    drill.addGuest('vm:106', 'spare', 'stopped')
    drill.addGuest('vm:300', 'build', 'running', {}, 'pve3')
    // A start that failed before the drill is none of its business.
    const start = { type: 'qmstart', id: '100', user: 'root@pam' }
    startTask(drill.site.cluster, drill.site.node(1), start, () => Promise.reject(new Error('got timeout')))
  })
  drill.probes = { 'vm:100': 10, 'vm:102': Number.POSITIVE_INFINITY }

  const { outcome, report } = await drill.run('drill run pve2 accept:db,cache,app')

  expect(drill.list(/^(?:drill|switch|power|POST|PUT|pve|no alert|alert)/)).toEqual([
    'drill.started pve2',
    'switch armed',
    shutdownRequest,
    'pve2 stopping',
    'pve2 off',
    'power pve2 on',
    'pve2 booting',
    'pve2 on',
    'POST /nodes/pve2/qemu/102/status/start',
    'POST /nodes/pve2/lxc/103/status/start',
    'POST /nodes/pve2/qemu/105/status/shutdown',
    'no alert',
    'drill.ended pve2',
  ])
  expect(drill.audited).toEqual(['dead-man switch: lab starts pve2', shutdownRequest, 'power pve2 on'])
  expect(drill.secondsBetween('100 started on pve3', 'power pve2 on')).toBeGreaterThan(0)
  const onPve2 = { 100: 'pve2', 102: 'pve2', 103: 'pve2', 104: 'pve2' }
  expect(drill.listRunning()).toEqual({ ...onPve2, 101: 'pve1', 200: 'pve1', 300: 'pve3' })
  // The next drill would be refused until HA has its lock on the node again.
  expect(drill.site.config.ha.lrm.get('pve2')?.state).toBe('active')

  expect(report).toMatchObject({ node: 'pve2', kind: 'shutdown', by: 'web:operator', verdict: 'passed' })
  expect(report).toMatchObject({ settled: true, left: [], stoppedAgain: ['old'] })
  const guests = Object.fromEntries(report.guests.map((guest) => [guest.name, guest]))
  expect(Object.keys(guests).sort()).toEqual(['app', 'cache', 'db', 'dns', 'web'])
  const predicted = { outcome: 'moves', to: 'pve3', home: 'pve2', within: 240 }
  expect(guests.web).toMatchObject({ predicted, from: 'pve2', to: 'pve3', end: 'pve2', signal: 'answers' })
  expect(guests.dns).toMatchObject({ to: 'pve1', end: 'pve1' })
  expect(guests.db).toMatchObject({ end: 'pve2', probeSilent: true })
  for (const { sid, to = 'pve2', downSeconds, uncertaintySeconds } of report.guests) {
    const vmid = sid.slice(3)
    expectNear(downSeconds, drill.secondsBetween(`${vmid} shut-down on pve2`, `${vmid} started on ${to}`))
    expect(uncertaintySeconds).toBe(2)
  }
  expectNear(guests.web!.probeSeconds, guests.web!.downSeconds! + 10, 6)

  expectNear(report.startedAt, drill.timesOf(shutdownRequest)[0])
  expectNear(report.lostAt, drill.timesOf('pve2 off')[0], 7)
  expectNear(report.backAt, drill.timesOf('pve2 on')[0], 9)
  expectNear(report.endedAt, drill.timesOf('drill.ended pve2')[0])
  const timeline = report.timeline.map(({ what }) => what)
  expect(timeline.filter((what) => !/starting|ct:101/.test(what))).toEqual([
    'pve2 shutdown',
    'pve2 offline',
    'vm:100 started @ pve3',
    'pve2 online',
    'as before',
  ])

  expect(outcome?.values?.title).toMatch(
    /^Drill passed: node pve2 shut down, 2 guests started; longest downtime \d+ s$/,
  )
  expect(outcome?.summary?.text).toMatch(
    /web moved to pve3, as predicted, and now runs on pve2\..* pve2 is back\. After a power loss/,
  )
  expect(outcome?.summary?.text).toContain('dns moved to pve1, as predicted.')
  expect(outcome).toMatchObject({ warnings: [], image: {}, actions: [{ line: `drill report ${report.id}` }] })
  expect(drill.thread.has('report')).toBe(false)
  expect([...drill.cardLines].join('\n')).toMatch(
    /dns, web: down or unreachable \(pve2 is offline\).*web: running \(pve3\)/s,
  )
  expect(drill.events).toEqual([])
  expect(drill.expected).toMatchObject({ forMs: 3600_000, changes: { 0: { nodes: ['pve2'] } } })
})

test.each([
  {
    kind: 'power',
    restore: 'redfish',
    requests: ['power pve2 off', 'power pve2 on'],
    audited: ['power pve2 off', 'power pve2 on'],
    down: ['power pve2 off', '100 started on pve3'],
    title: /^Drill passed: node pve2 lost power, web (?:started|answers again); downtime 2 min/,
  },
  {
    kind: 'network',
    restore: 'lab',
    requests: ['network pve2 cut', 'network pve2 up', 'power pve2 on'],
    audited: ['network pve2 off', 'network pve2 on'],
    down: ['network pve2 cut', '100 started on pve3'],
    title: /^Drill passed: node pve2 lost its network, web (?:started|answers again); downtime 2 min/,
  },
  {
    kind: 'reboot expect:nothing',
    restore: 'person',
    requests: ['POST /nodes/pve2/status reboot'],
    audited: ['POST /nodes/pve2/status reboot'],
    down: ['100 shut-down on pve2', '100 started on pve2'],
    title: /^Drill passed: node pve2 rebooted/,
  },
] as const)('kind:$kind causes that fault once, undoes it and measures the downtime', async (expected) => {
  const drill = await SteppedDrill.open()
  drill.restore = expected.restore

  const { outcome, report } = await drill.run(`drill run pve2 accept:db kind:${expected.kind}`)

  expect(drill.list(/^(?:power|network|posted person|POST \/nodes\/pve2\/status)/)).toEqual(expected.requests)
  expect(drill.audited.slice(1)).toEqual(expected.audited)
  expect(outcome?.values?.title).toMatch(expected.title)
  expectNear(report.guests[0]!.downSeconds, drill.secondsBetween(expected.down[0], expected.down[1]), 3)
  expect(report.guests[0]!.uncertaintySeconds).toBeLessThanOrEqual(3)
  expect(drill.listRunning()[102]).toBe('pve2')
})

test('kind:migrate shuts the node down without downtime, also without a watcher, and Wake-on-LAN starts it', async () => {
  const drill = await SteppedDrill.open(({ site }) => {
    site.config.options.ha = 'shutdown_policy=migrate'
    site.node(2).wakeonlan = '02:00:00:00:00:02'
  })
  drill.restore = 'wake'
  drill.hasWatcher = false

  const { outcome, report } = await drill.run('drill run pve2 accept:db kind:migrate')

  expect(drill.list(/^(?:power|POST \/nodes\/pve2\/\w+\b(?!\/))/)).toEqual([
    shutdownRequest,
    'POST /nodes/pve2/wakeonlan',
  ])
  expect(outcome?.values?.title).toBe('Drill passed: node pve2 shut down, no downtime')
  expect(report.guests[0]).toMatchObject({ to: 'pve3', downSeconds: 0, predicted: { within: 60 } })
})

test('kind:storage cuts the storage off for 90 s, and reports how long the guest on it hung', async () => {
  const drill = await SteppedDrill.open((drill) => drill.addGuest('vm:105', 'old', 'stopped', { onboot: '1' }))
  drill.probes = { 'vm:100': 0, 'vm:102': 0 }

  const { outcome, report } = await drill.run('drill run pve2 kind:storage storage:storage')

  expect(drill.list(/^(?:power|network|Storage|POST|pve)/)).toEqual(['Storage pve2 cut', 'Storage pve2 up'])
  expect(drill.audited).toEqual([
    'dead-man switch: lab gives Storage back to pve2',
    'storage Storage @ pve2 off',
    'storage Storage @ pve2 on',
  ])
  drill.expectDelay('Storage pve2 cut', 'Storage pve2 up', 90)
  expect(drill.expected?.changes).toMatchObject([{ nodes: ['pve2'], storages: ['Storage'] }])
  expect(outcome?.values?.title).toMatch(/^Drill passed: node pve2 lost storage Storage, no answer for 9\d s$/)
  expect(report.guests).toMatchObject([{ verdict: 'as-predicted' }, { verdict: 'as-predicted', probeSeconds: 0 }])
})

test('a drill waits for the service of a guest that starts last, and counts that time as downtime', async () => {
  const drill = await SteppedDrill.open()
  drill.probes = { 'vm:100': 0 }
  drill.after('100 shut-down on pve2', () => (drill.probes['vm:100'] = 120))

  const { outcome, report } = await drill.run('drill run pve2 accept:db kind:reboot expect:nothing')

  expect(outcome?.warnings).toEqual([])
  drill.expectDelay('100 started on pve2', 'drill.ended pve2', 120)
  const web = report.guests.find(({ name }) => name === 'web')!
  expect(web.signal).toBe('answers')
  expectNear(web.probeSeconds, web.downSeconds! + 120, 6)
})

test.each([
  ['five minutes after its guest has started', undefined, 300],
  ['when a user aborts the drill', { by: 'web:ana' }, 100],
])('the wait for a service that never answers ends %s', async (_when, stopRequest, seconds) => {
  const drill = await SteppedDrill.open()
  drill.probes = { 'vm:100': 0 }
  drill.after('100 shut-down on pve2', () => (drill.probes['vm:100'] = Number.POSITIVE_INFINITY))
  drill.after('100 started on pve2', () => (drill.stopRequest = stopRequest), 100)

  const { outcome } = await drill.run('drill run pve2 accept:db kind:reboot expect:nothing')

  drill.expectDelay('100 started on pve2', 'drill.ended pve2', seconds)
  expect(outcome?.warnings).toEqual(['web: no answer since its start'])
})

test('a guest that recovers later than planned fails the drill, and alerts once the limit has passed', async () => {
  const drill = await SteppedDrill.open()
  drill.after('pve2 off', () => drill.setRule('pve2', { strict: '1' }))
  drill.after('pve2 off', () => drill.setRule('pve2:2,pve3:1'), 270)
  drill.probes = { 'vm:100': 0 }
  drill.after('pve2 off', () => (drill.probes['vm:100'] = Number.POSITIVE_INFINITY))
  drill.incidents = [{ incident: 'i-1', ackSeconds: 30 }, { incident: 'i-2' }, { incident: 'i-3', ackSeconds: 90 }]

  const { outcome, report } = await drill.run('drill run pve2 accept:db')

  drill.expectDelay('pve2 off', 'alert', 240)
  expect(drill.list(/alert/)).toEqual(['alert', 'no alert'])
  expect(report).toMatchObject({ verdict: 'failed', settled: true, guests: [{ verdict: 'late' }, {}] })
  expect(report.mttaSeconds).toBe(60)
  expect(outcome?.warnings).toEqual(['Not everything happened as predicted.', 'web: no answer since its start'])
})

test('guests that fail to start are announced with the reason, and the one left off opens an incident', async () => {
  const drill = await SteppedDrill.open()
  const { cluster, config } = drill.site
  drill.after('pve2 off', () => {
    setStorageNetwork(cluster, cluster.shared.get('lvm:vg_array')!, 'cut', 'pve3')
    config.guests.get(102)!.keys.scsi0 = 'local-lvm:vm-102-disk-9,size=1G'
  })

  const { outcome, report } = await drill.run('drill run pve2 accept:db')

  expect(drill.list(/^posted start/)).toEqual(['posted start.100.pve3', 'posted start.102.pve2'])
  expect(drill.thread.get('start.102.pve2')?.text).toMatch(/vm-102-disk-9.*See: why 102$/)
  expect(report).toMatchObject({ verdict: 'stopped', settled: false })
  expect(report.guests).toMatchObject([{ verdict: 'not-back' }, { verdict: 'not-back' }])
  expect(outcome?.warnings).toEqual([
    'in the HA state "error": vm:100',
    expect.stringContaining('web (vm:100) failed to start on pve3'),
    expect.stringContaining('db (vm:102) failed to start on pve2'),
    expect.stringContaining('This could not be undone'),
    'Not as before: vm:100, vm:102. See: status',
    'Then start the guest that HA does not manage: vm start 102',
  ])
  const at = new Date(report.endedAt * 1000).toISOString()
  expect(drill.events).toMatchObject([{ kind: 'guest.left-off', guest: 'vm:102', severity: 'critical', at }])
  expect(drill.list(/alert/)).toEqual(['alert'])
  // Nothing will start these guests, so the drill does not wait for them.
  expect(drill.secondsBetween('posted start.102.pve2', 'drill.ended pve2')).toBeLessThan(60)
})

test('a VM that halts on its new node, or fails before the last check, has not recovered', async () => {
  const drill = await SteppedDrill.open((drill) => drill.addGuest('vm:101', 'app', 'ha'))
  const { cluster } = drill.site
  cluster.listeners.add((event) => {
    if (event.kind === 'guest' && event.vmid === 100 && event.change === 'started') haltVm(cluster, 100)
  })
  drill.site.beforeStep.set('verify#final', () => {
    haltVm(cluster, 101)
    crashGuest(cluster, 102)
  })

  const { outcome, report } = await drill.run('drill run pve2 accept:db')

  expect(outcome?.values?.title).toBe('Drill failed: node pve2 shut down')
  expect(report.settled).toBe(false)
  const results = report.guests.map(({ verdict, downSeconds }) => [verdict, downSeconds])
  expect(results).toEqual(Array(3).fill(['not-back', undefined]))
  expect(report.endedAt - report.startedAt).toBeLessThan(300)
})

test('a guest that does not fail back is awaited for 15 minutes, and one that cannot be read is not called down', async () => {
  const drill = await SteppedDrill.open(({ site }) => {
    site.config.ha.resources.get('vm:100')!.keys.failback = '1'
  })
  drill.after('100 started on pve3', () => drill.setRule('pve3:2,pve2:1'))
  drill.site.beforeStep.set('verify', () => Object.assign(drill, { stepSeconds: 60, failing: /102\/status\/current/ }))

  const { report } = await drill.run('drill run pve2 accept:db')

  drill.expectDelay('102 started on pve2', 'alert', 15 * 60)
  expect(report.verdict).toBe('failed')
  expect(report.left).toEqual([expect.stringContaining('It is unknown whether'), 'Not as before: vm:100. See: status'])
})

test('a guest that was off and ignores two requests to shut down again is left running, and named', async () => {
  const drill = await SteppedDrill.open((drill) => {
    drill.addGuest('vm:105', 'old', 'stopped', { onboot: '1', acpi: '0', agent: '0' })
  })
  drill.stepSeconds = 15

  const { report } = await drill.run('drill run pve2 accept:db')

  expect(drill.list(/qemu\/105/)).toEqual(Array(2).fill('POST /nodes/pve2/qemu/105/status/shutdown'))
  expect(drill.listRunning()[105]).toBe('pve2')
  expect(report).toMatchObject({ verdict: 'failed', stoppedAgain: [] })
  expect(report.left).toContain(
    'old (vm:105) was off before the drill and is running now. To shut it down: vm shutdown 105',
  )
})

test('a guest that does not answer when its storage is back fails the drill', async () => {
  const drill = await SteppedDrill.open()
  drill.probes = { 'vm:100': 0 }
  drill.after('Storage pve2 cut', () => (drill.probes['vm:100'] = Number.POSITIVE_INFINITY))

  const { report } = await drill.run('drill run pve2 kind:storage storage:Storage')

  expect(report).toMatchObject({ verdict: 'failed', left: ['Not as before: vm:100. See: status'] })
})

test('a cluster that cannot be read in the end is not "as before"', async () => {
  const drill = await SteppedDrill.open()
  drill.site.beforeStep.set('verify#final', () => {
    drill.failing = /^GET/
  })

  const { outcome, report } = await drill.run('drill run pve2 accept:db')

  expect(outcome?.warnings).toEqual([
    expect.stringContaining('It is unknown whether everything is as before: Proxmox answered "ipcc_send_rec'),
  ])
  expect(report).toMatchObject({ verdict: 'stopped', settled: false })
})

test('a boot that stalls fails the job after 15 minutes, with a report and the guests without HA started', async () => {
  const drill = await SteppedDrill.open((drill) => drill.addGuest('vm:105', 'old', 'stopped', { onboot: '1' }))
  drill.site.node(2).bootGaps = { startall: Number.POSITIVE_INFINITY }
  drill.probes = { 'vm:100': 0 }
  drill.after('pve2 on', () => (drill.stepSeconds = 100), 10)

  const { error, leftovers, report } = await drill.run('drill run pve2 accept:db')

  expect(error).toMatchObject({ code: 'boot-stalled', values: { cause: expect.stringContaining('after 15 minutes') } })
  expectNear(drill.secondsBetween('pve2 on', '102 started on pve2'), 15 * 60 + 75, 75)
  expect(leftovers).toEqual([
    'pve2 is online.',
    'old (vm:105) was off before the drill. It has onboot, so the boot of pve2 may start it.',
    `The measurements are in the report: drill report ${report.id}`,
  ])
  expect(report).toMatchObject({ verdict: 'failed', hasJobFailed: true, settled: false, backAt: expect.any(Number) })
  expect(report.guests).toMatchObject([{ to: 'pve3', end: 'pve3', probeSeconds: expect.any(Number) }, { end: 'pve2' }])
  expect(drill.list(/^drill\.ended|^posted report/)).toEqual(['drill.ended pve2', 'posted report'])
})

const openWithCeph = () => SteppedDrill.open(({ site }) => addCeph(site.cluster))

test('with Ceph, noout is set before the shutdown and removed when all copies are back', async () => {
  const drill = await openWithCeph()

  const { outcome } = await drill.run('drill run pve2 accept:db')

  const flagRequest = 'PUT /cluster/ceph/flags/noout'
  expect(drill.list(/noout|^pve2 (?:stopping|on)/)).toEqual([flagRequest, 'pve2 stopping', 'pve2 on', flagRequest])
  expect([...drill.site.config.ceph!.flags]).not.toContain('noout')
  const field = { name: 'Ceph', value: expect.stringContaining('noout was set meanwhile, and is removed') }
  expect(outcome?.fields).toContainEqual(field)
  expect(outcome?.summary?.fields).toContainEqual(field)
})

test('a noout that an admin has set stays', async () => {
  const drill = await openWithCeph()
  drill.site.config.ceph!.flags.add('noout')
  drill.stopRequest = { by: 'web:ana' }

  await drill.run('drill run pve2 accept:db')

  expect(drill.list(/noout/)).toEqual([])
})

test('a Ceph disk that fails right before the fault stops the drill, which removes its noout', async () => {
  const drill = await openWithCeph()
  const { site } = drill
  site.beforeStep.set('inject', () => {
    pullDisk(site.cluster, site.node(1), '/dev/sdb')
    return drill.pass(40)
  })

  const { error, report } = await drill.run('drill run pve2 accept:db')

  expect(error?.code).toBe('ceph-unsafe')
  expect(drill.list(/^(?:drill|pve2)/)).toEqual(['drill.started pve2', 'drill.ended pve2'])
  expect([...site.config.ceph!.flags]).not.toContain('noout')
  expect(report).toBeUndefined()
})
