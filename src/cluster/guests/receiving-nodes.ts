/**
 * Decides which nodes may receive guests.
 *
 * Being online is not enough. The manager of high availability (HA) keeps its own state for each node. It uses none
 * that is in maintenance mode, or that it is still fencing (waiting until a failed node has certainly stopped its
 * guests). For example, pve1 can be back in the cluster after a crash and still be `not-ready` until the manager has
 * noticed.
 */
import { hasLeftCluster } from '../../core/evidence/node-liveness.ts'
import type { ManagerStatus } from '../../proxmox/port.ts'

/**
 * Whether a node may receive guests. `maintenance`: it is in Proxmox's maintenance mode, and keeps its vote. `not-ready`: it
 * is online, but HA is still fencing it or has not seen it come back.
 */
export type Intake = 'open' | 'offline' | 'maintenance' | 'not-ready'

export interface IntakeFacts {
  /** `haState` is from `GET /cluster/resources`. It counts only if the manager's own status cannot be read. */
  nodes: readonly { name: string; status: string; haState?: string | undefined }[]
  manager?: Pick<ManagerStatus, 'nodes' | 'services' | 'lrms'> | undefined
}

/** The HA manager places guests only on nodes in its state `online`, and drops requests to move one to any other node. */
export function judgeIntake({ nodes, manager }: IntakeFacts, name: string): Intake {
  const node = nodes.find((candidate) => candidate.name === name)
  // In the first seconds after its start, the status of an online node is `unknown`.
  if (!node || hasLeftCluster(node)) return 'offline'

  const haState = manager ? manager.nodes[name] : node.haState
  // The node's own HA service enters the mode one round before the manager notices.
  if (haState === 'maintenance' || manager?.lrms[name]?.mode === 'maintenance') return 'maintenance'

  // Without guests the manager goes idle, and the states that it wrote last stay for good.
  const isManagerIdle = manager !== undefined && Object.keys(manager.services).length === 0
  return haState === undefined || haState === 'online' || isManagerIdle ? 'open' : 'not-ready'
}

export const receivingNodes = (facts: IntakeFacts): string[] =>
  facts.nodes.map(({ name }) => name).filter((name) => judgeIntake(facts, name) === 'open')
