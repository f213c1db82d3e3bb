/**
 * The reasons for which Proxmox VE 8 and 9 refuse to create a VM or container, from `create_vm` in `API2/Qemu.pm` and
 * `API2/LXC.pm`, and the storage code that those call. The checks that only apply to restoring a backup aren't listed.
 */
import { fillStorage } from '../../src/simulator/faults/storage-faults.ts'
import { addLuns, changeStorage, fillArray, loseNas, loseQuorum, recognized, unreachable } from './new-guest-setups.ts'
import type { Refusal } from './refusal.ts'

type Request = [method: string, path: string, params: Record<string, unknown>]

const createVm = (params = {}): Request => ['POST', '/nodes/pve1/qemu', { vmid: 200, ...params }]
const createCt = (params = {}): Request => [
  'POST',
  '/nodes/pve1/lxc',
  { vmid: 200, ostemplate: 'local:vztmpl/debian-12-standard_12.12-1_amd64.tar.zst', storage: 'local-lvm', ...params },
]

/** Returns the refusals that VMs and containers have in common. */
function listCommonRefusals(kind: 'vm' | 'ct'): Refusal[] {
  const guest = kind === 'vm' ? 'a VM' : 'a container'
  const create = kind === 'vm' ? createVm : createCt
  const createOn = (storage: string): Request =>
    create(kind === 'vm' ? { scsi0: `${storage}:8` } : { storage, rootfs: `${storage}:8` })
  const line = `${kind} create app node:pve1`
  const verdict = 'predicted'

  return [
    {
      rule: `${guest} needs quorum`,
      verdict,
      given: loseQuorum,
      line,
      code: 'no-quorum',
      shows: /quorum/,
      request: create(),
      proxmoxSays: /no quorum/,
    },
    {
      rule: `${guest} has a VMID that is taken`,
      verdict,
      line: `${line} vmid:100`,
      code: 'vmid-taken',
      shows: /100/,
      request: create({ vmid: 100 }),
      proxmoxSays: /already exists/,
    },
    {
      rule: `${guest} is for a pool that does not exist`,
      verdict,
      line: `${line} pool:shop`,
      code: 'missing-pool',
      shows: /no pool shop/,
      request: create({ pool: 'shop' }),
      proxmoxSays: /pool 'shop' does not exist/,
    },
    {
      rule: `${guest} is for a storage that does not exist`,
      verdict,
      line: `${line} storage:ssd`,
      code: 'unknown-storage',
      shows: /no storage "ssd"/,
      request: createOn('ssd'),
      proxmoxSays: /storage 'ssd' does not exist/,
    },
    {
      rule: `${guest} is for a disabled storage`,
      verdict,
      given: changeStorage('Storage', { disable: true }),
      line: `${line} storage:Storage`,
      code: 'unknown-storage',
      shows: /no storage "Storage" on pve1/,
      request: createOn('Storage'),
      proxmoxSays: /is disabled/,
    },
    {
      rule: `${guest} is for a storage of other nodes`,
      verdict,
      given: changeStorage('Storage', { nodes: ['pve3'] }),
      line: `${line} storage:Storage`,
      code: 'unknown-storage',
      shows: /no storage "Storage" on pve1/,
      request: createOn('Storage'),
      proxmoxSays: /not available on node 'pve1'/,
    },
    {
      rule: `${guest} is for a storage that does not accept its disks`,
      verdict,
      line: `${line} storage:local`,
      code: 'not-for-images',
      shows: /does not accept/,
      request: createOn('local'),
      proxmoxSays: /does not support/,
    },
    {
      rule: `${guest} is for a storage that the node cannot activate`,
      verdict,
      given: loseNas,
      line: `${line} storage:NASAccess`,
      code: 'storage-inactive',
      shows: /pve1 cannot use storage NASAccess/,
      request: createOn('NASAccess'),
      proxmoxSays: /is not online/,
    },
    {
      rule: `${guest} does not fit on a thick storage`,
      verdict,
      given: fillArray,
      line: `${line} storage:Storage`,
      code: 'too-little-space',
      shows: /Storage has .* free/,
      request: createOn('Storage'),
      proxmoxSays: /free space/,
    },
    {
      rule: `${guest} is for a thin pool that is full`,
      verdict,
      given: (site) => fillStorage(site.cluster, site.node(1), 'local-lvm'),
      line: `${line} storage:local-lvm`,
      code: 'too-little-space',
      shows: /local-lvm has .* free/,
      request: createOn('local-lvm'),
      proxmoxSays: /reached threshold/,
    },
    {
      rule: `${guest} has less than 16 MiB of memory`,
      verdict,
      line: `${line} memory:8M`,
      code: 'too-little-memory',
      shows: /16/,
      request: create({ memory: 8 }),
      proxmoxSays: /minimum value of 16/,
    },
  ]
}

export const createRefusals: Refusal[] = [
  ...listCommonRefusals('vm'),
  ...listCommonRefusals('ct'),

  // What the storage finds when it creates a disk.
  {
    rule: 'a disk is to be created on an iSCSI target',
    verdict: 'predicted',
    given: addLuns,
    line: 'vm create app storage:luns',
    code: 'not-for-images',
    shows: /luns .* does not accept/,
    request: createVm({ scsi0: 'luns:8' }),
    proxmoxSays: /can't allocate space in iscsi storage/,
  },
  {
    rule: 'a volume with the name of the new cloud-init drive is left over',
    verdict: 'explained',
    given: (site) =>
      site
        .node(1)
        .local.get('local-lvm')!
        .volumes.push({ name: 'vm-200-cloudinit', content: 'images', format: 'raw', size: 4096, vmid: 200, ctime: 1 }),
    request: createVm({ ide2: 'local-lvm:cloudinit' }),
    proxmoxSays: /already exists/,
    code: 'volume-left-over',
  },
  {
    rule: "another task holds the storage's lock",
    verdict: 'explained',
    given: ({ cluster }) => (cluster.shared.get('lvm:vg_array')!.lockedUntil = cluster.clock.now() + 600),
    request: createVm({ scsi0: 'Storage:8' }),
    proxmoxSays: /got lock request timeout/,
    code: 'storage-busy',
  },
  recognized(
    "another task holds the VMID's lock",
    "can't lock file '/var/lock/qemu-server/lock-200.conf' - got timeout",
    'guest-busy',
  ),
  recognized(
    'a disk is larger than the files of its file system can be',
    "unable to create image: qemu-img: The image size is too large for file format 'raw'",
    'no-space',
  ),
  recognized(
    'a thin pool is over the limit that LVM sets for new volumes',
    'Cannot create new thin volume, free space in thin pool pve/data reached threshold.',
    'no-space',
  ),
  recognized(
    'ZFS has no room for the overhead of a disk',
    "zfs error: cannot create 'tank/vm-200-disk-0': out of space",
    'no-space',
  ),
  unreachable(
    'a storage does not support the format of a disk',
    'Quorum only asks for qcow2, and only on file storages.',
  ),
  unreachable('a volume has an illegal name', 'Proxmox chooses every name.'),
  unreachable('a disk names no storage', 'Quorum names it.'),
  unreachable('a subvolume has a size on a storage without quotas', 'Proxmox makes a raw file for a disk with a size.'),

  // The files that a guest is made from.
  {
    rule: 'the ISO image does not exist',
    verdict: 'predicted',
    line: 'vm create app iso:plan9.iso',
    code: 'no-such-iso',
    shows: /plan9\.iso/,
    request: createVm({ ide2: 'local:iso/plan9.iso,media=cdrom' }),
    proxmoxSays: /does not exist/,
  },
  {
    rule: 'the disk image does not exist',
    verdict: 'predicted',
    line: 'vm create app image:gone.qcow2',
    code: 'no-such-image',
    shows: /gone\.qcow2/,
    request: createVm({ scsi0: 'local-lvm:0,import-from=local:import/gone.qcow2' }),
    proxmoxSays: /failed to stat/,
  },
  {
    rule: 'the disk image is stored with the ISO images',
    verdict: 'predicted',
    line: 'vm create app image:debian-12.iso',
    code: 'not-a-disk-image',
    shows: /belongs in iso:/,
    request: createVm({ scsi0: 'local-lvm:0,import-from=NASAccess:iso/debian-12.iso' }),
    proxmoxSays: /has wrong type 'iso'/,
  },
  recognized(
    'the disk image has a backing file',
    "backing file not allowed for untrusted image '/var/lib/vz/import/a.qcow2'!",
    'image-needs-other-files',
  ),
  recognized(
    'the disk image keeps its data in another file',
    "/var/lib/vz/import/a.qcow2: 'data-file' references are not allowed!",
    'image-needs-other-files',
  ),
  recognized(
    'the disk image consists of several files',
    '/var/lib/vz/import/a.vmdk: multiple children or extents are not allowed!',
    'image-needs-other-files',
  ),
  recognized(
    'the disk image is damaged or in another format',
    'failed to query file information with qemu-img',
    'image-damaged',
  ),
  recognized(
    'the disk image is empty',
    "cannot import from 'local:import/a.raw' - could not get size of local:import/a.raw",
    'image-damaged',
  ),
  recognized(
    'the disk inside the image is larger than the free space',
    "cannot import from 'local:import/a.qcow2' - not enough free space (1024 < 4096)",
    'no-space',
  ),
  unreachable(
    'an import has a size, or lacks the options of an EFI disk or TPM',
    'Quorum imports only a system disk, with size 0.',
  ),
  unreachable('an archive has no storage to be extracted on, or a backing file', 'Quorum imports no OVA archives.'),
  unreachable(
    "an imported disk's VM is elsewhere or changes, or the disk cannot be copied",
    "Quorum imports no guest's disk.",
  ),
  {
    rule: 'the container template does not exist',
    verdict: 'predicted',
    line: 'ct create app plan9',
    code: 'unknown-template',
    shows: /plan9/,
    request: createCt({ ostemplate: 'local:vztmpl/plan9.tar.zst' }),
    proxmoxSays: /does not exist/,
  },
  recognized(
    "the template's system is too new for this Proxmox",
    "unable to create CT 200 - unsupported debian version '13.1'",
    'system-not-supported',
  ),
  recognized(
    "the template's system is too old",
    "unable to create CT 200 - Container Debian version '3' is too old",
    'system-not-supported',
  ),
  recognized(
    "the template's system is not recognized",
    'unable to create CT 200 - unable to detect OS distribution',
    'system-not-supported',
  ),
  recognized(
    'the template cannot be unpacked',
    "unable to create CT 200 - command 'lxc-usernsexec -m u:0:100000:65536 -- tar xpf - --zstd --totals' failed: exit code 2",
    'template-not-unpacked',
  ),
  unreachable(
    'the template is of another content type, or a pipe',
    'Quorum only chooses among the files of type vztmpl.',
  ),

  // Settings.
  recognized('ssh-keygen rejects a public key that looks valid', 'SSH public key validation error', 'bad-key'),
  unreachable(
    'a name, tag, address or number does not fit the schema',
    "The command's arguments have the same limits.",
  ),
  unreachable('a VM has two cloud-init drives', 'Quorum adds one.'),
  unreachable(
    'an ISO image is attached as a disk, or a volume of another type as a drive',
    'Quorum attaches only ISO images, as CD-ROM drives.',
  ),
  unreachable(
    'a drive cannot be parsed, or has another format than its volume',
    'Quorum writes the drives, and attaches no existing disk.',
  ),
  unreachable(
    'the architecture or confidential VM rules out the EFI disk or TPM version',
    'Quorum sets neither, and uses TPM 2.0.',
  ),
  unreachable(
    'SCSI product names, the clipboard or the machine type do not fit together',
    'Quorum only sets the machine type q35.',
  ),
  unreachable('a container has mount points without a root disk', 'Quorum gives it only a root disk.'),
  unreachable("a container's card has too large an MTU, or SLAAC that the host manages", 'Quorum sets neither.'),

  // Privileges.
  unreachable(
    'the token may not allocate, configure or start the guest, or use its storage or bridge',
    "Quorum's role has these privileges.",
  ),
  unreachable('a reserved tag or a privileged container needs Sys.Modify', "Quorum's role has it."),
  unreachable(
    'a path, device, hook script or feature is only for root',
    'Quorum sets none, except nesting for an unprivileged container.',
  ),
  unreachable(
    'a mapping, custom CPU model, snippet or physical drive needs a privilege',
    'Quorum gives a new guest none.',
  ),
]
