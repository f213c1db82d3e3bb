/**
 * Injects faults into a simulated node: a hung network card, exhausted memory, a boot without corosync, a network split
 * and the loss of the QDevice (an external tie-breaker for quorum). Plain power cuts, network cuts and shutdowns are in
 * `node-power.ts`.
 */

import { MIB } from '../base/sizes.ts'
import { cutPower, disconnect, powerOn } from '../endpoints/nodes/node-power.ts'
import { daemonPid, writeLog } from '../logs/journal.ts'
import { CARD_HANG, oomKill } from '../logs/kernel-messages.ts'
import { unitOutOfMemory } from '../logs/system-messages.ts'
import { isRunning, nodeByName, type SimCluster, type SimNode } from '../model/model.ts'

/**
 * Hangs the node's network card, so that it sends nothing until the node reboots or `healNetwork` is called. If HA is
 * active on the node, the node then fences (resets) itself.
 */
export function hangNetworkCard(sim: SimCluster, node: SimNode): void {
  if (!isRunning(node) || node.network === 'cut') return

  writeLog({ sim, node }, [CARD_HANG])
  node.cardHangsSince = sim.clock.now()
  disconnect(sim, node)
}

const KILLED_DAEMONS = ['pveproxy', 'pvedaemon', 'pvestatd']

/**
 * Simulates the kernel using up all memory: it kills the Proxmox daemons, which doesn't help, and then panics. The
 * panic isn't logged, because a panic never reaches the journal on disk. The node stays down until `powerOn`.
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

/** Resets the node, and makes corosync fail in this and later boots, until someone starts its service. */
export function bootWithoutCorosync(sim: SimCluster, node: SimNode): void {
  if (!node.config.corosync) throw new RangeError(`${node.name} is in no cluster.`)

  cutPower(sim, node)
  node.lacksCorosync = true
  powerOn(sim, node)
}

/**
 * Cuts a node off from the other nodes, while all of them can still reach the QDevice. In a two-node cluster the
 * QDevice votes for the lower node ID, so the node with the higher ID is isolated, whichever `node` was passed.
 */
export function splitNetwork(sim: SimCluster, node: SimNode): void {
  const { nodes = [], qdevice } = node.config.corosync ?? {}
  const [highest] = nodes.toSorted((a, b) => b.nodeid - a.nodeid)
  const isolatedNode = qdevice && nodes.length === 2 ? nodeByName(sim, highest!.name)! : node
  if (isolatedNode.network === 'cut') return

  isolatedNode.isSplit = true
  disconnect(sim, isolatedNode)
}

const QNETD_HEARTBEAT_SECONDS = 13

/**
 * Cuts the power to the host that runs the QDevice's server (qnetd). The nodes keep counting its vote until they miss
 * its heartbeat.
 */
export function cutQnetdHost({ clock }: SimCluster, node: SimNode): void {
  const server = node.config.corosync?.qdevice
  if (!server) throw new RangeError(`${node.name} is in no cluster with a QDevice.`)

  server.hostCutAt = clock.now()
  clock.after(QNETD_HEARTBEAT_SECONDS, () => {
    // `hostCutAt` is cleared if the host has come back in the meantime.
    if (server.hostCutAt !== undefined) server.isConnected = false
  })
}
