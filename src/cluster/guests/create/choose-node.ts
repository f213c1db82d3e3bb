/**
 * Chooses the node for a new guest, or checks the one that a person has named.
 *
 * Proxmox does not place guests: the call that creates one names its node. A node is ruled out if it has fewer cores or
 * less memory in total than the guest, or lacks the wanted storage or ISO image. Free memory only sets the order, since
 * Proxmox allows overcommitting it. A "drained" node is one that `node drain` has emptied for maintenance.
 */
import { UserError } from '../../../core/errors.ts'
import { isUp } from '../../../core/evidence/node-liveness.ts'
import { findNode } from '../../../core/guests/find.ts'
import type { Node, Proxmox, Resources, StorageOnNode } from '../../../proxmox/port.ts'
import { findIso, type Iso, isIsoNamed, isosOn, nodesWithIso } from '../../storage/iso.ts'
import { freeMemoryOf, readNodesWithoutCaches } from '../free-memory.ts'
import { type ClosedNodes, openFirst, refuseClosedChoice } from './closed-nodes.ts'

/** What a new VM needs from its node. */
interface Requirements {
  cores: number
  memoryBytes: number
  /** By default any storage for disk images will do. */
  storage?: string | undefined
  /** File name or volume id. */
  iso?: string | undefined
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
  { given, cluster, closed }: { given: string | undefined; cluster: string; closed: ClosedNodes },
): Promise<{ node: Node; iso?: Iso }> {
  const nodes = await readNodesWithoutCaches(proxmox, resources)
  const online = nodes.filter(isUp)
  let candidates: Node[]
  if (given === undefined) {
    const largeEnough = listLargeEnough(online, required, cluster)
    candidates = openFirst(filterByStorage(largeEnough, resources.storages, required.storage), closed)
  } else {
    const namedNode = findNode(nodes, given, cluster)
    refuseTooSmall(namedNode, online, required, closed)
    candidates = [namedNode]
  }

  const [best] = candidates
  if (!best) throw new UserError('no-online-node', { cluster })

  const chosen =
    required.iso === undefined ? { node: best } : await findWithIso(proxmox, resources, candidates, required.iso)
  if (given === undefined) refuseClosedChoice(chosen.node.name, closed)
  return chosen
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
async function findWithIso(
  proxmox: Proxmox,
  { storages }: Resources,
  candidates: readonly Node[],
  isoName: string,
): Promise<{ node: Node; iso: Iso }> {
  const [best] = candidates as [Node]
  const images = await isosOn(proxmox, storages, best.name)
  if (images.some((image) => isIsoNamed(image, isoName)))
    return { node: best, iso: findIso(images, isoName, best.name) }

  const nodesWithImage = await nodesWithIso(proxmox, storages, isoName)
  const node = candidates.find(({ name }) => nodesWithImage.includes(name))
  if (node) return { node, iso: findIso(await isosOn(proxmox, storages, node.name), isoName, node.name) }

  // No candidate has the image. If no other node has it either, `findIso` throws the refusal that lists similar names.
  const [first] = nodesWithImage
  if (first === undefined) return { node: best, iso: findIso(images, isoName, best.name) }
  throw new UserError('iso-elsewhere', { given: isoName, node: best.name, nodes: nodesWithImage.join(', '), first })
}
