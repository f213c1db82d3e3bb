/**
 * Simulates the creation of new VMs to find out whether they fit, and on which nodes and storages.
 *
 * The simulation chooses in the same order as `vm create`: each VM goes to the node with the most free memory that also
 * has enough cores and disk space. It continues past the requested number, to find out how many more VMs would fit and
 * which resource runs out first.
 *
 * Proxmox counts the ZFS cache as used memory, although ZFS can release it, so we run the simulation a second time with
 * that memory free. If a node or storage that might have room reports no statistics, "does not fit" becomes "unknown".
 */
import { hasStatistics } from '../../../core/evidence/node-liveness.ts'
import type { Node, StorageOnNode } from '../../../proxmox/port.ts'
import { byFreeMemory } from '../../guests/create/choose-node.ts'
import { freeBytesOn, storagesFor, suggestStorage } from '../../guests/create/choose-storage.ts'
import { openFirst } from '../../guests/create/closed-nodes.ts'
import { freeMemoryOf } from '../../guests/free-memory.ts'
import { isCephType } from '../../storage/storage-types.ts'
import { storageLabel } from '../../storage/volumes.ts'
import { type CapacityFacts, hasKnownSize, listUnmeasuredNodes } from './facts.ts'
import { releaseZfsCaches } from './usage.ts'

/** The number of VMs that the user asks about, and the size of each. */
export interface WantedGuests {
  count: number
  cores: number
  memoryBytes: number
  diskBytes: number
  /** The storage for the disks. If omitted, any storage that holds disk images may be used. */
  storage?: string | undefined
  /** The sizes that the user specified. The other sizes are defaults. */
  given: readonly ('memory' | 'cores' | 'disk')[]
}

/** The node and storage chosen for one new VM. */
export interface NewPlace {
  node: string
  storage: StorageOnNode
}

/**
 * The resource that prevents one more VM from fitting, with the node or storage that comes closest to having enough.
 */
export type Shortage =
  | { of: 'nodes' }
  | { of: 'cores'; mostCores: number }
  | { of: 'memory'; node: string; freeBytes: number }
  | { of: 'storages' }
  | { of: 'space'; storage: string; freeBytes: number }

export interface Fit {
  /** `needs-cache` means that the VMs only fit into memory that ZFS is, or may be, using as its cache. */
  verdict: 'fits' | 'needs-cache' | 'does-not-fit' | 'unknown'
  /** One entry for each requested VM that fits. */
  places: NewPlace[]
  /** How many more VMs of this size would fit in addition to the requested ones. */
  spareCount: number
  /** Whether `spareCount` is only a lower bound. */
  mayFitMore: boolean
  /** The resource that runs out first. Undefined if we reached `maxCountedSpares` before anything ran out. */
  shortage?: Shortage
  /** The nodes and storages that may have room but report no statistics. */
  unmeasured: string[]
}

/** How many VMs beyond the requested number we simulate before we stop counting. */
const maxCountedSpares = 100

/** A copy of a node that may receive VMs. The simulation increases its used memory and disk space as it places VMs. */
interface Host extends Node {
  storages: StorageOnNode[]
}

/**
 * Returns whether and where the VMs fit. Each VM needs its full memory on one node and its full disk on one storage.
 */
export function placeNewGuests(facts: CapacityFacts, wanted: WantedGuests): Fit {
  const { count } = wanted
  const { places, shortage } = fillNodes(facts, wanted)
  const placesWithCache = fillNodes({ ...facts, nodes: releaseZfsCaches(facts) }, wanted).places
  const unmeasured = listUnmeasured(facts, wanted, shortage)

  const fit: Fit = {
    verdict: 'fits',
    places: places.slice(0, count),
    spareCount: Math.max(0, places.length - count),
    mayFitMore: !shortage || unmeasured.length > 0 || placesWithCache.length > places.length,
    unmeasured,
  }
  if (shortage) fit.shortage = shortage

  if (places.length >= count) return fit
  if (placesWithCache.length >= count)
    return { ...fit, verdict: 'needs-cache', places: placesWithCache.slice(0, count) }
  return { ...fit, verdict: unmeasured.length > 0 ? 'unknown' : 'does-not-fit' }
}

/** Places VMs one at a time until a resource runs out or `maxCountedSpares` extra VMs have been placed. */
function fillNodes(facts: CapacityFacts, wanted: WantedGuests): Pick<Fit, 'places' | 'shortage'> {
  const hosts = listHosts(facts, wanted)
  const storagesBySpace = groupBySpace(hosts, facts)

  const places: NewPlace[] = []
  while (places.length < wanted.count + maxCountedSpares) {
    const next = findPlace(openFirst(hosts.toSorted(byFreeMemory), facts.closed), wanted)
    // Only a `Shortage` has the key `of`.
    if ('of' in next) return { places, shortage: next }

    next.host.memory += wanted.memoryBytes
    // Charge the disk to every entry that draws on the same space, such as a shared storage on the other nodes.
    for (const entry of storagesBySpace.get(getSpaceKey(next.storage, facts))!) entry.used! += wanted.diskBytes
    places.push({ node: next.host.name, storage: next.storage })
  }
  return { places }
}

/**
 * Returns whether the node is open or merely drained. As in `vm create`, a drained node is the last choice, while a
 * node that is closed for any other reason gets no guests.
 */
const canReceiveGuests = ({ closed }: CapacityFacts, node: string): boolean =>
  (closed.get(node) ?? 'drained') === 'drained'

const matchesRequestedStorage = ({ storage }: StorageOnNode, wanted: WantedGuests): boolean =>
  wanted.storage === undefined || storage === wanted.storage

function listHosts(facts: CapacityFacts, wanted: WantedGuests): Host[] {
  const usable = facts.storages.filter((entry) => hasKnownSize(entry) && matchesRequestedStorage(entry, wanted))

  return facts.nodes
    .filter((node) => hasStatistics(node) && canReceiveGuests(facts, node.name))
    .map((node) => ({ ...node, storages: storagesFor(usable, node.name, 'images').map((entry) => ({ ...entry })) }))
}

/**
 * Returns a key that is equal for storage entries that draw on the same free space: the per-node entries of a shared
 * storage, and all pools of one Ceph cluster.
 */
function getSpaceKey(entry: StorageOnNode, { storageConfigs }: CapacityFacts): string {
  if (!isCephType(entry)) return storageLabel(entry)

  const monitors = storageConfigs.find(({ storage }) => storage === entry.storage)?.options.monhost
  return `Ceph at ${monitors ?? 'this cluster'}`
}

function groupBySpace(hosts: readonly Host[], facts: CapacityFacts): Map<string, StorageOnNode[]> {
  const entries = hosts.flatMap(({ storages }) => storages)
  return Map.groupBy(entries, (entry) => getSpaceKey(entry, facts))
}

/**
 * Chooses the host and storage for one VM, or returns the shortage that prevents it from fitting.
 * @param hosts the candidates, in order of preference
 */
function findPlace(hosts: readonly Host[], wanted: WantedGuests): { host: Host; storage: StorageOnNode } | Shortage {
  if (hosts.length === 0) return { of: 'nodes' }

  // Cores can be overcommitted, but Proxmox won't start a VM that has more cores than its node.
  const withCores = hosts.filter(({ cpus }) => cpus >= wanted.cores)
  if (withCores.length === 0) return { of: 'cores', mostCores: Math.max(...hosts.map(({ cpus }) => cpus)) }

  const withMemory = withCores.filter((host) => freeMemoryOf(host) >= wanted.memoryBytes)
  if (withMemory.length === 0) {
    const closest = withCores.toSorted(byFreeMemory)[0]!
    return { of: 'memory', node: closest.name, freeBytes: Math.max(0, freeMemoryOf(closest)) }
  }

  for (const host of withMemory) {
    const withSpace = host.storages.filter((entry) => freeBytesOn(entry) >= wanted.diskBytes)
    const storage = suggestStorage(withSpace, 'qemu', wanted.diskBytes)
    if (storage) return { host, storage }
  }

  const [closest] = withMemory.flatMap(({ storages }) => storages).sort((a, b) => freeBytesOn(b) - freeBytesOn(a))
  if (!closest) return { of: 'storages' }
  return { of: 'space', storage: storageLabel(closest), freeBytes: Math.max(0, freeBytesOn(closest)) }
}

/** Lists the candidate nodes without statistics and, if storage is what runs out, the storages of unknown size. */
function listUnmeasured(facts: CapacityFacts, wanted: WantedGuests, shortage: Shortage | undefined): string[] {
  const nodeNames = listUnmeasuredNodes(facts.nodes).filter((name) => canReceiveGuests(facts, name))
  if (shortage?.of !== 'space' && shortage?.of !== 'storages') return nodeNames

  const measuredNodes = new Set(facts.nodes.filter(hasStatistics).map(({ name }) => name))
  const knownLabels = new Set(facts.storages.filter(hasKnownSize).map(storageLabel))
  const labels = facts.storages
    .filter(
      (entry) =>
        measuredNodes.has(entry.node) && entry.content.includes('images') && matchesRequestedStorage(entry, wanted),
    )
    .map(storageLabel)
  return [...nodeNames, ...new Set(labels.filter((label) => !knownLabels.has(label)))]
}
