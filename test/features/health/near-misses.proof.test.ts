/**
 * The checks of backup cover, support, Secure Boot, services, votes and clocks, and what only looks like their faults.
 */

import { describe, expect, onTestFinished, test } from 'vitest'
import { clocks } from '../../../src/features/health/checks/clocks.ts'
import { listFindings } from '../../../src/features/health/report.ts'
import { runChecks } from '../../../src/features/health/run-checks.ts'
import { createProxmox } from '../../../src/proxmox/client.ts'
import type { SimCluster } from '../../../src/simulator/model/model.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { createScenarioSetup } from '../../../src/simulator/scenarios.ts'
import { sixNodes } from '../../cluster/hosts/six-nodes.ts'
import { inWholeRun } from '../../sample.ts'
import { addVmWithLocalBackup, addVmWithoutJob, oldEfiDisk, plantCommonFaults } from './common-faults.ts'
import { addBackup, addBareVm, addSoundVm, answerWith, configOf, day, linesOf, nowOf } from './healthy-cluster.ts'
import { open } from './open-health.ts'

const green = { state: 'ok', fields: [] }
const leftOutDisk = (vmid: number) => ({ scsi1: `Storage:vm-${vmid}-disk-1,backup=0,size=1G` })

function withNodeCount(count: number) {
  const scenario = createScenarioSetup('cluster')
  scenario.hosts.splice(count)
  return { scenario }
}

function replaceJobs(sim: SimCluster, ...jobs: Record<string, string | number>[]): void {
  const { backupJobs } = configOf(sim)
  backupJobs.clear()
  for (const [index, job] of jobs.entries()) {
    backupJobs.set(`job-${index}`, { enabled: 1, schedule: '02:30', storage: 'NASAccess', ...job })
  }
}

function addPool(sim: SimCluster, poolid: string, vmid: number): void {
  configOf(sim).access.pools.set(poolid, { poolid, vmids: new Set([vmid]), storages: new Set() })
}

test.each([...inWholeRun('7.2'), ...inWholeRun('8.4'), '9.2'] as const)(
  'an auditor finds the common faults of version %s',
  async (pve) => {
    const { harness, services, sim } = await open({ pve })
    const expected = plantCommonFaults(sim)
    const { endpoints, readToken, ca } = harness.sim
    const proxmox = createProxmox({ cluster: 'main', endpoints, auth: { token: readToken }, tls: { ca } })
    onTestFinished(() => proxmox.close())
    await sim.clock.advance(40)

    const { signal } = new AbortController()
    const report = await runChecks(
      { proxmox, services: { ...services, volumes: () => proxmox }, cluster: 'main' },
      { maxGuests: 10, agents: { maxCount: 0, signal }, gate: (request) => request(), signal },
    )
    const kinds = listFindings(report).map(({ kind }) => kind.id)
    expect(kinds.sort()).toEqual(expected.map(({ kind }) => kind).sort())

    const lines = linesOf(await harness.say('health'))
    for (const { says } of expected) expect(lines).toContainEqual(expect.stringMatching(says))
  },
)

describe('disks left out of backups', () => {
  test('only a disk that a setting could include is reported', async () => {
    const { sim, health, report } = await open()
    const vm = addSoundVm(sim, 100, {
      keys: {
        scsi1: 'Storage:vm-100-disk-1,backup=1',
        ide0: 'Storage:vm-100-cloudinit,media=cdrom',
        ide2: 'NASAccess:iso/debian-12.iso,media=cdrom,backup=0',
        efidisk0: 'Storage:vm-100-disk-2,efitype=4m',
        tpmstate0: 'Storage:vm-100-disk-3,version=v2.0',
      },
    })
    Object.assign(vm.keys, { scsi2: '/dev/sdb', scsi3: '/dev/sdc,backup=0' })
    const container = addSoundVm(sim, 101, { keys: { rootfs: 'Storage:vm-101-disk-0' } })
    Object.assign(container.keys, {
      mp0: 'Storage:vm-101-disk-1,mp=/a,backup=1',
      mp1: 'Storage:vm-101-disk-2,mp=/b',
      mp2: '/srv/media,mp=/c',
      mp3: '/dev/sdd,mp=/d',
    })
    addSoundVm(sim, 102, { state: 'template', keys: { ...leftOutDisk(102), ...oldEfiDisk(102) } })

    await health()
    const ids = listFindings(await report()).map(({ id }) => id)
    expect(ids).toEqual(['disk-not-backed-up 100/scsi3', 'disk-not-backed-up 101/mp1'])
  })

  test('a guest without a backup or without a job gets no second line', async () => {
    const { sim, health, kinds } = await open()
    addBareVm(sim, 100, { keys: leftOutDisk(100) })
    addSoundVm(sim, 101, { keys: leftOutDisk(101) })
    replaceJobs(sim)
    await health()
    expect(await kinds()).toEqual(['backup-missing', 'backup-no-job'])
  })

  test('many share a line, and one press hides them while their guests exist', async () => {
    const { harness, services, sim, health, round } = await open()
    for (const vmid of [100, 101, 102, 103]) addSoundVm(sim, vmid, { keys: leftOutDisk(vmid) })
    const [post] = await round()
    expect(linesOf(post!.message)).toEqual([expect.stringContaining('4 disks: app100 (scsi1), app101 (scsi1)')])

    const hide = post!.message.actions!.find(({ label }) => label === 'Hide for good')!
    expect((await harness.click(post!.key, hide.id)).reply?.title).toMatch(/^Hidden for good/)
    expect(await health()).toMatchObject({ state: 'ok', fields: [{ value: expect.stringContaining('for good') }] })

    // For two days another finding covers that of VM 100, and VM 103 is deleted.
    configOf(sim).guests.delete(103)
    replaceJobs(sim, { all: 1, exclude: '100', schedule: 'monthly' })
    await round()
    const announced = await services.health.announced('main')
    await services.health.saveAnnounced('main', { ...announced, lastSeenAtMsById: {} })
    await round()
    expect(Object.keys(await services.health.snoozes('main')).join()).toMatch(/100.*101.*102\/scsi1$/)

    configOf(sim).guests.get(101)!.keys.scsi2 = 'Storage:vm-101-disk-2,backup=0'
    const posts = await round()
    expect(posts.flatMap(({ message }) => linesOf(message))).toEqual([expect.stringContaining('leave out scsi2')])
  })
})

describe('backup jobs', () => {
  test.each([
    [{ all: 1, exclude: '101,1000' }, []],
    [{ all: 1, exclude: '99,100' }, ['backup-no-job']],
    [{ all: 1, enabled: 0 }, ['backup-no-job']],
    [{ all: 1, node: 'pve1' }, []],
    [{ all: 1, node: 'pve2' }, ['backup-no-job']],
    [{ vmid: '101,100' }, []],
    [{ vmid: '1000' }, ['backup-no-job']],
    [{ pool: 'own' }, []],
    [{ pool: 'other' }, ['backup-no-job']],
  ])('with the job %j, VM 100 on pve1 in the pool "own" has %j', async (job, expected) => {
    const { sim, health, kinds } = await open()
    addSoundVm(sim, 100)
    addPool(sim, 'own', 100)
    replaceJobs(sim, job)
    await health()
    expect(await kinds()).toEqual(expected)
  })

  test('a token that cannot see pools does not say that a guest is in no job', async () => {
    const { sim, health } = await open()
    addSoundVm(sim, 100)
    addPool(sim, 'own', 100)
    replaceJobs(sim, { pool: 'own' })
    const { roles, acl } = configOf(sim).access
    roles.set('Narrow', new Set(['Sys.Audit', 'VM.Audit', 'Datastore.Audit', 'Datastore.Allocate']))
    for (const entry of acl) entry.roleid = 'Narrow'
    expect(linesOf(await health('health backups'))).toEqual([expect.stringContaining('lacks Pool.Audit')])
  })

  test('a local backup is enough beside a backup or a job elsewhere', async () => {
    const { sim, health } = await open()
    for (const vmid of [100, 101]) addVmWithLocalBackup(sim, vmid)
    addBackup(sim, 100, day)
    configOf(sim).backupJobs.set('weekly', { vmid: '101', enabled: 1, schedule: 'sat', storage: 'NASAccess' })
    expect(await health()).toMatchObject(green)
  })
})

describe('versions', () => {
  test('support ends after its last day, by the clock of the cluster', async () => {
    const { sim, health } = await open({ pve: '8.4' })
    const setClocks = (time: string) => {
      for (const node of sim.nodes) node.clockAhead = Date.parse(time) / 1000 - nowOf(sim)
    }
    setClocks('2026-08-31T23:00Z')
    expect(await health('health versions')).toMatchObject(green)
    setClocks('2026-09-01T01:00Z')
    expect(linesOf(await health('health versions'))).toEqual([expect.stringContaining('pve8to9')])
  })

  test('Secure Boot is reported only where the old keys are in use', async () => {
    const { sim, health, report } = await open()
    const efiOptions = [
      'efitype=4m,pre-enrolled-keys=1,ms-cert=2023',
      'efitype=4m,pre-enrolled-keys=1,ms-cert=2023w',
      'efitype=4m,pre-enrolled-keys=1,ms-cert=2023k',
      'efitype=4m,pre-enrolled-keys=0',
      'efitype=4m',
      'pre-enrolled-keys=1',
    ]
    for (const [index, options] of efiOptions.entries()) {
      addSoundVm(sim, 100 + index, { keys: { bios: 'ovmf', efidisk0: `Storage:vm-${100 + index}-disk-1,${options}` } })
    }
    addSoundVm(sim, 110, { keys: { ...oldEfiDisk(110), bios: 'seabios' } })
    await health()
    expect(listFindings(await report()).map(({ finding }) => finding.subject)).toEqual(['100', '101'])
  })
})

describe('services', () => {
  test('others may be off, and so may those of HA while it manages no guest', async () => {
    const { sim, health } = await open()
    for (const service of ['postfix', 'chrony', 'pve-ha-lrm', 'pve-ha-crm'])
      sim.nodes[0]!.services.set(service, 'stopped')
    expect(await health()).toMatchObject(green)
  })

  test('a scheduler that has not started after a boot, or is in an unfamiliar state, is unknown', async () => {
    const { sim, health, kinds } = await open()
    sim.nodes[0]!.bootedAt = nowOf(sim) - 120
    sim.nodes[0]!.services.set('pvescheduler', 'stopped')
    answerWith(sim, /pve2\/services/, [{ service: 'pvescheduler', state: 'stop-sigterm' }])
    answerWith(sim, /pve3\/services/, [])
    expect((await health('health services')).fields!.map(({ name }) => name)).toEqual(Array(3).fill('❔ Unknown'))
    expect(await kinds()).toEqual([])
  })

  test('a stopped LRM that HA already reports is said once', async () => {
    const { harness, sim, health, kinds } = await open()
    addGuest(sim, { vmid: 100, name: 'app100', node: 'pve1', state: 'ha', keys: {} })
    addBackup(sim, 100)
    sim.nodes[2]!.services.set('pve-ha-lrm', 'stopped')
    await sim.clock.advance(60)
    const lrm = { id: 'lrm:pve3', type: 'lrm', node: 'pve3', status: 'pve3 (old timestamp - dead?, Sun Nov 22)' }
    answerWith(sim, /ha\/status\/current/, [
      lrm,
      { id: 's', type: 'service', sid: 'vm:100', node: 'pve1', state: 'started' },
    ])
    await health()
    expect(await kinds()).toContain('ha-dead-lrm')
    expect(await kinds()).not.toContain('ha-lrm-stopped')
    expect(linesOf(await harness.say('health services'))).toEqual([])
  })
})

describe('votes and clocks', () => {
  test('two nodes have too few votes, unless a QDevice is connected', async () => {
    const { sim, health } = await open(withNodeCount(2))
    expect(linesOf(await health())).toEqual([expect.stringContaining('only two nodes')])
    configOf(sim).corosync!.qdevice = { isConnected: true }
    expect(await health()).toMatchObject(green)
  })

  test('a single node has no finding, in a cluster or not', async () => {
    const { sim, health } = await open(withNodeCount(1))
    expect(await health()).toMatchObject(green)
    delete configOf(sim).corosync
    expect(await health()).toMatchObject(green)
  })

  test.each(['config/nodes', 'config/qdevice', 'pve2/time', 'pve2/services'])(
    'an unreadable %s is unknown',
    async (path) => {
      const { sim, health } = await open()
      answerWith(sim, new RegExp(path), 'no usable answer')
      expect(await health()).toMatchObject({ state: 'info', fields: [{ name: '❔ Unknown' }] })
    },
  )

  test("of two clocks, the one that is further from Quorum's is blamed", async () => {
    const { sim, health } = await open(withNodeCount(2))
    sim.nodes[0]!.clockAhead = -3600
    expect((await health('health clocks')).actions![0]!.line).toBe('node sync-time pve1')
  })

  test('a slow answer is no clock that is ahead, and leaves it unknown', async () => {
    const { harness, sim } = await open()
    sim.intercept = async (call, carryOut) => {
      if (call.path === '/nodes/pve3/time') await sim.clock.advance(10)
      return carryOut()
    }
    // The delay passes on the simulated clock only.
    const proxmox = {
      nodeTime: async (node: string) => (node === 'pve3' ? 1010 : 1000),
      async nodeTimeBetween(node: string, reference: string) {
        return { ...(await harness.proxmox.nodeTimeBetween(node, reference)), tookMs: 10_000 }
      },
    }
    const results = await clocks.checkCluster!({ proxmox, onlineNodes: ['pve1', 'pve2', 'pve3'] } as never)
    expect(results).toEqual([{ reason: 'no-answer', subject: 'pve3', detail: '' }])
  })

  test('the pauses of a background round neither make nor hide a difference', async () => {
    const { sim, round, report } = await open()
    const pause = () => sim.clock.advance(4)
    await round(pause)
    expect((await report()).ofChecks.clocks).toMatchObject({ findings: [] })
    sim.nodes[2]!.clockAhead = 60
    await round(pause)
    expect((await report()).ofChecks.clocks!.findings).toMatchObject([{ subject: 'pve3' }])
  })
})

test('the news of many checks share one card', async () => {
  const { sim, round } = await open()
  await round()
  addVmWithoutJob(sim, 100)
  addSoundVm(sim, 101, { keys: { ...leftOutDisk(101), ...oldEfiDisk(101) } })
  expect((await round()).map(({ message }) => message.title)).toEqual(['New: Health of main: 3 findings'])
  expect(await round()).toEqual([])
})

test('a guest that HA could not start on five nodes is reported with all five', async () => {
  const { sim, health } = await open({ scenario: sixNodes() })
  addSoundVm(sim, 113, { state: 'ha', keys: { ide2: 'local:iso/alpine-virt-3.22.iso,media=cdrom' } })
  expect(linesOf(await health('health ha')).join('\n')).toContain('on pve2, pve3, pve4, pve5, pve6: ide2')
})

test.each([
  [{ nodes: 'pve1' }, ['ha-pinned']],
  [{ nodes: 'pve1,pve2' }, []],
  [{ nodes: 'pve1,pve9' }, ['ha-pinned']],
  [{ nodes: 'pve2,pve3', affinity: 'negative' }, ['ha-pinned']],
  [{ nodes: 'pve3', affinity: 'negative' }, []],
])('a strict rule with %o is reported only if it allows a single node of the cluster', async (keys, expected) => {
  const { sim, round, kinds } = await open()
  addSoundVm(sim, 114, { state: 'ha' })
  const rule = { rule: 'only', type: 'node-affinity', order: 1 } as const
  configOf(sim).ha.rules.set('only', { ...rule, keys: { ...keys, resources: 'vm:114', strict: 1 } })
  await round()
  expect((await kinds()).filter((kind) => kind.startsWith('ha-'))).toEqual(expected)
})
