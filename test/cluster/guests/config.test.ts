import { expect, test } from 'vitest'
import { parseConfigFile } from '../../../src/cluster/guests/config/file.ts'
import { parseConfig } from '../../../src/cluster/guests/config/parse.ts'
import { ownerInName } from '../../../src/cluster/guests/disks/disk-facts.ts'
import { findStartBlockers } from '../../../src/cluster/guests/start-blockers.ts'
import type { StartFacts } from '../../../src/cluster/guests/start-facts.ts'

test.each([
  [
    'scsi0',
    'size=1.5G,file=nas:1/vm-1-disk-0.qcow2',
    { kind: 'disk', storage: 'nas', bytes: 1.5 * 2 ** 30, isBackedUp: true },
  ],
  [
    'scsi0',
    'a:vm-1-disk-0,size=4096,backup=No,replicate=OFF',
    { bytes: 4096, isBackedUp: false, allowsReplication: false },
  ],
  ['scsi1', '/dev/disk/by-id/usb-0:0,size=3907018584K', { kind: 'physical-disk', bytes: 3907018584 * 1024 }],
  ['mp0', 'volume=a:vm-1-disk-1,mp=/x', { kind: 'disk', bytes: undefined, isBackedUp: false }],
  ['mp0', '/srv/media,mp=/x,backup=1,shared=yes', { kind: 'bind-mount', isBackedUp: false, isMarkedShared: true }],
  ['mp0', '/dev/sdb1,mp=/x', { kind: 'physical-disk', isBackedUp: false }],
  ['efidisk0', 'a:vm-1-disk-1,size=528K', { kind: 'efi' }],
  ['ide2', 'nas:1/vm-1-cloudinit.qcow2,media=cdrom', { kind: 'cloud-init' }],
  ['ide2', 'local:iso/cloudinit.iso,media=cdrom', { kind: 'cdrom', storage: 'local' }],
  ['ide2', 'none,media=cdrom', { kind: 'cdrom', disc: 'none' }],
  ['unused3', 'a:vm-1-disk-2', { kind: 'unused' }],
])('the drive %s: %s', (key, value, drive) => expect(parseConfig({ [key]: value }).drives).toMatchObject([drive]))

test.each([
  ['agent', 'fstrim_cloned_disks=1,enabled=TRUE', { isAgentEnabled: true }],
  ['agent', 'off,fstrim_cloned_disks=1', { isAgentEnabled: false }],
  ['memory', 'current=4096', { memoryMiB: 4096, cores: 1 }],
  ['rootfs', 'a:vm-1-disk-0', { cores: 'all', systemDisk: { key: 'rootfs' } }],
  ['net0', 'bridge=b,e1000=BC:24:11:00:00:01,link_down=on', { nics: [{ model: 'e1000', isConnected: false }] }],
  ['net0', 'macaddr=BC:24:11:00:00:01,model=virtio', { nics: [{ model: 'virtio', mac: 'BC:24:11:00:00:01' }] }],
])('the setting %s: %s', (key, value, parsed) => expect(parseConfig({ [key]: value })).toMatchObject(parsed))

test('a configuration file is read without its snapshots', () => {
  const config = parseConfigFile(
    '#a%C3%B1o%3A 1\nmemory: 64\nlxc.cap.drop = mknod\n#qmdump#map:x\n\n[old]\nmemory: 32\n',
  )
  expect(config.description).toBe('año: 1\n')
  expect(parseConfig(config)).toMatchObject({ memoryMiB: 64, lxcLines: ['lxc.cap.drop: mknod'] })
})

test('a linked clone owns its disk, and the name of a LUN tells no owner', () => {
  const volids = ['a:100/base-100-disk-0.qcow2/120/data.qcow2', 'a:base-100-disk-0/vm-120-disk-0', 'a:0.0.1.scsi-36']
  expect(volids.map(ownerInName)).toEqual([120, 120, undefined])
})

const section = { content: ['images', 'iso'], disabled: false, options: {} }
const facts: StartFacts = {
  storages: [
    { ...section, storage: 'nas', type: 'nfs', shared: true, nodes: ['a', 'b'] },
    { ...section, storage: 'thin', type: 'lvmthin', shared: false, nodes: ['a', 'b'] },
    { ...section, storage: 'tank', type: 'zfspool', shared: false },
  ],
  replicas: [
    { vmid: 100, node: 'b', isStale: false },
    { vmid: 101, node: 'c', isStale: false },
  ],
  mappings: [{ type: 'dir', id: 'media', nodes: ['a', 'c'], allowsLiveMigration: false }],
  bridges: new Map([
    ['a', ['vmbr1']],
    ['b', []],
  ]),
}
const blockersOf = (key: string, value: string, known = facts) =>
  findStartBlockers({ vmid: 100, node: 'a' }, { [key]: value }, known, ['a', 'b', 'c'])
    .map(({ code, values }) => `${code} ${values.nodes}`)
    .join()

test.each([
  ['scsi0', 'thin:vm-100-disk-0', 'ha-local-disk b, c'],
  ['scsi0', 'nas:100/vm-100-disk-0.raw', 'ha-storage c'],
  ['scsi0', 'tank:vm-100-disk-0', 'ha-no-replica c'],
  ['scsi0', 'tank:vm-100-disk-0,replicate=no', 'ha-local-disk b, c'],
  ['scsi1', '/dev/sdb', 'ha-host-file b, c'],
  ['scsi1', '/dev/sdb,shared=on', ''],
  ['unused0', 'thin:vm-100-disk-0', ''],
  ['ide2', 'thin:vm-100-cloudinit,media=cdrom', 'ha-storage c'],
  ['ide2', 'nas:iso/a.iso,media=cdrom', 'ha-cdrom c'],
  ['ide2', 'cdrom,media=cdrom', 'ha-cdrom b, c'],
  ['hostpci0', '0000:01:00.0', 'ha-passthrough b, c'],
  ['usb1', 'host=1234:5678', 'ha-passthrough b, c'],
  ['usb0', 'usb3=1,host=SPICE', ''],
  ['serial0', 'socket', ''],
  ['virtiofs0', 'media,cache=auto', 'ha-mapping b'],
  ['usb0', 'mapping=media', 'ha-start-unknown b, c'],
  ['net0', 'virtio,bridge=vmbr1', 'ha-bridge b'],
  ['net0', 'virtio,bridge=hidden', ''],
])('where a guest with %s: %s cannot start', (key, value, expected) => expect(blockersOf(key, value)).toBe(expected))

test('nothing is promised for a ZFS disk while the replication jobs cannot be read', () => {
  expect(blockersOf('scsi0', 'tank:vm-100-disk-0', { ...facts, replicas: 'unknown' })).toBe('ha-start-unknown b, c')
})
