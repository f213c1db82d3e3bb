/**
 * Decides what `ceph setup` needs to create, and rejects up front any request that Proxmox would fail halfway through.
 *
 * A working Ceph needs its packages on each node, a configuration with a network, monitors (which keep the cluster map
 * and decide by majority), managers (which report usage), an OSD for each disk, a pool, and a Proxmox storage on that
 * pool.
 *
 * The input is a `Survey` of what the cluster already has, and the resulting `Layout` lists only the missing parts. For
 * example, if a setup failed with two monitors running, the same command plans one more monitor and the remaining
 * steps. After a complete setup it plans nothing.
 */
import { z } from 'zod'
import { UserError } from '../../../core/errors.ts'
import type { StorageConfig } from '../../../proxmox/port.ts'
import { isInNetwork, networkOf } from '../../hosts/ipv4.ts'
import { ChosenDisk, findDisks, type HostDisk, requireEmpty, requireWipeable } from './disks.ts'
import type { Survey, SurveyedNode } from './survey.ts'

/**
 * How many copies the pool keeps. This is also the number of monitors and managers, and the minimum number of nodes.
 */
export const copyCount = 3
/** The pool's `min_size`: Ceph blocks I/O when fewer copies than this are available. */
export const minCopyCount = 2

/** The user's choices for the setup. Quorum picks a default for anything that is omitted or empty. */
export const SetupRequest = z.object({
  storage: z.string().optional(),
  network: z.string().optional(),
  release: z.string().optional(),
  nodes: z.array(z.string()),
  disks: z.array(z.string()),
  mayWipe: z.boolean(),
})
export type SetupRequest = z.output<typeof SetupRequest>

/** The parts of Ceph that are still missing, and the nodes to create them on. */
export interface Layout {
  storage: string
  network: string
  /** The node that receives the cluster-wide API calls. */
  firstNode: string
  installNodes: string[]
  needsInit: boolean
  monitorNodes: string[]
  managerNodes: string[]
  disks: ChosenDisk[]
  storageStep: 'create-pool' | 'add-storage' | 'none'
}

/** Works out which parts of Ceph are missing and where to put them. Throws a `UserError` if the setup can't succeed. */
export function planLayout(survey: Survey, request: SetupRequest): Layout {
  const { nodes, monitors, managers, osds } = survey
  const nodeNames = nodes.map(({ name }) => name)
  // Check that there are enough nodes, and that enough of them will have an OSD.
  const nodeCount = new Set([...nodeNames, ...osds.map(({ node }) => node)]).size
  if (nodeCount < copyCount) throw new UserError('ceph-few-nodes', { count: nodeCount })

  requireMonitorsInQuorum(survey)

  const disks = chooseDisks(survey, request)
  const osdNodes = new Set([...osds, ...disks].map(({ node }) => node))
  if (osdNodes.size < copyCount) {
    const nodesWithoutOsd = nodeNames.filter((name) => !osdNodes.has(name))
    throw new UserError('ceph-few-disks', { nodes: nodesWithoutOsd.join(', ') })
  }

  // Put the monitors and managers on nodes with OSDs, and check that the nodes can reach Ceph's networks.
  const daemonCandidates = nodeNames.filter((name) => osdNodes.has(name))
  const monitorNodes = chooseDaemonNodes(daemonCandidates, monitors)

  const network = chooseNetwork(survey, request)
  requirePublicNetwork(survey, network, monitorNodes)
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
    managerNodes: monitors.length === 0 ? monitorNodes.slice(1) : chooseDaemonNodes(daemonCandidates, managers),
    disks: disks.map((disk) => ChosenDisk.parse(disk)),
    storageStep: chooseStorageStep(survey, storage),
  }
}

/**
 * Throws `ceph-monitor-outside` if one of the nodes has a monitor that is out of quorum. If that monitor's data is
 * lost, throws `ceph-monitor-lost`, which explains how to remove it.
 */
function requireMonitorsInQuorum({ nodes, monitors }: Survey): void {
  for (const { name: node, cephState } of nodes) {
    const monitor = monitors.find((candidate) => candidate.node === node && !candidate.isInQuorum)
    if (!monitor) continue

    // The monitor's data is gone if its node was reinstalled or its directory is missing.
    const isLost = cephState === 'not-installed' || !monitor.hasDirectory
    const member = monitors.find(({ isInQuorum }) => isInQuorum)?.node
    if (!isLost || member === undefined) throw new UserError('ceph-monitor-outside', { node })
    throw new UserError('ceph-monitor-lost', { node, member, monitor: monitor.name })
  }
}

/** Chooses the nodes that get a new monitor or manager, to bring the number of those daemons up to `copyCount`. */
function chooseDaemonNodes(candidates: string[], existingDaemons: { node: string }[]): string[] {
  const missingCount = Math.max(0, copyCount - existingDaemons.length)
  const nodesWithoutDaemon = candidates.filter((name) => !existingDaemons.some(({ node }) => node === name))
  return nodesWithoutDaemon.slice(0, missingCount)
}

export const isFullySetUp = ({ installNodes, monitorNodes, managerNodes, disks, storageStep }: Layout): boolean =>
  storageStep === 'none' && [installNodes, monitorNodes, managerNodes, disks].every(({ length }) => length === 0)

/** Returns the nodes that need root access, because they get packages or OSDs. */
export const listRootNodes = ({ installNodes, disks }: Layout): string[] =>
  [...new Set([...installNodes, ...disks.map(({ node }) => node)])].sort()

/** Returns whether this is an RBD storage on the cluster's own Ceph. One with `monhost` is on an external Ceph. */
export const isOwnCephStorage = ({ type, options }: StorageConfig): boolean => type === 'rbd' && !options.monhost

/** Returns the named disks, or all empty disks if none were named. Skips existing OSDs, so a setup can be rerun. */
export function chooseDisks({ disks, osds }: Survey, request: SetupRequest): HostDisk[] {
  if (request.disks.length === 0) {
    if (request.mayWipe) throw new UserError('ceph-wipe-unnamed')
    return disks.filter(({ state }) => state === 'empty')
  }

  const namedDisks = request.disks.flatMap((name) => findDisks(disks, name))
  const isOsd = (disk: HostDisk): boolean => osds.some(({ id, node }) => node === disk.node && disk.osdIds.includes(id))
  const chosenDisks = disks.filter((disk) => namedDisks.includes(disk) && !isOsd(disk))

  for (const disk of chosenDisks) {
    if (request.mayWipe) requireWipeable(disk)
    else requireEmpty(disk)
  }
  return chosenDisks
}

/** Returns whether the address is in any of `networks`. An existing ceph.conf can list several. */
const containsAddress = (networks: string, address: string): boolean =>
  networks.split(/[,\s]+/).some((network) => isInNetwork(address, network))

const countAddresses = ({ addresses }: SurveyedNode, network: string): number =>
  addresses.filter(({ address }) => containsAddress(network, address)).length

/** Throws unless every node has an address in the public network, and each new monitor's node has exactly one. */
function requirePublicNetwork({ nodes }: Survey, network: string, monitorNodes: string[]): void {
  for (const node of nodes) {
    const addressCount = countAddresses(node, network)
    if (addressCount === 0) throw new UserError('ceph-no-address', { node: node.name, network })
    if (addressCount > 1 && monitorNodes.includes(node.name))
      throw new UserError('ceph-several-addresses', { node: node.name, network })
  }
}

/**
 * Throws unless each node that gets an OSD has an address in Ceph's cluster network, as Proxmox requires. Skips the
 * check if that network is unset or IPv6, which we can't check here.
 */
function requireClusterNetwork({ nodes, clusterNetwork }: Survey, disks: ChosenDisk[]): void {
  if (clusterNetwork === '' || clusterNetwork.includes(':')) return

  const osdNodes = nodes.filter(({ name }) => disks.some(({ node }) => node === name))
  const nodeWithoutAddress = osdNodes.find((node) => countAddresses(node, clusterNetwork) === 0)
  if (nodeWithoutAddress)
    throw new UserError('ceph-no-address', { node: nodeWithoutAddress.name, network: clusterNetwork })
}

export const carriesCorosync = ({ corosyncAddresses }: Survey, network: string): boolean =>
  corosyncAddresses.some((address) => containsAddress(network, address))

/** Returns the IPv4 networks in which every node has an address. */
function findCommonNetworks({ nodes }: Survey): string[] {
  const networks = nodes[0]!.addresses.flatMap(({ cidr = '' }) => networkOf(cidr) ?? [])
  return networks.filter((network) => nodes.every((node) => countAddresses(node, network) > 0)).sort()
}

/** Chooses Ceph's public network. If none is requested or configured, prefers one that corosync doesn't use. */
export function chooseNetwork(survey: Survey, request: SetupRequest): string {
  const existingNetwork = networkOf(survey.publicNetwork) ?? survey.publicNetwork

  if (request.network !== undefined) {
    const wantedNetwork = networkOf(request.network)
    if (!wantedNetwork) throw new UserError('ceph-bad-network', { given: request.network })
    if (existingNetwork && existingNetwork !== wantedNetwork)
      throw new UserError('ceph-other-network', { network: existingNetwork })

    const nodeWithoutAddress = survey.nodes.find((node) => countAddresses(node, wantedNetwork) === 0)
    if (nodeWithoutAddress)
      throw new UserError('ceph-no-address', { node: nodeWithoutAddress.name, network: wantedNetwork })
    return wantedNetwork
  }

  if (existingNetwork) return existingNetwork

  const commonNetworks = findCommonNetworks(survey)
  const chosen = commonNetworks.find((network) => !carriesCorosync(survey, network)) ?? commonNetworks[0]
  if (!chosen) throw new UserError('ceph-no-network')
  return chosen
}

/**
 * Decides what is still needed for a storage with this name: nothing, a storage entry for an existing pool, or a new
 * pool. Throws if the name is invalid or is taken by something that we can't use.
 */
function chooseStorageStep({ storages, pools }: Survey, name: string): Layout['storageStep'] {
  // A storage name starts with a letter and ends with a letter or digit, like `ceph-ssd1`.
  if (!/^[a-z][\w.-]*[a-z0-9]$/i.test(name)) throw new UserError('ceph-bad-name', { name })

  const storage = storages.find((config) => config.storage.toLowerCase() === name.toLowerCase())
  if (storage) {
    // A storage with this name exists, which is only fine if an earlier setup made it. Without `pool`, it uses the pool
    // `rbd`.
    const hasPool = pools.some((pool) => pool.name === (storage.options.pool ?? 'rbd'))
    if (storage.storage === name && isOwnCephStorage(storage) && hasPool) return 'none'
    throw new UserError('ceph-name-taken', { name })
  }

  const pool = pools.find((candidate) => candidate.name === name)
  if (!pool) return 'create-pool'

  // Don't add a second storage to a pool. It would list the same disks twice, and deleting a guest could delete both.
  const hasStorage = storages.some((config) => isOwnCephStorage(config) && config.options.pool === name)
  const hasEnoughCopies = pool.type === 'replicated' && pool.size >= copyCount && pool.minSize >= minCopyCount
  const isSuited = hasEnoughCopies && pool.applications.includes('rbd')
  if (hasStorage || !isSuited) throw new UserError('ceph-name-taken', { name })
  return 'add-storage'
}
