/**
 * Reads the figures with which the command `capacity` says how full a cluster is and whether more VMs fit. It reads no
 * guest's configuration, so the number of requests does not grow with the number of guests.
 */

import { isSwitchedOff } from '../../../core/evidence/guest-condition.ts'
import { hasLeftCluster, hasStatistics } from '../../../core/evidence/node-liveness.ts'
import { markOfflineStorages } from '../../../core/guests/find.ts'
import type { Guest, Node, Proxmox, StorageConfig, StorageOnNode } from '../../../proxmox/port.ts'
import { type ClosedNodes, findClosedNodes } from '../../guests/create/closed-nodes.ts'
import type { ZfsCaches } from '../../guests/free-memory.ts'
import { readPlacementFacts } from '../../guests/prediction.ts'
import { type ClusterModel, modelCluster } from '../cluster-model.ts'

export interface CapacityFacts {
  nodes: readonly Node[]
  /** The nodes that are off on purpose. */
  spares?: readonly string[]
  /** Without templates, which never run. */
  guests: readonly Guest[]
  storages: readonly StorageOnNode[]
  storageConfigs: readonly StorageConfig[]
  closed: ClosedNodes
  /** What `impact` predicts with, but without the guests' configurations: each counts as able to start anywhere. */
  model: ClusterModel
  zfsCaches: ZfsCaches
}

/** The nodes that are online, but whose memory is unknown. */
export const listUnmeasuredNodes = (nodes: readonly Node[]): string[] =>
  nodes.filter((node) => !hasLeftCluster(node) && !hasStatistics(node)).map(({ name }) => name)

export const hasKnownSize = ({ status, used, total }: StorageOnNode): boolean =>
  status === 'available' && used !== undefined && total !== undefined

/** A paused or frozen guest keeps its memory. */
export const holdsMemory = (guest: Guest): boolean => !isSwitchedOff(guest)

export async function readCapacityFacts(
  proxmox: Proxmox,
  drainedNodes: readonly string[],
  signal: AbortSignal,
): Promise<CapacityFacts> {
  const snapshot = await readPlacementFacts(proxmox, () => false, signal)
  const { nodes, guests } = snapshot.ha
  const storages = markOfflineStorages(snapshot.ha.storages, nodes)
  const model = modelCluster(snapshot)

  return {
    nodes,
    guests: guests.filter(({ template }) => !template),
    storages,
    storageConfigs: snapshot.storages,
    closed: findClosedNodes(snapshot.ha, drainedNodes),
    model: { ...model, guests: model.guests.map((guest) => ({ ...guest, startBlockers: [] })) },
    zfsCaches: snapshot.zfsCaches,
  }
}
