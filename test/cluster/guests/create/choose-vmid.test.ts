/** Which VMID a new guest gets if deleted guests have left backups, and what a copy inherits. */
import { describe, expect, test } from 'vitest'
import { fail } from '../../../../src/simulator/base/fault.ts'
import { fieldOf } from '../../../commands/fixtures/ha-harness.ts'
import { useSite } from './site.ts'

const site = useSite()

function addBackup(node: string, vmid: number): void {
  const name = `backup/vzdump-qemu-${vmid}-2026_12_17-07_26_12.vma.zst`
  const { volumes } = site.node(node).local.get('local')!
  volumes.push({ name, content: 'backup', format: 'vma.zst', size: 9, ctime: 1, vmid })
}

function failListsOf(node: string): void {
  site.beforeCall = ({ path, params }) => {
    if (path === `/nodes/${node}/storage/local/content` && params.content === 'backup') throw fail('not mounted')
  }
}

async function run(line: string) {
  const job = await site.queueLine(line)
  await job.run()
  return Object.fromEntries(job.cardFields.map(({ name, value }) => [name, value]))
}

describe('a VMID that has backups on any node', () => {
  test.each(['vm create app', 'vm create app template:cloud start:false', 'vm clone cloud app'])(
    'is skipped by `%s`',
    async (line) => {
      addBackup('pve1', 100)
      addBackup('pve3', 101)
      expect(await run(line)).toEqual({ VMID: '102' })
    },
  )

  test('is taken if the user types it', async () => {
    addBackup('pve1', 100)
    expect(await run('vm create app vmid:100')).toEqual({ VMID: '100' })
  })

  test('costs no request of its own', async () => {
    for (let vmid = 100; vmid < 150; vmid++) addBackup('pve1', vmid)
    for (let vmid = 150; vmid < 200; vmid++) site.addGuest(vmid, { name: `vm${vmid}` })
    const job = await site.queue()
    const paths: string[] = []
    site.beforeCall = ({ path }) => void paths.push(path)
    await job.run()

    expect(site.named('app')).toMatchObject([{ vmid: 200 }])
    expect(paths.filter((path) => path === '/cluster/nextid')).toHaveLength(2)
  })
})

describe('a backup storage that cannot be read', () => {
  test('makes the guest keep away from the used VMIDs, and the card says why', async () => {
    site.addGuest(150, { name: 'other' })
    failListsOf('pve3')
    expect(await run('vm create app')).toEqual({
      VMID: '251',
      'Backups not read': expect.stringMatching(/^local \(pve3\): Proxmox answered "not mounted/),
    })
  })

  test('makes it keep away from a deleted guest too', async () => {
    site.addGuest(200, { name: 'gone' })
    await site.harness.proxmox.deleteGuest({ node: 'pve1', kind: 'qemu', vmid: 200 })
    await site.cluster.clock.advance(60)
    failListsOf('pve3')
    expect((await run('vm create app')).VMID).toBe('301')
  })

  test('includes that of a node that is off', async () => {
    site.setRow('node/pve3', { status: 'offline' })
    expect(await run('vm create app')).toMatchObject({
      VMID: '200',
      'Backups not read': expect.stringContaining('local (pve3): it is not available'),
    })
  })

  test('includes one that is disabled', async () => {
    Object.assign(site.storage('NASAccess'), { content: ['backup'], disable: true })
    expect(await run('vm clone 9000 app')).toMatchObject({
      VMID: '200',
      'Backups not read': expect.stringContaining('it is disabled'),
    })
  })
})

describe('a source that starts at boot', () => {
  const copyKeys = () => site.named('app')[0]!.keys

  test('gives a clone that does not', async () => {
    site.addGuest(150, { name: 'original', onboot: 1 })
    expect(fieldOf(await site.harness.say('vm clone original app --explain'), 'Start at boot')).toMatch(/^no/)
    await run('vm clone original app')
    expect([site.keysOf(150).onboot, copyKeys().onboot].map(Number)).toEqual([1, 0])
  })

  test('gives a container that does not', async () => {
    const name = 'vztmpl/debian-12-standard_12.7-1_amd64.tar.zst'
    site.node('pve1').local.get('local')!.volumes.push({ name, content: 'vztmpl', format: 'tzst', size: 9, ctime: 1 })
    const ostemplate = `local:${name}`
    await site.harness.proxmox.createGuest('pve1', 'lxc', { vmid: 150, ostemplate, storage: 'local-lvm', onboot: true })
    await site.cluster.clock.advance(120)
    await run('ct clone 150 app')
    expect([site.keysOf(150).onboot, site.keysOf(100).onboot].map(Number)).toEqual([1, 0])
  })

  test.each([
    [{}, 1],
    [{ net1: 'virtio=BC:24:11:00:00:02,bridge=vmbr0', ipconfig1: 'ip=10.9.0.4/24' }, 0],
  ])('gives a VM from a template with %j the onboot %i', async (keys, onboot) => {
    Object.assign(site.keysOf(9001), { onboot: 1, ...keys })
    await run('vm create app template:cloud start:false')
    expect(Number(copyKeys().onboot)).toBe(onboot)
  })
})

describe('the firewall setting of a network card', () => {
  const card = 'virtio=BC:24:11:00:00:02,bridge=vmbr0'

  test.each([
    ['vm nic add', { net0: `${card},firewall=1` }, 'net1', true],
    ['vm nic add', { net0: card }, 'net1', false],
    ['vm nic add', {}, 'net0', true],
    ['ct nic add', { net0: 'name=eth0,bridge=vmbr0,firewall=1' }, 'net1', true],
    ['vm nic set', { net0: `${card},firewall=1` }, 'net0', true],
  ])('after `%s` on a guest with %j: %s has it: %s', async (command, keys, key, hasFirewall) => {
    site.addGuest(150, keys, { type: command.startsWith('ct') ? 'lxc' : 'qemu' })
    await run(`${command} 150 vlan:20`)
    expect(String(site.keysOf(150)[key])).toContain('tag=20')
    expect(String(site.keysOf(150)[key]).includes('firewall=1')).toBe(hasFirewall)
  })
})
