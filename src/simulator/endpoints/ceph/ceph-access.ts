/**
 * Helpers for the simulated Ceph endpoints, mainly the checks that Proxmox makes before a request reaches Ceph.
 *
 * The error messages have to match Proxmox's, because clients use them to detect how far Ceph has been set up:
 *
 * - `binary not installed`: the node doesn't have the Ceph packages.
 * - `not initialized`: there is no `ceph.conf`.
 * - `rados_connect failed`: there is no monitor yet.
 * - `got timeout`, after five seconds: the monitors have no majority or are holding an election.
 */
import { BlockList, isIPv6 } from 'node:net'
import { fail } from '../../base/fault.ts'
import { sha1Hex } from '../../base/random.ts'
import { getDaemonNode, isAnswering } from '../../ceph/daemons.ts'
import { updateCeph } from '../../ceph/run.ts'
import type { Ceph, CephDaemon } from '../../model/ceph.ts'
import type { NodeContext, SimCluster, SimNode } from '../../model/model.ts'

const TIMEOUT_SECONDS = 5

export function checkInstalled({ node }: NodeContext, binary: string): void {
  if (!node.cephPackages) throw fail(`binary not installed: /usr/bin/${binary}`)
}

/**
 * Returns the up-to-date Ceph state for requests that only need `ceph.conf` and no connection to the monitors. Throws
 * if Ceph isn't installed or initialized.
 */
export function configuredCeph(context: NodeContext): Ceph {
  checkInstalled(context, 'ceph-mon')
  const { ceph } = context.node.config
  if (!ceph) throw fail("pveceph configuration not initialized - missing '/etc/pve/ceph.conf', missing '/etc/pve/ceph'")
  updateCeph(context.sim, ceph)
  return ceph
}

/** Returns whether the monitors respond. If they exist but don't respond, it first waits for Proxmox's timeout. */
export async function reachesMonitors({ sim, node }: NodeContext, ceph: Ceph): Promise<boolean> {
  if (ceph.monitors.length === 0) return false
  if (node.network === 'up' && ceph.quorum.length > 0 && ceph.updatedAt >= ceph.electionEndsAt) return true
  await sim.clock.pause(TIMEOUT_SECONDS)
  return false
}

/** Returns the Ceph state, or throws Proxmox's error if Ceph isn't set up or the monitors don't respond. */
export async function connect(context: NodeContext): Promise<Ceph> {
  const ceph = configuredCeph(context)
  if (ceph.monitors.length === 0) throw fail('rados_connect failed - No such file or directory')
  if (!(await reachesMonitors(context, ceph))) throw fail('got timeout')
  return ceph
}

/** Like `connect`, but also requires the active manager to respond, for statistics that only the manager has. */
export async function connectToManager(context: NodeContext): Promise<Ceph> {
  const ceph = await connect(context)
  const [active] = ceph.managers
  if (active && isAnswering(context.sim, active)) return ceph
  await context.sim.clock.pause(TIMEOUT_SECONDS)
  throw fail('got timeout')
}

/** Returns the node's addresses within the network `cidr`. If `cidr` is empty, Ceph uses the node's main address. */
export function addressesIn(node: SimNode, cidr: string): string[] {
  if (cidr === '') return [node.ip]
  const [base = '', prefix] = cidr.split('/')
  const family = isIPv6(base) ? 'ipv6' : 'ipv4'
  // `BlockList` only serves as a subnet matcher here.
  const network = new BlockList()
  network.addSubnet(base, Number(prefix), family)
  return node.interfaces
    .flatMap(({ address, address6 }) => [address, address6])
    .filter((address) => typeof address === 'string')
    .filter((address) => network.check(address, family))
}

/**
 * Returns the version fields for a daemon. If its node has been reinstalled, `lostWith` has the version that the daemon
 * last ran, which Ceph keeps reporting.
 */
export function versionKeys(sim: SimCluster, daemon: CephDaemon): Record<string, string> {
  const { version, release } = daemon.lostWith ?? getDaemonNode(sim, daemon).cephPackages!
  return {
    ceph_version: `ceph version ${version} (${sha1Hex(version)}) ${release} (stable)`,
    ceph_version_short: version,
  }
}
