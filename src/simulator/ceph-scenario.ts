import { addOsd, addPool, newCeph, newDaemon, storageFor } from './ceph/create.ts'
import { IDEAL_GROUP_COUNT } from './ceph/health.ts'
import { installCeph } from './ceph/install.ts'
import { runCeph } from './ceph/run.ts'
import type { Ceph } from './model/ceph.ts'
import type { SimCluster } from './model/model.ts'
import { addGuest } from './odd/add-guest.ts'

/** Gives a cluster a healthy Ceph at once: three monitors and managers, an OSD on each free disk, and the pool and storage `vms`. */
export function addCeph(sim: SimCluster): Ceph {
  const { config, ip } = sim.nodes[0]!
  const network = ip.replace(/\d+$/, '0/24')
  const ceph = { ...newCeph(sim), publicNetwork: network, clusterNetwork: network }

  for (const node of sim.nodes.slice(0, 3)) {
    ceph.monitors.push({ ...newDaemon({ sim, node }, node.name), address: node.ip, membership: 'member' })
    ceph.quorum.push(node.name)
    ceph.managers.push(newDaemon({ sim, node }, node.name))
  }

  for (const node of sim.nodes) {
    installCeph(node, sim.pve.version === '7.2' ? 'pacific' : 'squid')
    const freeDisks = node.hardware.disks.filter(({ used }) => used === '')
    for (const disk of freeDisks) {
      // The OSD has run since its node booted, so it is up at once.
      const osd = addOsd({ sim, node }, ceph, disk)
      osd.commandAt = node.bootedAt
    }
  }

  const pool = addPool(sim, ceph, 'vms', IDEAL_GROUP_COUNT)
  config.storages.set('vms', storageFor(pool))

  config.ceph = ceph
  runCeph(sim)
  return ceph
}

/** Adds a VM under HA on each of the first three nodes, with its disk on Ceph. */
export function addCephGuests(sim: SimCluster): void {
  for (const [index, name] of ['web', 'db', 'files'].entries()) {
    const vmid = 100 + index
    addGuest(sim, {
      vmid,
      name,
      node: sim.nodes[index]!.name,
      state: 'ha',
      keys: { scsi0: `vms:vm-${vmid}-disk-0,size=40G` },
    })
  }
}
