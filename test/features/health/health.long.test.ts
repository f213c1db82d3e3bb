import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { describe, expect, test } from 'vitest'
import { classifySmartHealth } from '../../../src/cluster/hosts/smart.ts'
import type { JobView } from '../../../src/core/worker.ts'
import { maxBackupAgeDays } from '../../../src/features/health/backup-age.ts'
import { parseBriefTime } from '../../../src/features/health/brief-time.ts'
import { healthCard, summarize } from '../../../src/features/health/cards.ts'
import { silentGuests } from '../../../src/features/health/checks/silent-guests.ts'
import { kindsById } from '../../../src/features/health/checks.ts'
import { untilAborted } from '../../../src/features/health/gate.ts'
import { runChecks } from '../../../src/features/health/run-checks.ts'
import { fillPool } from '../../../src/simulator/ceph/controls.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { done, fieldOf } from '../../commands/fixtures/ha-harness.ts'
import { addOnlinePool, faults as clusterFaults, restoreTestFaults } from './faults.ts'
import {
  addBackup,
  addBareVm,
  addSoundVm,
  answerWith,
  configOf,
  day,
  linesOf,
  nasOf,
  nowOf,
  uncheckedOf,
} from './healthy-cluster.ts'
import { open } from './open-health.ts'

const records = ['daily/health', 'operations/backupjob'].flatMap((file) =>
  gunzipSync(readFileSync(`test/recordings/${file}.jsonl.gz`))
    .toString()
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line)),
)
const recorded = (name: string) => records.find((record) => record.name === name).body.data

const faults: typeof restoreTestFaults = [...clusterFaults, ...restoreTestFaults]

describe('findings', () => {
  test.each(faults)('$kind is found, and nothing else', async ({ kind, says, fix, plant }) => {
    const { harness, services, sim, health, kinds, report } = await open()
    await plant(sim, harness.proxmox, harness.restoreTests)
    const card = await health()
    expect(linesOf(card)).toEqual([expect.stringMatching(says)])
    expect(await kinds()).toEqual([kind])
    expect(card.actions?.[0]?.line).toBe(fix)
    const spanish = healthCard(await summarize(services.health, 'main', await report()), { language: 'es', tz: 'UTC' })
    expect(JSON.stringify([card, spanish])).not.toMatch(/\{\w+\}|undefined|NaN/)
  })

  test('every kind has a planted fault', () => {
    // The faults of tokens are planted in tokens.long.test.ts, and silent guests in ../watch/signals.test.ts.
    const elsewhere = ['ceph-warning', 'ceph-critical', 'token-failing', ...silentGuests.kinds.map(({ id }) => id)]
    expect([...faults.map(({ kind }) => kind), ...elsewhere].sort()).toEqual([...kindsById.keys()].sort())
  })

  test('a Ceph pool that fills up is a warning, then critical', async () => {
    const { sim, health, kinds } = await open({ scenario: 'ceph' })
    expect(await health('health ceph')).toMatchObject({ state: 'ok' })
    fillPool(sim, 'vms', 0.91)
    expect(linesOf(await health('health ceph'))[0]).toContain('ceph status')
    expect(await kinds()).toContain('ceph-warning')
    fillPool(sim, 'vms', 1)
    await health()
    expect((await kinds())[0]).toBe('ceph-critical')
  })

  test.each(['7.2', '8.4'] as const)('a healthy cluster of version %s has only the end of its support', async (pve) => {
    const { sim, health } = await open({ pve })
    addSoundVm(sim, 100, { state: 'ha' })
    const card = await health()
    expect(linesOf(card)).toEqual([expect.stringMatching(/^Support for/)])
    expect(uncheckedOf(card)).toContain('1 on Proxmox VE before 9.')
  })

  test('the worst comes first, guests without a backup share a button, and status has the count', async () => {
    const { harness, sim, health } = await open()
    expect(fieldOf(await harness.say('status'), 'Health')).toContain('not checked yet')
    for (const vmid of [100, 101, 102, 103]) addBareVm(sim, vmid)
    addSoundVm(sim, 104, { keys: { unused0: 'Storage:vm-104-disk-1' } })
    sim.nodes[2]!.hardware.disks[0]!.health = 'FAILED!'
    const card = await health()
    expect(card.fields!.map(({ name }) => name)).toEqual(['❌ 1. Disks', '⚠️ 2. Backups', 'ℹ️ 3. Unused disks'])
    expect(card.actions![0]).toMatchObject({ label: '2. Back up', line: 'backup run vmids:100,101,102,103' })
    const status = await harness.say('status')
    expect(status.state).toBe('warning')
    expect(fieldOf(status, 'Health')).toContain('3 findings (1 critical)')
    expect(card.title).toBe('Health of main: 3 findings (1 critical)')
  })

  test('a disk that another guest has attached is not unused', async () => {
    const { sim, health } = await open()
    addSoundVm(sim, 100, { keys: { unused0: 'Storage:vm-100-disk-1' } })
    addSoundVm(sim, 101, { keys: { scsi1: 'Storage:vm-100-disk-1' } })
    expect(linesOf(await health())).toEqual([])
  })

  test('the backup of an earlier guest with the same VMID does not count', async () => {
    const { harness, sim, health } = await open()
    addSoundVm(sim, 100)
    await harness.proxmox.deleteGuest({ node: 'pve1', kind: 'qemu', vmid: 100 })
    await sim.clock.advance(30)
    addBareVm(sim, 100)
    expect(linesOf(await health())).toEqual([expect.stringContaining('has no backup')])
  })

  test('recorded answers: the log of a job names the guest that failed, and a virtual disk has no SMART', async () => {
    const { sim, health } = await open()
    const [task] = recorded('backupjob.tasks')
    addBareVm(sim, 113)
    addSoundVm(sim, 121)
    answerWith(sim, /pve1\/tasks$/, [task])
    answerWith(sim, /\/log$/, recorded('backupjob.scheduled-one-fails.task-log'))
    answerWith(sim, /pve1\/disks\/list/, recorded('health.disks-list'))
    answerWith(sim, /pve1\/apt\/versions/, recorded('health.apt-versions'))
    expect(linesOf(await health())).toEqual([
      expect.stringContaining('The last backup of VM 113'),
      expect.stringContaining('(pve1/vda): no SMART data'),
    ])
  })

  test.each([
    ['02:30', 2],
    ['mon..fri 21:00', 4],
    ['sat 22:00', 8],
    ['mon,tue,wed,thu,fri,sat,sun 21:00', 2],
    ['Mon..Wed,Thursday..Sunday 8..17,22:0/15 UTC', 2],
    ['mon,wed,fri', 4],
    ['fri..mon 1:00', 5],
    ['sun..fri 1:00', 3],
    ['*/30', 2],
    ['*-*-* 02:00:00', 2],
    ['2020..2099-*-* 02:00', 2],
    ['*-*/2', 3],
    ['*-1,15 03:00', 18],
    ['*-1..21/10', 12],
    ['*-31', 62],
    ['1/2-1', 63],
    ['02-29', 1462],
    ['sat *-1..7 15:00', 36],
    ['hourly', 2],
    ['daily UTC', 2],
    ['weekly', 8],
    ['monthly', 32],
    ['quarterly', 93],
    ['semi-annually', 185],
    ['annually', 367],
    ['2015-10-21', 7],
    ['whenever', 7],
  ])('with the schedule %s a backup is old after %i days', (schedule, days) => {
    expect(maxBackupAgeDays({ vmid: 100 } as never, [{ schedule, enabled: true, vmid: ['100'] } as never])).toBe(days)
  })

  test('two jobs that take turns count as one daily job', () => {
    const jobs = ['mon..fri 21:00', 'sat,sun 03:00'].map((schedule) => ({ schedule, enabled: true, vmid: ['100'] }))
    expect(maxBackupAgeDays({ vmid: 100 } as never, jobs as never)).toBe(2)
  })

  test.each([
    ['OK', 'passed'],
    ['UNKNOWN!', 'no-smart'],
    ['SMART Disabled', 'no-smart'],
    ['FAILED!', 'failing'],
    ['HARDWARE IMPENDING FAILURE DATA ERROR RATE TOO HIGH [asc=5d, ascq=12]', 'failing'],
    ['SPARE AREA EXHAUSTION PREDICTION THRESHOLD EXCEEDED [asc=5d, ascq=3]', 'failing'],
    ['Warning: ascq=0x5 [asc=b, ascq=5]', 'warning'],
  ])('the SMART verdict "%s" means %s', (text, meaning) => {
    expect(classifySmartHealth(text)).toBe(meaning)
  })

  test('while the preferred node is in maintenance mode, a guest must be able to start on the next one', async () => {
    const { sim, health } = await open()
    addSoundVm(sim, 100, { state: 'ha' })
    configOf(sim).storages.get('Storage')!.nodes = ['pve1', 'pve2']
    const keys = { resources: 'vm:100', nodes: 'pve1:2,pve2:1' }
    configOf(sim).ha.rules.set('prefer', { rule: 'prefer', type: 'node-affinity', order: 1, keys })
    expect(linesOf(await health('health ha'))).toEqual([])

    configOf(sim).ha.commands.push('node-maintenance enable pve2')
    expect(linesOf(await health('health ha'))).toEqual([expect.stringContaining('pve3')])
  })

  test('a disk past its rated life is worn', async () => {
    const { sim, health } = await open()
    sim.nodes[0]!.hardware.disks[0]!.wearout = -12
    sim.nodes[1]!.hardware.disks[0]!.wearout = -155
    const worn = expect.stringContaining('is worn: 0 % of its life is left')
    expect(linesOf(await health('health disks'))).toEqual([worn, worn])
  })

  test('a ZFS pool with features that are not enabled and an idle spare has no fault', async () => {
    const { sim, health } = await open()
    const status = 'Some supported and requested features are not enabled on the pool. The pool can still be used.'
    addOnlinePool(sim, { status, spares: [{ name: '/dev/sde', state: 'AVAIL' }] })
    expect(await health('health zfs')).toMatchObject({ state: 'ok', fields: [] })
  })

  test('the certificate that Proxmox renews by itself is reported only once that has failed', async () => {
    const { sim, health } = await open()
    const notafter = nowOf(sim) + 13 * day
    answerWith(sim, /pve1\/certificates\/info/, [{ filename: 'pve-ssl.pem', notafter }])
    answerWith(sim, /pve2\/certificates\/info/, [{ filename: 'pve-ssl.pem', notafter: notafter - 4 * day }])
    expect(linesOf(await health())).toEqual([expect.stringContaining('pve-ssl.pem of pve2 expires')])
  })

  test('a replication that fails again says why', async () => {
    const { harness, sim, health } = await open()
    addSoundVm(sim, 100)
    configOf(sim).replication = new Map([
      ['100-0', { guest: 100, target: 'pve2', error: 'out of space', keepsFailing: true }],
    ])
    await health()
    await expect(done(harness, 'vm replicate 100')).rejects.toMatchObject({
      code: 'replication-failed',
      raw: 'out of space',
    })
  })
})

describe('what cannot be read', () => {
  test('only a node with a replication job is asked for its runs, and none without quorum', async () => {
    const { sim, health, kinds } = await open()
    addSoundVm(sim, 100, { node: 'pve1' })
    configOf(sim).replication = new Map([['100-0', { guest: 100, target: 'pve2', error: 'out of space' }]])
    const paths: string[] = []
    sim.intercept = ({ path }, carryOut) => {
      if (/^\/nodes\/.*replication$/.test(path)) paths.push(path)
      return carryOut()
    }

    await health()
    for (const node of sim.nodes.slice(1)) cutPower(sim, node)
    expect(JSON.stringify(await health('health replication'))).toContain('while the cluster has no quorum')
    expect(paths).toEqual(['/nodes/pve1/replication'])
    expect(await kinds()).toContain('replication-failed')
  })

  test('nonsense SMART values are unknown and hide no failing disk', async () => {
    const { sim, health, kinds, report } = await open()
    const odd = [
      { wearout: -156 },
      { wearout: 4294967295 },
      { wearout: '' },
      { wearout: {} },
      { wearout: 'NaN' },
      { health: 7 },
      { health: '\u0000?' },
      { health: null },
    ]
    const disks = [...odd, { health: 'FAILED!', wearout: 250 }, { wearout: '97' }]
    answerWith(
      sim,
      /pve1\/disks\/list/,
      disks.map((disk, i) => ({ devpath: `/dev/nvme${i}n1`, health: 'PASSED', ...disk })),
    )
    expect(linesOf(await health())[1]).toContain('implausible SMART value (wearout -156)')
    expect(await kinds()).toEqual(['disk-failing'])
    expect((await report()).ofChecks['disks pve1']!.unknowns).toHaveLength(odd.length)
  })

  test.each([
    ['VM.Backup', ['Sys.Audit', 'VM.Audit', 'Datastore.Audit']],
    ['Datastore.AllocateSpace', ['Sys.Audit', 'VM.Audit', 'Datastore.Audit', 'VM.Backup']],
    ['VM.Audit', ['Sys.Audit', 'Datastore.Audit']],
    ['Datastore.Audit', ['Sys.Audit', 'VM.Audit']],
    ['Sys.Audit', ['VM.Audit', 'Datastore.Audit']],
  ])('without %s the card names the privilege and claims nothing', async (missing, held) => {
    const { sim, health, kinds } = await open()
    addSoundVm(sim, 100)
    const { roles, acl } = configOf(sim).access
    roles.set('Narrow', new Set(held))
    for (const entry of acl) entry.roleid = 'Narrow'
    const card = await health()
    expect(linesOf(card).join()).toContain(`the token lacks ${missing}`)
    expect(card.state).toBe('info')
    expect(await kinds()).toEqual([])
  })

  test('backups on a storage that is down are unknown, not missing', async () => {
    const { sim, health, kinds } = await open()
    addSoundVm(sim, 100)
    nasOf(sim).unreachable = true
    expect(linesOf(await health())).toContain('Backups (100): the storage NASAccess cannot be read.')
    expect(new Set(await kinds())).toEqual(new Set(['storage-unreadable']))
  })

  test('backups on a disabled storage are unknown to every command that reads them', async () => {
    const { harness, sim, health, kinds } = await open()
    addSoundVm(sim, 100)
    configOf(sim).storages.get('NASAccess')!.disable = true
    expect(linesOf(await health())).toEqual([
      'Backups (100): the storage NASAccess cannot be read, because it is disabled.',
    ])
    expect(await kinds()).toEqual([])
    expect(fieldOf(await harness.say('vm show 100'), 'Last backup')).toBe('unknown')
    for (const line of ['backup list', 'backup list 100', 'backup restore 100'])
      expect(JSON.stringify(await harness.say(line)), line).toMatch(
        /NASAccess cannot be read|cannot be read.*NASAccess/,
      )
  })

  test('a disabled storage of other nodes does not hide that a backup is missing', async () => {
    const { sim, health } = await open()
    addBareVm(sim, 100)
    Object.assign(configOf(sim).storages.get('NASAccess')!, { disable: true, nodes: ['pve2'] })
    expect(linesOf(await health())).toEqual([expect.stringContaining('has no backup')])
  })

  test('an offline node keeps its findings, with their date, and only has the buttons for the node', async () => {
    const { harness, sim, health } = await open()
    sim.nodes[2]!.repositories = { enterprise: true }
    await health()
    await harness.proxmox.hostPower('pve3', 'shutdown')
    await sim.clock.advance(200)
    const card = await health()
    expect(linesOf(card)).toEqual([
      expect.stringMatching(/^Power on pve3, or check its network/),
      expect.stringContaining('As read on'),
      expect.stringContaining('(pve3): the node is offline'),
    ])
    expect(card.actions?.map(({ line }) => line)).toEqual(['node wake pve3', 'node recover pve3'])
  })

  test('a request that hangs does not hold up the report', async () => {
    const { harness, services, sim } = await open()
    const timeout = new AbortController()
    sim.intercept = (call, carryOut) => {
      if (call.path !== '/nodes/pve3/apt/versions') return carryOut()
      timeout.abort(new DOMException('too slow', 'TimeoutError'))
      return new Promise(() => {})
    }
    const { signal } = timeout
    const report = await runChecks(
      { proxmox: harness.proxmox, services, cluster: 'main' },
      { maxGuests: 1, agents: { maxCount: 1, signal }, gate: untilAborted(signal), signal },
    )
    expect(report.ofChecks['reboots pve3']!.unknowns).toMatchObject([{ reason: 'no-answer' }])
  })

  test('a large cluster is read in parts, and the card says how far', async () => {
    const { sim, health, kinds } = await open()
    for (let vmid = 100; vmid < 219; vmid++) addSoundVm(sim, vmid)
    addSoundVm(sim, 219, { keys: { unused0: 'Storage:vm-219-disk-1' } })
    const card = await health()
    expect(card.state).toBe('info')
    expect(uncheckedOf(card)).toContain('100 of 120 guests. Not checked yet: 20.')
    expect(uncheckedOf(await health())).toContain('100 of 120 guests. Checked earlier: 20, the oldest on')
    expect(await kinds()).toEqual(['disk-unused'])
  })
})

describe('in the background', () => {
  test('a finding is posted once, again after its snooze, and at once when it gets worse', async () => {
    const { harness, sim, round, health } = await open()
    const disk = sim.nodes[0]!.hardware.disks[0]!
    expect(await round()).toEqual([])
    disk.wearout = 5
    const [post, ...more] = await round()
    expect([post!.message.title, ...more]).toEqual(['New: Disks in main: 1 finding'])
    disk.wearout = 4
    expect(await round()).toEqual([])

    const snooze = post!.message.actions![0]!.id
    expect((await harness.click(post!.key, snooze, 'viewer')).reply?.state).toBe('refused')
    expect((await harness.click(post!.key, snooze)).reply?.state).toBe('ok')
    expect(await health()).toMatchObject({ state: 'ok', fields: [{ name: 'Snoozed' }] })
    await harness.say('snooze disks end:true')
    expect((await health()).state).toBe('warning')

    await harness.say('posponer discos pve1 for:10min')
    expect(await round()).toEqual([])
    await sim.clock.advance(600)
    expect(await round()).toHaveLength(1)
    expect(await round()).toEqual([])
    await harness.say('snooze disks')
    disk.health = 'FAILED!'
    expect(await round()).toHaveLength(1)
  })

  test('what has piled up is one card, also if the worker dies after posting it', async () => {
    const { services, sim, round } = await open()
    addBareVm(sim, 100, { keys: { unused0: 'Storage:vm-100-disk-1' } })
    const before = await services.health.announced('main')
    expect(await round()).toHaveLength(1)
    await services.health.saveAnnounced('main', before)
    expect(await round()).toEqual([])
  })

  test('posts wait for the end of a maintenance window, but not for a muted guest', async () => {
    const { harness, sim, round } = await open()
    addBareVm(sim, 100)
    harness.oncall.windows = async () => [{ cluster: 'main', from: 0, until: Number.MAX_VALUE } as never]
    expect(await round()).toEqual([])
    harness.oncall.windows = async () => [{ cluster: 'main', guest: {}, from: 0, until: Number.MAX_VALUE } as never]
    expect(await round()).toHaveLength(1)
  })

  test('a finding of a node that cannot be read is posted only when it has been read again', async () => {
    const { harness, sim, round, health } = await open()
    await round()
    for (const node of sim.nodes.slice(1)) node.repositories = { enterprise: true }
    await health()
    await done(harness, 'node set pve2 repository:no-subscription', 'admin')

    answerWith(sim, /apt\/repositories/, 'no usable answer')
    expect(await round()).toEqual([])
    delete sim.intercept
    const posts = await round()
    expect(posts.flatMap(({ message }) => linesOf(message))).toEqual([expect.stringContaining('pve3 uses')])
  })

  test('a round does not post what a job has fixed since the round read it', async () => {
    const { harness, sim, round } = await open()
    sim.nodes[0]!.repositories = { enterprise: true }
    let hasReadSources = false
    sim.intercept = (call, carryOut) => {
      if (call.path.endsWith('/pve1/apt/repositories')) hasReadSources = true
      return carryOut()
    }
    const fixRepository = async () => {
      await done(harness, 'node set pve1 repository:no-subscription', 'admin')
      harness.jobs.views = [{ id: 'j-1', cluster: 'main', worker: 'node-set', endedAt: Date.now() } as JobView]
    }
    let fixing: Promise<void> | undefined
    const posts = await round(async () => {
      if (hasReadSources) fixing ??= fixRepository()
      await fixing
    })
    expect(fixing).toBeDefined()
    expect(posts).toEqual([])
  })

  test('a slow round does not bring back what was fixed and checked meanwhile', async () => {
    const { sim, round, health, kinds } = await open()
    addBareVm(sim, 100)
    let waitCount = 0
    const posts = await round(async () => {
      if (++waitCount !== 35) return
      addBackup(sim, 100, 0)
      await health()
    })
    expect([...posts, ...(await kinds())]).toEqual([])
  })
})

test.each([
  ['08:00', '0 8 * * *'],
  ['7:30 pm', '30 19 * * *'],
  ['daily 08:00', '0 8 * * *'],
  ['de lunes a viernes a las 8am', '0 8 * * mon-fri'],
  ['cada lunes 08:00', '0 8 * * mon'],
  ['25:00', undefined],
  ['* * * * *', undefined],
  ['someday 08:00', undefined],
])('a brief at "%s" has the pattern %s', (text, pattern) => {
  expect(parseBriefTime(text)).toBe(pattern)
})

test('services that take 10 s are checked, with one request to each node for three people', async () => {
  const { sim, harness, kinds } = await open()
  const paths: string[] = []
  sim.intercept = ({ path }, carryOut) => {
    if (path.endsWith('/services')) paths.push(path)
    return carryOut()
  }
  await sim.clock.advance(40)
  sim.clock.pause = sim.clock.sleep
  sim.clock.setSpeed(1)
  for (const node of sim.nodes) node.serviceListSeconds = 10
  sim.nodes[1]!.services.set('pvescheduler', 'stopped')

  const cards = await Promise.all(Array.from({ length: 3 }, () => harness.say('health')))
  for (const card of cards) expect(linesOf(card)).toEqual([expect.stringContaining('pvescheduler is not running')])
  expect(await kinds()).toEqual(['scheduler-stopped'])
  expect(paths).toHaveLength(3)
})
