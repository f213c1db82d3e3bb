/** No command starts a guest on the fixed address of a running one without a question that names the address. */
import { describe, expect, test } from 'vitest'
import { visibleText } from '../card-text.ts'
import { expectHarm } from '../harm.ts'
import { approve, type Change, openSite, runJob, type Site } from './guard-case.ts'

const web = { node: 'pve3', kind: 'qemu', vmid: 100 } as const
const address = { net0: 'virtio,bridge=vmbr0', ipconfig0: 'ip=10.9.0.10/24' }
const conflict = 'VM 100 (web) and VM 300 (original) would both use 10.9.0.10'

/** Opens a cluster whose stopped VM `web` has the address. */
async function openWithAddress(): Promise<Site> {
  const site = await openSite('cluster')
  site.addVm({ keys: { scsi0: 'Storage:vm-100-disk-0,size=1G', ...address, tags: 'lab' } })
  return site
}

const addOriginal = (site: Site, keys = address, state: 'running' | 'stopped' = 'running') =>
  site.addVm({ vmid: 300, name: 'original', node: 'pve1', state, keys })

async function addSnapshot(site: Site): Promise<void> {
  site.addVm({ keys: { scsi0: 'local-lvm:vm-100-disk-0', ...address } })
  await site.harness.proxmox.createSnapshot(web, { snapname: 'clean' })
  await site.wait(20)
}

async function addToHaStopped(site: Site): Promise<void> {
  await site.harness.proxmox.createHaResource({ sid: 'vm:100', state: 'stopped' })
  await site.wait(60)
}

describe.each<[line: string, given?: Change]>([
  ['vm start web'],
  ['vm start web', addToHaStopped],
  ['ha add web state:started'],
  ['ha set web state:started', addToHaStopped],
  ['vm rollback web clean start:true', addSnapshot],
])('%s', (line, prepare) => {
  test('asks first, and names both guests and the address', async () => {
    const site = await openWithAddress()
    await prepare?.(site)
    addOriginal(site)

    const card = await site.harness.say(line, 'admin')
    expect([card.state, visibleText(card)]).toEqual(['waiting', expect.stringContaining(conflict)])
  })

  test('sends nothing if the other guest starts after the last plan', async () => {
    const site = await openWithAddress()
    await prepare?.(site)
    const job = await approve(site, await site.harness.say(line, 'admin'))

    expect(await runJob(site, job, { meanwhile: (site) => addOriginal(site) })).toBe('not-agreed')
    expect(site.writes).toEqual([])
  })
})

test('a confirmed start goes ahead', async () => {
  expectHarm('duplicate-address')
  const site = await openWithAddress()
  addOriginal(site)

  const card = await site.harness.say('vm start web', 'admin', 'es')
  expect(visibleText(card)).toContain('VM 100 (web) y VM 300 (original) usarían 10.9.0.10 a la vez')
  expect(await runJob(site, await approve(site, card))).toBe('the job has finished')
})

test.each([
  ['is stopped', address, 'stopped'],
  ['is on another VLAN', { ...address, net0: 'virtio,bridge=vmbr0,tag=20' }, 'running'],
  ['is disconnected', { ...address, net0: 'virtio,bridge=vmbr0,link_down=1' }, 'running'],
] as const)('nothing is asked if the other guest %s', async (_what, keys, state) => {
  const site = await openWithAddress()
  addOriginal(site, keys, state)
  expect((await site.harness.say('vm start web', 'admin')).state).toBe('queued')
})

test('a selection asks about a running guest, and about two of its own guests', async () => {
  const site = await openWithAddress()
  site.addVm({ vmid: 101, name: 'copy', keys: { ...address, tags: 'lab' } })
  await site.wait(20)
  const own = await site.harness.say('vm start tag:lab', 'admin')
  expect(visibleText(own)).toContain('VM 101 (copy) and VM 100 (web) would both use 10.9.0.10')

  addOriginal(site)
  expect(visibleText(await site.harness.say('vm start tag:lab', 'admin'))).toContain(conflict)
})

test('every one of many running guests is compared', async () => {
  const site = await openSite('cluster')
  for (let i = 0; i < 40; i++) {
    const keys = { ...address, ipconfig0: `ip=10.9.0.${10 + i}/24` }
    site.addVm({ vmid: 300 + i, name: `vm${i}`, node: 'pve1', state: 'running', keys })
  }

  for (const i of [0, 39]) {
    const card = await site.harness.say(`ct create dup${i} ip:10.9.0.${10 + i}/24`, 'admin')
    expect([card.state, visibleText(card)]).toEqual(['waiting', expect.stringContaining(`(vm${i})`)])
  }
})

test('a guest on an offline node is asked about, unless we know that it has another address', async () => {
  const site = await openWithAddress()
  site.addVm({ vmid: 300, name: 'known', node: 'pve2', state: 'running', keys: {} })
  await site.harness.say('vm start web --explain', 'admin')
  site.addVm({ vmid: 301, name: 'unread', node: 'pve2', state: 'running', keys: {} })
  await site.powerOff(2)

  const card = await site.harness.say('vm start web', 'admin')
  expect(card.state).toBe('waiting')
  expect(visibleText(card)).toContain('already used by VM 301 (unread): the node is offline')
  expect(await runJob(site, await approve(site, card))).toBe('the job has finished')
})

test('a running container gets no address that another guest has taken since the plan', async () => {
  const site = await openSite('cluster')
  site.addVm({ vmid: 101, name: 'dns', state: 'running', keys: { rootfs: 'local-lvm:vm-101-disk-0' } })
  const job = await approve(site, await site.harness.say('ct nic add dns ip:10.9.0.10/24', 'admin'))

  expect(await runJob(site, job, { meanwhile: (site) => addOriginal(site) })).toBe('not-agreed')
  expect(site.writes).toEqual([])
})
