/**
 * The story of a new VM: a line is typed into the web chat, a real bot and worker handle it through Redis, and the
 * simulated cluster ends up with exactly that VM. The single rules are tested in `test/cluster/guests/create/`.
 */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { fail } from '../../src/simulator/base/fault.ts'
import { Channel, fieldOf, guestsOf, sshKey, tasksOf } from '../cluster/guests/installation.ts'
import { TestInstallation } from '../fixtures/test-installation.ts'
import type { Chat } from '../fixtures/web-chat.ts'

let installation: TestInstallation
let chat: Chat

const config = () => installation.sim.cluster.nodes[0]!.config
const named = (name: string) => guestsOf(installation).filter((guest) => guest.name === name)
const anyId = expect.any(String)
const mac = '(?:[0-9A-F]{2}:){5}[0-9A-F]{2}'

beforeAll(async () => {
  installation = await TestInstallation.start({ speed: 200 })
  for (const node of installation.sim.cluster.nodes) node.vnets = [{ name: 'trunk', zone: 'lab', isVlanAware: true }]
  for (const poolid of ['web', 'apps'])
    config().access.pools.set(poolid, { poolid, vmids: new Set(), storages: new Set() })
  config().storages.get('NASAccess')!.content.push('images')
  ;[chat] = await Promise.all([installation.bot('new-vm'), installation.localWorker('new-vm', {}, { tempo: 4 })])
})
afterAll(() => installation.close())

/** Runs the line, and checks that the notes of its VM end with the job's marker and a date `days` after the request. */
async function createTemporaryVm(name: string, args: string, days: number) {
  const { clock } = installation.sim.cluster
  const before = Math.floor(clock.now())
  const card = await new Channel(chat).done(`vm create ${name} ${args} for:${days}d`)

  const [, date] = /Quorum job j-\S+\nQuorum expiry: (\S+)\s*$/.exec(String(named(name)[0]?.keys.description)) ?? []
  const requestedAt = Date.parse(date!) / 1000 - days * 86_400
  expect(requestedAt).toBeGreaterThanOrEqual(before)
  expect(requestedAt).toBeLessThanOrEqual(clock.now())
  return card
}

test('a VM from an ISO image runs with every setting that was typed', async () => {
  const hardware = 'iso:debian-12.iso cores:3 memory:5G disk:7G bridge:trunk vlan:20'
  const place = 'vmid:210 node:pve3 storage:Storage pool:web tags:Lab,front'
  const card = await createTemporaryVm('web1', `${hardware} ${place} start:true`, 2)

  expect(named('web1')).toMatchObject([{ vmid: 210, node: 'pve3', process: { qmpstatus: 'running' } }])
  expect(named('web1')[0]!.process!.keys).toEqual({
    name: 'web1',
    cores: 3,
    memory: '5120',
    cpu: 'x86-64-v2-AES',
    ostype: 'l26',
    scsihw: 'virtio-scsi-single',
    scsi0: 'Storage:vm-210-disk-0,iothread=1,size=7G',
    ide2: expect.stringMatching(/^NASAccess:iso\/debian-12\.iso,media=cdrom/),
    net0: expect.stringMatching(`^virtio=${mac},bridge=trunk,firewall=1,tag=20$`),
    boot: 'order=scsi0;ide2;net0',
    tags: 'front;lab',
    description: expect.stringMatching(/^Quorum job/),
    meta: anyId,
    smbios1: anyId,
    vmgenid: anyId,
  })
  expect([...config().access.pools.get('web')!.vmids]).toEqual([210])
  expect(card.title).toBe('VM 210 (web1) created on pve3')
  expect(card.text).toBe('3 cores · 5 GiB memory · 7 GiB on Storage · debian-12.iso')
  expect(card.fields?.map(({ name }) => name)).toEqual(['State', 'After the installation', 'Expires'])
  expect(fieldOf(card, 'After the installation')).toBe('`/pve vm cdrom 210 eject`')
  expect(card.actions?.map(({ line }) => line)).toEqual(expect.arrayContaining(['vm screen 210', 'vm show 210']))
})

test("a VM from a template runs with every setting that was typed, and with the template's other ones", async () => {
  const channel = new Channel(chat)
  await channel.done('vm create golden vmid:300 node:pve1 disk:NASAccess:4G cores:2 tags:old')
  // An admin gives the VM a cloud-init drive, a second socket and notes.
  const { volumes } = installation.sim.cluster.shared.get('nfs:172.16.1.20:/volume1/NASAccess')!
  volumes.push({ name: '300/vm-300-cloudinit.qcow2', content: 'images', format: 'qcow2', size: 4096, ctime: 1 })
  Object.assign(named('golden')[0]!.keys, {
    ide2: 'NASAccess:300/vm-300-cloudinit.qcow2,media=cdrom',
    sockets: 2,
    description: 'Ask José',
  })
  await channel.done('vm template golden')
  const templateBefore = structuredClone(named('golden')[0]!.keys)

  const hardware = 'template:golden cores:5 memory:3G disk:9G bridge:trunk vlan:30'
  const login = `user:ana key:"${sshKey} ana@laptop" ip:10.7.0.9/24 gateway:10.7.0.1 dns:10.7.0.53`
  const place = 'vmid:220 node:pve2 storage:Storage pool:apps tags:Shop,back'
  const card = await createTemporaryVm('app1', `${hardware} ${login} ${place}`, 3)

  expect(named('app1')).toMatchObject([{ vmid: 220, node: 'pve2', process: { qmpstatus: 'running' } }])
  expect(named('app1')[0]!.process!.keys).toEqual({
    ...templateBefore,
    name: 'app1',
    cores: 5,
    sockets: 1,
    memory: '3072',
    scsi0: 'Storage:vm-220-disk-0,iothread=1,size=9G',
    ide2: expect.stringMatching(/^Storage:vm-220-cloudinit,/),
    net0: expect.stringMatching(`^virtio=${mac},bridge=trunk,firewall=1,tag=30$`),
    ciuser: 'ana',
    sshkeys: encodeURIComponent(sshKey),
    ipconfig0: 'ip=10.7.0.9/24,gw=10.7.0.1',
    nameserver: '10.7.0.53',
    tags: 'back;shop',
    description: expect.stringMatching(/^Ask José\n\nQuorum job/),
    smbios1: anyId,
    vmgenid: anyId,
  })
  expect(named('golden')[0]!.keys).toEqual(templateBefore)
  expect([...config().access.pools.get('apps')!.vmids]).toEqual([220])
  expect(card.title).toBe('VM 220 (app1) created on pve2')
  expect(card.text).toBe('5 cores · 3 GiB memory · 9 GiB on Storage')
  expect(fieldOf(card, 'Log in')).toBe('`ssh ana@10.7.0.9`')
})

test('after a failed start the card says what is left, and Retry starts the same clone', async () => {
  const { cluster } = installation.sim
  cluster.intercept = async ({ path }, carryOut) => {
    if (path.endsWith('/status/start')) throw fail('start failed: not enough memory')
    return carryOut()
  }
  delete config().guests.get(9000)!.keys.agent
  const channel = new Channel(chat)
  const failed = await channel.type('vm create again template:9000 vmid:230')
  delete cluster.intercept
  expect(failed.state).toBe('failed')
  expect(fieldOf(failed, 'Left on the cluster')).toMatch(/VM 230 \(again\).*`vm start 230`/s)

  await chat.click('admin', failed.id, 'retry')
  await channel.card(({ state }) => state === 'ok')
  expect(named('again')).toMatchObject([{ vmid: 230, process: { qmpstatus: 'running' } }])
  expect(tasksOf(installation, 'qmclone').filter(({ id }) => id === '9000')).toHaveLength(1)
})
