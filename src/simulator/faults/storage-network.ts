/**
 * Simulates losing and restoring the network connection to a storage server.
 *
 * After a cut, pvestatd (Proxmox's statistics daemon) omits the inactive storage from its reports, so the cluster's
 * resource list keeps the last values until they expire. A node that is queried directly tries the server and waits for
 * a timeout. This differs from only marking a `Backing` as `unreachable`, which simulates a server that has been gone
 * for a long time and refuses connections immediately.
 */
import { measureSpace } from '../endpoints/storage/storage-status.ts'
import type { SimCluster, SimNode } from '../model/model.ts'
import { type Backing, findArrayBelow, runsLvm } from '../model/storages.ts'
import { stallStatistics } from './stalled-statistics.ts'

/**
 * How long LVM commands hang after a LUN is lost. open-iscsi takes 10 s to notice the loss, and then blocks all I/O for
 * its `replacement_timeout` of 120 s.
 */
const LVM_HANG_SECONDS = 130

/** Cuts or restores the connection between a storage and the node `nodeName`, or all nodes if that is omitted. */
export function setStorageNetwork(sim: SimCluster, backing: Backing, network: 'up' | 'cut', nodeName?: string): void {
  // Measure every storage on every node before the change, to see afterwards which ones it affected.
  const measureStorages = (node: SimNode) =>
    [...node.config.storages.values()].map((entry) => ({ node, entry, before: measureSpace({ sim, node }, entry) }))
  const measurements = sim.nodes.flatMap(measureStorages)

  markBacking(backing, network, nodeName)

  // Remember the last values of each storage that just became inactive. Check every storage, because losing a LUN also
  // takes down the volume group on it.
  for (const { node, entry, before } of measurements) {
    node.cutStorages ??= new Map()
    const lastReport = { at: sim.clock.now(), used: before.used, total: before.total }
    if (measureSpace({ sim, node }, entry).active) node.cutStorages.delete(entry.storage)
    else if (before.active) node.cutStorages.set(entry.storage, lastReport)
  }
  for (const node of sim.nodes) updateLvmHang(sim, node)
}

/** Starts the node's LVM hang if it has lost a LUN that holds a volume group, and ends it once no such LUN is lost. */
function updateLvmHang(sim: SimCluster, node: SimNode): void {
  const entries = [...node.config.storages.values()]
  // Find the iSCSI storages ("arrays") whose LUNs hold the node's volume groups.
  const arrays = entries.filter(({ type }) => type === 'lvm').flatMap((group) => findArrayBelow(sim, node, group) ?? [])
  const hasLostLun = arrays.some(({ storage }) => node.cutStorages?.has(storage))

  if (hasLostLun && !node.lvmHang) {
    node.lvmHang = { until: sim.clock.now() + LVM_HANG_SECONDS, heldWorkerCount: 0 }
    // pvestatd runs LVM commands to measure an LVM storage, so it hangs too.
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
