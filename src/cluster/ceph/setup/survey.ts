/**
 * Reads what a Ceph setup is planned from: the disks, networks and memory of the nodes, and the parts of Ceph that
 * exist.
 *
 * A setup can be interrupted anywhere, and Proxmox's calls about Ceph fail until the part that answers them is there.
 * So the existing parts are read in stages: the configuration only once Ceph is initialized, the daemons only once a
 * monitor runs, and the OSDs (the daemons of the disks) and pools only if the status does not show that there are none.
 */

import { UserError } from '../../../core/errors.ts'
import { listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { findAnyNode } from '../../../core/guests/find.ts'
import { bestEffort } from '../../../core/observed.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { NetworkAddress, Proxmox, StorageConfig } from '../../../proxmox/port.ts'
import {
  type CephDaemon,
  type CephMonitor,
  type CephPool,
  isLocated,
  type LocatedOsd,
} from '../../../proxmox/replies/ceph.ts'
import type { CephState } from '../../../proxmox/replies/ceph-status.ts'
import { isPlainLayout, readLayout } from '../placement.ts'
import { type HostDisk, readClusterDisks } from './disks.ts'
import { readStatus } from './wait.ts'

export interface SurveyedNode {
  name: string
  cephState: CephState['state']
  addresses: NetworkAddress[]
  /** The product names of its network cards. */
  cardNames: string[]
  memoryBytes: number
  /** The configured memory of its running guests. */
  guestMemoryBytes: number
}

interface ExistingCeph {
  isInitialized: boolean
  publicNetwork: string
  /** For the traffic between OSDs; empty if there is none. */
  clusterNetwork: string
  monitors: CephMonitor[]
  managers: CephDaemon[]
  osds: LocatedOsd[]
  pools: readonly CephPool[]
  /** The pools are as Proxmox creates them. The figures of a plan hold only for such a layout. */
  hasPlainLayout: boolean
}

export interface Survey extends ExistingCeph {
  nodes: SurveyedNode[]
  disks: HostDisk[]
  corosyncAddresses: string[]
  storages: StorageConfig[]
}

/**
 * @param nodeNames the nodes to read; an empty list means all nodes
 * @throws UserError if the cluster or Ceph has no quorum, or a node is unknown or offline
 */
export async function readSurvey(
  proxmox: Proxmox,
  cluster: string,
  nodeNames: string[],
  signal: AbortSignal,
): Promise<Survey> {
  const [status, { guests }, corosync, storages] = await Promise.all([
    proxmox.clusterStatus({ signal }),
    proxmox.resources({ signal }),
    proxmox.corosyncNodes({ signal }),
    proxmox.storageConfig({ signal }),
  ])
  if (status.cluster?.quorate === false) throw new UserError('no-quorum', { cluster })

  const namedMembers = nodeNames.map((name) => findAnyNode(status.members, name, cluster))
  const members = status.members.filter((member) => namedMembers.length === 0 || namedMembers.includes(member))
  const offlineMember = members.find(({ online }) => !online)
  if (offlineMember) throw new UserError('ceph-node-offline', { node: offlineMember.name })

  const nodesReading = requestEach(members.map(({ name }) => name).sort(), async (name) => {
    // Node.js warns about a signal with too many listeners.
    const options = { signal: AbortSignal.any([signal]) }
    const [ceph, addresses, cards, host] = await Promise.all([
      proxmox.cephState(name, options),
      proxmox.addresses(name, options),
      // Older versions of Proxmox show the cards only with Sys.Modify.
      bestEffort(proxmox.hostCards(name, options), 'the speed is then unknown', []),
      proxmox.hostStatus(name, options),
    ])

    const runningGuests = guests.filter((guest) => guest.node === name && guest.status === 'running')
    return {
      name,
      addresses,
      cephState: ceph.state,
      cardNames: cards.filter(({ isNetwork }) => isNetwork).map((card) => card.name),
      memoryBytes: host.memory,
      guestMemoryBytes: runningGuests.reduce((sum, { maxMemory }) => sum + maxMemory, 0),
    }
  })

  const disksReading = readClusterDisks(proxmox, listUpNodes(status.members).sort(), { signal })
  const [nodes, disks] = await Promise.all([nodesReading, disksReading])

  const memberNames = status.members.map(({ name }) => name)
  return {
    ...(await readExistingCeph(proxmox, { nodes, disks, memberNames }, { signal })),
    nodes,
    storages,
    disks: disks.filter(({ node }) => members.some(({ name }) => name === node)),
    corosyncAddresses: corosync.flatMap(({ links }) => links),
  }
}

async function readExistingCeph(
  proxmox: Proxmox,
  { nodes, disks, memberNames }: { nodes: SurveyedNode[]; disks: HostDisk[]; memberNames: string[] },
  options: CallOptions,
): Promise<ExistingCeph> {
  if (nodes.some(({ cephState }) => cephState === 'no-quorum')) throw new UserError('ceph-not-answering')

  const noCeph = {
    isInitialized: false,
    publicNetwork: '',
    clusterNetwork: '',
    monitors: [],
    managers: [],
    osds: [],
    pools: [],
    hasPlainLayout: true,
  }
  const node =
    nodes.find(({ cephState }) => cephState === 'running') ?? nodes.find(({ cephState }) => cephState === 'no-monitor')
  if (!node) return noCeph

  const config = await proxmox.cephConfig(node.name, options)
  const { public_network: publicNetwork = '', cluster_network: clusterNetwork = '' } = config
  const initialized = { ...noCeph, isInitialized: true, publicNetwork, clusterNetwork }
  if (node.cephState === 'no-monitor') return initialized

  const [status, monitors, listedManagers] = await Promise.all([
    readStatus(proxmox, node.name),
    proxmox.cephMonitors(node.name, options),
    proxmox.cephManagers(node.name, options),
  ])
  // Proxmox can still list the manager of a node that was installed anew.
  const nodesWithoutCeph = nodes.filter(({ cephState }) => cephState === 'not-installed').map(({ name }) => name)
  const managers = listedManagers.filter((manager) => !nodesWithoutCeph.includes(manager.node))

  // The list of OSDs needs a manager, which an interrupted setup may not have yet.
  if (status?.osdCount === 0 && status.poolCount === 0) return { ...initialized, monitors, managers }

  const layout = await readLayout(proxmox, node.name, memberNames, options)
  const allOsds = layout.osds.map((osd) => ({ ...osd, node: osd.node ?? findNodeByDisk(osd.id, disks) }))
  const osds = allOsds.filter(isLocated)
  const hasPlainLayout = isPlainLayout({ ...layout, osds: allOsds })
  return { ...initialized, monitors, managers, osds, pools: layout.pools, hasPlainLayout }
}

/**
 * Returns the only node that has a disk of this OSD. The list of OSDs lacks the node if the request went to a node
 * that was installed anew, which has its old disks but no Ceph yet.
 */
function findNodeByDisk(osdId: number, disks: HostDisk[]): string | undefined {
  const nodes = new Set(disks.filter(({ osdIds }) => osdIds.includes(osdId)).map(({ node }) => node))
  return nodes.size === 1 ? [...nodes][0] : undefined
}
