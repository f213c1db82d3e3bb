/**
 * Cuts the network to a storage server, and connects it again.
 *
 * pvestatd leaves an inactive storage out of its reports, so the cluster's list keeps the last figures until they expire.
 * A node that is asked tries the server, and waits for it in vain. A backing that is only marked as `unreachable` is
 * different: its server has been gone for long, and refuses connections at once.
 */
import { measureSpace } from '../endpoints/storage/storage-status.ts'
import type { SimCluster, SimNode } from '../model/model.ts'
import { type Backing, findArrayBelow, runsLvm } from '../model/storages.ts'
import { stallStatistics } from './stalled-statistics.ts'

/** open-iscsi needs 10 s to notice the loss, and then holds all I/O for its `replacement_timeout` of 120 s. */
const LVM_HANG_SECONDS = 130

/** Changes the network between a storage and one node, or without `nodeName` all nodes. */
export function setStorageNetwork(sim: SimCluster, backing: Backing, network: 'up' | 'cut', nodeName?: string): void {
  const measureStorages = (node: SimNode) =>
    [...node.config.storages.values()].map((entry) => ({ node, entry, before: measureSpace({ sim, node }, entry) }))
  const storages = sim.nodes.flatMap(measureStorages)

  markBacking(backing, network, nodeName)

  // A volume group on a LUN is lost with that LUN, so every storage is measured again.
  for (const { node, entry, before } of storages) {
    node.cutStorages ??= new Map()
    const lastReport = { at: sim.clock.now(), used: before.used, total: before.total }
    if (measureSpace({ sim, node }, entry).active) node.cutStorages.delete(entry.storage)
    else if (before.active) node.cutStorages.set(entry.storage, lastReport)
  }
  for (const node of sim.nodes) updateLvmHang(sim, node)
}

function updateLvmHang(sim: SimCluster, node: SimNode): void {
  const entries = [...node.config.storages.values()]
  const arrays = entries.filter(({ type }) => type === 'lvm').flatMap((group) => findArrayBelow(sim, node, group) ?? [])
  const hasLostLun = arrays.some(({ storage }) => node.cutStorages?.has(storage))

  if (hasLostLun && !node.lvmHang) {
    node.lvmHang = { until: sim.clock.now() + LVM_HANG_SECONDS, heldWorkerCount: 0 }
    if (entries.some((entry) => runsLvm({ sim, node }, entry))) stallStatistics(sim, node, LVM_HANG_SECONDS)
  } else if (!hasLostLun && node.lvmHang) {
    delete node.lvmHang
    delete node.stall
  }
}

function markBacking(backing: Backing, network: 'up' | 'cut', nodeName: string | undefined): void {
  const isReachable = network === 'up'
  if (nodeName === undefined) {
    backing.unreachable = !isReachable
    if (isReachable) delete backing.lostBy
    return
  }

  const lostBy = new Set(backing.lostBy)
  if (isReachable) lostBy.delete(nodeName)
  else lostBy.add(nodeName)
  backing.lostBy = lostBy
}
