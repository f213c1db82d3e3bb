/**
 * Populates the simulator's `single` and `pair` scenarios, which represent the most common small sites.
 *
 * `single` is a standalone host that mostly runs containers on LVM-thin. `pair` has two nodes and a QDevice. It has no
 * shared disks, so its HA guests are replicated with ZFS. Both are healthy and back up to the NAS every night.
 */

import { GIB } from './base/sizes.ts'
import type { ConfigKeys, GuestConfig } from './model/guests.ts'
import type { SimCluster } from './model/model.ts'
import { syncReplicas } from './model/replication.ts'
import { findBacking, type StorageEntry, type Volume } from './model/storages.ts'
import { addGuest } from './odd/add-guest.ts'

/** The VMID of the container in `pair` that represents the one in which Quorum itself runs. */
export const QUORUM_GUEST = 103

const POOL_BYTES = 888 * GIB
const POOL_DISKS = ['/dev/sdb', '/dev/sdc']
const BACKUP_AGE_SECONDS = 6 * 3600

interface SiteGuest {
  vmid: number
  name: string
  type: GuestConfig['type']
  node: string
  state: 'stopped' | 'running' | 'ha'
}

const GUESTS_OF_SINGLE: SiteGuest[] = [
  { vmid: 100, name: 'web', type: 'qemu', node: 'pve1', state: 'running' },
  { vmid: 101, name: 'spare', type: 'qemu', node: 'pve1', state: 'stopped' },
  { vmid: 201, name: 'dns', type: 'lxc', node: 'pve1', state: 'running' },
  { vmid: 202, name: 'proxy', type: 'lxc', node: 'pve1', state: 'running' },
  { vmid: 203, name: 'files', type: 'lxc', node: 'pve1', state: 'running' },
  { vmid: 204, name: 'media', type: 'lxc', node: 'pve1', state: 'running' },
  { vmid: 205, name: 'wiki', type: 'lxc', node: 'pve1', state: 'running' },
]

const GUESTS_OF_PAIR: SiteGuest[] = [
  { vmid: 100, name: 'web', type: 'qemu', node: 'pve1', state: 'ha' },
  { vmid: 101, name: 'db', type: 'qemu', node: 'pve2', state: 'ha' },
  { vmid: 102, name: 'dns', type: 'lxc', node: 'pve1', state: 'ha' },
  { vmid: QUORUM_GUEST, name: 'chatops', type: 'lxc', node: 'pve2', state: 'running' },
]

export function fillSingle(sim: SimCluster, backupStorage: StorageEntry): void {
  for (const guest of GUESTS_OF_SINGLE) addSiteGuest(sim, guest, 'local-lvm')
  addRepositoryAndBackups(sim, backupStorage)
}

export function fillPair(sim: SimCluster, backupStorage: StorageEntry): void {
  const { config } = sim.nodes[0]!
  config.corosync!.qdevice = { isConnected: true }
  addMirroredPools(sim)

  config.replication = new Map()
  for (const planned of GUESTS_OF_PAIR) {
    const guest = addSiteGuest(sim, planned, 'tank')
    if (planned.state !== 'ha') continue

    const target = sim.nodes.find(({ name }) => name !== guest.node)!.name
    config.replication.set(`${guest.vmid}-0`, { guest: guest.vmid, target })
    syncReplicas(sim, config, guest)
  }
  addRepositoryAndBackups(sim, backupStorage)
}

function addMirroredPools({ nodes }: SimCluster): void {
  nodes[0]!.config.storages.set('tank', {
    storage: 'tank',
    type: 'zfspool',
    content: ['images', 'rootdir'],
    shared: false,
    disable: false,
    options: { pool: 'tank' },
  })

  for (const node of nodes) {
    const vdevs = [{ name: 'mirror-0', state: 'ONLINE', disks: [...POOL_DISKS] }]
    node.pools = [{ kind: 'zfspool', name: 'tank', total: POOL_BYTES, vdevs }]
    node.local.set('tank', { total: POOL_BYTES, baseUsed: 0, volumes: [] })
    for (const disk of node.hardware.disks) {
      if (POOL_DISKS.includes(disk.devpath)) Object.assign(disk, { used: 'ZFS', gpt: true })
    }
  }
}

function addSiteGuest(sim: SimCluster, { type, ...guest }: SiteGuest, storage: 'local-lvm' | 'tank'): GuestConfig {
  const mac = `BC:24:11:${sim.random.hex(6).toUpperCase().match(/../g)?.join(':')}`
  // On ZFS (`tank`), a container's disk is a subvolume rather than a block device.
  const prefix = type === 'lxc' && storage === 'tank' ? 'subvol' : 'vm'
  const disk = `${storage}:${prefix}-${guest.vmid}-disk-0,size=8G`

  const keys: ConfigKeys =
    type === 'qemu'
      ? { agent: '1', boot: 'order=scsi0', cores: 2, memory: '2048', net0: `virtio=${mac},bridge=vmbr0`, scsi0: disk }
      : { cores: 1, net0: `name=eth0,bridge=vmbr0,hwaddr=${mac},ip=dhcp,type=veth`, rootfs: disk }
  if (guest.state === 'running') keys.onboot = 1
  return addGuest(sim, { ...guest, keys })
}

/**
 * Adds what a careful admin would have set up: the no-subscription repository, and a backup job that ran last night.
 */
function addRepositoryAndBackups(sim: SimCluster, backupStorage: StorageEntry): void {
  for (const node of sim.nodes) node.repositories = { 'no-subscription': true }

  const first = sim.nodes[0]!
  const { backupJobs, guests } = first.config
  backupJobs.set('nightly', { all: 1, enabled: 1, mode: 'snapshot', schedule: '02:30', storage: backupStorage.storage })
  const backups = [...guests.values()].map((guest) => makeBackup(sim, guest))
  findBacking(sim, first, backupStorage)?.volumes.push(...backups)
}

function makeBackup({ clock }: SimCluster, { type, vmid, keys }: GuestConfig): Volume {
  const ctime = Math.floor(clock.now()) - BACKUP_AGE_SECONDS
  // Format the time as vzdump does, such as `2025_01_31-02_30_00`.
  const stamp = new Date(ctime * 1000).toISOString().replace('.000Z', '').replace(/[-:]/g, '_').replace('T', '-')
  const format = type === 'qemu' ? 'vma.zst' : 'tar.zst'
  return {
    name: `backup/vzdump-${type}-${vmid}-${stamp}.${format}`,
    content: 'backup',
    format,
    size: GIB,
    vmid,
    ctime,
    notes: String(keys.name ?? keys.hostname),
    archived: { ...keys },
  }
}
