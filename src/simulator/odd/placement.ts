/**
 * Part of the simulator's `odd` scenario: guests that test predictions of where a guest can run.
 *
 * `addReplicatedGuests` adds guests that have no shared disks, but have replicas of some or all of their ZFS disks on
 * other nodes. `addGuestsWithNodeResources` adds guests whose disks are shared, but that need something that not every
 * node has, such as a directory, a bridge or a mapped device. A few of those only appear to be tied to their node.
 */

import { GIB } from '../base/sizes.ts'
import type { SimCluster } from '../model/model.ts'
import { syncReplicas } from '../model/replication.ts'
import { addGuest } from './add-guest.ts'

export function addReplicatedGuests(sim: SimCluster): void {
  const { config } = sim.nodes[0]!

  config.storages.set('tank', {
    storage: 'tank',
    type: 'zfspool',
    content: ['images', 'rootdir'],
    shared: false,
    disable: false,
    options: { pool: 'tank' },
  })

  for (const node of sim.nodes) {
    const vdevs = [{ name: 'mirror-0', state: 'ONLINE', disks: ['/dev/sdc', '/dev/sdd'] }]
    node.pools = [...(node.pools ?? []), { kind: 'zfspool', name: 'tank', total: 2048 * GIB, vdevs }]
    node.local.set('tank', { total: 2048 * GIB, baseUsed: 0, volumes: [] })
  }

  const node = 'pve1'
  const guests = [
    addGuest(sim, { vmid: 300, name: 'replicated', node, state: 'ha', keys: { scsi0: 'tank:vm-300-disk-0,size=8G' } }),
    addGuest(sim, {
      vmid: 301,
      name: 'replicated-no-ha',
      node,
      state: 'running',
      keys: { scsi0: 'tank:vm-301-disk-0,size=8G' },
    }),
    addGuest(sim, {
      vmid: 302,
      name: 'half-replicated',
      node,
      state: 'ha',
      keys: { scsi0: 'tank:vm-302-disk-0,size=8G', scsi1: 'tank:vm-302-disk-1,replicate=0,size=8G' },
    }),
    addGuest(sim, {
      vmid: 303,
      name: 'one-replica',
      node,
      state: 'ha',
      keys: { rootfs: 'tank:subvol-303-disk-0,size=8G' },
    }),
  ]

  config.replication = new Map([['303-0', { guest: 303, target: 'pve3' }]])
  for (const guest of [300, 301, 302]) {
    config.replication.set(`${guest}-0`, { guest, target: 'pve2' })
    config.replication.set(`${guest}-1`, { guest, target: 'pve3' })
  }

  for (const guest of guests) syncReplicas(sim, config, guest)
}

export function addGuestsWithNodeResources(sim: SimCluster): void {
  const firstNode = sim.nodes[0]!
  const node = firstNode.name

  addGuest(sim, {
    vmid: 304,
    name: 'local-cloudinit',
    node,
    state: 'ha',
    keys: { scsi0: 'Storage:vm-304-disk-0,size=8G', ide2: 'local-lvm:vm-304-cloudinit,media=cdrom,size=4M' },
  })
  addGuest(sim, {
    vmid: 305,
    name: 'shared-folder',
    node,
    state: 'ha',
    keys: { rootfs: 'Storage:vm-305-disk-0,size=8G', mp0: '/mnt/pve/cephfs/media,mp=/media,shared=1' },
  })
  addGuest(sim, {
    vmid: 306,
    name: 'local-folder',
    node,
    state: 'stopped',
    keys: {
      rootfs: 'Storage:vm-306-disk-0,size=8G',
      mp0: '/srv/media,mp=/media,backup=1',
      unused0: 'Storage:vm-306-disk-1',
    },
  })
  addGuest(sim, {
    vmid: 307,
    name: 'spice-usb',
    node,
    state: 'running',
    keys: { scsi0: 'Storage:vm-307-disk-0,size=8G', usb0: 'host=spice,usb3=1', agent: 'enabled=true', tags: 'Prod' },
  })

  firstNode.interfaces.push({ iface: 'vmbr7', type: 'bridge', active: 1, autostart: 1 })
  addGuest(sim, {
    vmid: 316,
    name: 'local-bridge',
    node,
    state: 'ha',
    keys: { scsi0: 'Storage:vm-316-disk-0,size=8G', net0: 'virtio=BC:24:11:00:03:16,bridge=vmbr7' },
  })

  // Resource mappings and `tag-style` were introduced after version 7.2.
  if (sim.pve.version === '7.2') return

  firstNode.config.options['tag-style'] = 'case-sensitive=1'
  firstNode.config.mappings = [
    { type: 'usb', id: 'zigbee', map: ['id=10c4:ea60,node=pve1'] },
    { type: 'pci', id: 'gpu', map: ['pve1', 'pve2'].map((name) => `id=10de:1eb8,node=${name},path=0000:01:00.0`) },
  ]

  addGuest(sim, {
    vmid: 308,
    name: 'mapped-usb',
    node,
    state: 'ha',
    keys: { scsi0: 'Storage:vm-308-disk-0,size=8G', usb0: 'mapping=zigbee' },
  })
  addGuest(sim, {
    vmid: 309,
    name: 'mapped-gpu',
    node,
    state: 'running',
    keys: { scsi0: 'Storage:vm-309-disk-0,size=8G', hostpci0: 'mapping=gpu' },
  })
}
