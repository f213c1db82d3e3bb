/**
 * The hardware faults and conditions that a test or a student can cause in the simulated Ceph, outside of Proxmox's
 * API: pulling and inserting disks, filling a pool, and blocking a monitor.
 *
 * Ceph's state is updated immediately if the change affects it. The functions throw a `RangeError` for a disk, free
 * slot or pool that doesn't exist.
 */

import type { DiskDevice } from '../model/hardware.ts'
import type { SimCluster, SimNode } from '../model/model.ts'
import { getUsedBytes } from '../model/storages.ts'
import { emptyDisk } from '../system/hosts.ts'
import { updateCeph } from './run.ts'

/** Recomputes the state of the node's Ceph cluster, if it has one. */
function update(sim: SimCluster, { config }: SimNode): void {
  if (config.ceph) updateCeph(sim, config.ceph)
}

/**
 * Removes a disk, which keeps its data. The first disk can't be pulled, because we don't simulate losing the system
 * disk.
 */
export function pullDisk(sim: SimCluster, node: SimNode, devpath: string): void {
  const { hardware } = node
  const disk = hardware.disks.slice(1).find((candidate) => candidate.devpath === devpath)
  if (!disk) throw new RangeError(`${node.name} has no data disk ${devpath}.`)

  hardware.disks = hardware.disks.filter((candidate) => candidate !== disk)
  hardware.pulledDisks = [...(hardware.pulledDisks ?? []), disk]
  update(sim, node)
}

/** Puts back the disk that was most recently pulled from `devpath`. Its OSD starts again. */
export function reinsertDisk(sim: SimCluster, node: SimNode, devpath: string): void {
  const { pulledDisks = [] } = node.hardware
  const disk = pulledDisks.findLast((candidate) => candidate.devpath === devpath)
  if (!disk) throw new RangeError(`No disk ${devpath} was pulled from ${node.name}.`)

  attach(node, disk)
  pulledDisks.splice(pulledDisks.indexOf(disk), 1)
  update(sim, node)
}

/** Inserts a new, empty SSD like those that the nodes come with. */
export function insertDisk(sim: SimCluster, node: SimNode, devpath: string): DiskDevice {
  const disk = emptyDisk(devpath, `S${sim.random.hex(11).toUpperCase()}`)
  attach(node, disk)
  return disk
}

function attach({ name, hardware }: SimNode, disk: DiskDevice): void {
  if (hardware.disks.some(({ devpath }) => devpath === disk.devpath)) {
    throw new RangeError(`${name} has no free slot ${disk.devpath}.`)
  }
  hardware.disks.push(disk)
}

/**
 * Adds or removes filler data, which belongs to no volume, to reach `usedRatio`. Ceph warns from about 0.9, and at 1
 * the pool is full.
 */
export function fillPool(sim: SimCluster, poolName: string, usedRatio: number): void {
  for (const node of sim.nodes) {
    const backing = node.config.ceph?.pools.find(({ name }) => name === poolName)?.backing
    if (!backing) continue

    // Remove the old filler and recompute the pool's capacity first, because the new amount depends on it.
    backing.baseUsed = 0
    update(sim, node)
    backing.baseUsed = Math.max(0, Math.ceil(usedRatio * backing.total) - getUsedBytes(backing))
    update(sim, node)
    return
  }
  throw new RangeError(`The lab has no Ceph pool ${poolName}.`)
}

/**
 * Simulates a firewall on the monitor's ports. An existing monitor drops out of the quorum, and a new one doesn't join
 * even though its task succeeds.
 */
export function setMonitorBlocked(sim: SimCluster, node: SimNode, isBlocked: boolean): void {
  node.blocksCephMonitor = isBlocked
  update(sim, node)
}
