import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { fail } from '../../../src/simulator/base/fault.ts'
import { visibleText } from '../../card-text.ts'
import { addVm } from '../../commands/fixtures/example-cluster.ts'
import { inWholeRun } from '../../sample.ts'
import { fieldOf, guestsOf, sshKey, tasksOf } from './installation.ts'
import { type RunningQuorum, startQuorum } from './running-quorum.ts'

async function startWithDisksOnNfs(pve: '7.2' | '8.4' | '9.2') {
  const quorum = await startQuorum({ pve })
  quorum.cluster.nodes[0]!.config.storages.get('NASAccess')!.content.push('images', 'rootdir')
  return quorum
}

const qcow2 = expect.stringContaining('.qcow2')

test.for([['7.2', 'Westmere'], ...inWholeRun(['8.4', 'x86-64-v2-AES'])] as const)(
  'Windows 11 on Proxmox VE %s gets the CPU type %s, and its raw TPM is announced',
  async ([pve, cpu], { onTestFinished }) => {
    const quorum = await startWithDisksOnNfs(pve)
    onTestFinished(() => quorum.close())
    const channel = quorum.channel()
    const line = 'vm create win preset:windows-11 iso:Win11.iso'
    expect(visibleText(await channel.type(`${line} --explain`))).toContain('cannot have snapshots')
    await channel.done(line)
    expect(quorum.guest('win').keys).toMatchObject({
      cpu,
      boot: 'order=scsi0;ide2;ide0;net0',
      scsi0: qcow2,
      efidisk0: qcow2,
      tpmstate0: expect.stringContaining('.raw'),
    })
    expect((await channel.type('vm snapshot win first')).error?.hint).toContain('disk:tpmstate0 storage:local-lvm')
  },
)

describe('on Proxmox VE 9.2', () => {
  let quorum: RunningQuorum
  const failingStarts = new Set<string>()
  beforeAll(async () => {
    quorum = await startWithDisksOnNfs('9.2')
    quorum.cluster.intercept = async ({ path }, carryOut) => {
      const vmid = /(\d+)\/status\/start$/.exec(path)?.[1] ?? ''
      if (failingStarts.has(vmid)) throw fail('start failed: not enough memory')
      return carryOut()
    }
  })
  afterAll(() => quorum.close())

  test.concurrent('Windows 11 on file storage has snapshots, also with a second disk', async () => {
    const channel = quorum.channel()
    await channel.done('vm create win preset:windows-11 iso:Win11.iso')
    await channel.done('vm disk add win 2G')
    expect(quorum.guest('win').keys).toMatchObject({ scsi0: qcow2, scsi1: qcow2, efidisk0: qcow2, tpmstate0: qcow2 })
    await channel.done('vm snapshot win first')
  })

  test.concurrent.for(['linux', 'windows-10', 'thesis'])(
    'a %s VM boots an installer that is inserted later',
    async (preset) => {
      const channel = quorum.channel()
      await channel.done(`vm create later-${preset} preset:${preset} storage:Storage`)
      await channel.done(`vm cdrom later-${preset} Win11.iso`)
      expect(quorum.guest(`later-${preset}`).keys).toMatchObject({
        boot: expect.stringMatching(/^order=\w+0;ide2;/),
        ide2: expect.stringContaining('Win11.iso'),
      })
    },
  )

  test.concurrent('inserting the installer again repairs a boot order that lacks it', async () => {
    await addVm(quorum.proxmox, 500, 'unbootable', {
      config: { ide0: 'none,media=cdrom', ide2: 'NASAccess:iso/Win11.iso,media=cdrom' },
    })
    expect(quorum.guest('unbootable').keys.boot).toBe('order=scsi0;ide0;net0')
    await quorum.channel().done('vm cdrom unbootable Win11.iso')
    expect(quorum.guest('unbootable').keys.boot).toBe('order=scsi0;ide2;ide0;net0')
  })

  test.concurrent('a raw image is converted where it is to get snapshots', async () => {
    const channel = quorum.channel()
    await addVm(quorum.proxmox, 501, 'raw', { config: { scsi0: 'NASAccess:1' } })
    await channel.press(await channel.type('vm snapshot raw first'), 'Convert the disk')
    expect(quorum.guest('raw').keys.scsi0).toMatch(/^NASAccess:.*qcow2/)
    await channel.done('vm snapshot raw first')
  })

  test.concurrent('a VM from a template gets its own sizes, network, user and expiry', async () => {
    const channel = quorum.channel()
    await channel.done('vm create golden image:debian-13 disk:4G ip:10.0.0.2/24 gateway:10.0.0.1 start:false')
    await channel.done('vm template golden')
    const card = await channel.done(
      `vm create app template:golden cores:3 memory:3G disk:9G vlan:20 user:ana key:"${sshKey}" ip:10.0.0.9/24 tags:Web,app for:3d`,
    )
    expect(fieldOf(card, 'Log in')).toBe('`ssh ana@10.0.0.9`')
    expect(quorum.guest('app').process?.keys).toMatchObject({
      cores: 3,
      memory: '3072',
      ciuser: 'ana',
      tags: 'app;web',
      scsi0: expect.stringMatching(/qcow2.*size=9G/),
      net0: expect.stringContaining('tag=20'),
      ipconfig0: expect.stringContaining('ip=10.0.0.9/24'),
      description: expect.stringContaining('Quorum expiry'),
    })
    await channel.done('vm crear plain template:golden start:false')
    expect(quorum.guest('plain')).toMatchObject({ process: undefined, keys: { ipconfig0: 'ip=dhcp' } })
  })

  test.concurrent('a role for one pool creates VMs there, but not from the templates of others', async () => {
    quorum.cluster.nodes[0]!.config.access.pools.set('class', {
      poolid: 'class',
      vmids: new Set(),
      storages: new Set(),
    })
    const channel = quorum.channel('student')
    expect((await channel.type('vm create copy template:9000 pool:class')).error?.code).toBe('unknown-guest')
    await channel.done('vm create homework pool:class')
  })

  test.concurrent('a VM from a downloaded disk image starts with its user, key and address', async () => {
    const channel = quorum.channel()
    const downloaded = await channel.type('storage download https://example.com/shop.qcow2 node:pve2')
    const offered = downloaded.actions?.find(({ label }) => label === 'Create a VM from it')?.line
    expect(offered).toBe('vm create image:local:import/shop.qcow2 node:pve2')

    const card = await channel.done(`${offered} name:shop user:ana key:"${sshKey}" ip:10.7.0.5/24 gateway:10.7.0.1`)
    expect(fieldOf(card, 'Log in')).toBe('`ssh ana@10.7.0.5`')
    expect(quorum.guest('shop')).toMatchObject({ node: 'pve2', process: { qmpstatus: 'running' } })
    expect(quorum.guest('shop').process?.keys).toMatchObject({
      ciuser: 'ana',
      sshkeys: encodeURIComponent(sshKey),
      ipconfig0: 'ip=10.7.0.5/24,gw=10.7.0.1',
      scsi0: expect.stringContaining('size=32G'),
    })

    const small = await channel.done('vm create small image:shop.qcow2 disk:1G start:false')
    expect(fieldOf(small, 'Actual disk size')).toContain('the size of its image')
    expect(visibleText(await channel.type('storage contents content:import'))).toContain('shop.qcow2')
  })

  test.concurrent.for(['vm', 'ct'])("a %s clone keeps its source's notes, but not its job or expiry", async (group) => {
    const channel = quorum.channel()
    const notes = '# Shop\n\n- Ask José before a reboot'
    await channel.done(`${group} create noted-${group} disk:1G start:false for:3d`)
    const { keys } = quorum.guest(`noted-${group}`)
    keys.description = `${notes}\n${keys.description}`

    await channel.done(`${group} clone noted-${group} heir-${group}`)
    const description = String(quorum.guest(`heir-${group}`).keys.description).trim()
    expect(description).toMatch(new RegExp(`^${notes}\n\nQuorum job j-\\S+$`))
    expect(keys.description).not.toContain(description.split('\n').at(-1))
  })

  test.concurrent('a full clone onto file storage has snapshots', async () => {
    await quorum.channel().done('vm clone debian-12-template copied storage:NASAccess')
    await quorum.channel().done('vm snapshot copied first')
  })

  test.concurrent.for([
    ['NASAccess', 'full', 'no-links'],
    ['local-lvm', 'linked', undefined],
  ])('a container template on %s gets a %s clone', async ([storage, kind, refusal]) => {
    const channel = quorum.channel()
    await channel.done(`ct create base-${kind} storage:${storage} disk:1G start:false`)
    await channel.done(`ct template base-${kind}`)
    expect(fieldOf(await channel.done(`ct clone base-${kind} ${kind}`), 'Clone')).toContain(`${kind}:`)
    expect((await channel.type(`ct clone base-${kind} other full:false --explain`)).error?.code).toBe(refusal)
  })

  test.concurrent.for([
    ['ct create', 510, ''],
    ['vm create', 511, 'image:debian-12'],
  ] as const)('the retry of %s %s %s only starts the guest', async ([command, vmid, source]) => {
    const channel = quorum.channel()
    failingStarts.add(String(vmid))
    const failed = await channel.type(`${command} again${vmid} vmid:${vmid} ${source}`)
    expect(failed.state).toBe('failed')
    expect(visibleText(failed)).toContain(`vm start ${vmid}`)
    failingStarts.delete(String(vmid))
    await quorum.chat.click('admin', failed.id, 'retry')
    await channel.card(({ state }) => state === 'ok')
    expect(guestsOf(quorum.installation).filter(({ name }) => name === `again${vmid}`)).toMatchObject([
      { vmid, process: { qmpstatus: 'running' } },
    ])
  })

  test.concurrent('a job on many guests fails if all of them fail, and refuses unknown VMIDs', async () => {
    const channel = quorum.channel()
    await Promise.all([520, 521].map((vmid) => addVm(quorum.proxmox, vmid, `many${vmid}`)))
    expect((await channel.type('vm start vmids:520,599,x')).error).toMatchObject({
      code: 'unknown-vmids',
      says: expect.stringContaining('599, x'),
    })
    expect(tasksOf(quorum.installation, 'qmstart').filter(({ id }) => id === '520')).toEqual([])
    failingStarts.add('520').add('521')
    const none = await channel.type('vm start vmids:520,521 parallel:2')
    expect(none).toMatchObject({
      state: 'failed',
      error: { says: expect.stringMatching(/many520, many521: .*not enough memory/) },
    })
    expect(fieldOf(none, 'At a time')).toBe('2')
    failingStarts.delete('520')
    const some = await channel.type('vm start vmids:520,521 parallel:1')
    expect([some.state, fieldOf(some, 'At a time')]).toEqual(['warning', '1'])
  })
})
