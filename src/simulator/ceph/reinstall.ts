/**
 * Installs a node anew after the loss of its boot disk, and simulates the shell lines that bring it back into Ceph.
 *
 * The host keeps its name and its data disks, and starts alone, with a new certificate and without Ceph. Its cluster
 * still lists it in corosync.conf, and Ceph still lists its monitor and its OSDs.
 */
import { fail } from '../base/fault.ts'
import type { Ceph } from '../model/ceph.ts'
import { emit, type SimCluster, type SimNode } from '../model/model.ts'
import { makeHost } from '../system/hosts.ts'
import { makeAuthority, makeNodeCertificate } from '../system/pki.ts'
import { updateCeph } from './run.ts'

/** @throws RangeError unless the node is off */
export async function reinstallNode(sim: SimCluster, node: SimNode): Promise<void> {
  if (node.power !== 'off') throw new RangeError(`${node.name} must be off.`)

  const { name, domain, ip, hardware, cephPackages, config } = node
  if (config.ceph && cephPackages) {
    const { monitors, osds, managers } = config.ceph
    for (const daemon of [...monitors, ...osds]) if (daemon.node === name) daemon.lostWith = cephPackages
    config.ceph.managers = managers.filter((manager) => manager.node !== name)
  }

  const entry = config.corosync?.nodes.find((member) => member.name === name)
  if (entry) entry.lostFingerprint = node.certificate.fingerprint

  const authority = await makeAuthority(sim.random.uuid(), Date.now())
  const certificate = await makeNodeCertificate(authority, { name, domain, ip }, Date.now())
  const rootPassword = node.shadow.get('root@pam') ?? ''
  const installed = makeHost(sim, { name, domain, ip, authority, certificate, rootPassword, uptime: 0 })

  // Servers and daemons hold on to the node's object, so its contents are replaced.
  for (const key of Object.keys(node)) Reflect.deleteProperty(node, key)
  Object.assign(node, installed, { hardware, hosts: `${ip} ${name}.${domain} ${name}\n` })
  emit(sim, { kind: 'certificate', node })
}

function requireCeph({ cephPackages, config }: SimNode): Ceph {
  if (!cephPackages) throw fail('command not found')
  if (!config.ceph) throw fail('unable to open /etc/ceph/ceph.conf')
  return config.ceph
}

/** `ceph mon remove NAME`, together with the removal of that monitor from ceph.conf. */
export function removeMonitor(sim: SimCluster, node: SimNode, name: string): void {
  const ceph = requireCeph(node)
  if (ceph.quorum.length === 0) throw fail('RADOS timed out (error connecting to the cluster)')

  ceph.monitors = ceph.monitors.filter((monitor) => monitor.name !== name)
  updateCeph(sim, ceph)
}

/** `ceph-volume lvm activate --all`, which starts the OSDs that it finds on the node's disks. */
export function activateOsds(sim: SimCluster, node: SimNode): void {
  const ceph = requireCeph(node)
  for (const osd of ceph.osds.filter((candidate) => candidate.node === node.name && candidate.lostWith)) {
    delete osd.lostWith
    osd.command = 'start'
    osd.commandAt = sim.clock.now()
  }
  updateCeph(sim, ceph)
}
