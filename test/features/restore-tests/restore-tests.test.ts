import { describe, expect, test } from 'vitest'
import { isTestCopy } from '../../../src/cluster/guests/test-copy.ts'
import { parseDataBytes } from '../../../src/features/restore-tests/backup-data.ts'
import { toCsvLines } from '../../../src/features/restore-tests/csv.ts'
import type { RestoreTest } from '../../../src/features/restore-tests/restore-tests.ts'
import { maxTestsPerGuest, retentionDays } from '../../../src/features/restore-tests/store.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { visibleText } from '../../card-text.ts'
import { done, runJob } from '../../commands/fixtures/ha-harness.ts'
import { catalogue } from '../../commands/fixtures/harness.ts'
import type { Site } from '../../guards/guard-case.ts'
import { Caller } from '../../simulator/calls.ts'
import { day } from '../health/healthy-cluster.ts'
import { open } from './backed-up-site.ts'
import { MemoryRestoreTests } from './memory-restore-tests.ts'

describe('a restore test', () => {
  test('never shows a backup that does not boot as proved', async () => {
    const { harness, site, backUp, lastTest, verify, showTest } = await open()
    await verify()
    site.setKeys({ tags: 'no-boot' })
    backUp(100)

    const { outcome } = await verify()

    expect(outcome?.warnings).toHaveLength(1)
    expect(await lastTest()).toMatchObject({ level: 'started', reason: 'agent-silent' })
    expect(await showTest()).toMatchObject({ tone: 'warning' })
    expect((await harness.say('backup list')).table?.rows[0]?.[3]).toMatch(/^started, the agent did not answer/)
    expect((await harness.say('backup test list')).title).toContain(': 0 of')
    expect((await harness.say('backup test export')).files?.[0]?.text.split('\n')[1]).toContain(
      ',started,agent-silent,',
    )
    expect(visibleText(await harness.say('health restores'))).toContain('showed no boot')
  })

  test('names a disk that is not in the backup', async () => {
    const { lastTest, verify, showTest } = await open({ scsi1: 'Storage:vm-100-disk-1,size=2G,backup=0' })

    await verify()

    expect(await lastTest()).toMatchObject({ level: 'booted', missingDisks: ['scsi1'] })
    expect(await showTest()).toMatchObject({ value: expect.stringContaining('without scsi1'), tone: 'warning' })
  })

  test('starts the copy disconnected, unprotected and marked, and does not touch the original', async () => {
    const { harness, site, verify, listVmids, web } = await open({
      net0: 'virtio=BC:24:11:00:00:01,bridge=vmbr0',
      protection: 1,
      onboot: 1,
    })
    const before = listVmids()
    const { guestPower } = harness.proxmox
    const started: Record<string, unknown>[] = []
    harness.proxmox.guestPower = (guest, action) => {
      if (action === 'start') started.push({ ...site.config.guests.get(guest.vmid)!.keys })
      return guestPower(guest, action)
    }

    await verify()

    expect(started).toMatchObject([{ net0: expect.stringContaining('link_down=1') }])
    expect([Number(started[0]!.onboot ?? 0), Number(started[0]!.protection ?? 0)]).toEqual([0, 0])
    expect(isTestCopy({ tags: String(started[0]!.tags).split(';') })).toBe(true)
    expect(site.writes.filter((call) => call.includes('/100'))).toEqual([])
    expect(listVmids()).toEqual(before)
    expect(web.guest.keys.protection).toBe(1)
  })

  test('deletes its copy although the guests of an offline node cannot be read', async () => {
    const { site, verify, listVmids } = await open()
    addGuest(site.cluster, { vmid: 200, name: 'mail', node: 'pve3', state: 'stopped', keys: {} })
    await site.powerOff(3)
    const before = listVmids()

    await verify()

    expect(listVmids()).toEqual(before)
  })

  test('that an earlier release has begun ends with its stored steps, and without a result', async () => {
    const { harness, listVmids, lastTest } = await open()
    const before = listVmids()
    await harness.say('backup verify web')
    const job = harness.enqueued[0]!
    const stored: Record<string, unknown> = { boot: { result: 'restored and booted', warnings: [] }, stop: true }
    const run = (step: unknown, work: () => Promise<unknown>) => stored[String(step)] ?? work()

    const payload = { ...(job.payload as object), test: undefined }
    const outcome = await runJob(harness, { ...job, payload }, undefined, { stepMethods: { run } })

    expect(outcome.values?.result).toBe('restored and booted')
    expect([listVmids(), await lastTest()]).toEqual([before, undefined])
  })

  test('shares one lock with scheduled runs and clean-ups', () => {
    const locks = ['backup-verify', 'restore-test-run', 'restore-test-cleanup'].map((name) =>
      catalogue.worker(name)!.locks({}),
    )
    expect(locks).toEqual([['restore-test'], ['restore-test'], ['restore-test']])
  })
})

describe('the screen', () => {
  test('is stored encrypted, and shown only to an operator who asks', async () => {
    const { harness, store, verify } = await open()

    const { outcome } = await verify()

    const base64 = (await store.screen('main', 100))!.png.toString('base64')
    expect(JSON.stringify([harness.restoreTests.stored, outcome])).not.toContain(base64.slice(0, 40))
    const line = outcome!.actions![0]!.line!
    expect((await harness.say(line, 'viewer')).error?.code).toBe('not-allowed')
    const { onlyTo, image } = await harness.say(line)
    const picture = await harness.services.screens.pictures.find(image!.url.replace('picture:', ''))
    expect([onlyTo, picture?.url]).toEqual(['web:operator', expect.stringContaining(base64)])
    expect(visibleText(await harness.say('audit list', 'admin'))).toContain('backup test screen 100')
  })
})

describe('nothing is restored', () => {
  const storageStatus = /storage\/Storage\/status$/
  const setNodes = (site: Site, change: object) =>
    site.rewrite(/cluster\/resources$/, (rows: { type: string }[]) =>
      rows.map((row) => (row.type === 'node' ? { ...row, ...change } : row)),
    )

  test.for<[string, string, (site: Site) => void]>([
    [
      'no-space-for-copy',
      'the reserve of the storage',
      (site) => site.rewrite(storageStatus, () => ({ active: 1, total: 100 * 2 ** 30, avail: 10.5 * 2 ** 30 })),
    ],
    ['room-unknown', 'a storage without figures', (site) => site.rewrite(storageStatus, () => ({ active: 1 }))],
    [
      'no-memory-for-copy',
      'the reserve of the memory',
      (site) => setNodes(site, { maxmem: 100 * 2 ** 30, mem: 95 * 2 ** 30 }),
    ],
    ['room-unknown', 'a node without figures', (site) => setNodes(site, { maxmem: 0, mem: 0 })],
  ])('with %s after the plan: %s', async ([code, , change]) => {
    const { harness, site, lastTest } = await open()
    await harness.say('backup verify web')

    change(site)

    await expect(runJob(harness, harness.enqueued[0]!)).rejects.toMatchObject({ code })
    expect((await harness.say('backup verify web')).error?.code).toBe(code)
    expect([site.writes, await lastTest()]).toEqual([[], undefined])
  })

  test('without room for the disks, unless a person insists and confirms', async () => {
    const { harness, site } = await open()
    site.rewrite(storageStatus, () => ({ active: 1, total: 100 * 2 ** 30, avail: 10.5 * 2 ** 30 }))

    const question = await harness.say('backup verify web anyway:true')
    expect([question.state, harness.enqueued]).toEqual(['waiting', []])
    await harness.click(question.key, 'confirm')
    expect((await runJob(harness, harness.enqueued[0]!)).values).toMatchObject({ result: 'booted' })
  })

  test('if the size of a disk is unknown', async () => {
    const { harness } = await open({ scsi1: 'Storage:vm-100-disk-1' })
    expect((await harness.say('backup verify web')).error?.code).toBe('copy-size-unknown')
  })
})

describe('a disk that is larger than the free space', () => {
  const GiB = 2 ** 30

  test('is restored to a thin storage if the data in its backup fits', async () => {
    const { harness, site } = await open()
    const caller = new Caller(harness.sim)
    await caller.begin('POST', '/nodes/pve1/qemu', { vmid: 200, name: 'thin', memory: 64, scsi0: 'local-lvm:8' })
    await site.wait(20)
    await done(harness, 'backup run thin')
    site.rewrite(/storage\/[\w-]+\/status$/, () => ({ active: 1, total: 8 * GiB, avail: 8 * GiB }))
    const refuse = async (storage: string) => (await harness.say(`backup verify thin storage:${storage}`)).error?.code

    const { outcome } = await done(harness, 'backup verify thin storage:local-lvm timeout:5')
    expect(outcome?.values).toMatchObject({ result: 'started' })
    expect(await refuse('Storage')).toBe('no-space-for-copy')

    const task = site.cluster.nodes[0]!.tasks.find(({ type }) => type === 'vzdump')!
    const index = task.lines.findIndex((line) => line.includes('is sparse'))
    for (const line of ['INFO: backup is sparse: 512.00 MiB (6%) total zero data', '']) {
      task.lines[index] = line
      expect(await refuse('local-lvm'), line).toBe('no-space-for-copy')
    }
  })

  test.for([
    ['qemu', 'INFO: backup is sparse: 90.00 GiB (90%) total zero data', 10],
    ['qemu', 'INFO: backup was done incrementally, reused 99.00 GiB (99%)', 100],
    ['lxc', `INFO: Total bytes written: ${3 * GiB} (3.0GiB, 140MiB/s)`, 5],
    ['lxc', 'INFO: root.pxar: had to backup 47.3 MiB of 3 GiB (compressed 12.9 MiB) in 5.54 s', 5],
    ['lxc', 'INFO: archive file size: 1MB', 100],
  ] as const)('counts by its own part of the log: %s, %s', ([kind, line, dataGiB]) => {
    const ofOtherGuest = ['INFO: backup is sparse: 5.00 GiB (5%) total zero data', 'INFO: Total bytes written: 9 (9B)']
    const own = ["INFO: creating vzdump archive '/dump/new'", line, 'INFO: Finished Backup of VM 100 (00:01:00)']
    const measure = (volid: string) =>
      parseDataBytes(
        [...ofOtherGuest, ...own, ...ofOtherGuest],
        { vmid: 100, kind, volid, backupAtSeconds: 0 },
        100 * GiB,
      )
    expect([measure('nas:backup/new'), measure('nas:backup/old')]).toEqual([dataGiB * GiB, 100 * GiB])
  })
})

describe('a clean-up', () => {
  const upid = 'UPID:pve1:00000001:00000001:00000001:qmrestore:300:quorum@pve!act:'
  const payload = { vmid: 300, kind: 'qemu', node: 'pve1', upid, job: 'j-test' }

  test.for<[string, Record<string, string>, boolean]>([
    ['the copy', { description: 'Quorum job j-test' }, false],
    ["another job's guest", { description: 'Quorum job j-other' }, true],
    ['a namesake with the tag', { name: 'web-verify', tags: 'quorum-restore-test' }, true],
    ['an empty VM of another restore', {}, true],
  ])('of a VMID that has %s', async ([, keys, stays]) => {
    const { harness, site, listVmids } = await open()
    addGuest(site.cluster, { vmid: 300, name: 'any', node: 'pve1', state: 'stopped', keys: {} }).keys = keys

    await runJob(harness, { id: 'j-2', worker: 'restore-test-cleanup', payload, node: 'pve1', since: 0 })

    expect(listVmids().includes(300)).toBe(stays)
  })
})

describe('the results', () => {
  const subject = { vmid: 100, kind: 'qemu', name: 'web', volid: 'nas:backup/x', backupAtSeconds: 0 } as const
  const result: RestoreTest = {
    ...subject,
    id: 'j-1',
    requester: 'web:ana',
    atSeconds: 0,
    level: 'booted',
    missingDisks: [],
  }

  test('have no formula in their file', () => {
    const [, row] = toCsvLines('main', [{ ...result, name: '=1+1', requester: 'web:a;@SUM(1)\n"b' }])
    expect(row).toContain(",'=1+1,")
    expect(row).toContain(`,"web:a;'@SUM(1) ""b",`)
  })

  test('are limited in number and age, and belong to one cluster', async () => {
    const { store } = new MemoryRestoreTests()
    for (let i = 0; i <= maxTestsPerGuest; i++) await store.saveTest('main', { ...result, id: `j-${i}` })
    expect((await store.history('main', 100)).tests).toHaveLength(maxTestsPerGuest)
    expect(await store.histories('other')).toEqual([])

    await store.prune('main', retentionDays * day)
    expect(await store.histories('main')).toEqual([])
  })
})
