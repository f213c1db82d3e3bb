/**
 * Simulates reinstalling a node that has lost its boot disk, and the shell commands that bring it back into Ceph.
 *
 * The host keeps its name and data disks, but starts as a standalone node with a new certificate and without Ceph. Its
 * old cluster still lists it in `corosync.conf`, and Ceph still lists its monitor and OSDs.
 */
import { fail } from '../base/fault.ts'
import type { Ceph } from '../model/ceph.ts'
import { emit, type SimCluster, type SimNode } from '../model/model.ts'
import { makeHost } from '../system/hosts.ts'
import { makeAuthority, makeNodeCertificate } from '../system/pki.ts'
import { updateCeph } from './run.ts'

/**
 * Replaces the node with a fresh installation.
 *
 * @throws RangeError unless the node is off
 */
export async function reinstallNode(sim: SimCluster, node: SimNode): Promise<void> {
  if (node.power !== 'off') throw new RangeError(`${node.name} must be off.`)

  const { name, domain, ip, hardware, cephPackages, config } = node
  if (config.ceph && cephPackages) {
    const { monitors, osds, managers } = config.ceph
    // `lostWith` marks a daemon as gone, and holds the Ceph version that it last ran.
    for (const daemon of [...monitors, ...osds]) if (daemon.node === name) daemon.lostWith = cephPackages
    config.ceph.managers = managers.filter((manager) => manager.node !== name)
  }

  const entry = config.corosync?.nodes.find((member) => member.name === name)
  if (entry) entry.lostFingerprint = node.certificate.fingerprint

  const authority = await makeAuthority(sim.random.uuid(), Date.now())
  const certificate = await makeNodeCertificate(authority, { name, domain, ip }, Date.now())
  // Keep the old root password.
  const rootPassword = node.shadow.get('root@pam') ?? ''
  const installed = makeHost(sim, { name, domain, ip, authority, certificate, rootPassword, uptime: 0 })

  // Replace the object's contents in place, because servers and daemons hold references to it.
  for (const key of Object.keys(node)) Reflect.deleteProperty(node, key)
  Object.assign(node, installed, { hardware, hosts: `${ip} ${name}.${domain} ${name}\n` })
  emit(sim, { kind: 'certificate', node })
}

function requireCeph({ cephPackages, config }: SimNode): Ceph {
  if (!cephPackages) throw fail('command not found')
  if (!config.ceph) throw fail('unable to open /etc/ceph/ceph.conf')
  return config.ceph
}

/** Simulates `ceph mon remove NAME`, together with removing that monitor from `ceph.conf`. */
export function removeMonitor(sim: SimCluster, node: SimNode, name: string): void {
  const ceph = requireCeph(node)
  if (ceph.quorum.length === 0) throw fail('RADOS timed out (error connecting to the cluster)')

  ceph.monitors = ceph.monitors.filter((monitor) => monitor.name !== name)
  updateCeph(sim, ceph)
}

/** Simulates `ceph-volume lvm activate --all`, which starts the OSDs that it finds on the node's disks. */
export function activateOsds(sim: SimCluster, node: SimNode): void {
  const ceph = requireCeph(node)
  for (const osd of ceph.osds.filter((candidate) => candidate.node === node.name && candidate.lostWith)) {
    delete osd.lostWith
    osd.command = 'start'
    osd.commandAt = sim.clock.now()
  }
  updateCeph(sim, ceph)
}
