/**
 * Part of the simulator's `odd` scenario: guests whose drives aren't ordinary volumes of their own, or whose
 * configuration omits the usual details.
 *
 * Each guest is named after its special case. For example, `no-size` has a disk without `size=`, and `physical-disk`
 * uses one of the node's devices as well as another VM's volume.
 */

import { GIB } from '../base/sizes.ts'
import { requireVolume } from '../endpoints/storage/storage-access.ts'
import type { SimCluster } from '../model/model.ts'
import { addGuest } from './add-guest.ts'

const node = 'pve2'

export function addOddDisks(sim: SimCluster): void {
  addGuest(sim, {
    vmid: 310,
    name: 'no-size',
    node,
    state: 'running',
    keys: { scsi0: 'Storage:vm-310-disk-0', unused0: 'Storage:vm-310-disk-1' },
  })
  addGuest(sim, {
    vmid: 311,
    name: 'physical-disk',
    node,
    state: 'stopped',
    keys: {
      scsi0: 'Storage:vm-311-disk-0,size=1073744904K',
      scsi1: '/dev/disk/by-id/usb-Disk_0001-0:0,size=3907018584K',
      // Another VM's volume, followed by a volume with a non-standard name.
      scsi2: 'Storage:vm-310-disk-1,size=8G',
      scsi3: 'Storage:pm-5e0c91ab_311,size=8G',
      unused0: 'Storage:vm-311-disk-1',
    },
  })
  // This guest was rolled back to its first snapshot, which was then deleted.
  const guest = addGuest(sim, {
    vmid: 312,
    name: 'no-parent',
    node,
    state: 'stopped',
    keys: { scsi0: 'local-lvm:vm-312-disk-0,size=8G' },
  })
  guest.snapshots.push({
    name: 'second',
    snaptime: Math.floor(sim.clock.now()),
    vmstate: false,
    keys: { ...guest.keys },
  })
  addGuest(sim, {
    vmid: 313,
    name: 'broken-resize',
    node,
    state: 'running',
    keys: { rootfs: 'Storage:vm-313-disk-0,size=8G' },
  })
  requireVolume({ sim, node: sim.nodes[1]! }, 'Storage:vm-313-disk-0').volume.failsFilesystemResize = true
}

/**
 * Adds an NFS storage and guests on it. On such a file storage, a raw disk doesn't support snapshots, and a container
 * template doesn't support linked clones.
 */
export function addGuestsOnFiles(sim: SimCluster): void {
  const options = { server: '172.16.1.20', export: '/volume1/vmfiles', path: '/mnt/pve/vmfiles' }
  sim.shared.set(`nfs:${options.server}:${options.export}`, { total: 4096 * GIB, baseUsed: 0, volumes: [] })
  sim.nodes[0]!.config.storages.set('vmfiles', {
    storage: 'vmfiles',
    type: 'nfs',
    content: ['images', 'rootdir'],
    shared: true,
    disable: false,
    options,
  })
  addGuest(sim, {
    vmid: 314,
    name: 'raw-windows',
    node,
    state: 'ha',
    keys: {
      ostype: 'win11',
      bios: 'ovmf',
      boot: 'order=scsi0;ide0',
      scsi0: 'vmfiles:314/vm-314-disk-0.raw,size=8G',
      efidisk0: 'vmfiles:314/vm-314-disk-1.raw,efitype=4m,size=528K',
      tpmstate0: 'vmfiles:314/vm-314-disk-2.raw,size=4M,version=v2.0',
      ide0: 'NASAccess:iso/virtio-win.iso,media=cdrom',
      ide2: 'NASAccess:iso/Win11.iso,media=cdrom',
    },
  })
  addGuest(sim, {
    vmid: 315,
    name: 'ct-template',
    node,
    state: 'template',
    keys: { rootfs: 'vmfiles:315/base-315-disk-0.raw,size=2G' },
  })
  addGuest(sim, {
    vmid: 317,
    name: 'on-third-node',
    node: 'pve3',
    state: 'running',
    keys: { scsi0: 'vmfiles:317/vm-317-disk-0.qcow2,size=8G' },
  })
}
