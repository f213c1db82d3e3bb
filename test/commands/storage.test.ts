import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { done, fieldOf, runJob, warningsOf } from './fixtures/ha-harness.ts'
import { CommandHarness } from './fixtures/harness.ts'

let harness: CommandHarness
const array = 'storage add array type:iscsi portal:172.16.1.30 target:iqn.2001-05.com.example:array.lun0'
const free = 'array:0.0.1.scsi-36001405c0ffee000000000000000001'

beforeAll(async () => {
  harness = await CommandHarness.open()
  await harness.machine(100, 'web', { config: { scsi0: 'Storage:1', ide2: 'NASAccess:iso/debian-12.iso,media=cdrom' } })
})
afterAll(() => harness.close())

const cluster = () => harness.sim.cluster
const sections = () => cluster().nodes[0]!.config.storages
const box = (start: string) => [...cluster().shared].find(([key]) => key.startsWith(start))![1]
const lun = () => box('iscsi:').volumes.find(({ name }) => free.endsWith(name))!
const refused = async (line: string, who = 'admin') => (await harness.say(line, who)).error

/** Confirmed by who asked and approved by somebody else; the job is run. */
async function decided(line: string) {
  const before = harness.enqueued.length
  const { key } = await harness.say(line, 'admin')
  const asked = await harness.click(key, 'confirm', 'admin')
  const needsApproval = asked.message.actions?.some(({ id }) => id === 'approve') === true
  if (needsApproval) {
    harness.grants.push({ role: 'admin', who: ['ana'] })
    await harness.click(key, 'approve', 'ana')
  }
  const job = harness.enqueued[before]!
  return { needsApproval, job }
}

describe('storage add', () => {
  test('an NFS server: confirmed, added, and every node is asked', async () => {
    const card = await done(
      harness,
      'storage add isos type:nfs server:172.16.1.20 export:/volume1/NASAccess content:iso,vztmpl',
      'admin',
    )
    const value = 'active, 7.59 TiB of 8 TiB free'
    expect(card.outcome?.fields).toEqual(
      ['pve1', 'pve2', 'pve3'].map((name) => ({ name, value, tone: 'good', percent: 5 })),
    )
    expect(card.outcome?.warnings).toEqual([])
    expect(sections().get('isos')).toMatchObject({ type: 'nfs', content: ['iso', 'vztmpl'] })
  })

  test('a node that does not reach it is named with the line of Proxmox', async () => {
    box('nfs:').lostBy = new Set(['pve3'])
    const card = await done(harness, 'storage add iso2 type:nfs server:172.16.1.20 export:/volume1/NASAccess', 'admin')
    delete box('nfs:').lostBy
    expect(card.outcome?.warnings).toHaveLength(1)
    expect(card.outcome?.warnings?.[0]).toMatch(/^Node pve3 cannot use iso2: .*(is not online|access denied)/)
    expect(card.outcome?.values?.nodes).toBe('available on 2 of 3 nodes')
  })

  test('a storage for some nodes is said to be available on those', async () => {
    const card = await done(harness, 'storage add few type:dir path:/mnt/few nodes:pve2,pve1', 'admin')
    expect(card.outcome?.values?.nodes).toBe('available on pve1, pve2')
  })

  test('what is missing for its type is asked for, and nothing that it does not take', async () => {
    const card = await harness.say('storage add data type:nfs', 'admin')
    const fields = card.form?.fields ?? []
    expect(fields.filter(({ required }) => required).map(({ name }) => name)).toEqual([
      'id',
      'type',
      'server',
      'export',
    ])
    expect(fields.map(({ name }) => name)).not.toContain('portal')
    const sent = { id: 'data', type: 'nfs', server: '172.16.1.20', export: '/volume1/NASAccess' }
    const { message } = await harness.click(card.key, 'form.submit', 'admin', sent)
    expect(message).toMatchObject({ state: 'waiting', title: 'Add storage data (nfs)' })
  })

  test('a mistyped export is named beside those that are there', async () => {
    await expect(
      done(harness, 'storage add nope type:nfs server:172.16.1.20 export:/volume9', 'admin'),
    ).rejects.toMatchObject({ code: 'no-export', values: { there: '/volume1/NASAccess' } })
    expect(sections().has('nope')).toBe(false)
  })

  test('a server that hangs ends with its line and leaves nothing', async () => {
    box('nfs:').unreachable = true
    const line = 'storage add gone type:nfs server:172.16.1.20 export:/volume1/NASAccess'
    await expect(done(harness, line, 'admin')).rejects.toMatchObject({ text: expect.stringContaining('is not online') })
    box('nfs:').unreachable = false
    expect(sections().has('gone')).toBe(false)
  })

  test('a password is asked for outside of the chat and is on no card and in no job', async () => {
    const { job } = await decided('storage add smb type:cifs server:172.16.1.20 share:data username:backup')
    await expect(runJob(harness, job, 'hunter2-secret')).rejects.toMatchObject({ text: expect.stringContaining('smb') })
    expect(JSON.stringify([job, [...harness.outbox.cards]])).not.toContain('hunter2')
  })
})

describe('LVM on a LUN', () => {
  test('the array shows its LUNs; Proxmox knows no paths, and that is said', async () => {
    expect(warningsOf(await harness.say(`${array} --explain`, 'admin')).join()).toContain('multipath -ll')
    expect((await done(harness, array, 'admin')).outcome?.warnings).toEqual([])
    expect(sections().has('array')).toBe(true)
  })

  test.each([
    ['en', 'may contain data'],
    ['es', 'puede contener datos'],
  ])('one that holds something else is refused untouched, with id and size (%s)', async (locale, says) => {
    harness.forgetLanguages()
    const { error } = await harness.say(`storage add data type:lvm vg:vg_data base:${free}`, 'admin', locale)
    expect(error).toMatchObject({ code: 'lun-not-proved', says: expect.stringContaining(says) })
    expect(error?.says).toContain(`${free} (4 TiB)`)
    expect(error?.hint).toContain('wipe:true')
    expect(lun().holds).toEqual({ filesystem: 'ext4' })
  })

  test('a volume group on a disk of the node is refused, and so is a LUN that does not exist', async () => {
    const local = await refused(`storage add data type:lvm vg:pve base:${free} wipe:true`)
    expect(local).toMatchObject({ code: 'vg-elsewhere', says: expect.stringContaining('/dev/sda3 of pve1') })
    expect((await refused('storage add data type:lvm vg:x base:array:0.0.9.scsi-0'))?.says).toContain(free)
  })

  test('what is ours already needs no approval', async () => {
    const used = 'array:0.0.0.scsi-36001405c0ffee000000000000000000'
    const { needsApproval, job } = await decided(`storage add again type:lvm vg:vg_array base:${used}`)
    expect(needsApproval).toBe(false)
    expect((await runJob(harness, job)).warnings).toEqual([])
  })

  test('wiped only with the approval of another person; changed meanwhile, not at all', async () => {
    const line = `storage add data type:lvm vg:vg_data base:${free} wipe:true`
    const { needsApproval, job } = await decided(line)
    expect(needsApproval).toBe(true)
    const { size } = lun()
    lun().size = size / 2
    await expect(runJob(harness, job)).rejects.toMatchObject({ code: 'lun-changed' })
    expect(lun().holds).toEqual({ filesystem: 'ext4' })
    lun().size = size
    lun().holds = { partitionTable: 'dos' }
    const { fields } = await runJob(harness, job)
    expect(fields?.map(({ value }) => value)).toEqual(Array(3).fill('active, 4 TiB of 4 TiB free'))
    expect(lun().holds).toEqual({ vg: 'vg_data' })
    expect(sections().get('data')).toMatchObject({ shared: true, options: { base: free, vgname: 'vg_data' } })
    // Run once more, as after a crash: found, and nothing sent.
    expect((await runJob(harness, job)).warnings).toEqual([])
  })

  test('the array below a volume group is not disabled while a VM has a disk there', async () => {
    const { keys } = cluster().nodes[0]!.config.guests.get(100)!
    keys.scsi1 = 'data:vm-100-disk-1,size=1G'
    const error = await refused('storage update array disabled:true')
    delete keys.scsi1
    expect(error).toMatchObject({ code: 'storage-used', says: expect.stringContaining('on data: web (100) scsi1') })
  })

  test('LVM that is not marked as shared warns that HA cannot recover its guests', async () => {
    const card = await harness.say('storage add plain type:lvm vg:pve --explain', 'admin')
    expect(warningsOf(card).join('\n')).toMatch(/not be marked as shared[\s\S]*A single disk or RAID 0 is not/)
    expect(fieldOf(card, 'By hand, in a shell')).toBe(
      'pvesm add lvm plain --vgname pve --content images,rootdir --shared 0',
    )
  })
})

describe('storage remove', () => {
  test('not while machines have disks or CD-ROMs on it: they are named', async () => {
    expect((await refused('storage remove Storage'))?.says).toContain('web (100) scsi0')
    expect((await refused('storage remove NASAccess'))?.says).toContain('web (100) ide2')
  })

  test('not before what stands on it', async () => {
    expect(await refused('storage remove array')).toMatchObject({ code: 'is-base' })
    for (const id of ['again', 'data', 'array']) {
      await done(harness, `storage remove ${id}`, 'admin')
      expect(sections().has(id)).toBe(false)
    }
  })

  test('a machine that got a disk there after the decision keeps its storage', async () => {
    const before = harness.enqueued.length
    const { key } = await harness.say('storage remove isos', 'admin')
    await harness.click(key, 'confirm', 'admin')
    const { keys } = cluster().nodes[0]!.config.guests.get(100)!
    keys.ide0 = 'isos:iso/Win11.iso,media=cdrom'
    await expect(runJob(harness, harness.enqueued[before]!)).rejects.toMatchObject({ code: 'storage-used' })
    delete keys.ide0
    expect(sections().has('isos')).toBe(true)
  })
})

describe('a storage that was changed after the plan', () => {
  const nas = 'type:nfs server:172.16.1.20 export:/volume1/NASAccess'

  test('is not removed if it has other data by then', async () => {
    const { job } = await decided('storage remove isos')
    const { options } = sections().get('isos')!
    options.export = '/volume1/backups'
    await expect(runJob(harness, job)).rejects.toMatchObject({ code: 'storage-other' })
    options.export = '/volume1/NASAccess'
  })

  test('is not disabled if a VM uses it by then', async () => {
    const { job } = await decided('storage update isos disabled:true')
    const { keys } = cluster().nodes[0]!.config.guests.get(100)!
    keys.ide0 = 'isos:iso/Win11.iso,media=cdrom'
    await expect(runJob(harness, job)).rejects.toMatchObject({ code: 'storage-used' })
    delete keys.ide0
    expect(sections().get('isos')?.disable).toBe(false)
  })

  test('does not count as added if it has other settings', async () => {
    const { job } = await decided(`storage add late ${nas} content:iso`)
    await done(harness, `storage add late ${nas} content:backup`, 'admin')
    await expect(runJob(harness, job)).rejects.toMatchObject({ code: 'storage-other' })
    expect(sections().get('late')?.content).toEqual(['backup'])
  })
})
