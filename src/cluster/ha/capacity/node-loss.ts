/**
 * Works out whether the running guests would fit on the other nodes if the largest node failed (the "N+1" check).
 *
 * First, the remaining nodes need quorum, or no guest can start on them at all. Then we distribute the failed node's
 * guests. Guests under high availability (HA) go where the HA manager would put them. Its default scheduler counts
 * guests and ignores memory, so HA can overfill pve2 although pve3 has room (the verdict `overfills`). The other guests
 * go wherever they fit, as if an admin placed them by hand.
 */
import { hasStatistics } from '../../../core/evidence/node-liveness.ts'
import { GiB } from '../../../core/values/args.ts'
import type { Node, Resources } from '../../../proxmox/port.ts'
import { freeMemoryOf } from '../../guests/free-memory.ts'
import { sidOf } from '../../guests/ha-state.ts'
import { openNodesOf, votersOf } from '../cluster-model.ts'
import { hasNoTarget } from '../prediction/codes.ts'
import { type Prediction, predictNodeLoss } from '../prediction/impact.ts'
import { predictQuorum } from '../prediction/quorum-outcome.ts'
import { type CapacityFacts, holdsMemory, listUnmeasuredNodes } from './facts.ts'
import type { NewPlace, WantedGuests } from './new-guests.ts'
import { releaseZfsCaches, sumNodeUsages } from './usage.ts'

/** What would happen if `node` failed. The verdict is `unknown` if we're missing node statistics. */
export type NodeLoss =
  | { verdict: 'unknown'; unmeasured: string[] }
  | { verdict: 'only-node' | 'quorum-lost' | 'quorum-unknown'; node: string }
  /** There is enough memory, but a new VM would have its disk on the failed node's local storage. */
  | { verdict: 'local-disk'; node: string }
  /** The guests only fit into memory that ZFS is, or may be, using as its cache. */
  | { verdict: 'needs-cache'; node: string }
  /** HA would move guests to `target` that need `missingBytes` more memory than it has free. */
  | { verdict: 'overfills'; node: string; target: string; missingBytes: number }
  /** `no-room`: the guests in `names` fit on no remaining node. `forbidden`: HA may not use any node for them. */
  | { verdict: 'no-room' | 'forbidden'; node: string; names: string[] }
  /** All guests fit. `manualCount` is how many of them HA wouldn't restart. */
  | { verdict: 'fits'; node: string; guestCount: number; manualCount: number | 'unknown' }

/** Planned VMs that the check treats as if they were already running. */
interface PlannedVms {
  wanted: WantedGuests
  places: readonly NewPlace[]
  /** The placeholder name used for each of these VMs in the result, such as "a new VM". */
  name: string
}

/** A guest of the failed node, which needs a place on another node. */
interface DisplacedGuest {
  name: string
  memoryBytes: number
  /** How many cores the target node must have. This is 0 for a container, which starts on any node. */
  leastCores: number
  prediction?: Prediction | undefined
}

/**
 * Returns what would happen if the largest node failed, optionally with some planned VMs (`additions`) added first.
 *
 * HA guests go where the `impact` command predicts, and other guests go wherever there is room. Each guest needs its
 * full configured memory. We don't read guest configurations, so local disks and devices are left to `impact`.
 *
 * `isShortToday` is set if the existing guests don't fit even without `additions`, which the verdict then ignores.
 */
export function judgeNodeLoss(facts: CapacityFacts, additions?: PlannedVms): NodeLoss & { isShortToday?: true } {
  const nodes = facts.nodes.filter(hasStatistics)
  const unmeasured = listUnmeasuredNodes(facts.nodes)
  if (unmeasured.length > 0 || nodes.length === 0) return { verdict: 'unknown', unmeasured }

  const node = findLargestNode(facts, additions)
  if (nodes.length === 1) return { verdict: 'only-node', node }

  const quorum = predictQuorum(node, votersOf(facts.model))
  // Continue if quorum depends on a QDevice vote that we can't read (`assumed`), so that we still find memory
  // shortages.
  if (quorum !== 'kept' && quorum !== 'assumed') return { verdict: `quorum-${quorum}`, node }

  // Check the existing guests first, and then again with the planned VMs added.
  const displaced = listDisplaced(facts, node)
  const lossWithoutAdditions = evaluateCapacity(facts, node, displaced)
  if (!additions) return lossWithoutAdditions
  if (!hasRoom(lossWithoutAdditions)) return { ...lossWithoutAdditions, isShortToday: true }

  const { name, wanted } = additions
  const lostPlaces = additions.places.filter((place) => place.node === node)
  const newGuests = lostPlaces.map(() => ({ name, memoryBytes: wanted.memoryBytes, leastCores: wanted.cores }))
  const loss = evaluateCapacity(facts, node, [...displaced, ...newGuests], additions)

  const hasLocalDisk = lostPlaces.some(({ storage }) => !storage.shared)
  return hasLocalDisk && hasRoom(loss) ? { verdict: 'local-disk', node } : loss
}

/**
 * Returns the node failure after which HA would overfill another node the most, even with the ZFS caches released, or
 * `undefined` if there is none. Tries every node whose failure keeps quorum, because the largest may have no HA guests.
 */
export function findWorstOverfill(facts: CapacityFacts): Extract<NodeLoss, { verdict: 'overfills' }> | undefined {
  const nodes = releaseZfsCaches(facts).filter(hasStatistics)
  const withoutCaches: CapacityFacts = { ...facts, nodes, zfsCaches: new Map() }

  const losses = nodes
    .filter(({ name }) => predictQuorum(name, votersOf(facts.model)) === 'kept')
    .map(({ name }) => {
      const recovered = listDisplaced(facts, name).filter(({ prediction }) => prediction?.outcome === 'moves')
      return evaluateCapacity(withoutCaches, name, recovered)
    })
  return losses.filter((loss) => loss.verdict === 'overfills').sort((a, b) => b.missingBytes - a.missingBytes)[0]
}

/**
 * Does a cheap check before `findWorstOverfill`. Returns `false` if each node's HA guests would all fit on every other
 * node, in which case the caller doesn't need to fetch more data.
 */
export function mayOverfill({ nodes, guests }: Resources): boolean {
  const managed = guests.filter(({ haState }) => haState !== undefined)
  const measured = nodes.filter(hasStatistics)

  return measured.some((lost) => {
    const neededBytes = managed
      .filter(({ node }) => node === lost.name)
      .reduce((sum, { maxMemory }) => sum + maxMemory, 0)
    return neededBytes > 0 && measured.some((other) => other !== lost && freeMemoryOf(other) < neededBytes)
  })
}

const hasRoom = ({ verdict }: NodeLoss): boolean => verdict === 'fits' || verdict === 'needs-cache'

/**
 * Checks whether the displaced guests fit on the other open nodes. If not, tries again with the ZFS caches released.
 */
function evaluateCapacity(
  facts: CapacityFacts,
  node: string,
  displaced: readonly DisplacedGuest[],
  additions?: PlannedVms,
): NodeLoss {
  const openNames = openNodesOf(facts.model).map(({ name }) => name)
  const distributeOver = (nodes: readonly Node[]): NodeLoss => {
    const survivors = nodes.filter(({ name }) => name !== node && openNames.includes(name))
    return distribute(displaced, addNewGuests(survivors, additions), node)
  }

  const loss = distributeOver(facts.nodes)
  if (loss.verdict === 'fits' || facts.zfsCaches.size === 0) return loss
  return distributeOver(releaseZfsCaches(facts)).verdict === 'fits' ? { verdict: 'needs-cache', node } : loss
}

const sumNewBytes = (node: string, additions: PlannedVms | undefined): number =>
  additions ? additions.places.filter((place) => place.node === node).length * additions.wanted.memoryBytes : 0

/** Returns copies of the nodes with the planned VMs' memory added. `distribute` may modify these copies. */
const addNewGuests = (nodes: readonly Node[], additions: PlannedVms | undefined): Node[] =>
  nodes.map((node) => ({ ...node, memory: node.memory + sumNewBytes(node.name, additions) }))

/** Returns the name of the node with the most memory. In a tie, picks the node whose guests need the most memory. */
function findLargestNode(facts: CapacityFacts, additions: PlannedVms | undefined): string {
  const sizes = sumNodeUsages(facts)
    .filter(({ node }) => hasStatistics(node))
    .map(({ node, assignedBytes }) => ({
      name: node.name,
      // Round to whole GiB, because identical machines report slightly different sizes depending on what their kernels
      // reserve.
      memoryGiB: Math.round(node.maxMemory / GiB),
      guestBytes: assignedBytes + sumNewBytes(node.name, additions),
    }))
  return sizes.sort((a, b) => b.memoryGiB - a.memoryGiB || b.guestBytes - a.guestBytes)[0]!.name
}

function listDisplaced(facts: CapacityFacts, node: string): DisplacedGuest[] {
  // `power` predicts a sudden failure, as opposed to an orderly shutdown.
  const { predictions } = predictNodeLoss(facts.model, { node, kind: 'power' })
  const predictionBySid = new Map(predictions.map((prediction) => [prediction.sid, prediction]))

  const displaced: DisplacedGuest[] = []
  for (const guest of facts.guests) {
    const prediction = predictionBySid.get(sidOf(guest))
    // A guest that is off still needs a node if HA would start it elsewhere.
    const needsNode = guest.node === node && (holdsMemory(guest) || prediction?.outcome === 'moves')
    if (!needsNode) continue

    const leastCores = guest.kind === 'qemu' ? guest.cpus : 0
    displaced.push({ name: guest.name, memoryBytes: guest.maxMemory, leastCores, prediction })
  }
  return displaced
}

/**
 * Places the guests on the surviving nodes, largest first, and returns the verdict. Mutates each survivor's `memory`.
 */
function distribute(displaced: readonly DisplacedGuest[], survivors: readonly Node[], node: string): NodeLoss {
  const forbidden = displaced.filter(({ prediction }) => prediction && hasNoTarget(prediction))
  if (forbidden.length > 0) return { verdict: 'forbidden', node, names: forbidden.map(({ name }) => name) }

  // Place guests with a predicted HA target first: HA acts before any admin does, and its `basic` scheduler ignores
  // memory.
  const hasTarget = ({ prediction }: DisplacedGuest): boolean => prediction?.to !== undefined
  const ordered = displaced.toSorted(
    (a, b) => Number(hasTarget(b)) - Number(hasTarget(a)) || b.memoryBytes - a.memoryBytes,
  )

  const unplacedNames: string[] = []
  const overfilled = new Set<Node>()
  for (const guest of ordered) {
    const target = chooseSurvivor(guest, survivors)
    if (!target) {
      unplacedNames.push(guest.name)
      continue
    }

    target.memory += guest.memoryBytes
    if (freeMemoryOf(target) < 0) overfilled.add(target)
  }

  // Report the worst problem: an overfilled node, then guests without room.
  const [fullest] = [...overfilled].sort((a, b) => freeMemoryOf(a) - freeMemoryOf(b))
  if (fullest) return { verdict: 'overfills', node, target: fullest.name, missingBytes: -freeMemoryOf(fullest) }
  if (unplacedNames.length > 0) return { verdict: 'no-room', node, names: unplacedNames }

  const manualCount = displaced.filter(({ prediction }) => prediction?.outcome !== 'moves').length
  const isHaUnknown = displaced.some(({ prediction }) => prediction?.outcome === 'unknown')
  return { verdict: 'fits', node, guestCount: displaced.length, manualCount: isHaUnknown ? 'unknown' : manualCount }
}

/**
 * Returns the node that HA is predicted to choose, even if it's too full. Without a usable prediction, returns the node
 * with the least free memory that still fits the guest, which keeps the large gaps for other guests.
 */
function chooseSurvivor(
  { memoryBytes, leastCores, prediction }: DisplacedGuest,
  survivors: readonly Node[],
): Node | undefined {
  const withCores = survivors.filter(({ cpus }) => cpus >= leastCores)
  const predicted = withCores.find(({ name }) => name === prediction?.to)
  if (predicted) return predicted

  const possible = withCores.filter(({ name }) => prediction?.possibleTargets?.includes(name) ?? true)
  return possible
    .filter((node) => freeMemoryOf(node) >= memoryBytes)
    .sort((a, b) => freeMemoryOf(a) - freeMemoryOf(b))[0]
}
