/**
 * What happens to Ceph outside of Proxmox's API. Each function throws `RangeError` for something that does not exist.
 *
 * These are the hardware faults and conditions that a test or a student can cause: pulling and inserting disks, filling
 * a pool, and blocking a monitor. Ceph's state is updated at once where the change affects it.
 */

import type { DiskDevice } from '../model/hardware.ts'
import type { SimCluster, SimNode } from '../model/model.ts'
import { getUsedBytes } from '../model/storages.ts'
import { emptyDisk } from '../system/hosts.ts'
import { updateCeph } from './run.ts'

function update(sim: SimCluster, { config }: SimNode): void {
  if (config.ceph) updateCeph(sim, config.ceph)
}

/** The disk keeps its data. The first disk holds the system, whose loss is not simulated. */
export function pullDisk(sim: SimCluster, node: SimNode, devpath: string): void {
  const { hardware } = node
  const disk = hardware.disks.slice(1).find((candidate) => candidate.devpath === devpath)
  if (!disk) throw new RangeError(`${node.name} has no data disk ${devpath}.`)

  hardware.disks = hardware.disks.filter((candidate) => candidate !== disk)
  hardware.pulledDisks = [...(hardware.pulledDisks ?? []), disk]
  update(sim, node)
}

/** Puts back the disk that was last pulled from there. Its OSD starts again. */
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

/** Adds or removes data that belongs to no volume. Ceph warns from about 0.9, and at 1 the pool is full. */
export function fillPool(sim: SimCluster, poolName: string, usedRatio: number): void {
  for (const node of sim.nodes) {
    const backing = node.config.ceph?.pools.find(({ name }) => name === poolName)?.backing
    if (!backing) continue

    backing.baseUsed = 0
    update(sim, node)
    backing.baseUsed = Math.max(0, Math.ceil(usedRatio * backing.total) - getUsedBytes(backing))
    update(sim, node)
    return
  }
  throw new RangeError(`The lab has no Ceph pool ${poolName}.`)
}

/** Like a firewall on the monitor's ports: a new monitor does not join although its task ends OK, and a member drops out. */
export function setMonitorBlocked(sim: SimCluster, node: SimNode, isBlocked: boolean): void {
  node.blocksCephMonitor = isBlocked
  update(sim, node)
}
