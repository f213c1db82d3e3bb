/**
 * Chooses the node for a new guest, or checks the one that a person has named.
 *
 * Proxmox does not place guests: the call that creates one names its node. A node is ruled out if it has fewer cores or
 * less memory in total than the guest, or lacks the wanted storage, ISO image or bridge. Free memory only sets the order,
 * since Proxmox allows overcommitting it. A "drained" node is one that `node drain` has emptied for maintenance.
 */
import { UserError } from '../../../core/errors.ts'
import { isUp } from '../../../core/evidence/node-liveness.ts'
import { findNode } from '../../../core/guests/find.ts'
import type { GuestPlacement } from '../../../core/order.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { Node, Proxmox, Resources, StorageOnNode } from '../../../proxmox/port.ts'
import { findIso, type Iso, isIsoNamed, isosOn, nodesWithIso } from '../../storage/iso.ts'
import { freeMemoryOf, readNodesWithoutCaches } from '../free-memory.ts'
import { type ClosedNodes, listMostOpen, refuseClosedChoice } from './closed-nodes.ts'
import { type CurrentWork, placeGuest } from './placement.ts'

/** What a new VM needs from its node. */
interface Requirements {
  cores: number
  memoryBytes: number
  /** By default any storage for disk images will do. */
  storage?: string | undefined
  /** File name or volume id. */
  iso?: string | undefined
  /** It takes a request, so the other nodes are asked only if the best one fails. */
  hasNetworks?: ((node: string) => Promise<boolean>) | undefined
}

interface Circumstances {
  /** The node that a person has named. */
  given: string | undefined
  /** By default any node may be chosen. */
  eligible?: readonly Node[]
  cluster: string
  closed: ClosedNodes
  work: CurrentWork
}

/**
 * Chooses the node for a new VM: the one that a person gave, else the one with the most free memory that is large enough and
 * can reach the storage and the ISO image. Returns the image as it is named on that node.
 *
 * A node is closed if it is drained or in maintenance mode. Unless a person names it, a drained node is chosen only if no other
 * one fits, and one in maintenance mode never.
 * @throws UserError `no-online-node`, `node-too-small`, `no-node-large-enough`, `iso-elsewhere`, `only-closed-node`, and as `findNode` and `findIso`
 */
export async function chooseNode(
  proxmox: Proxmox,
  resources: Resources,
  required: Requirements,
  { given, eligible = resources.nodes, cluster, closed, work }: Circumstances,
): Promise<{ node: Node; iso: Iso | undefined; placement: Omit<GuestPlacement, 'name'> }> {
  const nodes = await readNodesWithoutCaches(proxmox, resources)
  const online = nodes.filter((node) => isUp(node) && eligible.some(({ name }) => name === node.name))
  let candidates: Node[]
  if (given === undefined) {
    const largeEnough = listLargeEnough(online, required, cluster)
    candidates = filterByStorage(largeEnough, resources.storages, required.storage)
  } else {
    const namedNode = findNode(nodes, given, cluster)
    refuseTooSmall(namedNode, online, required, closed)
    candidates = [namedNode]
  }

  const place = (among: readonly Node[]): Omit<GuestPlacement, 'name'> =>
    placeGuest(
      { nodes: listMostOpen(among, closed), memoryBytes: required.memoryBytes, prefers: 'emptiest' },
      { nodes, guests: resources.guests },
      work,
    )
  const chooseAmong = async (among: readonly Node[]) =>
    required.iso === undefined
      ? { placement: place(among), iso: undefined }
      : placeWithIso(proxmox, resources, { candidates: among, place }, required.iso)

  let choice = await chooseAmong(candidates)
  const { hasNetworks } = required
  if (hasNetworks && candidates.length > 1 && !(await hasNetworks(choice.placement.nodes[0]!))) {
    const answers = await requestEach(candidates, ({ name }) => hasNetworks(name))
    // If no node has them, the later check of the bridge explains the reason.
    if (answers.includes(true)) choice = await chooseAmong(candidates.filter((_, i) => answers[i]))
  }

  const { placement, iso } = choice
  const node = candidates.find(({ name }) => name === placement.nodes[0])!
  if (given === undefined) refuseClosedChoice(node.name, closed)
  return { node, iso, placement }
}

/** Sizes are 0 while Proxmox does not know them, shortly after the start of the node. */
export const isLargeEnough = ({ cpus, maxMemory }: Node, { cores, memoryBytes }: Requirements) =>
  maxMemory === 0 || (cpus >= cores && maxMemory >= memoryBytes)

/** The order in which nodes get new guests: the one with the most free memory first. */
export const byFreeMemory = (a: Node, b: Node): number =>
  freeMemoryOf(b) - freeMemoryOf(a) || a.name.localeCompare(b.name)

const findLargest = (nodes: readonly Node[]) =>
  nodes.toSorted((a, b) => b.maxMemory - a.maxMemory || b.cpus - a.cpus || a.name.localeCompare(b.name))[0]

const describeSizes = (node: Node, { cores, memoryBytes }: Requirements) => ({
  node: node.name,
  cores: node.cpus,
  memoryBytes: node.maxMemory,
  needCores: cores,
  needBytes: memoryBytes,
})

/** The nodes that are large enough, sorted by free memory. */
function listLargeEnough(online: readonly Node[], required: Requirements, cluster: string): Node[] {
  const largest = findLargest(online)
  if (!largest) throw new UserError('no-online-node', { cluster })

  const fitting = online.filter((node) => isLargeEnough(node, required))
  if (fitting.length === 0) throw new UserError('no-node-large-enough', describeSizes(largest, required))

  return fitting.sort(byFreeMemory)
}

function refuseTooSmall(node: Node, online: readonly Node[], required: Requirements, closed: ClosedNodes): void {
  if (isLargeEnough(node, required)) return

  const fitting = online.filter((other) => isLargeEnough(other, required))
  const suggested = findLargest(fitting.filter(({ name }) => !closed.has(name))) ?? findLargest(fitting)
  if (suggested) throw new UserError('node-too-small', { ...describeSizes(node, required), other: suggested.name })
  throw new UserError('no-node-large-enough', describeSizes(findLargest(online) ?? node, required))
}

/** If no node can reach the storage, all are returned: the later check of the storage explains the reason. */
function filterByStorage(nodes: Node[], storages: StorageOnNode[], wantedStorage: string | undefined): Node[] {
  const usable = storages.filter(
    ({ storage, content, status }) =>
      status === 'available' &&
      content.includes('images') &&
      (wantedStorage === undefined || storage.toLowerCase() === wantedStorage.toLowerCase()),
  )
  const nodesWithStorage = nodes.filter(({ name }) => usable.some(({ node }) => node === name))
  return nodesWithStorage.length > 0 ? nodesWithStorage : nodes
}

/** Asks the best node first and the others only if it lacks the image: most images are on shared storages. */
async function placeWithIso<Placement extends { nodes: string[] }>(
  proxmox: Proxmox,
  { storages }: Resources,
  { candidates, place }: { candidates: readonly Node[]; place(among: readonly Node[]): Placement },
  isoName: string,
): Promise<{ placement: Placement; iso: Iso }> {
  const placement = place(candidates)
  const best = placement.nodes[0]!
  const images = await isosOn(proxmox, storages, best)
  if (images.some((image) => isIsoNamed(image, isoName))) return { placement, iso: findIso(images, isoName, best) }

  const nodesWithImage = await nodesWithIso(proxmox, storages, isoName)
  const remaining = candidates.filter(({ name }) => nodesWithImage.includes(name))
  if (remaining.length > 0) {
    const withImage = place(remaining)
    const node = withImage.nodes[0]!
    return { placement: withImage, iso: findIso(await isosOn(proxmox, storages, node), isoName, node) }
  }

  // No candidate has the image. If no other node has it either, `findIso` throws the refusal that lists similar names.
  const [first] = nodesWithImage
  if (first === undefined) return { placement, iso: findIso(images, isoName, best) }
  throw new UserError('iso-elsewhere', { given: isoName, node: best, nodes: nodesWithImage.join(', '), first })
}
