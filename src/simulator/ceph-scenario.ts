/** Sets up the simulator's `ceph` scenario: a cluster with a healthy Ceph installation and three VMs that use it. */
import { addOsd, addPool, newCeph, newDaemon, storageFor } from './ceph/create.ts'
import { IDEAL_GROUP_COUNT } from './ceph/health.ts'
import { installCeph } from './ceph/install.ts'
import { runCeph } from './ceph/run.ts'
import type { Ceph } from './model/ceph.ts'
import type { SimCluster } from './model/model.ts'
import { addGuest } from './odd/add-guest.ts'

/**
 * Adds a running Ceph to the cluster, skipping the installation steps. It has a monitor and a manager on each of the
 * first three nodes, an OSD on every free disk, and a pool and storage named `vms`.
 */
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
      // Backdate the OSD's start to its node's boot, so that it is up immediately.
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

/** Adds an HA-managed VM with its disk on Ceph to each of the first three nodes. */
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
