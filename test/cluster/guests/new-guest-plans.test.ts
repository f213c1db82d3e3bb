/** What the plan of a new guest knows about its network, its addresses and its template. */
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { fieldOf } from './installation.ts'

let harness: CommandHarness
const nodes = () => harness.sim.cluster.nodes
const guests = () => nodes()[0]!.config.guests
const templateKeys = () => guests().get(9000)!.keys
const lastPayload = () => harness.enqueued.at(-1)!.payload
const fromTemplate = (more = '') => harness.say(`vm create app template:9000 ${more}`)

beforeAll(async () => {
  harness = await CommandHarness.open({ speed: 200 })
  for (const node of nodes()) {
    node.vnets = [
      { name: 'vnet1', zone: 'lab', isVlanAware: false },
      { name: 'trunk', zone: 'lab', isVlanAware: true },
    ]
  }
  for (const [i, node] of nodes().entries()) {
    node.interfaces.push({ iface: `vmbr${i + 1}`, type: 'bridge', bridge_ports: '', address: `10.9.0.${i + 1}` })
  }
  await harness.machine(100, 'web', { running: true })
  Object.assign(guests().get(100)!.keys, { net0: 'virtio,bridge=vmbr0,tag=20', ipconfig0: 'ip=10.0.0.5/24' })
})
beforeEach(() => {
  guests().get(9000)!.keys = {
    name: 'debian-12-template',
    scsi0: 'local-lvm:base-9000-disk-0,size=16G',
    ide2: 'local-lvm:vm-9000-cloudinit,media=cdrom',
    net0: 'virtio,bridge=vmbr0,tag=20',
    ipconfig0: 'ip=192.168.1.9/24,gw=192.168.1.1',
  }
})
afterAll(() => harness.close())

test.each([
  ['vm create app bridge:vnet1 vlan:20', 'vlan-not-allowed'],
  ['vm create app bridge:vmbr1 vlan:20 node:pve1', 'vlan-not-allowed'],
  ['vm create app template:9000 bridge:vnet1 vlan:20', 'vlan-not-allowed'],
  ['ct create app bridge:vnet1 vlan:20', 'vlan-not-allowed'],
  ['vm nic add web vnet1 vlan:20', 'vlan-not-allowed'],
  ['vm nic set web bridge:vnet1', 'vlan-not-allowed'],
  ['vm create app bridge:vmbr1 node:pve2', 'unknown-bridge'],
  ['vm create app bridge:trunk vlan:20', undefined],
])('"%s" is refused with %s', async (line, code) => {
  expect((await harness.say(line)).error?.code).toBe(code)
})

test('a tagged VM cannot start on a vnet, and only the log says why', async () => {
  await harness.machine(101, 'tagged')
  const { keys, node } = guests().get(101)!
  keys.net0 = 'virtio,bridge=vnet1,tag=20'
  const upid = await harness.proxmox.guestPower({ node, kind: 'qemu', vmid: 101 }, 'start')
  await Promise.allSettled([harness.ended(upid)])

  const { lines } = await harness.proxmox.taskLog(upid, { start: 0, limit: 50 })
  expect(lines).toContain('vm vlans are not allowed on vnet vnet1')
  expect(lines.at(-1)).toBe('TASK ERROR: start failed: QEMU exited with code 1')
})

test.each([1, 2, 3])('the only node with vmbr%i is chosen', async (n) => {
  expect(fieldOf(await harness.say(`vm create app iso:debian-12.iso bridge:vmbr${n}`), 'Node')).toBe(`pve${n}`)
})

test('a second card without its bridge prevents a start, but no stopped clone', async () => {
  templateKeys().net1 = 'virtio,bridge=vmbr2'
  expect((await fromTemplate()).error?.code).toBe('unknown-bridge')
  expect(fieldOf(await fromTemplate('start:false'), 'Before it can start')).toContain('net1 needs vmbr2')
  expect(fieldOf(await harness.say('vm clone 9000 app'), 'Before it can start')).toContain('net1 needs vmbr2')
})

test.each([
  ['vm create app template:9000 ip:10.9.0.2/24', 'pve2', 'waiting'],
  ['ct create app ip:10.9.0.3/16', 'pve3', 'waiting'],
  ['vm create app image:debian-13 vlan:20 ip:10.0.0.5/24', 'VM 100', 'waiting'],
  ['vm create app template:9000 ip:10.0.0.5/24', 'VM 100', 'waiting'],
  ['vm create app template:9000 ip:192.168.1.1/24', 'its gateway', 'waiting'],
  ['vm create app template:9000 ip:10.0.0.5/24 vlan:30', 'VM 100', 'queued'],
  ['vm create app template:9000 ip:10.0.0.5/24 start:false', 'VM 100', 'queued'],
  ['vm nic set 9000 ip:10.9.0.2/24', 'pve2', 'waiting'],
])('"%s" names %s and is %s', async (line, owner, state) => {
  const card = await harness.say(line)
  expect([fieldOf(card, 'Address in use'), card.state]).toEqual([expect.stringContaining(owner), state])
})

test.each([
  ['ip:192.168.1.20/24', 'ip=192.168.1.20/24,gw=192.168.1.1', /^$/],
  ['ip:10.0.0.25/24', 'ip=10.0.0.25/24', /not kept/],
  ['ip:10.0.0.25/24 gateway:10.1.0.1', 'ip=10.0.0.25/24,gw=10.1.0.1', /is outside/],
])('%s gives %s', async (args, ipconfig0, note) => {
  expect(fieldOf(await fromTemplate(args), 'Gateway') ?? '').toMatch(note)
  expect(lastPayload()).toMatchObject({ settings: { ipconfig0 } })
})

test('a clone names the fixed addresses that it inherits', async () => {
  const field = 'Fixed addresses from the source'
  templateKeys().ipconfig1 = 'ip=10.30.0.50/24,ip6=fd00::5/64'
  expect(fieldOf(await fromTemplate(), field)).toBe('net1: 10.30.0.50/24, net1: fd00::5/64')
  expect(fieldOf(await harness.say('vm clone web app'), field)).toBe('net0: 10.0.0.5/24')
})

test('a template without base volumes gets a full clone', async () => {
  templateKeys().scsi0 = 'local-lvm:vm-9000-disk-0,size=16G'
  expect(fieldOf(await fromTemplate(), 'Clone')).toMatch(/^full/)
  expect((await harness.say('vm clone 9000 app full:false')).error?.code).toBe('no-base-volume')
})

test('a Windows image keeps the typed hardware, with a warning', async () => {
  expect(fieldOf(await harness.say('vm create win iso:Win11.iso'), 'Warning')).toContain('preset:windows-11')
  expect(lastPayload()).toMatchObject({ preset: 'linux', cores: 1 })
})

test('all of many guests are compared, and the card names only the devices that cannot be', async () => {
  guests().delete(101)
  for (let vmid = 200; vmid < 299; vmid++) guests().set(vmid, { ...guests().get(100)!, vmid })
  expect(fieldOf(await fromTemplate('ip:10.0.0.77/24'), 'Addresses not compared')).toBe('devices outside the cluster')
})
