/**
 * Chooses the node for a new guest, or validates the node that the user specified. Proxmox doesn't do this for us: the
 * API call that creates a guest has to name a node.
 *
 * A node is ruled out if it has fewer cores or less total memory than the guest needs, or is missing the requested
 * storage, ISO image or bridge. Free memory only affects the ranking, because Proxmox allows memory to be
 * overcommitted.
 */
import { UserError } from '../../../core/errors.ts'
import { isUp } from '../../../core/evidence/node-liveness.ts'
import { findNode } from '../../../core/guests/find.ts'
import { interpolate } from '../../../core/language.ts'
import type { GuestPlacement } from '../../../core/order.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { Strings } from '../../../core/ports.ts'
import type { Node, Proxmox, Resources, StorageOnNode } from '../../../proxmox/port.ts'
import { findIso, type Iso, isIsoNamed, isosOn, nodesWithIso } from '../../storage/iso.ts'
import { freeMemoryOf, readNodesWithoutCaches } from '../free-memory.ts'
import { type ClosedNodes, listMostOpen, refuseClosedChoice } from './closed-nodes.ts'
import { type CurrentWork, placeGuest } from './placement.ts'

/** What a new VM needs from its node. */
export interface Requirements {
  cores: number
  memoryBytes: number
  /** The requested storage. If omitted, any storage that can hold disk images will do. */
  storage?: string | undefined
  /** The ISO image, as a file name or volume ID. */
  iso?: string | undefined
  /** Returns whether the node has the guest's networks. Each call costs a request, so we try the best node first. */
  hasNetworks?: ((node: string) => Promise<boolean>) | undefined
}

interface PlacementOptions {
  /** The node that the user specified, if any. */
  given: string | undefined
  /** The nodes to choose from. Defaults to all nodes. */
  eligible?: readonly Node[]
  cluster: string
  /** The online nodes that shouldn't receive new guests, such as those in maintenance mode. */
  closed: ClosedNodes
  /** Quorum's other jobs and plans, which may be about to use memory on some of the nodes. */
  work: CurrentWork
}

/**
 * Returns the node for a new VM, along with the requested ISO image as found on that node. If the user didn't specify a
 * node, picks the one with the most free memory among those that meet the requirements.
 *
 * A node that `node drain` has emptied is picked only if no other node fits, and a node in maintenance mode is never
 * picked. The user can still specify either of them explicitly.
 * @throws UserError `no-online-node`, `node-too-small`, `no-node-large-enough`, `iso-elsewhere`, `only-closed-node`, or
 *   any error of `findNode` and `findIso`
 */
export async function chooseNode(
  proxmox: Proxmox,
  resources: Resources,
  required: Requirements,
  { given, eligible = resources.nodes, cluster, closed, work }: PlacementOptions,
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

  // `place` picks the node that will have the most free memory once Quorum's other jobs are done, and returns it as
  // `nodes[0]`. It only considers closed nodes if there is no open one.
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
  // Check the networks on the chosen node only, and ask the other nodes if that fails.
  const { hasNetworks } = required
  if (hasNetworks && candidates.length > 1 && !(await hasNetworks(choice.placement.nodes[0]!))) {
    const hasNetworksResults = await requestEach(candidates, ({ name }) => hasNetworks(name))
    // Choose again among the nodes that have the networks. If none does, the later bridge check reports the problem.
    if (hasNetworksResults.includes(true))
      choice = await chooseAmong(candidates.filter((_, i) => hasNetworksResults[i]))
  }

  const { placement, iso } = choice
  const node = candidates.find(({ name }) => name === placement.nodes[0])!
  if (given === undefined) refuseClosedChoice(node.name, closed)
  return { node, iso, placement }
}

/**
 * Returns whether the guest fits on the node. A node passes if its size is still unknown (0), as just after booting.
 */
export const isLargeEnough = ({ cpus, maxMemory }: Node, { cores, memoryBytes }: Requirements) =>
  maxMemory === 0 || (cpus >= cores && maxMemory >= memoryBytes)

/** Compares nodes so that the one with the most free memory, the best place for a new guest, sorts first. */
export const byFreeMemory = (a: Node, b: Node): number =>
  freeMemoryOf(b) - freeMemoryOf(a) || a.name.localeCompare(b.name)

const findLargest = (nodes: readonly Node[]) =>
  nodes.toSorted((a, b) => b.maxMemory - a.maxMemory || b.cpus - a.cpus || a.name.localeCompare(b.name))[0]

/** Returns the values for an error that compares the node's size with what the guest needs. */
const describeSizes = (node: Node, { cores, memoryBytes }: Requirements) => ({
  node: node.name,
  cores: node.cpus,
  memoryBytes: node.maxMemory,
  needCores: cores,
  needBytes: memoryBytes,
})

/** Returns the nodes that are large enough, with the most free memory first. Throws a user error if there are none. */
function listLargeEnough(online: readonly Node[], required: Requirements, cluster: string): Node[] {
  const largest = findLargest(online)
  if (!largest) throw new UserError('no-online-node', { cluster })

  const fitting = online.filter((node) => isLargeEnough(node, required))
  if (fitting.length === 0) throw new UserError('no-node-large-enough', describeSizes(largest, required))

  return fitting.sort(byFreeMemory)
}

/** Throws a user error if the node is too small for the guest, suggesting a larger node if there is one. */
function refuseTooSmall(node: Node, online: readonly Node[], required: Requirements, closed: ClosedNodes): void {
  if (isLargeEnough(node, required)) return

  const fitting = online.filter((other) => isLargeEnough(other, required))
  const suggested = findLargest(fitting.filter(({ name }) => !closed.has(name))) ?? findLargest(fitting)
  if (suggested) throw new UserError('node-too-small', { ...describeSizes(node, required), other: suggested.name })
  throw new UserError('no-node-large-enough', describeSizes(findLargest(online) ?? node, required))
}

/** Returns the nodes that can use the storage. If none can, returns all, and the later storage check reports why. */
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

/**
 * Chooses a node that has the ISO image. Most images are on shared storage, so we check the best node first and query
 * the others only if the image isn't there.
 */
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

  // No candidate has the image. If no other node has it either, let `findIso` throw its error with similar names.
  const [first] = nodesWithImage
  if (first === undefined) return { placement, iso: findIso(images, isoName, best) }
  throw new UserError('iso-elsewhere', { given: isoName, node: best, nodes: nodesWithImage.join(', '), first })
}

/**
 * Returns a warning if the node has less free memory than a new guest may use. That is no error, because memory can be
 * overcommitted. The warning doesn't state how much is free, because users who are limited to pools see it too.
 */
export function warnOfLowMemory(node: Node, memoryBytes: number, { newGuest }: Strings): string[] {
  // Proxmox reports 0 bytes of memory for a node without statistics.
  const lacksMemory = node.maxMemory !== 0 && freeMemoryOf(node) < memoryBytes
  return lacksMemory ? [interpolate(newGuest.lacksMemory, { node: node.name })] : []
}
