/** What the result of a restore test says about a backup. restore-tests.test.ts has the rules that guard data. */
import { describe, expect, test } from 'vitest'
import type { JobRequest } from '../../../src/core/worker.ts'
import { sortByLongestUntested } from '../../../src/features/restore-tests/history.ts'
import type { Guest } from '../../../src/proxmox/port.ts'
import { PveFault } from '../../../src/simulator/base/fault.ts'
import { powerOn } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { visibleText } from '../../card-text.ts'
import { fieldOf, runJob } from '../../commands/fixtures/ha-harness.ts'
import type { CommandHarness } from '../../commands/fixtures/harness.ts'
import { open } from './backed-up-site.ts'

describe('a restore test', () => {
  test('proves only the backup that booted, and keeps its times', async () => {
    const { harness, backUp, lastTest, verify, showTest, web } = await open()

    await verify()

    expect(await lastTest()).toMatchObject({
      level: 'booted',
      backupAtSeconds: web.backup.ctime,
      restoreSeconds: expect.any(Number),
      bootSeconds: expect.any(Number),
    })
    expect(await showTest()).toMatchObject({ value: expect.stringMatching(/^booted/), tone: 'good' })

    backUp(100)
    expect((await showTest())?.value).toBe('not tested')
    const list = await harness.say('backup list web')
    expect(list.table?.rows.map((row) => row[2])).toEqual(['not tested', expect.stringMatching(/^booted/)])
    expect(fieldOf(list, 'Last proved')).toContain('backup of')
  })

  test('is what `health` needs to call backups proved', async () => {
    const { harness, verify } = await open()
    expect(await harness.say('health restores')).toMatchObject({
      state: 'info',
      text: 'No backup has been proved to boot.',
    })

    await verify()
    expect((await harness.say('health restores')).state).toBe('ok')
    expect((await harness.say('health')).text).toContain('proved to boot: 1 of 1. Last proof')
  })

  test('of a deleted guest says nothing about the next one with its VMID and name', async () => {
    const { harness, site, addVm, backUp, verify } = await open()
    await verify()
    await harness.proxmox.deleteGuest({ node: 'pve1', kind: 'qemu', vmid: 100 })
    await site.wait(7200)
    addVm(100, 'web')
    backUp(100)
    await site.wait(20)

    expect(JSON.stringify((await harness.say('vm show 100')).fields)).not.toMatch(/booted|backup of/)
    expect((await harness.say('backup test list')).table).toBeUndefined()
  })

  test('does not blame the backup for a restart of its node', async () => {
    const { harness, site, lastTest, listVmids } = await open()
    const before = listVmids()
    await harness.say('backup verify web timeout:10')
    async function run(step: unknown, work: () => Promise<unknown>) {
      if (step === 'boot') {
        await site.powerOff(1)
        await site.wait(600)
        powerOn(site.cluster, site.node(1))
        await site.wait(180)
      }
      return work()
    }

    await runJob(harness, harness.enqueued[0]!, undefined, { stepMethods: { run } })

    expect(await lastTest()).toMatchObject({ level: 'restored', reason: 'unfinished', error: 'node-restarted' })
    expect(listVmids()).toEqual(before)
  })

  test('whose node fails during the restore names the lock, and `health` has the copy until it is deleted', async () => {
    const { harness, site, store, listVmids } = await open()
    const before = listVmids()
    await harness.say('backup verify web')
    async function waitForTask(): Promise<never> {
      await site.powerOff(1)
      throw new Error('the node is off')
    }
    await expect(runJob(harness, harness.enqueued[0]!, undefined, { stepMethods: { waitForTask } })).rejects.toThrow(
      'the node is off',
    )
    const [copy] = await store.copies('main')
    const readHealth = async () => visibleText(await harness.say('health restores'))
    expect(await readHealth()).toContain(`could not delete its copy ${copy!.vmid}`)

    powerOn(site.cluster, site.node(1))
    await site.wait(180)
    const cleanUp = () =>
      runJob(harness, { id: 'j-2', worker: 'restore-test-cleanup', payload: copy, node: 'pve1', since: 0 })
    await expect(cleanUp()).rejects.toThrow(/lock/)
    expect(await readHealth()).toContain('could not delete its copy')

    delete site.config.guests.get(copy!.vmid)!.lock
    await cleanUp()
    expect(listVmids()).toEqual(before)

    // A copy that a person has deleted is still noted.
    await store.noteCopy('main', copy!)
    expect(await readHealth()).not.toContain('could not delete its copy')
  })
})

describe('the screen', () => {
  test('is missing without a failure if the token may not use the console', async () => {
    const { site, lastTest, verify } = await open()
    site.cluster.intercept = ({ path }, carryOut) => {
      if (path.endsWith('/vncproxy')) throw new PveFault(403, 'Permission check failed (/vms/101, VM.Console)')
      return carryOut()
    }

    const { outcome } = await verify()

    expect(await lastTest()).toMatchObject({ level: 'booted', screen: 'screen-privilege' })
    expect(outcome).toMatchObject({ warnings: [], actions: [] })
    expect(fieldOf(outcome!, 'Screen')).toContain('VM.Console')
  })
})

describe('a scheduled run', () => {
  function run(harness: CommandHarness, vmids: number[], windowEndsAtMs = Number.MAX_SAFE_INTEGER) {
    const queue = vmids.map((vmid) => ({ vmid, kind: 'qemu', name: 'vm' }))
    const payload = { queue, guestCount: queue.length, unread: [], windowEndsAtMs, timeoutSeconds: 60 }
    const job = { id: 'j-run', worker: 'restore-test-run', payload, node: 'pve1', since: 0 }
    const runPart = ({ n }: { n: number }, child: JobRequest) =>
      runJob(harness, { ...job, id: `j-run.00${n}`, worker: 'backup-verify', payload: child.payload })
    return runJob(harness, job, undefined, { stepMethods: { runPart } })
  }

  test('goes on after a guest that fails or does not fit, and puts both behind the untested', async () => {
    const { harness, site, store, addVm, lastTest, listVmids } = await open()
    addVm(110, 'broken').backup.isCorrupt = true
    addVm(111, 'huge').backup.archived!.scsi0 = 'Storage:vm-111-disk-0,size=90T'
    await site.wait(20)
    const before = listVmids()

    const { table } = await run(harness, [110, 111, 100])

    expect(table?.rows.map((row) => row[1])).toEqual(['the restore failed', 'skipped: too little space', 'booted'])
    expect(await lastTest(110)).toMatchObject({ level: 'failed', reason: 'restore-failed' })
    expect([listVmids(), await store.copies('main')]).toEqual([before, []])

    const guests = [100, 110, 111, 112].map((vmid) => ({ vmid }) as Guest)
    expect(sortByLongestUntested(guests, await store.histories('main'))[0]?.vmid).toBe(112)
  })

  test('begins no test after its window', async () => {
    const { harness, site } = await open()
    expect((await run(harness, [100], 0)).warnings).toEqual(['noTime'])
    expect(site.writes).toEqual([])
  })
})
