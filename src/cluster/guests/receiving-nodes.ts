/**
 * Decides which nodes may receive guests. Being online isn't enough.
 *
 * The HA manager keeps its own state for each node. It won't use a node that is in maintenance mode or that it is still
 * fencing (waiting until a failed node has certainly stopped its guests). For example, pve1 can be back in the cluster
 * after a crash and still be `not-ready` until the manager notices.
 */
import { hasLeftCluster } from '../../core/evidence/node-liveness.ts'
import type { ManagerStatus } from '../../proxmox/port.ts'

/**
 * Whether a node may receive guests, which only an `open` one does.
 *
 * - `maintenance`: the node is in Proxmox's maintenance mode, but still has its quorum vote.
 * - `not-ready`: the node is online, but HA is still fencing it or hasn't seen it come back.
 */
export type Intake = 'open' | 'offline' | 'maintenance' | 'not-ready'

export interface IntakeFacts {
  /** `haState` comes from `GET /cluster/resources`, and is only used if the manager's own status couldn't be read. */
  nodes: readonly { name: string; status: string; haState?: string | undefined }[]
  manager?: Pick<ManagerStatus, 'nodes' | 'services' | 'lrms'> | undefined
}

/**
 * Returns whether the node may receive guests. The HA manager only places guests on nodes that it considers `online`,
 * and drops requests to move a guest to any other node.
 */
export function judgeIntake({ nodes, manager }: IntakeFacts, name: string): Intake {
  const node = nodes.find((candidate) => candidate.name === name)
  // Don't require the status `online`, because a node is listed as `unknown` for the first seconds after it boots.
  if (!node || hasLeftCluster(node)) return 'offline'

  const haState = manager ? manager.nodes[name] : node.haState
  // Also check the node's own HA service (LRM), which enters maintenance mode one round before the manager notices.
  if (haState === 'maintenance' || manager?.lrms[name]?.mode === 'maintenance') return 'maintenance'
  if (haState === undefined || haState === 'online') return 'open'

  // With no HA guests, the manager goes idle and never updates its node states, so they can't be trusted.
  const isManagerIdle = manager !== undefined && Object.keys(manager.services).length === 0
  return isManagerIdle ? 'open' : 'not-ready'
}

export const receivingNodes = (facts: IntakeFacts): string[] =>
  facts.nodes.map(({ name }) => name).filter((name) => judgeIntake(facts, name) === 'open')
