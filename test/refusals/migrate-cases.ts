/**
 * The reasons for which Proxmox VE 8 and 9 refuse to migrate a VM or container. A live migration also starts the VM on
 * the target, so the reasons of `start-cases.ts` apply to it too.
 */
import { inTurn } from '../guards/guard-case.ts'
import { storageRefusals } from './migrate-storage-cases.ts'
import type { Refusal } from './refusal.ts'
import {
  changeStorage,
  container,
  mapUsb,
  migrateVm,
  ofVm,
  onTank,
  onThinLvm,
  replicate,
  snapshot,
  tank,
  vm,
} from './situations.ts'

const ofContainer = {
  verdict: 'predicted',
  line: 'ct migrate web pve1',
  request: ['POST', '/nodes/pve3/lxc/100/migrate', { target: 'pve1', restart: 1 }] as ReturnType<typeof migrateVm>,
} as const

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
