/**
 * The reasons for which Proxmox VE 8 and 9 refuse to migrate a VM or container. A live migration also starts the VM on
 * the target, so the reasons of `start-cases.ts` apply to it too.
 */
import { inTurn } from '../guards/guard-case.ts'
import type { Refusal } from './refusal.ts'
import { changeStorage, container, localStorage, mapUsb, replicate, snapshot, vm } from './situations.ts'

const migrateVm = (params = {}): [string, string, Record<string, unknown>] => [
  'POST',
  '/nodes/pve3/qemu/100/migrate',
  { target: 'pve1', online: 1, 'with-local-disks': 1, ...params },
]

/** The common part of the rows that `vm migrate` predicts. */
const ofVm = { verdict: 'predicted', line: 'vm migrate web pve1 local:true', request: migrateVm() } as const
const ofContainer = {
  verdict: 'predicted',
  line: 'ct migrate web pve1',
  request: ['POST', '/nodes/pve3/lxc/100/migrate', { target: 'pve1', restart: 1 }] as ReturnType<typeof migrateVm>,
} as const

const tank = localStorage('tank', 'zfspool')
const folder = localStorage('folder', 'dir')
const onTank = { scsi0: 'tank:vm-100-disk-0,size=1G' }
const onThinLvm = { scsi0: 'local-lvm:vm-100-disk-0,size=1G' }
const localIso = 'local:iso/debian.iso,media=cdrom'

const requestRefusals: Refusal[] = [
  {
    ...ofVm,
    rule: "the target is the guest's own node",
    line: 'vm migrate web pve3',
    shows: /is on pve3 already/,
    request: migrateVm({ target: 'pve3' }),
    proxmoxSays: /target is local node/,
  },
  {
    ...ofVm,
    rule: 'the target is not a member',
    line: 'vm migrate web pve9',
    code: 'unknown-node',
    shows: /pve9/,
    request: migrateVm({ target: 'pve9' }),
    proxmoxSays: /no such cluster node/,
  },
  {
    ...ofVm,
    rule: 'the cluster has no quorum',
    given: (site) => site.powerOff(1, 2),
    code: 'no-quorum',
    shows: /quorum/,
    proxmoxSays: /no quorum/,
  },
  {
    ...ofVm,
    rule: 'the guest is locked',
    given: ({ config }) => Object.assign(config.guests.get(100)!, { lock: 'snapshot' }),
    code: 'guest-locked',
    shows: /snapshot/,
    proxmoxSays: /is locked/,
  },
  {
    ...ofVm,
    rule: 'the target is off',
    given: (site) => site.powerOff(1),
    code: 'node-offline',
    shows: /pve1/,
    proxmoxSays: /Can't connect to destination/,
  },
  {
    verdict: 'explained',
    rule: 'the SSH login to a target that is up fails',
    message: "ERROR: migration aborted (duration 00:00:00): Can't connect to destination address using public key",
    code: 'migration-no-ssh',
  },
  {
    verdict: 'explained',
    rule: 'the target has no address in the migration network, or several',
    message: "could not get migration ip: no IP address configured on local node for network '10.1.0.0/24'",
    code: 'migration-no-network',
  },
  {
    verdict: 'explained',
    rule: "the target's older version would drop the guest's identity",
    message:
      "node 'pve1' runs Proxmox VE 9.1.4, keeping the guest identity requires 9.2.33 or newer - upgrade the node first",
    code: 'node-too-old',
  },
  {
    verdict: 'explained',
    rule: "the target's older version cannot parse the configuration",
    message: "vm 100 - unable to parse value of 'vga' - use 'skip-config-check' flag to migrate regardless",
    code: 'node-too-old',
  },
  {
    verdict: 'explained',
    rule: 'another migration or a replication holds the guest for more than 10 s',
    message: "can't lock file '/var/lock/pve-manager/pve-migrate-100' - got timeout",
    code: 'guest-busy',
  },
  {
    verdict: 'explained',
    rule: 'an HA rule forbids the target, although it allowed it when the plan was made',
    message: "resource 'vm:101' on target node 'pve2' in negative affinity with resource 'vm:100'",
    code: 'affinity-conflict',
  },
  { verdict: 'unreachable', rule: 'a running VM without `online`', because: 'We send it for every running VM.' },
  {
    verdict: 'unreachable',
    rule: 'a running container without `restart`, or with `online`',
    because: 'We send `restart`.',
  },
  { verdict: 'unreachable', rule: 'options that only root may use', because: 'We send no `force`, type or network.' },
  {
    verdict: 'unreachable',
    rule: 'a malformed map of storages',
    because: 'We send one name, from the list of storages.',
  },
  { verdict: 'unreachable', rule: 'the limits of a migration to another cluster', because: 'We have no such command.' },
]

const storageRefusals: Refusal[] = [
  {
    ...ofVm,
    rule: 'the target lacks the storage of a disk',
    given: changeStorage('Storage', { nodes: ['pve2', 'pve3'] }),
    code: 'migrate-storage',
    shows: /scsi0 is on Storage, which pve1 does not have/,
    proxmoxSays: /not available on node 'pve1'/,
  },
  {
    ...ofVm,
    rule: "the guest's own node lacks the storage of a disk",
    given: changeStorage('Storage', { nodes: ['pve1', 'pve2'] }),
    code: 'migrate-stranded',
    shows: /cannot leave its node/,
    proxmoxSays: /not available on node 'pve3'/,
  },
  {
    ...ofVm,
    rule: 'the target lacks the shared storage of an unused disk',
    given: inTurn(
      vm('stopped', { ...onThinLvm, unused0: 'Storage:vm-100-disk-1' }),
      changeStorage('Storage', { nodes: ['pve3'] }),
    ),
    code: 'migrate-storage',
    shows: /unused0 is on Storage/,
    proxmoxSays: /not available on node 'pve1'/,
  },
  {
    ...ofVm,
    rule: 'the storage no longer allows disk images',
    given: inTurn(vm('running'), changeStorage('Storage', { content: ['rootdir'] })),
    code: 'migrate-content',
    shows: /does not allow that content/,
    proxmoxSays: /content type 'images' is not available/,
  },
  {
    ...ofVm,
    rule: 'the chosen target storage does not allow disk images',
    given: vm('stopped', onThinLvm),
    line: 'vm migrate web pve1 storage:NASAccess',
    code: 'not-for-images',
    shows: /NASAccess/,
    request: migrateVm({ targetstorage: 'NASAccess' }),
    proxmoxSays: /content type 'images' is not available/,
  },
  {
    ...ofVm,
    rule: 'a running VM has a local disk, and copying was not asked for',
    given: vm('running', onThinLvm),
    line: 'vm migrate web pve1',
    code: 'migrate-local-disk',
    shows: /has to be copied/,
    request: migrateVm({ 'with-local-disks': 0 }),
    proxmoxSays: /without with-local-disks/,
  },
  {
    ...ofVm,
    rule: 'a local disk is marked as shared, which only counts for a path',
    given: vm('running', { scsi0: `${onThinLvm.scsi0},shared=1` }),
    line: 'vm migrate web pve1',
    code: 'migrate-local-disk',
    shows: /has to be copied/,
    request: migrateVm({ 'with-local-disks': 0 }),
    proxmoxSays: /without with-local-disks/,
  },
  {
    ...ofVm,
    rule: 'a disk is a device of the node',
    given: vm('stopped', { scsi1: '/dev/sdz' }),
    code: 'migrate-host-file',
    shows: /scsi1 is \/dev\/sdz/,
    proxmoxSays: /local file\/device/,
  },
  {
    ...ofVm,
    rule: 'a local ISO image is inserted',
    given: vm('stopped', { ide2: localIso }),
    code: 'migrate-cdrom',
    shows: /disc in ide2/,
    proxmoxSays: /local cdrom image/,
  },
  {
    ...ofVm,
    rule: "the node's physical CD-ROM drive is used",
    given: vm('stopped', { ide2: 'cdrom,media=cdrom' }),
    code: 'migrate-cdrom',
    shows: /disc in ide2/,
    proxmoxSays: /local cdrom drive/,
  },
  {
    ...ofVm,
    rule: 'a snapshot holds a local ISO image that has been ejected since',
    given: inTurn(vm('running', { ide2: 'none,media=cdrom' }), snapshot({ ide2: localIso })),
    code: 'migrate-snapshot-volume',
    shows: /Snapshot before still holds local:iso\/debian.iso/,
    proxmoxSays: /local cdrom image/,
  },
  {
    ...ofVm,
    rule: "the target lacks the storage of a snapshot's memory",
    given: inTurn(tank, snapshot({ vmstate: 'tank:vm-100-state-before' }), changeStorage('tank', { nodes: ['pve3'] })),
    code: 'migrate-snapshot-volume',
    shows: /tank:vm-100-state-before/,
    proxmoxSays: /storage 'tank' is not available on node 'pve1'/,
  },
  {
    ...ofVm,
    rule: 'a running VM has a local disk with snapshots that is not replicated to the target',
    given: inTurn(tank, vm('running', onTank), snapshot()),
    code: 'migrate-snapshots',
    shows: /has snapshots/,
    proxmoxSays: /non-replicated snapshot exists/,
  },
  {
    ...ofVm,
    rule: 'a local disk has snapshots that its storage cannot export',
    given: inTurn(vm('stopped', onThinLvm), snapshot()),
    code: 'migrate-snapshots',
    shows: /has snapshots/,
    proxmoxSays: /non-migratable snapshot/,
  },
  {
    ...ofVm,
    rule: 'a local disk is named after another guest',
    given: vm('stopped', { scsi0: 'local-lvm:vm-777-disk-0,size=1G' }),
    code: 'migrate-foreign-disk',
    shows: /named after another guest/,
    proxmoxSays: /owned by other VM \(owner = VM 777\)/,
  },
  {
    ...ofVm,
    rule: 'a local disk is a linked clone whose name includes its base',
    given: inTurn(tank, vm('running', { scsi0: 'tank:base-900-disk-0/vm-100-disk-0,size=1G' })),
    code: 'migrate-linked-clone',
    shows: /linked clone/,
    proxmoxSays: /it's a clone of 'base-900-disk-0'/,
  },
  {
    ...ofVm,
    rule: "a template's local disk is the base of linked clones",
    given: inTurn(tank, vm('template', { scsi0: 'tank:base-100-disk-0,size=1G' }), (site) =>
      site.addVm({ vmid: 101, name: 'child', keys: { scsi0: 'tank:base-100-disk-0/vm-101-disk-0,size=1G' } }),
    ),
    code: 'migrate-has-clones',
    shows: /Linked clones .*: 101/,
    proxmoxSays: /referenced by linked clone/,
  },
  {
    ...ofVm,
    rule: 'a stopped VM moves from ZFS to another kind of storage',
    given: inTurn(tank, vm('stopped', onTank)),
    line: 'vm migrate web pve1 storage:local-lvm',
    code: 'migrate-format',
    shows: /cannot convert scsi0/,
    request: migrateVm({ targetstorage: 'local-lvm' }),
    proxmoxSays: /cannot migrate from storage type 'zfspool' to 'lvmthin'/,
  },
  {
    ...ofVm,
    rule: 'an unused qcow2 disk of a running VM moves to block storage',
    given: inTurn(folder, vm('running', { unused0: 'folder:100/vm-100-disk-1.qcow2' })),
    line: 'vm migrate web pve1 storage:local-lvm',
    code: 'migrate-format',
    shows: /cannot convert unused0/,
    request: migrateVm({ targetstorage: 'local-lvm' }),
    proxmoxSays: /cannot migrate from storage type 'dir' to 'lvmthin'/,
  },
  {
    verdict: 'explained',
    rule: 'a local disk is on a storage plugin that cannot export',
    message: "can't migrate 'other:vm-100-disk-0' - storage type 'custom' not supported",
    code: 'migration-blocked',
  },
  {
    verdict: 'explained',
    rule: 'two volumes of the guest are the same file, through two storages',
    message: "detected not supported aliased volumes: 'a:vm-100-disk-0', 'b:vm-100-disk-0'",
    code: 'migration-blocked',
  },
  {
    verdict: 'explained',
    rule: 'the target storage fills up during the copy',
    message: "storage migration for 'local:100/vm-100-disk-0.raw' to storage 'local' failed - No space left on device",
    code: 'no-space',
  },
]

const replicationRefusals: Refusal[] = [
  {
    ...ofVm,
    rule: 'a running VM without HA is replicated, but not to the target',
    given: inTurn(tank, vm('running', onTank), replicate({ target: 'pve2' })),
    code: 'migrate-replication',
    shows: /\(vm migrate 100 pve2/,
    proxmoxSays: /not a replication target/,
  },
  {
    ...ofVm,
    rule: 'the replication job to the target is being removed',
    given: inTurn(tank, vm('stopped', onTank), replicate({ target: 'pve1', isBeingRemoved: true })),
    code: 'migrate-replication-removal',
    shows: /still being removed/,
    proxmoxSays: /marked for removal/,
  },
]

const deviceRefusals: Refusal[] = [
  {
    ...ofVm,
    rule: 'a PCI, USB, serial or parallel device is passed through',
    given: vm('stopped', { serial0: '/dev/ttyS0' }),
    code: 'migrate-passthrough',
    shows: /serial0 is a device of its node/,
    proxmoxSays: /uses local devices: serial0/,
  },
  {
    ...ofVm,
    rule: 'the VM shares memory with its node',
    given: vm('stopped', { ivshmem: 'size=32' }),
    code: 'migrate-shared-memory',
    shows: /qm set 100 --delete ivshmem/,
    proxmoxSays: /uses local devices: ivshmem/,
  },
  {
    ...ofVm,
    rule: 'a mapping has no entry for the target',
    given: inTurn(mapUsb('pve3'), vm('stopped', { usb0: 'mapping=dongle' })),
    code: 'migrate-mapping',
    shows: /no entry for pve1/,
    proxmoxSays: /missing mapped devices usb0/,
  },
  {
    ...ofVm,
    rule: 'a running VM has a mapped device or folder that cannot migrate live',
    given: inTurn(mapUsb('pve1', 'pve3'), vm('running', { usb0: 'mapping=dongle' })),
    code: 'migrate-mapped-live',
    shows: /only while stopped/,
    proxmoxSays: /following mapped devices: usb0/,
  },
  {
    ...ofVm,
    rule: 'a running VM has encrypted memory (SEV or TDX)',
    given: vm('running', { 'amd-sev': 'type=std' }),
    code: 'migrate-offline-only',
    shows: /With amd-sev/,
    proxmoxSays: /uses local devices: amd-sev/,
  },
  {
    ...ofVm,
    rule: 'a running VM has the VNC clipboard and a machine version before 10.1',
    pve: '8.4',
    given: vm('running', { vga: 'std,clipboard=vnc' }),
    code: 'migrate-offline-only',
    shows: /With clipboard=vnc/,
    proxmoxSays: /not live migratable/,
  },
]

const containerRefusals: Refusal[] = [
  {
    ...ofContainer,
    rule: 'a container has a bind or device mount that is not marked as shared',
    given: container('stopped', { mp0: '/srv/data,mp=/data' }),
    code: 'migrate-host-file',
    shows: /mp0 is \/srv\/data/,
    proxmoxSays: /local bind mount point 'mp0'/,
  },
  {
    ...ofContainer,
    rule: "the target lacks the storage of a container's volume",
    given: inTurn(container('running'), changeStorage('Storage', { nodes: ['pve3'] })),
    code: 'migrate-storage',
    shows: /rootfs is on Storage/,
    proxmoxSays: /not available on node 'pve1'/,
  },
  {
    ...ofContainer,
    rule: 'the storage no longer allows containers',
    given: inTurn(container('stopped'), changeStorage('Storage', { content: ['images'] })),
    code: 'migrate-content',
    shows: /does not allow that content/,
    proxmoxSays: /content type 'rootdir' is not available/,
  },
  {
    ...ofContainer,
    rule: "a container's local volume has snapshots outside ZFS and Btrfs",
    given: inTurn(container('stopped', { rootfs: onThinLvm.scsi0 }), snapshot()),
    code: 'migrate-snapshots',
    shows: /has snapshots/,
    proxmoxSays: /non-migratable snapshot/,
  },
  {
    ...ofContainer,
    rule: "a container's local volume is named after another guest",
    given: inTurn(tank, container('stopped', { mp0: 'tank:subvol-777-disk-0,mp=/data' })),
    code: 'migrate-foreign-disk',
    shows: /mp0/,
    proxmoxSays: /owned by other guest/,
  },
  {
    ...ofContainer,
    rule: "a container's local volume is a linked clone",
    given: inTurn(tank, container('stopped', { rootfs: 'tank:basevol-900-disk-0/subvol-100-disk-0,size=1G' })),
    code: 'migrate-linked-clone',
    shows: /linked clone/,
    proxmoxSays: /clone of 'basevol-900-disk-0'/,
  },
  {
    verdict: 'explained',
    rule: 'a running container does not shut down for its migration',
    message: 'ERROR: migration aborted (duration 00:03:01): container did not stop',
    code: 'shutdown-timeout',
  },
]

export const migrateRefusals: Refusal[] = [
  ...requestRefusals,
  ...storageRefusals,
  ...replicationRefusals,
  ...deviceRefusals,
  ...containerRefusals,
]
