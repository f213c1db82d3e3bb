import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { cutPower } from '../../src/simulator/endpoints/nodes/node-power.ts'
import { addGuest } from '../../src/simulator/odd/add-guest.ts'
import type { CommandHarness } from './fixtures/harness.ts'
import { openOddHarness } from './fixtures/odd-harness.ts'

let harness: CommandHarness
beforeAll(async () => {
  harness = await openOddHarness()
})
afterAll(() => harness.close())

/** Returns the guest's predicted outcome, followed by the reason of the field that names it, if there is one. */
async function impactOn(name: string): Promise<string> {
  const { table, fields = [] } = await harness.say('impact pve1 kind:power')
  const [, outcome] = table!.rows.find(([guest]) => guest!.startsWith(`${name} (`))!
  const reason = fields.find((field) => field.name.split(/,? /).includes(name))
  return `${outcome} | ${reason?.value ?? ''}`
}

test.each([
  ['replicated', /restarts on pve[23].*lose what was written since the last sync/],
  ['half-replicated', /stays down.*scsi1 on tank has no replica/],
  ['one-replica', /restarts on pve3/],
  ['local-cloudinit', /restarts on/],
  ['shared-folder', /restarts on/],
  ['mapped-usb', /stays down.*mapping zigbee/],
  ['local-bridge', /stays down.*bridge vmbr7/],
])('the impact of a power loss on %s', async (name, expected) => expect(await impactOn(name)).toMatch(expected))

test('a failing replication job is named, and one that never ran gives no replica', async () => {
  const jobs = harness.sim.cluster.nodes[0]!.config.replication!
  const job = jobs.get('303-0')!
  onTestFinished(() => void jobs.set('303-0', job))
  jobs.set('303-0', { ...job, error: 'out of space' })
  expect(await impactOn('one-replica')).toMatch(/restarts on pve3.*failing/)
  jobs.set('303-0', { ...job, hasNeverSynced: true })
  expect(await impactOn('one-replica')).toMatch(/stays down/)
})

test('nothing is promised for a mapping that cannot be read', async () => {
  const { config } = harness.sim.cluster.nodes[0]!
  const hidden = config.mappings!.splice(0)
  onTestFinished(() => void config.mappings!.push(...hidden))
  expect(await impactOn('mapped-usb')).toMatch(/^unknown \|.*cannot be read/)
})

test.each([
  ['ha add replicated-no-ha', /ha-manager add vm:301/],
  ['vm migrate replicated-no-ha pve2', /--with-local-disks 1/],
  ['ct migrate shared-folder pve2', /ct:305 pve2/],
  ['vm migrate spice-usb pve2', /qm migrate 307 pve2/],
  ['vm disk resize physical-disk scsi0 +10G', /1 TiB → 1.01 TiB/],
  ['vm disk resize no-size scsi0 +10G', /8 GiB → 18 GiB/],
  ['vm set spice-usb tags:Prod,Web', /Prod;Web/],
  ['ct disk detach local-folder mp0', /\/srv\/media → removed from the configuration.*Only root@pam/],
  ['vm disk detach physical-disk scsi2', /removed from the configuration/],
  ['vm disk detach physical-disk scsi3', /unused disk/],
  ['vm disk move spice-usb scsi0 vmfiles', /raw → qcow2/],
  ['vm show physical-disk', /0001-0:0, 3.64 TiB/],
  ['vm show spice-usb', /"Guest agent","value":"enabled".*#v1:0:=qemu%2F307/],
  ['vm console spice-usb', /#v1:0:=qemu%2F307/],
  [
    'vm console spice-usb',
    /"fields":\[\{[^}]*\/\?console=kvm&novnc=1&resize=scale&vmid=307&vmname=spice-usb&node=pve\d"\}/,
  ],
  ['ct console local-folder', /\/\?console=lxc&xtermjs=1&vmid=\d+&vmname=local-folder&node=pve\d"/],
  ['ct show local-folder', /all cores of the node \(\d+\)/],
  ['storage show tank', /No replica of one-replica \(303\) is known on pve2/],
  ['why mapped-usb', /no entry for pve2, pve3/],
])('%s', async (line, expected) => {
  const card = await harness.say(`${line} --explain`)
  expect(card.error).toBeUndefined()
  expect(JSON.stringify(card)).toMatch(expected)
})

test.each([
  ['ct migrate local-folder pve2', 'migrate-host-file'],
  ['vm migrate mapped-gpu pve2', 'migrate-mapped-live'],
  ['vm migrate mapped-gpu pve3', 'migrate-mapping'],
  ['vm migrate local-bridge pve3', 'migrate-bridge'],
  ['ha add mapped-gpu', 'ha-mapping'],
  ['vm template no-parent', 'has-snapshots'],
  ['vm disk resize raw-windows efidisk0 +1G', 'fixed-size'],
  ['vm disk move spice-usb scsi0 tank format:qcow2', 'no-qcow2'],
  ['vm disk move raw-windows tpmstate0 vmfiles format:qcow2', 'must-be-stopped'],
])('%s is refused with %s', async (line, code) => expect((await harness.say(line)).error?.code).toBe(code))

test.each([
  ['vm', { scsi0: 'local-lvm:vm-390-disk-0,size=8G', scsi1: '/dev/mapper/lun1,size=8G' }],
  ['ct', { rootfs: 'local-lvm:vm-390-disk-0,size=8G', mp0: '/srv/media,mp=/media' }],
])('a %s with a disk or folder of its node has no snapshots', async (kind, keys) => {
  addGuest(harness.sim.cluster, { vmid: 390, name: 'tied', node: 'pve1', state: 'stopped', keys })
  onTestFinished(() => void harness.sim.cluster.nodes[0]!.config.guests.delete(390))
  expect((await harness.say(`${kind} snapshot 390 before`)).error?.code).toBe('snapshots-unsupported')
})

test('a network card without a link is shown as disconnected', async () => {
  const { keys } = harness.sim.cluster.nodes[0]!.config.guests.get(311)!
  keys.net0 = 'virtio=BC:24:11:00:00:09,bridge=vmbr0,link_down=yes'
  onTestFinished(() => void delete keys.net0)
  expect(JSON.stringify(await harness.say('vm show 311'))).toContain('BC:24:11:00:00:09, disconnected')
})

test('deleting a VM lists its own volumes apart from the data that stays', async () => {
  const { fields = [] } = await harness.say('vm delete physical-disk')
  const sourcesIn = (name: string) =>
    fields
      .find((field) => field.name === name)!
      .value.split('\n')
      .map((line) => line.split(',')[0])
  expect(sourcesIn('Disks to delete')).toEqual([
    'Storage:vm-311-disk-0',
    'Storage:pm-5e0c91ab_311',
    'Storage:vm-311-disk-1',
  ])
  expect(sourcesIn('Not deleted, the data stays')).toEqual([
    'Storage:vm-310-disk-1',
    '/dev/disk/by-id/usb-Disk_0001-0:0',
  ])
})

test.each(['7.2', '8.4', '9.2'] as const)('on %s, HA recovers exactly the guests that impact promises', async (pve) => {
  const own = await openOddHarness({ pve })
  onTestFinished(() => own.close())
  const { cluster } = own.sim
  const rows = (await own.say('impact pve1')).table!.rows
  cutPower(cluster, cluster.nodes[0]!)
  await cluster.clock.advance(600)
  const runs = (guest: string) => cluster.nodes.some(({ processes }) => processes.has(Number(/:(\d+)/.exec(guest)![1])))
  const recovered = rows.filter(([guest]) => runs(guest!))
  expect(recovered).toEqual(rows.filter(([, predicted]) => predicted!.startsWith('restarts')))
  expect(recovered.map(([guest]) => guest)).toContain('replicated (vm:300)')
})
