/**
 * The reasons for which Proxmox VE 8 and 9 refuse to start a VM or container. What matters most is a start on another
 * node, after a failover or in a migration, so most predicted rows type `vm migrate` or `impact`.
 */
import { type Change, inTurn, type Site } from '../guards/guard-case.ts'
import type { Refusal } from './refusal.ts'
import {
  addBridge,
  changeHardware,
  changeStorage,
  container,
  localStorage,
  mapUsb,
  replicate,
  vm,
} from './situations.ts'

type Request = [method: string, path: string, params?: Record<string, unknown>]

const startVm: Request = ['POST', '/nodes/pve3/qemu/100/status/start']
const startContainer: Request = ['POST', '/nodes/pve3/lxc/100/status/start']
const migrateLive: Request = ['POST', '/nodes/pve3/qemu/100/migrate', { target: 'pve1', online: 1 }]

const inMigration = { verdict: 'predicted', line: 'vm migrate web pve1', request: migrateLive } as const

/** The common part of the rows that `impact` predicts. The request cuts the power and reads HA's failed start. */
const inFailover = { verdict: 'predicted', line: 'impact pve3', request: failOver } as const

async function failOver(site: Site): Promise<string> {
  await site.powerOff(3)
  await site.wait(300)

  const starts = site.cluster.nodes.flatMap(({ tasks }) => tasks.filter(({ type }) => type === 'qmstart'))
  return starts.flatMap(({ lines }) => lines).join('\n')
}

const onOthers = (changes: Parameters<typeof changeHardware>[1]): Change =>
  inTurn(changeHardware(1, changes), changeHardware(2, changes))

const explained = (rule: string, message: string, code: string): Refusal => ({
  verdict: 'explained',
  rule,
  message,
  code,
})

const stateRefusals: Refusal[] = [
  {
    verdict: 'predicted',
    rule: 'the guest is a template',
    given: vm('template'),
    line: 'vm start web',
    code: 'is-template',
    shows: /template/,
    request: startVm,
    proxmoxSays: /it's a template/,
  },
  {
    verdict: 'predicted',
    rule: 'the guest is locked',
    given: ({ config }) => Object.assign(config.guests.get(100)!, { lock: 'snapshot' }),
    line: 'vm start web',
    code: 'guest-locked',
    shows: /snapshot/,
    request: startVm,
    proxmoxSays: /is locked/,
  },
  {
    verdict: 'predicted',
    rule: 'the guest runs already',
    given: vm('running'),
    line: 'vm start web',
    code: 'already-running',
    shows: /already/,
    request: startVm,
    proxmoxSays: /already running/,
  },
  {
    verdict: 'explained',
    rule: 'the cluster has no quorum',
    given: (site) => site.powerOff(1, 2),
    code: 'no-quorum',
    request: startVm,
    proxmoxSays: /no quorum/,
  },
  { verdict: 'unreachable', rule: 'options that only root may use', because: 'We send a start without options.' },
]

const volumeRefusals: Refusal[] = [
  {
    ...inFailover,
    rule: 'the node lacks the storage of a disk',
    given: inTurn(vm('ha'), changeStorage('Storage', { nodes: ['pve3'] })),
    shows: /on Storage, which pve1, pve2 cannot reach/,
    proxmoxSays: /storage 'Storage' is not available/,
  },
  {
    ...inFailover,
    rule: 'a local disk is on another node',
    given: vm('ha', { scsi0: 'local-lvm:vm-100-disk-0,size=1G' }),
    shows: /which only pve3 has/,
    proxmoxSays: /does not exist/,
  },
  {
    ...inFailover,
    rule: 'the replication to the node has never succeeded',
    given: inTurn(
      localStorage('tank', 'zfspool'),
      vm('ha', { scsi0: 'tank:vm-100-disk-0,size=1G' }),
      replicate({ target: 'pve1', hasNeverSynced: true }),
    ),
    shows: /where it could not start/,
    proxmoxSays: /does not exist/,
  },
  {
    ...inFailover,
    rule: 'the inserted ISO image is not on the node',
    given: vm('ha', { ide2: 'local:iso/only-here.iso,media=cdrom' }),
    shows: /ISO image in ide2/,
    proxmoxSays: /only-here.iso' does not exist/,
  },
  {
    ...inFailover,
    rule: 'the storage no longer allows that content',
    given: inTurn(vm('ha'), changeStorage('Storage', { content: ['rootdir'] })),
    shows: /no longer allows that content/,
    proxmoxSays: /does not support content-type 'images'/,
  },
  {
    ...inFailover,
    rule: 'a cloud-init snippet is not on the node',
    given: vm('ha', { ide0: 'Storage:vm-100-cloudinit,media=cdrom', cicustom: 'user=local:snippets/user.yml' }),
    shows: /needs the snippet local:snippets\/user.yml/,
    proxmoxSays: /user.yml' does not exist/,
  },
  {
    verdict: 'explained',
    rule: 'a volume has been deleted',
    given: (site) => site.setKeys({ scsi1: 'Storage:vm-100-disk-9' }),
    request: startVm,
    proxmoxSays: /does not exist/,
    code: 'no-such-volume',
  },
  explained('a storage goes down just before the start', "storage 'nas' is not online", 'storage-not-online'),
  explained(
    'the hook script is missing, is not executable, or fails',
    "hookscript error for 100 on pre-start: script 'local:snippets/hook.sh' does not exist",
    'hookscript-failed',
  ),
  explained(
    'the cloud-init snippets exceed 3 MiB',
    'Cloud-Init sum of snippets too big (> 3 MiB)',
    'settings-conflict',
  ),
]

const nodeRefusals: Refusal[] = [
  {
    ...inFailover,
    rule: 'sockets times cores exceed the threads of the node that HA picks',
    given: inTurn(onOthers({ cpus: 4 }), vm('ha', { sockets: 2, cores: 4 })),
    shows: /8 vCPU, more than the threads of pve1, pve2/,
    proxmoxSays: /MAX 4 vcpus/,
  },
  {
    ...inMigration,
    rule: "sockets times cores exceed the threads of a migration's target",
    given: inTurn(changeHardware(1, { cpus: 4 }), vm('running', { cores: 8, vcpus: 2 })),
    code: 'migrate-threads',
    shows: /8 vCPU, more than the threads of pve1/,
    proxmoxSays: /\[pve1\] MAX 4 vcpus/,
  },
  {
    ...inFailover,
    rule: "the pinned machine version is newer than the node's QEMU",
    given: inTurn(onOthers({ qemuVersion: '9.2' }), vm('ha', { machine: 'pc-q35-10.0' })),
    shows: /too old for its machine type pc-q35-10.0/,
    proxmoxSays: /too old to run machine type/,
  },
  {
    ...inMigration,
    rule: "the VM was started with a machine version that is newer than the target's QEMU",
    given: inTurn(changeHardware(1, { qemuVersion: '9.2' }), vm('running')),
    code: 'migrate-machine',
    shows: /QEMU on pve1 is too old/,
    proxmoxSays: /too old to run machine type/,
  },
  {
    ...inMigration,
    rule: 'the node lacks the bridge',
    given: inTurn(addBridge, vm('running', { net0: 'virtio=BC:24:11:00:00:01,bridge=vmbr9' })),
    code: 'migrate-bridge',
    shows: /vmbr9, which is missing on pve1/,
    proxmoxSays: /bridge 'vmbr9' does not exist/,
  },
  {
    ...inFailover,
    rule: 'a mapping has no entry for the node',
    given: inTurn(mapUsb('pve3'), vm('ha', { usb0: 'mapping=dongle' })),
    shows: /mapping dongle, which has no entry/,
    proxmoxSays: /USB device mapping not found/,
  },
  {
    verdict: 'explained',
    rule: "the node cannot provide the VM's memory, which also depends on swap and on the kernel's overcommit",
    given: vm('stopped', { memory: 4_000_000 }),
    request: startVm,
    proxmoxSays: /Cannot allocate memory/,
    code: 'no-memory-to-start',
  },
  {
    verdict: 'explained',
    rule: "a card's MTU exceeds the one that the kernel has given its bridge",
    given: vm('stopped', { net0: 'virtio=BC:24:11:00:00:01,bridge=vmbr0,mtu=9000' }),
    request: startVm,
    proxmoxSays: /bigger than the bridge MTU '1500'/,
    code: 'mtu-too-large',
  },
  explained('the node has too few huge pages', 'start failed: hugepage allocation failed', 'no-memory-to-start'),
  explained(
    'the node lacks that size of huge pages',
    "your system doesn't support hugepages of 1024 MB",
    'no-memory-to-start',
  ),
  explained('the node lacks a pinned NUMA node', "host NUMA node1 doesn't exist", 'no-memory-to-start'),
  explained('the node has no KVM', 'KVM virtualisation configured, but not available. Either disable', 'no-kvm'),
  explained(
    "the node's CPU lacks a feature of the CPU type",
    "kvm: Host doesn't support requested features",
    'cpu-not-supported',
  ),
  explained('the custom CPU type has been deleted', "Custom cputype 'old' not found", 'cpu-not-supported'),
  explained("the node's CPU has no SEV or TDX", 'Your CPU does not support AMD SEV.', 'cpu-not-supported'),
  explained(
    "the node's qemu-server is too old for the machine's revision",
    "Installed qemu-server (max feature level for 9.2 is pve0) is too old to run machine type 'pc-q35-9.2+pve1'",
    'node-too-old',
  ),
  explained('a PCI device is missing', "no PCI device found for '0000:01:00.0'", 'device-unavailable'),
  explained(
    'the hardware behind a mapping has changed',
    'PCI device mapping invalid (hardware probably changed): pci device not found',
    'device-unavailable',
  ),
  explained('the node has no IOMMU', 'cannot prepare PCI pass-through, IOMMU not present', 'device-unavailable'),
  explained(
    'another VM has the PCI device',
    "PCI device '0000:01:00.0' already in use by running VMID '101'",
    'device-unavailable',
  ),
  explained(
    'no mapped or mediated device is free',
    "could not find a free device for 'hostpci0'",
    'device-unavailable',
  ),
  explained('a serial or parallel port is missing', 'no such serial device', 'device-unavailable'),
  explained(
    'the node has no GPU for VirGL',
    'no DRM render node detected (/dev/dri/renderD*), no GPU?',
    'device-unavailable',
  ),
  explained(
    'the node lacks the source of random numbers',
    "cannot create VirtIO RNG device: source file '/dev/hwrng' doesn't exist",
    'device-unavailable',
  ),
  explained(
    'virtiofsd, the GL libraries or the UEFI firmware are not installed',
    'virtiofsd is not installed.',
    'node-lacks-package',
  ),
  { verdict: 'unreachable', rule: 'QEMU is older than version 6', because: 'No supported release ships one.' },
]

/** These fail on every node, so a VM that has run can only meet them after a change outside Quorum. */
const settingRefusals: Refusal[] = [
  {
    verdict: 'explained',
    rule: 'memory hotplug or huge pages without NUMA',
    given: vm('stopped', { hotplug: 'disk,memory' }),
    request: startVm,
    proxmoxSays: /NUMA needs to be enabled/,
    code: 'settings-conflict',
  },
  explained('a size of memory that hotplug cannot provide', 'minimum memory must be 1024MB', 'settings-conflict'),
  explained(
    'a NUMA topology that does not add up',
    'total memory for NUMA nodes must be equal to vm static memory',
    'settings-conflict',
  ),
  explained('UEFI with a 32-bit CPU', 'OVMF (UEFI) BIOS is not supported on 32-bit CPU types', 'settings-conflict'),
  explained('SEV or TDX without UEFI', 'To use AMD SEV, you need to change the BIOS to OVMF.', 'settings-conflict'),
  explained('PCIe or a virtual IOMMU without q35', 'q35 machine model is not enabled', 'settings-conflict'),
  explained(
    'legacy IGD passthrough with a setting that it excludes',
    'legacy IGD assignment is not compatible with q35',
    'settings-conflict',
  ),
  explained(
    'virtiofs with memory hotplug, or with ACLs on Windows',
    'Memory hotplug does not work in combination with virtio-fs.',
    'settings-conflict',
  ),
  explained(
    'a machine version that is too old for QEMU or for a device',
    "Unsupported machine version '4.0'. At least version 5.0 is required.",
    'settings-conflict',
  ),
  explained('an MTU below 576', "netdev net0: MTU '100' is smaller than the IP minimum MTU '576'", 'settings-conflict'),
]

const containerRefusals: Refusal[] = [
  {
    verdict: 'predicted',
    rule: "the node lacks a container's bridge",
    given: inTurn(addBridge, container('running', { net0: 'name=eth0,bridge=vmbr9' })),
    line: 'ct migrate web pve1',
    code: 'migrate-bridge',
    shows: /vmbr9, which is missing on pve1/,
    request: ['POST', '/nodes/pve3/lxc/100/migrate', { target: 'pve1', restart: 1 }],
    proxmoxSays: /bridge 'vmbr9' does not exist/,
  },
  {
    verdict: 'explained',
    rule: "a container's MTU exceeds that of its bridge",
    given: container('stopped', { net0: 'name=eth0,bridge=vmbr0,mtu=9000' }),
    request: startContainer,
    proxmoxSays: /bigger than .*bridge MTU/,
    code: 'mtu-too-large',
  },
  explained("the node lacks a container's device", 'Device /dev/dri/card0 does not exist', 'device-unavailable'),
  explained(
    "a container's ID maps overlap",
    "invalid map entry 'u 0 100000 65536': host uid 100000 is also mapped",
    'settings-conflict',
  ),
  explained(
    'an unprivileged container has quotas',
    'Quotas are not supported by unprivileged containers.',
    'settings-conflict',
  ),
]

export const startRefusals: Refusal[] = [
  ...stateRefusals,
  ...volumeRefusals,
  ...nodeRefusals,
  ...settingRefusals,
  ...containerRefusals,
]
