/**
 * Decides whether the running guests would fit on the other nodes if the largest one failed (the "N+1" check).
 *
 * The remaining nodes first need quorum, a majority of the cluster's votes, or nothing starts on them at all. Then the
 * lost node's guests are distributed. Those under high availability (HA) go where its manager would put them, and its
 * default scheduler counts guests, not memory. So HA can overfill pve2 although pve3 has room: that is the verdict
 * `overfills`. The other guests go wherever they fit, as a person would place them.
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

export type NodeLoss =
  | { verdict: 'unknown'; unmeasured: string[] }
  | { verdict: 'only-node' | 'quorum-lost' | 'quorum-unknown'; node: string }
  /** The memory is enough, but a new VM has its disk on the lost node. */
  | { verdict: 'local-disk'; node: string }
  /** The guests fit only into memory that ZFS has, or may have, as its cache. */
  | { verdict: 'needs-cache'; node: string }
  /** HA would put more on `target` than it has. */
  | { verdict: 'overfills'; node: string; target: string; missingBytes: number }
  /** `no-room`: these guests fit on no single node. `forbidden`: HA may use none for them. */
  | { verdict: 'no-room' | 'forbidden'; node: string; names: string[] }
  /** `manualCount` of the guests are not restarted by HA. */
  | { verdict: 'fits'; node: string; guestCount: number; manualCount: number | 'unknown' }

/** VMs that are counted as if they ran already. */
interface Additions {
  wanted: WantedGuests
  places: readonly NewPlace[]
  /** What the verdict calls each of them. */
  name: string
}

/** A guest of the lost node. */
interface DisplacedGuest {
  name: string
  memoryBytes: number
  /** The cores that its node must have. A container starts on any node. */
  leastCores: number
  prediction?: Prediction | undefined
}

/**
 * Guests under HA go where `impact` predicts them, and the others wherever there is room. Each counts with all of its memory.
 * Their configurations are not read, so their local disks and devices are left to `impact`.
 * `isShortToday` means that the present guests do not fit even without the additions, and the verdict is about them alone.
 */
export function judgeNodeLoss(facts: CapacityFacts, additions?: Additions): NodeLoss & { isShortToday?: true } {
  const nodes = facts.nodes.filter(hasStatistics)
  const unmeasured = listUnmeasuredNodes(facts.nodes)
  if (unmeasured.length > 0 || nodes.length === 0) return { verdict: 'unknown', unmeasured }

  const node = findLargestNode(facts, additions)
  if (nodes.length === 1) return { verdict: 'only-node', node }

  const quorum = predictQuorum(node, votersOf(facts.model))
  // A vote of the QDevice that cannot be read must not hide a lack of memory.
  if (quorum !== 'kept' && quorum !== 'assumed') return { verdict: `quorum-${quorum}`, node }

  const displaced = listDisplaced(facts, node)
  const today = judgeRoom(facts, node, displaced)
  if (!additions) return today
  if (!hasRoom(today)) return { ...today, isShortToday: true }

  const { name, wanted } = additions
  const lostPlaces = additions.places.filter((place) => place.node === node)
  const newGuests = lostPlaces.map(() => ({ name, memoryBytes: wanted.memoryBytes, leastCores: wanted.cores }))
  const loss = judgeRoom(facts, node, [...displaced, ...newGuests], additions)

  const hasLocalDisk = lostPlaces.some(({ storage }) => !storage.shared)
  return hasLocalDisk && hasRoom(loss) ? { verdict: 'local-disk', node } : loss
}

/**
 * The loss of a node after which HA overfills another the most, even with the cache of ZFS released. Every node is
 * tried, because the largest may have no guest under HA.
 */
export function findWorstOverfill(facts: CapacityFacts): Extract<NodeLoss, { verdict: 'overfills' }> | undefined {
  const nodes = releaseZfsCaches(facts).filter(hasStatistics)
  const withoutCaches: CapacityFacts = { ...facts, nodes, zfsCaches: new Map() }

  const losses = nodes
    .filter(({ name }) => predictQuorum(name, votersOf(facts.model)) === 'kept')
    .map(({ name }) => {
      const recovered = listDisplaced(facts, name).filter(({ prediction }) => prediction?.outcome === 'moves')
      return judgeRoom(withoutCaches, name, recovered)
    })
  return losses.filter((loss) => loss.verdict === 'overfills').sort((a, b) => b.missingBytes - a.missingBytes)[0]
}

/** False if the guests under HA of each node fit on every other one, so that nothing more has to be read. */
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

function judgeRoom(
  facts: CapacityFacts,
  node: string,
  displaced: readonly DisplacedGuest[],
  additions?: Additions,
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

const sumNewBytes = (node: string, additions: Additions | undefined): number =>
  additions ? additions.places.filter((place) => place.node === node).length * additions.wanted.memoryBytes : 0

/** Returns copies, which the placing of guests may change. */
const addNewGuests = (nodes: readonly Node[], additions: Additions | undefined): Node[] =>
  nodes.map((node) => ({ ...node, memory: node.memory + sumNewBytes(node.name, additions) }))

/** Of nodes with the same memory, the one whose guests need the most. */
function findLargestNode(facts: CapacityFacts, additions: Additions | undefined): string {
  const sizes = sumNodeUsages(facts)
    .filter(({ node }) => hasStatistics(node))
    .map(({ node, assignedBytes }) => ({
      name: node.name,
      // Equal machines report sizes that differ by what their kernels reserve.
      memoryGiB: Math.round(node.maxMemory / GiB),
      guestBytes: assignedBytes + sumNewBytes(node.name, additions),
    }))
  return sizes.sort((a, b) => b.memoryGiB - a.memoryGiB || b.guestBytes - a.guestBytes)[0]!.name
}

function listDisplaced(facts: CapacityFacts, node: string): DisplacedGuest[] {
  const { predictions } = predictNodeLoss(facts.model, { node, kind: 'power' })
  const predictionBySid = new Map(predictions.map((prediction) => [prediction.sid, prediction]))

  const displaced: DisplacedGuest[] = []
  for (const guest of facts.guests) {
    const prediction = predictionBySid.get(sidOf(guest))
    const needsNode = guest.node === node && (holdsMemory(guest) || prediction?.outcome === 'moves')
    if (!needsNode) continue

    const leastCores = guest.kind === 'qemu' ? guest.cpus : 0
    displaced.push({ name: guest.name, memoryBytes: guest.maxMemory, leastCores, prediction })
  }
  return displaced
}

/** Adds the guests to the memory of the survivors, the largest guest first. */
function distribute(displaced: readonly DisplacedGuest[], survivors: readonly Node[], node: string): NodeLoss {
  const forbidden = displaced.filter(({ prediction }) => prediction && hasNoTarget(prediction))
  if (forbidden.length > 0) return { verdict: 'forbidden', node, names: forbidden.map(({ name }) => name) }

  // HA acts before any person does, and its `basic` scheduler does not look at memory.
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

  const [fullest] = [...overfilled].sort((a, b) => freeMemoryOf(a) - freeMemoryOf(b))
  if (fullest) return { verdict: 'overfills', node, target: fullest.name, missingBytes: -freeMemoryOf(fullest) }
  if (unplacedNames.length > 0) return { verdict: 'no-room', node, names: unplacedNames }

  const manualCount = displaced.filter(({ prediction }) => prediction?.outcome !== 'moves').length
  const isHaUnknown = displaced.some(({ prediction }) => prediction?.outcome === 'unknown')
  return { verdict: 'fits', node, guestCount: displaced.length, manualCount: isHaUnknown ? 'unknown' : manualCount }
}

/** Without a certain target, the node that the guest fills best: that keeps large gaps for other guests. */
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
