/** Faults of a node that leave their own lines in its log. Power cuts, network cuts and shutdowns are in node-power.ts. */

import { MIB } from '../base/sizes.ts'
import { cutPower, disconnect } from '../endpoints/nodes/node-power.ts'
import { daemonPid, writeLog } from '../logs/journal.ts'
import { CARD_HANG, oomKill } from '../logs/kernel-messages.ts'
import { unitOutOfMemory } from '../logs/system-messages.ts'
import { isRunning, nodeByName, type SimCluster, type SimNode } from '../model/model.ts'

/** The card sends nothing until the node boots again or `healNetwork` is called. With active HA, the node fences itself. */
export function hangNetworkCard(sim: SimCluster, node: SimNode): void {
  if (!isRunning(node) || node.network === 'cut') return

  writeLog({ sim, node }, [CARD_HANG])
  node.cardHangsSince = sim.clock.now()
  disconnect(sim, node)
}

const KILLED_DAEMONS = ['pveproxy', 'pvedaemon', 'pvestatd']

/**
 * The kernel takes all memory for itself, kills daemons in vain, and panics. A panic never reaches the journal on the disk.
 * The node stays down until `powerOn`.
 */
export function exhaustMemory(sim: SimCluster, node: SimNode): void {
  if (!isRunning(node)) return

  for (const command of KILLED_DAEMONS) {
    const unit = `${command}.service`
    const victim = { command, pid: daemonPid(command)!, cgroup: `/system.slice/${unit}`, residentBytes: 140 * MIB }
    writeLog({ sim, node }, [...oomKill(victim), ...unitOutOfMemory(sim, unit)])
  }
  cutPower(sim, node)
}

/** The node loses the others, and all still reach the QDevice. Of a pair, that votes for the lower node ID. */
export function splitNetwork(sim: SimCluster, node: SimNode): void {
  const { nodes = [], qdevice } = node.config.corosync ?? {}
  const [highest] = nodes.toSorted((a, b) => b.nodeid - a.nodeid)
  const loser = qdevice && nodes.length === 2 ? nodeByName(sim, highest!.name)! : node
  if (loser.network === 'cut') return

  loser.isSplit = true
  disconnect(sim, loser)
}

const QNETD_HEARTBEAT_SECONDS = 13

/** The QDevice's host loses its power. The nodes keep its vote until they miss its heartbeat. */
export function cutQnetdHost({ clock }: SimCluster, node: SimNode): void {
  const server = node.config.corosync?.qdevice
  if (!server) throw new RangeError(`${node.name} is in no cluster with a QDevice.`)

  server.hostCutAt = clock.now()
  clock.after(QNETD_HEARTBEAT_SECONDS, () => {
    if (server.hostCutAt !== undefined) server.isConnected = false
  })
}
