/** Decides what `ceph setup` creates, and refuses beforehand what Proxmox would refuse halfway. */
import { z } from 'zod'
import { Refused } from '../../../core/errors.ts'
import type { StorageConfig } from '../../../proxmox/port.ts'
import { isInNetwork, networkOf } from '../../nodes/network/ipv4.ts'
import { ChosenDisk, type Disk, findDisks, requireEmpty } from './disks.ts'
import type { Survey, SurveyedNode } from './survey.ts'

/** The size of the pool. It is also the number of monitors and managers, and the least number of nodes. */
export const copyCount = 3
export const minCopyCount = 2

/** What a person asks for. Quorum chooses what is left out or empty. */
export const SetupRequest = z.object({
  storage: z.string().optional(),
  network: z.string().optional(),
  release: z.string().optional(),
  nodes: z.array(z.string()),
  disks: z.array(z.string()),
  mayWipe: z.boolean(),
})
export type SetupRequest = z.output<typeof SetupRequest>

/** Everything that is still missing. */
export interface Layout {
  storage: string
  network: string
  /** The node that gets the calls which concern the whole cluster. */
  firstNode: string
  installNodes: string[]
  needsInit: boolean
  monitorNodes: string[]
  managerNodes: string[]
  disks: ChosenDisk[]
  storageStep: 'create-pool' | 'add-storage' | 'none'
}

export function planLayout(survey: Survey, request: SetupRequest): Layout {
  const { nodes, monitors, managers, osds } = survey
  const nodeCount = new Set([...nodes.map(({ name }) => name), ...osds.map(({ node }) => node)]).size
  if (nodeCount < copyCount) throw new Refused('ceph-few-nodes', { count: nodeCount })
  const outsider = monitors.find(({ node, isInQuorum }) => !isInQuorum && nodes.some(({ name }) => name === node))
  if (outsider) throw new Refused('ceph-monitor-outside', { node: outsider.node })

  const disks = chooseDisks(survey, request)
  const osdNodes = new Set([...osds, ...disks].map(({ node }) => node))
  if (osdNodes.size < copyCount) {
    const without = nodes.map(({ name }) => name).filter((name) => !osdNodes.has(name))
    throw new Refused('ceph-few-disks', { nodes: without.join(', ') })
  }
  const candidates = nodes.map(({ name }) => name).filter((name) => osdNodes.has(name))
  const missing = (daemons: { node: string }[]): string[] =>
    candidates
      .filter((name) => !daemons.some(({ node }) => node === name))
      .slice(0, Math.max(0, copyCount - daemons.length))
  const monitorNodes = missing(monitors)
  const network = chooseNetwork(survey, request)
  for (const node of nodes) {
    const count = countAddresses(node, network)
    if (count === 0) throw new Refused('ceph-no-address', { node: node.name, network })
    if (count > 1 && monitorNodes.includes(node.name))
      throw new Refused('ceph-several-addresses', { node: node.name, network })
  }
  requireClusterNetwork(survey, disks)

  const storage = request.storage ?? survey.storages.find(isOwnCephStorage)?.storage ?? 'ceph'
  return {
    storage,
    network,
    firstNode: nodes[0]!.name,
    installNodes: nodes.filter(({ cephState }) => cephState === 'not-installed').map(({ name }) => name),
    needsInit: !survey.isInitialized,
    monitorNodes,
    // Proxmox creates the first manager together with the first monitor.
    managerNodes: monitors.length === 0 ? monitorNodes.slice(1) : missing(managers),
    disks: disks.map((disk) => ChosenDisk.parse(disk)),
    storageStep: chooseStorageStep(survey, storage),
  }
}

export const isComplete = ({ installNodes, monitorNodes, managerNodes, disks, storageStep }: Layout): boolean =>
  storageStep === 'none' && [installNodes, monitorNodes, managerNodes, disks].every(({ length }) => length === 0)

/** The nodes that get packages or OSDs, which only root can add. */
export const listRootNodes = ({ installNodes, disks }: Layout): string[] =>
  [...new Set([...installNodes, ...disks.map(({ node }) => node)])].sort()

/** A storage with `monhost` belongs to an external Ceph cluster. */
export const isOwnCephStorage = ({ type, options }: StorageConfig): boolean => type === 'rbd' && !options.monhost

/** The named disks, or else all empty ones. Those that are OSDs already are left out, so that a setup can be repeated. */
export function chooseDisks({ disks, osds }: Survey, request: SetupRequest): Disk[] {
  if (request.disks.length === 0) {
    if (request.mayWipe) throw new Refused('ceph-wipe-unnamed')
    return disks.filter(({ state }) => state === 'empty')
  }
  const named = request.disks.flatMap((name) => findDisks(disks, name))
  const isOsd = (disk: Disk): boolean => osds.some(({ id, node }) => node === disk.node && disk.osdIds.includes(id))
  const chosen = disks.filter((disk) => named.includes(disk) && !isOsd(disk))
  for (const disk of chosen) {
    if (!(disk.hasData && request.mayWipe)) requireEmpty(disk)
  }
  return chosen
}

/** An existing ceph.conf can list several networks. */
const contains = (networks: string, address: string): boolean =>
  networks.split(/[,\s]+/).some((network) => isInNetwork(address, network))

const countAddresses = ({ addresses }: SurveyedNode, network: string): number =>
  addresses.filter(({ address }) => contains(network, address)).length

/** Proxmox creates an OSD only on a node with an address in that network. One with IPv6 cannot be checked here. */
function requireClusterNetwork({ nodes, clusterNetwork }: Survey, disks: ChosenDisk[]): void {
  if (clusterNetwork === '' || clusterNetwork.includes(':')) return
  const osdNodes = nodes.filter(({ name }) => disks.some(({ node }) => node === name))
  const outside = osdNodes.find((node) => countAddresses(node, clusterNetwork) === 0)
  if (outside) throw new Refused('ceph-no-address', { node: outside.name, network: clusterNetwork })
}

export const carriesCorosync = ({ corosyncAddresses }: Survey, network: string): boolean =>
  corosyncAddresses.some((address) => contains(network, address))

/** The IPv4 networks in which every node has an address. */
function findCommonNetworks({ nodes }: Survey): string[] {
  const networks = nodes[0]!.addresses.flatMap(({ cidr = '' }) => networkOf(cidr) ?? [])
  return networks.filter((network) => nodes.every((node) => countAddresses(node, network) > 0)).sort()
}

/** Without a wish, it prefers a network that corosync does not use. */
export function chooseNetwork(survey: Survey, request: SetupRequest): string {
  const existing = networkOf(survey.publicNetwork) ?? survey.publicNetwork
  if (request.network !== undefined) {
    const wanted = networkOf(request.network)
    if (!wanted) throw new Refused('ceph-bad-network', { given: request.network })
    if (existing && existing !== wanted) throw new Refused('ceph-other-network', { network: existing })
    const outside = survey.nodes.find((node) => countAddresses(node, wanted) === 0)
    if (outside) throw new Refused('ceph-no-address', { node: outside.name, network: wanted })
    return wanted
  }
  if (existing) return existing
  const common = findCommonNetworks(survey)
  const chosen = common.find((network) => !carriesCorosync(survey, network)) ?? common[0]
  if (!chosen) throw new Refused('ceph-no-network')
  return chosen
}

function chooseStorageStep({ storages, pools }: Survey, name: string): Layout['storageStep'] {
  if (!/^[a-z][\w.-]*[a-z0-9]$/i.test(name)) throw new Refused('ceph-bad-name', { name })
  const storage = storages.find((one) => one.storage.toLowerCase() === name.toLowerCase())
  if (storage) {
    const hasPool = pools.some((pool) => pool.name === (storage.options.pool ?? 'rbd'))
    if (storage.storage === name && isOwnCephStorage(storage) && hasPool) return 'none'
    throw new Refused('ceph-name-taken', { name })
  }
  const pool = pools.find((one) => one.name === name)
  if (!pool) return 'create-pool'
  // A second storage on a pool would list the same disks twice, and deleting a guest could then delete both.
  const hasStorage = storages.some((one) => isOwnCephStorage(one) && one.options.pool === name)
  const hasCopies = pool.type === 'replicated' && pool.size >= copyCount && pool.minSize >= minCopyCount
  const isSuited = hasCopies && pool.applications.includes('rbd')
  if (hasStorage || !isSuited) throw new Refused('ceph-name-taken', { name })
  return 'add-storage'
}
