/** pvestatd hangs, as it does while it waits for a slow storage. The cluster's list keeps the figures that it sent last. */
import { guestsOn } from '../model/guests.ts'
import type { SimCluster, SimNode } from '../model/model.ts'
import { guestFigures, nodeFigures } from '../model/stats.ts'

/** Proxmox drops figures that are five minutes old. That is not simulated here, so keep `seconds` below it. */
export function stallStatistics(sim: SimCluster, node: SimNode, seconds: number): void {
  node.stall = {
    until: sim.clock.now() + seconds,
    node: nodeFigures(sim, node),
    guests: new Map(guestsOn(node.config, node).map((guest) => [guest.vmid, guestFigures(sim, node, guest)])),
  }
}
