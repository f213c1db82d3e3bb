import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { findSharedDevices } from '../../../src/cluster/backups/isolation.ts'
import { isSameGuestSince, type VmidEvent } from '../../../src/core/guests/guest-history.ts'
import { addOddBackups } from '../../../src/simulator/odd/backups.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { fieldOf } from '../guests/installation.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open()
  addOddBackups(harness.sim.cluster)
})
afterAll(() => harness.close())

const vm = (vmid: number) => ({ node: 'pve1', kind: 'qemu', vmid }) as const
const run = async (task: Promise<string>) => harness.ended(await task)

async function replaceVm(vmid: number, name: string) {
  await run(harness.proxmox.deleteGuest(vm(vmid)))
  await harness.machine(vmid, name)
}

describe('which backup counts', () => {
  test('the newest sound one: not one that is unfinished or failed its verification', async () => {
    const ids = (await harness.say('backup list ledger')).table!.rows.map((row) => row[5])
    expect(ids).toHaveLength(2)
    const plan = await harness.say('backup restore ledger --explain')
    expect(JSON.stringify(plan)).toContain(`qmrestore pbs:backup/vm/325/${ids[1]}`)
    expect(fieldOf(plan, 'Warning')).toContain(`${ids[0]} failed its verification`)
    expect(fieldOf(await harness.say(`backup restore ledger ${ids[0]}`), 'Warning')).toContain('may not be restorable')
  })

  test('a part of an id must match only one backup', async () => {
    expect((await harness.say('backup restore ledger 2')).error?.code).toBe('ambiguous-backup')
    const day = (await harness.say('backup list ledger')).table!.rows[1]![5]!.slice(0, 10)
    expect((await harness.say(`backup restore ledger ${day}`)).state).toBe('queued')
  })

  test.for([
    ['proxy', 'no-backup'],
    ['payroll', 'backup-of-earlier-guest'],
  ])('not that of an earlier guest whose tasks are no longer listed: %s', async ([name, code]) => {
    expect((await harness.say(`backup restore ${name}`)).error?.code).toBe(code)
    expect(fieldOf(await harness.say(`ct show ${name}`), 'Last backup')).toBe('none')
    expect(fieldOf(await harness.say('backup list'), 'No backup found')).toContain(name)
  })

  test('a storage that does not answer is named, and the list is still shown', async () => {
    const nas = harness.sim.cluster.shared.get('nfs:172.16.1.20:/volume1/NASAccess')!
    nas.unreachable = true
    const card = await harness.say('backup list 9000')
    nas.unreachable = false
    expect(card.state).toBe('info')
    expect(fieldOf(card, 'Warning')).toContain('NASAccess')
  })

  test('a renamed container keeps its backups', async () => {
    await harness.proxmox.updateGuest({ ...vm(320), kind: 'lxc' }, { hostname: 'vpn' })
    await harness.sim.cluster.clock.sleep(11)
    expect((await harness.say('backup list vpn')).table?.rows).toHaveLength(1)
  })
})

describe('plans', () => {
  test('a bind mount is not in a backup, whatever it says', async () => {
    expect(fieldOf(await harness.say('backup run gallery --explain'), 'Not included')).toBe('mp0')
  })

  test.for(['backup run node:PVE1', 'backup restore ledger overwrite:true node:PVE1'])(
    '%s finds the node',
    async (line) => {
      expect((await harness.say(`${line} --explain`)).state).toBe('info')
    },
  )

  test('a schedule names the VMIDs that it would confuse', async () => {
    await harness.proxmox.createBackupJob({ id: 'old', vmid: '325,777', schedule: '02:30', storage: 'pbs' })
    expect(fieldOf(await harness.say('backup schedule'), 'Warning')).toContain('No guest has VMID 777.')
    expect(JSON.stringify(await harness.say('backup schedule all 02:30 keep:2'))).toContain(
      'deleted guests that had VMID 322.',
    )
  })

  test.for(['sat 24:00', '02:75'])('the schedule %s is refused before anybody approves it', async (at) => {
    expect((await harness.say(`backup schedule all ${at} keep:2`)).error?.code).toBe('bad-schedule')
  })

  test('a schedule says that a number alone is a minute', async () => {
    const scheduleOf = async (at: string) =>
      fieldOf(await harness.say(`backup schedule all ${at} --explain`), 'Schedule')
    expect(await scheduleOf('sat 22')).toBe('sat 22: minute 22 of EVERY hour. For the time of day, write 22:00.')
    expect(await scheduleOf('sat 22:00')).toBe('sat 22:00')
  })

  test('the storage says whose a volume is, not its name', async () => {
    const { volumes } = harness.sim.cluster.nodes[0]!.local.get('local-lvm')!
    volumes.push({ name: 'pm-5e0c91ab_106', content: 'images', format: 'raw', size: 1024, vmid: 106, ctime: 0 })
    const config = { scsi0: 'local-lvm:pm-5e0c91ab_106,size=8G', scsi1: 'local-lvm:vm-325-disk-0', usb0: 'host=spice' }
    expect(await findSharedDevices(harness.proxmox, vm(106), config)).toEqual(['scsi1'])
  })

  test('a VM that has moved to shared storage is overwritten there', async () => {
    await harness.machine(610, 'moved')
    await run(harness.proxmox.backUp(vm(610), { storage: 'pbs' }))
    await run(harness.proxmox.moveDisk(vm(610), 'scsi0', { storage: 'Storage', delete: true }))
    expect(fieldOf(await harness.say('backup restore moved overwrite:true'), 'Storage')).toBe('Storage')
  })

  test('a guest whose snapshot is no parent is rolled back to its newest one', async () => {
    expect((await harness.say('vm rollback ledger')).title).toContain('to second')
  })
})

describe('buttons', () => {
  test('of an answer, a refusal, a form and a confirmation do not reach a successor', async () => {
    await harness.machine(601, 'same')
    const shown = await harness.say('vm show same')
    const refused = await harness.say('backup restore same')
    const asked = await harness.say('vm stop vmids:601')
    await harness.click(shown.key, 'run.vm.snapshot.601')
    const form = [...harness.outbox.cards.keys()].at(-1)!
    await replaceVm(601, 'same')
    const clicks = [
      await harness.click(shown.key, 'run.vm.start.601'),
      await harness.click(refused.key, 'run.backup.run.601'),
      await harness.click(asked.key, 'confirm'),
      await harness.click(form, 'form.submit', 'operator', { guest: '601', name: 's1' }),
    ]
    expect(clicks.map(({ reply }) => reply?.error?.code)).toEqual(Array(4).fill('another-guest'))
  })

  test('do not reach a clone either, however many tasks have run since', async () => {
    await harness.machine(602, 'cloned')
    const shown = await harness.say('vm show cloned')
    await run(harness.proxmox.deleteGuest(vm(602)))
    await run(harness.proxmox.cloneGuest(vm(9000), { newid: 602, name: 'cloned' }))
    for (let i = 0; i < 30; i++) await run(harness.proxmox.guestPower(vm(602), 'stop'))
    expect((await harness.click(shown.key, 'run.vm.start.602')).reply?.error?.code).toBe('another-guest')
  })

  test('do not reach a newer VM when the node no longer lists its creation', async () => {
    await harness.machine(605, 'busy')
    const shown = await harness.say('vm show busy')
    await replaceVm(605, 'busy')
    harness.sim.cluster.nodes[0]!.tasks.length = 0
    for (let i = 0; i < 25; i++) await run(harness.proxmox.guestPower(vm(605), 'stop'))
    expect((await harness.click(shown.key, 'run.vm.start.605')).reply?.error?.code).toBe('another-guest')
  })

  test('follow a guest that is renamed, rolled back, overwritten and migrated', async () => {
    const { proxmox } = harness
    await harness.machine(603, 'before', { config: { scsi0: 'local-lvm:1' } })
    const shown = await harness.say('vm show before')
    await proxmox.updateGuest(vm(603), { name: 'after' })
    await run(proxmox.createSnapshot(vm(603), { snapname: 's1' }))
    await run(proxmox.rollBack(vm(603), 's1', {}))
    await run(proxmox.backUp(vm(603), { storage: 'pbs' }))
    const archive = (await proxmox.storageContents('pve1', 'pbs')).find(({ vmid }) => vmid === 603)!.volid
    await run(proxmox.createGuest('pve1', 'qemu', { vmid: 603, archive, force: true }))
    await run(proxmox.migrateGuest(vm(603), { target: 'pve2' }))
    expect((await harness.click(shown.key, 'run.vm.start.603')).reply?.state).toBe('queued')
    expect((await harness.say('backup list 603')).table?.rows).toHaveLength(1)
  })

  test('on the card of an earlier release work until the VMID is used again', async () => {
    await harness.machine(604, 'aged')
    const { key } = await harness.say('vm show aged')
    delete harness.outbox.cards.get(key)!.seenAtSeconds
    expect((await harness.click(key, 'run.vm.start.604')).reply?.state).toBe('queued')
    await replaceVm(604, 'aged')
    expect((await harness.click(key, 'run.vm.start.604')).reply?.error?.code).toBe('another-guest')
  })

  test('a restore brings back the guest of its backup, and not the one in between', () => {
    const events: VmidEvent[] = [
      { kind: 'deleted', atSeconds: 20 },
      { kind: 'created', atSeconds: 30 },
      { kind: 'deleted', atSeconds: 40 },
      { kind: 'restored', atSeconds: 50, backupAtSeconds: 10 },
    ]
    expect([5, 20, 35, 55].map((seconds) => isSameGuestSince(events, seconds))).toEqual([true, true, false, true])
  })
})
