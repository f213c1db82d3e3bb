/**
 * Finds nodes and storages for VMs that do not exist yet, in the order in which `vm create` would choose them.
 *
 * It simulates their creation on copies of the cluster's figures: each VM goes to the node with the most free memory
 * that also has the cores and the disk space. It goes on past the wanted number, to tell how many more would fit and
 * what runs out first.
 *
 * Proxmox counts the cache of ZFS as used memory, although ZFS can give it back. So the simulation runs a second time
 * with that memory free. If a node or storage reports no figures, a "does not fit" becomes "unknown".
 */
import { hasStatistics } from '../../../core/evidence/node-liveness.ts'
import { groupBy } from '../../../core/values/group-by.ts'
import type { Node, StorageOnNode } from '../../../proxmox/port.ts'
import { byFreeMemory } from '../../guests/create/choose-node.ts'
import { freeBytesOn, storagesFor, suggestStorage } from '../../guests/create/choose-storage.ts'
import { openFirst } from '../../guests/create/closed-nodes.ts'
import { freeMemoryOf } from '../../guests/free-memory.ts'
import { isCephType } from '../../storage/storage-types.ts'
import { storageLabel } from '../../storage/volumes.ts'
import { type CapacityFacts, hasKnownSize, listUnmeasuredNodes } from './facts.ts'
import { releaseZfsCaches } from './usage.ts'

export interface WantedGuests {
  count: number
  cores: number
  memoryBytes: number
  diskBytes: number
  /** By default any storage for disk images will do. */
  storage?: string | undefined
  /** The sizes that the person gave. The others are defaults. */
  given: readonly ('memory' | 'cores' | 'disk')[]
}

export interface NewPlace {
  node: string
  storage: StorageOnNode
}

/** Why one more VM does not fit, with the node or storage that comes closest. */
export type Shortage =
  | { of: 'nodes' }
  | { of: 'cores'; mostCores: number }
  | { of: 'memory'; node: string; freeBytes: number }
  | { of: 'storages' }
  | { of: 'space'; storage: string; freeBytes: number }

export interface Fit {
  /** `needs-cache`: they fit only into memory that ZFS has, or may have, as its cache. */
  verdict: 'fits' | 'needs-cache' | 'does-not-fit' | 'unknown'
  /** One for each wanted VM that fits. */
  places: NewPlace[]
  /** How many more would fit after the wanted ones. */
  spareCount: number
  /** Whether `spareCount` is only a lower bound. */
  mayFitMore: boolean
  /** What runs out first. Absent if the counting stopped before. */
  shortage?: Shortage
  /** The nodes and storages that may have room, but report no figures. */
  unmeasured: string[]
}

const maxCountedSpares = 100

/** A node that may get VMs. Its figures are copies, which grow with each VM that is placed. */
interface Host extends Node {
  storages: StorageOnNode[]
}

/** Each VM counts with all of its memory and disk, and must fit on one node and one storage. */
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

/** Places one VM after the other, until something runs out or enough spare ones are counted. */
function fillNodes(facts: CapacityFacts, wanted: WantedGuests): Pick<Fit, 'places' | 'shortage'> {
  const hosts = listHosts(facts, wanted)
  const storagesBySpace = groupBySpace(hosts, facts)

  const places: NewPlace[] = []
  while (places.length < wanted.count + maxCountedSpares) {
    const next = findPlace(openFirst(hosts.toSorted(byFreeMemory), facts.closed), wanted)
    if ('of' in next) return { places, shortage: next }

    next.host.memory += wanted.memoryBytes
    for (const entry of storagesBySpace.get(getSpaceKey(next.storage, facts))!) entry.used! += wanted.diskBytes
    places.push({ node: next.host.name, storage: next.storage })
  }
  return { places }
}

/** As in `vm create`, a drained node is the last choice, and any other closed node gets no guests. */
const mayGetGuests = ({ closed }: CapacityFacts, node: string): boolean => (closed.get(node) ?? 'drained') === 'drained'

const isWanted = ({ storage }: StorageOnNode, wanted: WantedGuests): boolean =>
  wanted.storage === undefined || storage === wanted.storage

function listHosts(facts: CapacityFacts, wanted: WantedGuests): Host[] {
  const usable = facts.storages.filter((entry) => hasKnownSize(entry) && isWanted(entry, wanted))

  return facts.nodes
    .filter((node) => hasStatistics(node) && mayGetGuests(facts, node.name))
    .map((node) => ({ ...node, storages: storagesFor(usable, node.name, 'images').map((entry) => ({ ...entry })) }))
}

/** Entries with the same key use up the same free space: a shared storage on all nodes, and all pools of one Ceph. */
function getSpaceKey(entry: StorageOnNode, { storageConfigs }: CapacityFacts): string {
  if (!isCephType(entry)) return storageLabel(entry)

  const monitors = storageConfigs.find(({ storage }) => storage === entry.storage)?.options.monhost
  return `Ceph at ${monitors ?? 'this cluster'}`
}

function groupBySpace(hosts: readonly Host[], facts: CapacityFacts): Map<string, StorageOnNode[]> {
  const entries = hosts.flatMap(({ storages }) => storages)
  return groupBy(entries, (entry) => getSpaceKey(entry, facts))
}

/** @param hosts the preferred one first */
function findPlace(hosts: readonly Host[], wanted: WantedGuests): { host: Host; storage: StorageOnNode } | Shortage {
  if (hosts.length === 0) return { of: 'nodes' }

  // Cores can be assigned many times over, but Proxmox starts no VM that has more of them than its node.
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

function listUnmeasured(facts: CapacityFacts, wanted: WantedGuests, shortage: Shortage | undefined): string[] {
  const nodeNames = listUnmeasuredNodes(facts.nodes).filter((name) => mayGetGuests(facts, name))
  if (shortage?.of !== 'space' && shortage?.of !== 'storages') return nodeNames

  const measuredNodes = new Set(facts.nodes.filter(hasStatistics).map(({ name }) => name))
  const knownLabels = new Set(facts.storages.filter(hasKnownSize).map(storageLabel))
  const labels = facts.storages
    .filter((entry) => measuredNodes.has(entry.node) && entry.content.includes('images') && isWanted(entry, wanted))
    .map(storageLabel)
  return [...nodeNames, ...new Set(labels.filter((label) => !knownLabels.has(label)))]
}
