import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { cutPower } from '../../src/simulator/endpoints/nodes/node-power.ts'
import type { GuestConfig } from '../../src/simulator/model/guests.ts'
import { done, runJob } from './fixtures/ha-harness.ts'
import { CommandHarness } from './fixtures/harness.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open()
  await harness.machine(100, 'web1', { running: true })
  await harness.machine(101, 'db1')
  await harness.machine(102, 'twin')
  await harness.machine(103, 'twin')
})

beforeEach(() => harness.forgetLanguages())
afterAll(() => harness.close())

const field = (message: { fields?: { name: string; value: string }[] }, name: string) =>
  message.fields?.find((one) => one.name === name)?.value

const site = () => harness.sim.cluster.nodes[0]!.config

/** Changes a guest of the simulated cluster for as long as `work` takes. */
async function having(vmid: number, change: (guest: GuestConfig) => void, work: () => Promise<void>) {
  const before = site().guests.get(vmid)!
  const changed = structuredClone(before)
  change(changed)
  site().guests.set(vmid, changed)
  try {
    await work()
  } finally {
    site().guests.set(vmid, before)
  }
}

/** While the clock stands still, so that the HA manager does not take it. */
async function underHa(sid: string, work: () => Promise<void>) {
  const { clock } = harness.sim.cluster
  const { speed } = clock
  clock.setSpeed(0)
  site().ha.resources.set(sid, { sid, type: 'vm', keys: {} })
  try {
    await work()
  } finally {
    site().ha.resources.delete(sid)
    clock.setSpeed(speed)
  }
}

describe('what is in the way is refused with the next step', () => {
  const refused = async (line: string) => (await harness.say(line)).error

  test('a protected machine is not deleted', () =>
    having(
      101,
      ({ keys }) => {
        keys.protection = 1
      },
      async () =>
        expect(await refused('vm delete db1')).toMatchObject({
          code: 'is-protected',
          hint: 'vm set 101 protection:false',
        }),
    ))

  test('one under HA is not deleted, and HA is named as the one that acts on it', () =>
    underHa('vm:101', async () => {
      expect(await refused('vm delete db1')).toMatchObject({ code: 'under-ha', hint: 'ha remove 101' })
      const start = await harness.say('vm start db1 --explain')
      expect(field(start, 'Warning')).toContain('HA starts db1')
      expect(field(start, 'By hand, in a shell')).toBe('ha-manager set vm:101 --state started')
    }))

  test('a shutdown through HA is hard in the end, and says so', () =>
    underHa('vm:100', async () => {
      const plan = await harness.say('vm shutdown web1 timeout:90 --explain')
      expect(field(plan, 'Timeout')).toBe('90 s, then it is stopped hard')
      expect(field(plan, 'By hand, in a shell')).toBe('ha-manager crm-command stop vm:100 90')
    }))

  test('a locked machine is left alone', () =>
    having(
      101,
      (guest) => {
        guest.lock = 'backup'
      },
      async () => {
        for (const line of ['vm start db1', 'vm delete db1', 'vm clone db1 name:copy']) {
          expect(await refused(line)).toMatchObject({ code: 'guest-locked', says: expect.stringContaining('backup') })
        }
      },
    ))

  test('a name that several machines have', async () =>
    expect(await refused('vm start twin')).toMatchObject({ code: 'ambiguous-guest', hint: 'Use the VMID: 102' }))

  test('a running machine is not deleted; the next step can be typed as it stands', async () => {
    const { hint } = (await refused('vm delete 100'))!
    expect(hint).toBe('vm stop web1')
    expect((await harness.say(hint)).state).toBe('waiting')
  })

  test('the next step has the VMID of a guest whose name is the VMID of another one', () =>
    having(
      100,
      ({ keys }) => {
        keys.name = '101'
      },
      async () => expect((await refused('vm delete 100'))?.hint).toBe('vm stop 100'),
    ))

  test('a VM that sleeps is resumed, not started', async () => {
    const vm = harness.sim.cluster.nodes[0]!.processes.get(100)!
    vm.qmpstatus = 'suspended'
    expect(await refused('vm start web1')).toMatchObject({ code: 'is-paused', hint: 'vm resume 100' })
    expect((await harness.say('vm resume web1 --explain')).title).toContain('Resume VM 100 (web1)')
    vm.qmpstatus = 'running'
  })

  test('a template that linked clones stand on is not deleted', async () => {
    const { volumes } = harness.sim.cluster.nodes[0]!.local.get('local')!
    const image = { content: 'images' as const, format: 'qcow2', size: 1, ctime: 1 }
    const base = '9000/base-9000-disk-0.qcow2'
    volumes.push({ ...image, name: base, vmid: 9000 }, { ...image, name: `${base}/120/vm-120-disk-0.qcow2`, vmid: 120 })
    site().storages.get('local')!.content.push('images')
    await having(
      9000,
      ({ keys }) => {
        keys.scsi0 = `local:${base},size=16G`
      },
      async () =>
        expect(await refused('vm delete 9000')).toMatchObject({
          code: 'has-clones',
          says: expect.stringContaining('120'),
          hint: 'vm show 120',
        }),
    )
    site().storages.get('local')!.content.pop()
    volumes.splice(-2)
  })
})

test('a VM is found by its name while Proxmox still lists it without one', () =>
  having(
    101,
    (guest) => {
      guest.createdAt = harness.sim.cluster.clock.now() + 3600
    },
    async () => {
      const { guests } = await harness.proxmox.resources()
      expect(guests.find(({ vmid }) => vmid === 101)).toMatchObject({ name: 'VM 101', status: 'unknown' })
      expect((await harness.say('vm start db1 --explain')).title).toContain('VM 101 (db1)')
      expect((await harness.say('vm list')).table?.rows).toContainEqual(
        expect.arrayContaining(['101', 'db1', 'stopped']),
      )
      expect((await done(harness, 'vm start db1')).outcome?.values).toMatchObject({
        guest: 'VM 101 (db1)',
        now: expect.stringContaining('did-start'),
      })
      await harness.ended(await harness.proxmox.guestPower({ node: 'pve1', kind: 'qemu', vmid: 101 }, 'stop'))
    },
  ))

describe('vm clone', () => {
  test('links only where the storage can, and offers the full clone otherwise', () =>
    having(
      9000,
      ({ keys }) => {
        keys.scsi0 = 'Storage:vm-9000-disk-0,size=16G'
      },
      async () => {
        expect((await harness.say('vm clone 9000 name:web2 --explain')).title).toContain('full clone')
        const { error } = await harness.say('vm clone 9000 name:web2 full:false')
        expect(error).toMatchObject({
          code: 'no-links',
          says: expect.stringContaining('Storage (lvm)'),
          hint: 'vm clone debian-12-template name:web2 full:true',
        })
        expect((await harness.say(error!.hint)).state).toBe('queued')
        expect((await harness.say('vm clone 9000 name:web2 node:pve2 full:true')).state).toBe('queued')
      },
    ))

  test('a linked clone stays where its template is', async () => {
    const { error } = await harness.say('vm clone 9000 name:web2 full:false storage:Storage')
    expect(error).toMatchObject({ code: 'linked-stays' })
    expect((await harness.say(error!.hint)).state).toBe('queued')
  })

  test('a taken number and a storage for other things are told before anything begins', async () => {
    expect((await harness.say('vm clone 9000 name:web2 vmid:100')).error?.code).toBe('vmid-taken')
    const { error } = await harness.say('vm clone 9000 name:web2 full:true storage:local')
    expect(error?.code).toBe('not-for-images')
  })
})

describe('vm create', () => {
  test('what no node can hold is refused with the size of the largest', async () => {
    const { error } = await harness.say('vm create big memory:1T')
    expect(error).toMatchObject({
      code: 'no-node-large-enough',
      says: expect.stringMatching(/1 TiB.* pve1, has: memory 64 GiB, cores 24\.$/),
    })
    expect((await harness.say('vm create big cores:48', 'operator', 'es')).error?.says).toContain(
      'tiene: memoria 64 GiB, núcleos 24.',
    )
  })

  test('a job creates its VM although another new one was deleted a second ago and is still listed', async () => {
    await harness.say('vm create next node:pve1 storage:local-lvm disk:1G')
    const job = harness.enqueued.at(-1)!
    await harness.machine(150, 'short')
    const listed = await harness.proxmox.resources()
    await harness.ended(await harness.proxmox.deleteGuest({ node: 'pve1', kind: 'qemu', vmid: 150 }))
    const proxmox = { ...harness.proxmox, resources: async () => listed }
    const { values } = await runJob(harness, job, 'none', { proxmox, reserve: async () => true })
    expect(values).toMatchObject({ name: 'next', vmid: 104 })
    await harness.ended(await harness.proxmox.deleteGuest({ node: 'pve1', kind: 'qemu', vmid: 104 }))
  })

  test('a name that is in use needs a confirmation, also for a clone', async () => {
    for (const line of ['vm create web1', 'vm clone 9000 name:web1']) {
      const asks = await harness.say(line)
      expect(asks.state).toBe('waiting')
      expect(field(asks, 'Warning')).toContain('The name web1 is already in use by VMID 100.')
    }
  })

  test('an argument that is too long is refused in our words', async () => {
    const { error } = await harness.say(`vm create name:${'a'.repeat(80)}`)
    expect(error).toMatchObject({ code: 'long-argument', says: expect.stringMatching(/^name has 80 characters.* 63/) })
  })

  test('a form offers machines of one name by their VMID, and has the one that was typed chosen', async () => {
    const { form } = await harness.say('vm clone web1')
    const source = form?.fields.find(({ name }) => name === 'source')
    expect(source?.value).toBe('100')
    expect(source?.options?.filter(({ label }) => label.startsWith('twin')).map(({ value }) => value)).toEqual([
      '102',
      '103',
    ])
  })
})

describe('vm cdrom', () => {
  const iso = 'NASAccess:iso/Win11.iso'
  const other = 'NASAccess:iso/virtio-win.iso'

  test('the drive is found by itself, before and after are shown, and a disc elsewhere is warned of', async () => {
    const plan = await harness.say('vm cdrom db1 win11.iso --explain')
    expect(field(plan, 'CD-ROM ide2')).toBe(`empty → ${iso}`)
    expect(field(plan, 'By hand, in a shell')).toBe(`qm set 101 --ide2 ${iso},media=cdrom   # pve1`)
    expect(field(plan, 'Warning')).toBeUndefined()
    const local = await harness.say('vm cdrom db1 alpine-virt-3.22.iso --explain')
    expect(field(local, 'Warning')).toContain('Only pve1 has storage local')
  })

  test('of several drives the only one that can be meant is taken, else it asks with a line that works', () =>
    having(
      101,
      ({ keys }) => Object.assign(keys, { ide2: `${iso},media=cdrom`, ide0: `${other},media=cdrom` }),
      async () => {
        const { error } = await harness.say('vm cdrom db1 eject')
        expect(error).toMatchObject({ code: 'which-drive', hint: 'vm cdrom 101 eject drive:ide0' })
        expect(field(await harness.say(`${error!.hint} --explain`), 'CD-ROM ide0')).toBe(`${other} → empty`)
        expect((await harness.say('vm cdrom db1 debian-12.iso')).error?.code).toBe('which-drive')
        site().guests.get(101)!.keys.ide0 = 'none,media=cdrom'
        expect(field(await harness.say('vm cdrom db1 debian-12.iso --explain'), 'CD-ROM ide0')).toContain('empty → ')
        expect(field(await harness.say('vm cdrom db1 eject --explain'), 'CD-ROM ide2')).toBe(`${iso} → empty`)
        expect(field(await harness.say('vm show db1'), 'CD-ROM ide2')).toContain('vm cdrom 101 eject drive:ide2')
      },
    ))

  test('a machine without a drive gets one; a cloud-init drive is none, and a lock refuses', async () => {
    const change = (guest: GuestConfig) =>
      Object.assign(guest.keys, { ide2: 'local-lvm:vm-101-cloudinit,media=cdrom,size=4M' })
    await having(101, change, async () => {
      expect((await harness.say('vm cdrom db1 eject')).error?.code).toBe('no-drive')
      expect(field(await harness.say('vm cdrom db1 win11.iso --explain'), 'CD-ROM ide0')).toBe(`no drive → ${iso}`)
      site().guests.get(101)!.lock = 'backup'
      expect((await harness.say('vm cdrom db1 win11.iso')).error?.code).toBe('guest-locked')
    })
  })
})

describe('a decision holds only for what it was made on', () => {
  test('a configuration that changed while it waited needs a new decision', async () => {
    const card = await harness.say('vm delete db1')
    const before = harness.enqueued.length
    await having(
      101,
      ({ keys }) => {
        keys.cores = 4
      },
      async () => {
        const { message } = await harness.click(card.key, 'confirm')
        expect(message.text).toContain('Changed: cores.')
        expect(message.actions?.map(({ id }) => id)).toEqual(['confirm', 'cancel'])
        expect(harness.enqueued.length).toBe(before)
      },
    )
  })

  test('what turned up meanwhile is told in the words of the command', async () => {
    const card = await harness.say('vm delete db1')
    await underHa('vm:101', async () => {
      const { reply } = await harness.click(card.key, 'confirm')
      expect(reply?.error).toMatchObject({ code: 'under-ha', says: expect.stringContaining('db1') })
      expect(reply?.error?.says).toContain(reply?.title)
    })
  })

  test('deleting needs another person; the asker alone is not enough', async () => {
    const card = await harness.say('vm delete db1')
    const { message } = await harness.click(card.key, 'confirm')
    expect(message.actions?.map(({ id }) => id)).toEqual(['approve', 'reject', 'cancel'])
    expect((await harness.click(card.key, 'approve')).reply?.error?.code).toBe('own-approval')
    const before = harness.enqueued.length
    await harness.click(card.key, 'approve', 'ana')
    expect(harness.enqueued.slice(before)).toMatchObject([
      { worker: 'guest-delete', payload: { vmid: 101, name: 'db1' }, approvedBy: ['web:ana'] },
    ])
  })
})

describe('what is shown', () => {
  test('vm list by node and by state', async () => {
    const names = async (line: string) => (await harness.say(line, 'viewer')).table?.rows.map(([name]) => name)
    expect(await names('vm list running:true')).toEqual(['web1'])
    expect(await names('vm list running:no node:pve1')).toContain('db1')
    expect((await harness.say('vm list node:pve2', 'viewer')).text).toContain('vm list')
  })

  test('vm show tells disks, network and the CD-ROM drive', async () => {
    const card = await harness.say('vm show web1', 'viewer')
    expect(field(card, 'State')).toMatch(/^running, /)
    expect(field(card, 'Disk scsi0')).toBe('local-lvm:vm-100-disk-0, 1 GiB')
    expect(field(card, 'CD-ROM ide2')).toBe('empty')
    expect(field(card, 'Network net0')).toMatch(/^virtio on vmbr0, BC:24:11/)
  })

  test('vm show knows the guest agent, however its options are written', () =>
    having(
      101,
      ({ keys }) => {
        keys.agent = 'fstrim_cloned_disks=1,enabled=1'
      },
      async () => expect(field(await harness.say('vm show db1', 'viewer'), 'Guest agent')).toBe('enabled'),
    ))

  test('what needs a role is not told to people without one; help and whoami are', async () => {
    expect((await harness.say('vm show web1', 'nobody')).error?.code).toBe('not-allowed')
    expect((await harness.say('whoami', 'nobody')).title).toBe('You are web:nobody')
    const help = await harness.say('help all', 'nobody')
    expect(help.table?.rows.map(([command]) => command)).toEqual([
      'class',
      'glossary',
      'hello',
      'help',
      'language',
      'learn',
      'whoami',
    ])
    expect(field(help, 'Requires the role operator')).toContain('vm create')
  })
})

describe('language', () => {
  test('is remembered, and --explain remembers nothing', async () => {
    await harness.say('language es --explain')
    expect((await harness.say('language')).title).toBe('I answer you in English')
    expect((await harness.say('language es')).title).toBe('Te respondo en español')
    expect((await harness.say('vm start web9')).error?.says).toContain('No hay ninguna VM')
  })
})

test('the VMs of a node that has failed are in the list, but not among those that are running', async () => {
  await harness.machine(170, 'far', { node: 'pve3', running: true })
  const rows = async (line: string) => (await harness.say(line, 'viewer')).table?.rows.map(([name]) => name)
  expect(await rows('vm list running:true')).toContain('far')
  cutPower(harness.sim.cluster, harness.sim.cluster.nodes[2]!)
  await harness.sim.cluster.clock.advance(30)
  expect(await rows('vm list node:pve3')).toEqual(['far'])
  expect(await rows('vm list running:true')).toEqual(['web1'])
})
