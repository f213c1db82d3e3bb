/**
 * What Proxmox checks before a call reaches Ceph, with its errors.
 *
 * The error tells how far Ceph is set up, and clients rely on that: `binary not installed` without packages, `not
 * initialized` without ceph.conf, `rados_connect failed` without a monitor, and `got timeout` after five seconds while
 * the monitors have no majority or hold an election.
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

/** For calls that only need ceph.conf. */
export function configuredCeph(place: NodeContext): Ceph {
  checkInstalled(place, 'ceph-mon')
  const { ceph } = place.node.config
  if (!ceph) throw fail("pveceph configuration not initialized - missing '/etc/pve/ceph.conf', missing '/etc/pve/ceph'")
  updateCeph(place.sim, ceph)
  return ceph
}

/** Whether the monitors answer. If they exist but do not, this returns only after Proxmox's timeout. */
export async function reachesMonitors({ sim, node }: NodeContext, ceph: Ceph): Promise<boolean> {
  if (ceph.monitors.length === 0) return false
  if (node.network === 'up' && ceph.quorum.length > 0 && ceph.updatedAt >= ceph.electionEndsAt) return true
  await sim.clock.pause(TIMEOUT_SECONDS)
  return false
}

export async function connect(place: NodeContext): Promise<Ceph> {
  const ceph = configuredCeph(place)
  if (ceph.monitors.length === 0) throw fail('rados_connect failed - No such file or directory')
  if (!(await reachesMonitors(place, ceph))) throw fail('got timeout')
  return ceph
}

/** For the figures that only the active manager has. */
export async function connectToManager(place: NodeContext): Promise<Ceph> {
  const ceph = await connect(place)
  const [active] = ceph.managers
  if (active && isAnswering(place.sim, active)) return ceph
  await place.sim.clock.pause(TIMEOUT_SECONDS)
  throw fail('got timeout')
}

/** The node's addresses in a network of Ceph. Without a network Ceph uses the node's main address. */
export function addressesIn(node: SimNode, cidr: string): string[] {
  if (cidr === '') return [node.ip]
  const [base = '', prefix] = cidr.split('/')
  const family = isIPv6(base) ? 'ipv6' : 'ipv4'
  const network = new BlockList()
  network.addSubnet(base, Number(prefix), family)
  return node.interfaces
    .flatMap(({ address, address6 }) => [address, address6])
    .filter((address) => typeof address === 'string')
    .filter((address) => network.check(address, family))
}

export function versionKeys(sim: SimCluster, daemon: CephDaemon): Record<string, string> {
  const { version, release } = daemon.lostWith ?? getDaemonNode(sim, daemon).cephPackages!
  return {
    ceph_version: `ceph version ${version} (${sha1Hex(version)}) ${release} (stable)`,
    ceph_version_short: version,
  }
}
