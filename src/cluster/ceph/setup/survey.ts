/**
 * Reads everything that `ceph plan` and `ceph setup` need to know: the nodes' disks, networks and memory, and which
 * parts of Ceph already exist. We call the result a survey.
 *
 * A setup can be interrupted at any point, and each of Proxmox's Ceph endpoints fails until the part that serves it
 * exists. So we read the existing parts in stages:
 *
 * 1. The configuration, once Ceph is initialized.
 * 2. The monitors and managers, once a monitor is running.
 * 3. The OSDs and pools, unless Ceph's status shows that there are none.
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
  /** The total memory configured for its running guests. */
  guestMemoryBytes: number
}

interface ExistingCeph {
  isInitialized: boolean
  publicNetwork: string
  /** The separate network for traffic between OSDs, or an empty string if there is none. */
  clusterNetwork: string
  monitors: CephMonitor[]
  managers: CephDaemon[]
  osds: LocatedOsd[]
  pools: readonly CephPool[]
  /** Whether the pools use Proxmox's default layout. Our estimates are only valid if they do. */
  hasPlainLayout: boolean
}

export interface Survey extends ExistingCeph {
  nodes: SurveyedNode[]
  disks: HostDisk[]
  corosyncAddresses: string[]
  storages: StorageConfig[]
}

/**
 * Reads the nodes' hardware and the existing parts of Ceph.
 * @param nodeNames the nodes to read, or an empty list for all nodes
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

  const nodesPromise = requestEach(members.map(({ name }) => name).sort(), async (name) => {
    // Derive a separate signal for each node, because Node.js warns when one signal has too many listeners.
    const options = { signal: AbortSignal.any([signal]) }
    const [ceph, addresses, cards, host] = await Promise.all([
      proxmox.cephState(name, options),
      proxmox.addresses(name, options),
      // Older Proxmox versions require `Sys.Modify` to list the cards, so continue without them if this fails.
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

  // Read the disks of all online nodes, not just the chosen ones, to detect disks that several nodes share.
  const disksPromise = readClusterDisks(proxmox, listUpNodes(status.members).sort(), { signal })
  const [nodes, disks] = await Promise.all([nodesPromise, disksPromise])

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
  // Ask a node on which Ceph runs, or else one that has a configuration but no monitor yet.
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
  // Ignore managers on nodes without Ceph. Proxmox can still list one after its node was reinstalled.
  const nodesWithoutCeph = nodes.filter(({ cephState }) => cephState === 'not-installed').map(({ name }) => name)
  const managers = listedManagers.filter((manager) => !nodesWithoutCeph.includes(manager.node))

  // Stop here if there are no OSDs or pools. Listing OSDs needs a manager, which an interrupted setup may not have.
  if (status?.osdCount === 0 && status.poolCount === 0) return { ...initialized, monitors, managers }

  const layout = await readLayout(proxmox, node.name, memberNames, options)
  const allOsds = layout.osds.map((osd) => ({ ...osd, node: osd.node ?? findNodeByDisk(osd.id, disks) }))
  const osds = allOsds.filter(isLocated)
  const hasPlainLayout = isPlainLayout({ ...layout, osds: allOsds })
  return { ...initialized, monitors, managers, osds, pools: layout.pools, hasPlainLayout }
}

/**
 * Returns the node that has this OSD's disk, or `undefined` unless exactly one does. This is a fallback: the OSD list
 * omits the node when it comes from a reinstalled node, which has its old disks but no Ceph yet.
 */
function findNodeByDisk(osdId: number, disks: HostDisk[]): string | undefined {
  const nodes = new Set(disks.filter(({ osdIds }) => osdIds.includes(osdId)).map(({ node }) => node))
  return nodes.size === 1 ? [...nodes][0] : undefined
}
