/**
 * The reasons for which Proxmox VE 8 and 9 refuse to clone a VM or container, from `clone_vm` in `API2/Qemu.pm` and
 * `API2/LXC.pm`, and the code that those call. create-cases.ts has the further ones of creating a disk.
 *
 * Each row clones guest 300, `gold`, which is on pve1.
 */

import { expect } from 'vitest'
import type { ConfigKeys } from '../../src/simulator/model/guests.ts'
import { type Change, inTurn, openSite } from '../guards/guard-case.ts'
import { inWholeRun } from '../sample.ts'
import { addLuns, changeStorage, fillArray, loseNas, loseQuorum, recognized, unreachable } from './new-guest-setups.ts'
import type { Refusal } from './refusal.ts'

type Kind = 'qemu' | 'lxc'

interface Situation {
  kind?: Kind
  state?: 'stopped' | 'running' | 'template'
  /** The volume of the source's disk. The default is on the shared `Storage`. */
  disk?: string
  /** Further keys of the source, for which no volumes are created. */
  keys?: ConfigKeys
  given?: Change
  pve?: '8.4'
  /** The parameters of the request, from which the typed line is made too. */
  params?: { target?: string; storage?: string; full?: 0 | 1; pool?: string; newid?: number }
  code: string
  proxmoxSays: RegExp
}

function setUp({ kind = 'qemu', state = 'stopped', disk = 'Storage:vm-300-disk-0', keys = {}, ...row }: Situation) {
  const addSource: Change = async (site) => {
    const diskKeys = { [kind === 'qemu' ? 'scsi0' : 'rootfs']: `${disk},size=8G` }
    site.addVm({ vmid: 300, name: 'gold', node: 'pve1', state, keys: diskKeys })
    site.setKeys(keys, 300)
  }
  const request: [string, string, Record<string, unknown>] = [
    'POST',
    `/nodes/pve1/${kind}/300/clone`,
    { newid: 301, ...row.params },
  ]
  const situation = {
    given: inTurn(addSource, row.given ?? (() => {})),
    request,
    code: row.code,
    proxmoxSays: row.proxmoxSays,
  }
  return row.pve ? { ...situation, pve: row.pve } : situation
}

function predicted(rule: string, shows: RegExp, situation: Situation): Refusal {
  const { target: node, newid: vmid, full, ...others } = situation.params ?? {}
  const args = Object.entries({ node, vmid, full: full === undefined ? undefined : full === 1, ...others })
  const typed = args.filter(([, value]) => value !== undefined).map((arg) => arg.join(':'))
  return { rule, verdict: 'predicted', line: ['vm clone 300 copy', ...typed].join(' '), shows, ...setUp(situation) }
}

const local = 'local-lvm:vm-300-disk-0'

const updateManager: Change = (site) => {
  site.node(1).updatedPackages = [{ name: 'pve-manager', version: '9.3.1' } as never]
}

/** Returns the refusals that VMs and containers have in common. */
function listCommonRefusals(kind: Kind): Refusal[] {
  const row = (rule: string, shows: RegExp, situation: Situation) =>
    predicted(`${kind === 'qemu' ? 'VM' : 'container'}: ${rule}`, shows, { kind, ...situation })

  return [
    row('the cluster has no quorum', /quorum/, { given: loseQuorum, code: 'no-quorum', proxmoxSays: /no quorum/ }),
    row('the source does not exist', /300/, {
      given: ({ config }) => config.guests.delete(300),
      code: 'unknown-guest',
      proxmoxSays: /configuration file/i,
    }),
    row('the source is locked', /locked/, {
      given: ({ config }) => (config.guests.get(300)!.lock = 'snapshot'),
      code: kind === 'qemu' ? 'guest-locked' : 'container-locked',
      proxmoxSays: /is locked/,
    }),
    row('the new VMID is taken', /100/, { params: { newid: 100 }, code: 'vmid-taken', proxmoxSays: /exists/ }),
    row('the pool does not exist', /no pool shop/, {
      params: { pool: 'shop' },
      code: 'missing-pool',
      proxmoxSays: /pool 'shop' does not exist/,
    }),
    row('the target node does not exist', /pve9/, {
      params: { target: 'pve9' },
      code: 'unknown-node',
      proxmoxSays: /no such cluster node/,
    }),
    row("the target node is too old to keep a guest's identity", /pve2 has an older one/, {
      given: updateManager,
      params: { target: 'pve2' },
      code: 'clone-to-older-node',
      proxmoxSays: /keeping the guest identity/,
    }),
    row('a disk is local, and the clone is for another node', /exists only on pve1/, {
      disk: local,
      params: { target: 'pve2' },
      code: 'source-is-local',
      proxmoxSays: /uses local storage/,
    }),
    row('the new storage is local, and the clone is for another node', /only onto a shared storage/, {
      params: { target: 'pve2', storage: 'local-lvm' },
      code: 'clone-to-local-storage',
      proxmoxSays: /non-shared storage/,
    }),
    row("the source's node lacks the new storage", /that both have, which NASAccess is not/, {
      given: changeStorage('NASAccess', { content: ['images', 'rootdir'], nodes: ['pve2'] }),
      params: { target: 'pve2', storage: 'NASAccess' },
      code: 'clone-to-local-storage',
      proxmoxSays: /not available on node 'pve1'/,
    }),
    row('the target node lacks the new storage', /pve2 cannot reach storage Storage/, {
      given: changeStorage('Storage', { nodes: ['pve1'] }),
      params: { target: 'pve2', storage: 'Storage' },
      code: 'not-on-target',
      proxmoxSays: /not available on node 'pve2'/,
    }),
    row('the new storage does not exist', /cannot reach storage ssd/, {
      params: { storage: 'ssd' },
      code: 'not-on-target',
      proxmoxSays: /storage 'ssd' does not exist/,
    }),
    row('the new storage does not accept its disks', /does not accept/, {
      params: { storage: 'local' },
      code: 'not-for-images',
      proxmoxSays: /does not support/,
    }),
    row('the new storage cannot be activated', /cannot use storage NASAccess/, {
      given: loseNas,
      params: { storage: 'NASAccess' },
      code: 'storage-inactive',
      proxmoxSays: /is not online/,
    }),
    row('the copy does not fit', /Storage has .* free/, {
      disk: local,
      given: fillArray,
      params: { storage: 'Storage' },
      code: 'too-little-space',
      proxmoxSays: /free space/,
    }),
    row("a disk's storage is disabled", /pve1 cannot reach storage Storage/, {
      given: changeStorage('Storage', { disable: true }),
      params: { storage: 'local-lvm' },
      code: 'not-on-target',
      proxmoxSays: /is disabled/,
    }),
    row('a linked clone names a storage', /Only full clones/, {
      state: 'template',
      disk: 'local-lvm:base-300-disk-0',
      params: { full: 0, storage: 'Storage' },
      code: 'linked-stays',
      proxmoxSays: /not allowed for linked clones/,
    }),
    row('a linked clone is of a guest that is no template', /not a template/, {
      disk: local,
      params: { full: 0 },
      code: 'not-a-template',
      proxmoxSays: /Linked clone feature/,
    }),
    row('a linked clone is on a storage without them', /does not support linked/, {
      state: 'template',
      params: { full: 0 },
      code: 'no-links',
      proxmoxSays: /Linked clone feature/,
    }),
    row('a linked clone is of a disk that is no base volume', /not a base volume/, {
      state: 'template',
      disk: local,
      params: { full: 0 },
      code: 'no-base-volume',
      proxmoxSays: /Linked clone feature/,
    }),
  ]
}

export const cloneRefusals: Refusal[] = [
  ...listCommonRefusals('qemu'),
  ...inWholeRun(...listCommonRefusals('lxc')),

  // A VM's drives and devices.
  predicted('a disk is a device of the node', /scsi1 is a folder or device/, {
    keys: { scsi1: '/dev/sdb' },
    code: 'clone-of-node-path',
    proxmoxSays: /unable to parse volume ID/,
  }),
  predicted('a disc is a path on the node', /ide2 is a folder or device/, {
    keys: { ide2: '/root/a.iso,media=cdrom' },
    code: 'clone-of-node-path',
    proxmoxSays: /unable to parse volume ID/,
  }),
  predicted("a disc's storage no longer exists", /ide2 holds an image from old/, {
    keys: { ide2: 'old:iso/a.iso,media=cdrom' },
    code: 'clone-lacks-disc-storage',
    proxmoxSays: /storage 'old' does not exist/,
  }),
  predicted('a disc is local, and the clone is for another node', /uses local, which/, {
    keys: { ide2: 'local:iso/alpine-virt-3.22.iso,media=cdrom' },
    params: { target: 'pve2' },
    code: 'source-is-local',
    proxmoxSays: /uses local storage/,
  }),
  predicted('the cloud-init drive is local, and the clone is for another node', /uses local-lvm, which/, {
    keys: { ide2: 'local-lvm:vm-300-cloudinit,media=cdrom' },
    params: { target: 'pve2' },
    code: 'source-is-local',
    proxmoxSays: /uses local storage/,
  }),
  predicted('a USB device has no mapping', /only root@pam .* usb0/, {
    keys: { usb0: 'host=046d:c52b' },
    code: 'clone-of-device',
    proxmoxSays: /only root can set 'usb0'/,
  }),
  predicted('a PCI device has no mapping', /only root@pam .* hostpci0/, {
    keys: { hostpci0: '0000:01:00.0' },
    code: 'clone-of-device',
    proxmoxSays: /only root can set 'hostpci0'/,
  }),
  {
    // The plan's token can't read the privileges of the token that clones.
    rule: 'a mapped device, shared folder, hardware random source or custom CPU model needs Mapping.Use',
    verdict: 'explained',
    async check() {
      const site = await openSite('cluster')
      site.setKeys({ hostpci0: 'mapping=gpu' })

      const error = await site.harness.proxmox
        .cloneGuest({ node: 'pve3', kind: 'qemu', vmid: 100 }, { newid: 301 })
        .catch((thrown: unknown) => thrown)
      const values = { path: '/mapping/pci/gpu', privilege: 'Mapping.Use' }
      expect(site.harness.services.explain(error)).toMatchObject({ code: 'forbidden', values })
    },
  },
  predicted('the copy of a LUN names no other storage', /luns .* does not accept/, {
    given: addLuns,
    keys: { scsi1: 'luns:0.0.1.scsi-36001405c0ffee000000000000000001,size=4T' },
    code: 'not-for-images',
    proxmoxSays: /can't allocate space in iscsi storage/,
  }),
  predicted('a running VM has a TPM', /must be stopped/, {
    state: 'running',
    keys: { tpmstate0: 'Storage:vm-300-disk-1,size=4M' },
    code: 'must-be-stopped',
    proxmoxSays: /cannot clone TPM state/,
  }),
  predicted('a running VM sets io_uring, which can hang on the new storage', /io_uring/, {
    state: 'running',
    disk: `${local},aio=io_uring`,
    params: { storage: 'Storage' },
    code: 'clone-needs-stop',
    proxmoxSays: /aio=io_uring/,
  }),
  predicted('a running VM uses io_uring by default in version 8', /io_uring/, {
    pve: '8.4',
    state: 'running',
    disk: local,
    params: { storage: 'Storage' },
    code: 'clone-needs-stop',
    proxmoxSays: /aio=io_uring/,
  }),
  unreachable('a linked clone names a format', 'Quorum only names one for a full clone.'),
  unreachable('a storage cannot copy a volume', 'Every storage type of Proxmox can copy the current state of a disk.'),
  unreachable('a drive or device cannot be parsed', 'Proxmox drops such a line when it reads the configuration.'),
  unreachable('an EFI disk or TPM state is copied to another kind of drive', 'A clone keeps the keys of its drives.'),

  // A container.
  predicted('a container is running', /must be stopped/, {
    kind: 'lxc',
    state: 'running',
    code: 'must-be-stopped',
    proxmoxSays: /running container/,
  }),
  predicted('a container has a bind mount', /mp0 is a folder or device/, {
    kind: 'lxc',
    keys: { mp0: '/srv/data,mp=/data' },
    code: 'clone-of-node-path',
    proxmoxSays: /unable to clone mountpoint 'mp0'/,
  }),

  // What only the task finds.
  {
    rule: "a disk's volume no longer exists",
    verdict: 'explained',
    ...setUp({
      keys: { scsi1: 'Storage:vm-300-disk-7,size=1G' },
      code: 'no-such-volume',
      proxmoxSays: /does not exist/,
    }),
  },
  recognized('the source starts or stops after the request', 'unexpected state change', 'clone-source-changed'),
  recognized(
    "another task holds the source's lock",
    "can't lock file '/var/lock/qemu-server/lock-300.conf' - got timeout",
    'guest-busy',
  ),
  recognized(
    'another client takes the VMID during the request',
    "close (rename) atomic file '/etc/pve/nodes/pve1/qemu-server/301.conf' failed: File exists",
    'vmid-taken',
  ),
  unreachable('the snapshot does not exist, or cannot be cloned', 'Quorum clones no snapshots.'),
  unreachable(
    'the token may not clone, or use a storage, bridge or physical drive',
    "Quorum's role has these privileges.",
  ),
]
