/**
 * Simulates a hang of pvestatd, the daemon that reports a node's statistics, as happens while it waits for a slow
 * storage. In the meantime, the cluster's resource list keeps showing the values that it last reported.
 */
import { guestsOn } from '../model/guests.ts'
import type { SimCluster, SimNode } from '../model/model.ts'
import { guestFigures, nodeFigures } from '../model/stats.ts'

/**
 * Freezes the statistics of the node and its guests for `seconds`. Keep that below five minutes: real Proxmox drops
 * values of that age, which isn't simulated here.
 */
export function stallStatistics(sim: SimCluster, node: SimNode, seconds: number): void {
  node.stall = {
    until: sim.clock.now() + seconds,
    node: nodeFigures(sim, node),
    guests: new Map(guestsOn(node.config, node).map((guest) => [guest.vmid, guestFigures(sim, node, guest)])),
  }
}
