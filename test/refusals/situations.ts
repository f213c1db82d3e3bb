/** Building blocks for the rows on starts and migrations. They are about the guest 100 on pve3. */
import { GIB } from '../../src/simulator/base/sizes.ts'
import type { ConfigKeys } from '../../src/simulator/model/guests.ts'
import type { ReplicationJob } from '../../src/simulator/model/replication.ts'
import type { StorageEntry } from '../../src/simulator/model/storages.ts'
import type { Change, Site } from '../guards/guard-case.ts'

const sharedDisk = 'Storage:vm-100-disk-0,size=1G'

/** Replaces the guest 100 with a VM that has a shared disk, unless `keys` says otherwise. */
export const vm =
  (state: 'stopped' | 'running' | 'ha' | 'template', keys: ConfigKeys = {}): Change =>
  async (site) => {
    site.addVm({ state, keys: { scsi0: sharedDisk, ...keys } })
    // Let the HA manager pick the guest up.
    if (state === 'ha') await site.wait(60)
  }

export const container =
  (state: 'stopped' | 'running', keys: ConfigKeys = {}): Change =>
  (site) =>
    site.addVm({ state, keys: { rootfs: sharedDisk, ...keys } })

/** Adds a local storage to every node. */
export const localStorage =
  (storage: string, type: 'zfspool' | 'dir'): Change =>
  ({ config, cluster }) => {
    const options = type === 'dir' ? { path: `/mnt/${storage}` } : { pool: storage }
    config.storages.set(storage, {
      storage,
      type,
      content: ['images', 'rootdir'],
      shared: false,
      disable: false,
      options,
    })
    for (const node of cluster.nodes) node.local.set(storage, { total: 100 * GIB, baseUsed: 0, volumes: [] })
  }

export const changeStorage =
  (storage: string, changes: Partial<StorageEntry>): Change =>
  ({ config }) =>
    Object.assign(config.storages.get(storage)!, changes)

/** Takes a snapshot, in which `keys` replace the guest's current settings. */
export const snapshot =
  (keys: ConfigKeys = {}): Change =>
  ({ config }) => {
    const guest = config.guests.get(100)!
    guest.snapshots.push({ name: 'before', snaptime: 1, vmstate: 'vmstate' in keys, keys: { ...guest.keys, ...keys } })
  }

export const replicate =
  (job: Omit<ReplicationJob, 'guest'>): Change =>
  ({ config }) => {
    config.replication = new Map([['100-0', { guest: 100, ...job }]])
  }

export const mapUsb =
  (...nodes: string[]): Change =>
  ({ config }) => {
    config.mappings = [{ type: 'usb', id: 'dongle', map: nodes.map((node) => `id=10c4:ea60,node=${node}`) }]
  }

export const changeHardware =
  (nodeNumber: number, changes: { cpus?: number; qemuVersion?: string }): Change =>
  async (site) => {
    const node = site.node(nodeNumber)
    node.hardware = { ...node.hardware, ...changes }
    await site.wait(15)
  }

/** Adds the bridge `vmbr9` to the guest's own node only. */
export function addBridge(site: Site): void {
  const { interfaces } = site.node(3)
  interfaces.push({ ...interfaces.find(({ iface }) => iface === 'vmbr0')!, iface: 'vmbr9' })
}

export const migrateVm = (params = {}): [string, string, Record<string, unknown>] => [
  'POST',
  '/nodes/pve3/qemu/100/migrate',
  { target: 'pve1', online: 1, 'with-local-disks': 1, ...params },
]

/** The common part of the rows that `vm migrate` predicts. */
export const ofVm = { verdict: 'predicted', line: 'vm migrate web pve1 local:true', request: migrateVm() } as const

export const tank = localStorage('tank', 'zfspool')
export const onTank = { scsi0: 'tank:vm-100-disk-0,size=1G' }
export const onThinLvm = { scsi0: 'local-lvm:vm-100-disk-0,size=1G' }
